/* Dictionaries number the values that a part of a wide state takes: see compression.py.

   Number 0 is the value whose bits are all 0.  New values are rare, so writers take a lock and
   readers do not: a value is in its place before its slot is.  Values are compared in full.  Python
   enlarges a dictionary while no thread runs. */
#include "kernel.h"

typedef struct {
  u64 *values, room;
  u32 *slots; /* twice as many as `room`: a number plus 1, or 0 */
  u64 padding[5];
  u64 lock, count;
} Dictionary;

/* Word by word: a vector load would wait for the stores that have just put the value together. */
static INLINE bool same(const u64 *known, const volatile u64 *value, u64 words) {
  u64 differs = 0;
  for (u64 i = 0; i < words; i++) differs |= known[i] ^ value[i];
  return !differs;
}

/* The number of the value; or -1, and in `free` the slot where it belongs. */
static INLINE i64 seek(const Dictionary *d, const u64 *value, u64 words, u32 **free) {
  const u64 *values = d->values;
  u32 *slots = d->slots;
  u64 size = 2 * d->room;
  for (u64 at = SAME_HASH ? 0 : scale(hash_words(K3, value, words), size);; at = at + 1 < size ? at + 1 : 0) {
    i64 number = (i64)LOAD(*free = slots + at, ACQUIRE) - 1;
    if (number < 0 || same(values + number * words, value, words)) return number;
  }
}

static NOINLINE i64 add_value(Dictionary *d, const u64 *value, u64 words) {
  while (LOAD(&d->lock, RELAXED) || !COMPARE_AND_SWAP(&d->lock, 0, 1, ACQUIRE)) {}
  u32 *free;
  i64 number = seek(d, value, words, &free);
  if (number < 0 && d->count < d->room) {
    copy(d->values + (number = d->count++) * words, value, words);
    STORE(free, number + 1, RELEASE);
  }
  STORE(&d->lock, 0, RELEASE);
  return number;
}

/* -1 if the value is new and there is no room. */
extern INLINE i64 number_of_value(Dictionary **all, u64 which, const u64 *value, u64 words) {
  u32 *free;
  i64 number = seek(all[which], value, words, &free);
  return __builtin_expect(number >= 0, 1) ? number : add_value(all[which], value, words);
}

extern INLINE const u64 *value_of_number(Dictionary **all, u64 which, u64 number, u64 words) {
  return all[which]->values + number * words;
}

/* Fills empty slots from the values. */
void index_values(Dictionary *d, u64 words) {
  u32 *free;
  for (u64 i = 0; i < d->count; i++)
    if (seek(d, d->values + i * words, words, &free) < 0) *free = i + 1;
}
