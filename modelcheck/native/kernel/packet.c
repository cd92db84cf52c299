/* Packs states into few bytes, for files and the network.  It needs no model.

   A packet begins with 32 bits: twice the number of its states, plus 1 if they are sorted.  Sorted
   states have one word; each is its difference from the one before, 7 bits a byte.  Other states
   keep their order, and list the bytes in which they differ from the one before: a byte of flags
   for eight words, then for each word that differs a byte of flags and the changes. */
#include "kernel.h"

enum { DIGIT_BITS = 11, DIGITS = 2048, FEW = 64, HEADER_BYTES = 4 };

/* Radix sort, lowest digit first, over the bits that vary.  Returns the array with the result. */
static u64 *sorted(u64 *from, u64 *to, u64 count) {
  u64 varies = 0;
  for (u64 i = 0; i < count; i++) varies |= from[i] ^ *from;
  while (varies) {
    u64 shift = lowest_bit(varies), *swap = from;
    u32 starts[DIGITS] = {0};
    varies &= ~((DIGITS - 1ull) << shift);
    for (u64 i = 0; i < count; i++) starts[from[i] >> shift & (DIGITS - 1)]++;
    for (u32 digit = 0, sum = 0; digit < DIGITS; digit++) {
      sum += starts[digit];
      starts[digit] = sum - starts[digit];
    }
    for (u64 i = 0; i < count; i++) to[starts[from[i] >> shift & (DIGITS - 1)]++] = from[i];
    from = to, to = swap;
  }
  return from;
}

static u64 drop_repetitions(u64 *states, u64 count) {
  u64 kept = 1;
  for (u64 i = 1, before = *states; i < count; before = states[i++]) {
    states[kept] = states[i];
    kept += states[i] != before;
  }
  return kept;
}

static u8 *put_differences(const u64 *states, u64 count, u8 *out) {
  for (u64 i = 0, before = 0; i < count; before = states[i++]) {
    u64 rest = states[i] - before;
    for (; rest > 127; rest >>= 7) *out++ = rest | 128;
    *out++ = rest;
  }
  return out;
}

static u8 *put_changes(const u64 *states, u64 count, u64 words, u8 *out) {
  for (u64 at = 0; at < count * words; at += words) {
    u8 *word_flags = out;
    for (u64 i = 0; i < words; i++) {
      if (i % 8 == 0) *(word_flags = out++) = 0;
      u64 change = states[at + i] ^ (at ? states[at + i - words] : 0), flags = 0;
      if (!change) continue;
      *word_flags |= 1 << i % 8;
      u8 *byte_flags = out++;
#pragma GCC unroll 8
      for (u64 byte = 0; byte < 8; byte++, change >>= 8) { /* without a branch */
        bool differs = (*out = change) != 0;
        flags |= differs << byte;
        out += differs;
      }
      *byte_flags = flags;
    }
  }
  return out;
}

/* Returns the bytes, at most 10 for each word and 16 more.  With `scratch`, which is as large as
   `states`, order and repetitions do not matter, and both arrays are overwritten. */
u64 pack(u64 *states, u64 count, u64 words, u64 *scratch, u8 *out) {
  bool sorts = scratch && words == 1 && count > FEW;
  if (sorts) count = drop_repetitions(states = sorted(states, scratch, count), count);
  u32 header = 2 * count + sorts;
  __builtin_memcpy(out, &header, HEADER_BYTES);
  if (sorts) return put_differences(states, count, out + HEADER_BYTES) - out;
  return put_changes(states, count, words, out + HEADER_BYTES) - out;
}

static void get_differences(const u8 *in, u64 count, u64 *out) {
  for (u64 i = 0, state = 0; i < count; out[i++] = state) {
    u64 shift = 0;
    do state += (*in & 127ull) << shift, shift += 7;
    while (*in++ & 128);
  }
}

static void get_changes(const u8 *in, u64 count, u64 words, u64 *out) {
  for (u64 at = 0; at < count * words; at += words) {
    for (u64 i = 0, word_flags = 0; i < words; i++) {
      if (i % 8 == 0) word_flags = *in++;
      u64 word = at ? out[at + i - words] : 0;
      for (u64 flags = word_flags >> i % 8 & 1 ? *in++ : 0; flags; flags &= flags - 1)
        word ^= (u64)*in++ << 8 * lowest_bit(flags);
      out[at + i] = word;
    }
  }
}

/* Returns the number of states. */
u64 unpack(const u8 *in, u64 words, u64 *out) {
  u32 header;
  __builtin_memcpy(&header, in, HEADER_BYTES);
  if (header % 2) get_differences(in + HEADER_BYTES, header / 2, out);
  else get_changes(in + HEADER_BYTES, header / 2, words, out);
  return header / 2;
}
