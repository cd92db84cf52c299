/* Random numbers from SplitMix64 (Steele, Lea and Flood 2014). */
#pragma once
#include "kernel.h"

static const u64 GAMMA = 0x9E3779B97F4A7C15;

static INLINE u64 mix(u64 z) {
  z = (z ^ z >> 30) * 0xBF58476D1CE4E5B9;
  z = (z ^ z >> 27) * 0x94D049BB133111EB;
  return z ^ z >> 31;
}

/* Advances a generator, and draws a number from 0 .. n - 1. */
static INLINE u64 random_below(u64 *generator, u64 n) {
  ASSERT(n > 0);
  *generator += GAMMA;
  return scale(mix(*generator), n);
}
