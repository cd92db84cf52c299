/* Masks with one bit for each element that has been seen in a set of messages.  The elements get
   their numbers in native/covering/numbering.py. */
#pragma once
#include "kernel.h"

typedef uint16_t u16;

enum { MOST_MASK_WORDS = 64, NO_NODE = 4294967295 };

/* symmetry.c and the model define these, or else they are never called. */
void canonical(const Group *group, u64 *state, u8 *names);
void own(const u64 *state, u64 *keys);
void rename_state(const u64 *state, u64 *out, const u8 *names);

static INLINE bool has(const u64 *mask, u64 element) {
  return mask[element / 64] >> element % 64 & 1;
}

static INLINE void flip(u64 *mask, u64 element) {
  mask[element / 64] ^= 1ull << element % 64;
}

/* Masks are short, so this is faster than a call of the library. */
static INLINE void copy_words(u64 *to, const u64 *from, u64 words) {
  for (u64 i = 0; i < words; i++) {
    to[i] = from[i];
  }
}

static INLINE bool includes(const u64 *large, const u64 *small, u64 words) {
  for (u64 i = 0; i < words; i++) {
    if (small[i] & ~large[i]) return false;
  }
  return true;
}

static INLINE bool meet(const u64 *a, const u64 *b, u64 words) {
  for (u64 i = 0; i < words; i++) {
    if (a[i] & b[i]) return true;
  }
  return false;
}

static INLINE u64 common_bits(const u64 *a, const u64 *b, u64 words) {
  u64 count = 0;
  for (u64 i = 0; i < words; i++) {
    count += __builtin_popcountll(a[i] & b[i]);
  }
  return count;
}

/* Writes a mask after a renaming, which gives the element e the number `renamed[e * stride]`. */
static inline void rename_bits(const u64 *mask, const u16 *renamed, u64 stride, u64 *out,
                               u64 words) {
  zero(out, words);
  for (u64 i = 0; i < words; i++) {
    for (u64 left = mask[i]; left; left &= left - 1) {
      flip(out, renamed[(64 * i + lowest_bit(left)) * stride]);
    }
  }
}

/* Returns the position of a renaming in the lexicographic order of all those of a group. */
static inline u64 number_of_renaming(const Group *group, const u8 *names) {
  u64 number = 0;
  for (u64 i = 0; i < MEMBERS; i++) {
    number *= group->ends[i] - i;
    for (u64 later = i + 1; later < group->ends[i]; later++) {
      number += names[later] < names[i];
    }
  }
  return number;
}
