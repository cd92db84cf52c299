/* Encodes states compactly, for checkpoints and the network.  This part needs no model.

   A packet begins with a 32-bit header: twice the number of states, plus 1 if they are sorted.

   Sorted states have one word.  Each is encoded as its difference from the previous state, in a
   variable-length integer with 7 bits per byte.

   Other states keep their order.  Each is encoded as its exclusive or with the previous state,
   without the zero bytes: one byte of flags for every eight words, then for each word that differs
   one byte of flags and the bytes that differ. */
#include "kernel.h"

enum {
  DIGIT_BITS = 11, /* the width of a digit of the radix sort */
  DIGITS = 2048,   /* the number of values of such a digit */
  FEW = 64,        /* up to this many states are not worth sorting */
  HEADER_BYTES = 4,
};

/* Sorts `from` with `to` as scratch space, and returns whichever of the two holds the result.  This
   is a radix sort, lowest digit first, that skips the bits in which all states agree. */
static u64 *sorted(u64 *from, u64 *to, u64 count) {
  u64 varies = 0;
  for (u64 i = 0; i < count; i++) {
    varies |= from[i] ^ *from;
  }
  while (varies) {
    u64 shift = lowest_bit(varies);
    u32 starts[DIGITS] = {0};
    varies &= ~((DIGITS - 1ull) << shift);
    for (u64 i = 0; i < count; i++) {
      starts[from[i] >> shift & (DIGITS - 1)]++;
    }
    u32 sum = 0;
    for (u32 digit = 0; digit < DIGITS; digit++) {
      u32 occurrences = starts[digit];
      starts[digit] = sum;
      sum += occurrences;
    }
    for (u64 i = 0; i < count; i++) {
      u64 state = from[i];
      u64 digit = state >> shift & (DIGITS - 1);
      u32 position = starts[digit];
      starts[digit] = position + 1;
      to[position] = state;
    }
    u64 *result = to;
    to = from;
    from = result;
  }
  return from;
}

/* Removes duplicates from a sorted array that is not empty, and returns its new length. */
static u64 drop_duplicates(u64 *states, u64 count) {
  u64 kept = 1;
  u64 previous = *states;
  for (u64 i = 1; i < count; i++) {
    ASSERT(previous <= states[i]);
    states[kept] = states[i];
    kept += states[i] != previous;
    previous = states[i];
  }
  return kept;
}

/* Encodes sorted one-word states, and returns the end of the output. */
static u8 *put_differences(const u64 *states, u64 count, u8 *out) {
  u64 previous = 0;
  for (u64 i = 0; i < count; i++) {
    u64 rest = states[i] - previous;
    for (; rest > 127; rest >>= 7) {
      *out = rest | 128;
      out++;
    }
    *out = rest;
    out++;
    previous = states[i];
  }
  return out;
}

/* Encodes states in their given order, and returns the end of the output. */
static u8 *put_changes(const u64 *states, u64 count, u64 words, u8 *out) {
  for (u64 at = 0; at < count * words; at += words) {
    u8 *word_flags = out;
    for (u64 i = 0; i < words; i++) {
      if (i % 8 == 0) {
        word_flags = out;
        out++;
        *word_flags = 0;
      }
      u64 change = states[at + i] ^ (at ? states[at + i - words] : 0);
      if (!change) continue;
      *word_flags |= 1 << i % 8;
      u8 *byte_flags = out;
      out++;
      u64 flags = 0;
#pragma GCC unroll 8
      for (u64 byte = 0; byte < 8; byte++) {
        u8 changed_bits = change;
        bool differs = changed_bits != 0;
        *out = changed_bits;
        flags |= differs << byte;
        out += differs; /* drops zero bytes without a branch */
        change >>= 8;
      }
      *byte_flags = flags;
    }
  }
  return out;
}

/* Encodes states as a packet, and returns its size: at most 10 bytes for each word, plus 16.

   `scratch` is null or as large as `states`.  If it is given, the packet may reorder the states and
   drop duplicates, and both arrays are overwritten. */
u64 pack(u64 *states, u64 count, u64 words, u64 *scratch, u8 *out) {
  ASSERT(count >> 31 == 0);
  bool sorts = scratch && words == 1 && count > FEW;
  if (sorts) {
    states = sorted(states, scratch, count);
    count = drop_duplicates(states, count);
  }
  u32 header = 2 * count + sorts;
  __builtin_memcpy(out, &header, HEADER_BYTES);
  if (sorts) return put_differences(states, count, out + HEADER_BYTES) - out;
  return put_changes(states, count, words, out + HEADER_BYTES) - out;
}

/* Decodes the output of `put_differences`. */
static void get_differences(const u8 *in, u64 count, u64 *out) {
  u64 state = 0;
  for (u64 i = 0; i < count; i++) {
    u64 shift = 0;
    u8 byte;
    do {
      byte = *in;
      state += (byte & 127ull) << shift;
      shift += 7;
      in++;
    } while (byte & 128);
    out[i] = state;
  }
}

/* Decodes the output of `put_changes`. */
static void get_changes(const u8 *in, u64 count, u64 words, u64 *out) {
  for (u64 at = 0; at < count * words; at += words) {
    u64 word_flags = 0;
    for (u64 i = 0; i < words; i++) {
      if (i % 8 == 0) {
        word_flags = *in;
        in++;
      }
      u64 word = at ? out[at + i - words] : 0;
      u64 flags = 0;
      if (word_flags >> i % 8 & 1) {
        flags = *in;
        in++;
      }
      for (; flags; flags &= flags - 1) {
        word ^= (u64)*in << 8 * lowest_bit(flags);
        in++;
      }
      out[at + i] = word;
    }
  }
}

/* Decodes a packet into `out`, and returns the number of states. */
u64 unpack(const u8 *in, u64 words, u64 *out) {
  u32 header;
  __builtin_memcpy(&header, in, HEADER_BYTES);
  if (header % 2) {
    ASSERT(words == 1);
    get_differences(in + HEADER_BYTES, header / 2, out);
  } else {
    get_changes(in + HEADER_BYTES, header / 2, words, out);
  }
  return header / 2;
}
