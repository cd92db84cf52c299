/* Dictionaries number the values that a part of a wide state takes: see compression.py.

   Number 0 is the value whose bits are all 0.  New values are rare, so writers take a lock and
   readers do not: a value is in its place before its slot is.  Values are compared in full.  Python
   enlarges a dictionary while no thread runs. */
#include "kernel.h"

typedef struct {
  u64 *values, capacity;
  u32 *slots; /* twice as many as `capacity`: a number plus 1, or 0 */
  u64 padding[5];
  u64 lock, count;
} Dictionary;

/* Word by word: a vector load would wait for the stores that have just put the value together. */
static INLINE bool same(const u64 *known, const volatile u64 *value, u64 words) {
  u64 differs = 0;
  for (u64 i = 0; i < words; i++) differs |= known[i] ^ value[i];
  return !differs;
}

static INLINE u64 home_slot(const Dictionary *d, const u64 *value, u64 words) {
  return SAME_HASH ? 0 : scale(hash_words(K3, value, words), 2 * d->capacity);
}

/* The number of the value; or -1, and in `free` the slot where it belongs. */
static INLINE i64 seek(const Dictionary *d, u64 at, const u64 *value, u64 words, u32 **free) {
  const u64 *values = d->values;
  u32 *slots = d->slots;
  for (u64 size = 2 * d->capacity;; at = at + 1 < size ? at + 1 : 0) {
    i64 number = (i64)LOAD(*free = slots + at, ACQUIRE) - 1;
    if (number < 0 || same(values + number * words, value, words)) return number;
  }
}

static NOINLINE i64 add_value(Dictionary *d, u64 home, const u64 *value, u64 words) {
  while (LOAD(&d->lock, RELAXED) || !COMPARE_AND_SWAP(&d->lock, 0, 1, ACQUIRE)) {}
  u32 *free;
  i64 number = seek(d, home, value, words, &free);
  if (number < 0 && d->count < d->capacity) {
    copy(d->values + (number = d->count++) * words, value, words);
    STORE(free, number + 1, RELEASE);
  }
  STORE(&d->lock, 0, RELEASE);
  return number;
}

/* -1 if the value is new and there is no room. */
static INLINE i64 number_from(Dictionary *d, u64 home, const u64 *value, u64 words) {
  u32 *free;
  i64 number = seek(d, home, value, words, &free);
  return __builtin_expect(number >= 0, 1) ? number : add_value(d, home, value, words);
}

/* A large dictionary is not in the processor's cache.  So its look-ups are queued, and wait for
   memory together.  A queue is a count of words, and requests of so many words. */
struct request {
  Dictionary *dictionary;
  u32 *result;
  u64 home, words, value[];
};
enum { REQUEST_WORDS = 4 };

/* With a queue it returns 0, and `flush` writes the number to `result`. */
extern INLINE i64 number_of_value(Dictionary **all, u64 which, const u64 *value, u64 words, u64 *queue,
                                  u32 *result) {
  Dictionary *d = all[which];
  u64 home = home_slot(d, value, words);
  if (!queue) return number_from(d, home, value, words);
  struct request *request = (struct request *)(queue + 1 + *queue);
  *request = (struct request){d, result, home, words};
  for (u64 i = 0; i < words; i++) request->value[i] = ((const volatile u64 *)value)[i];
  __builtin_prefetch(d->slots + home);
  *queue += REQUEST_WORDS + words;
  return 0;
}

/* Empties the queue; false if a dictionary is full. */
u64 flush(u64 *queue) {
  struct request *first = (void *)(queue + 1), *end = (void *)(queue + 1 + *queue);
  *queue = 0;
  for (struct request *r = first; r < end; r = (void *)(r->value + r->words)) {
    for (u64 at = r->home; at < r->home + 2; at++) { /* there is a spare slot */
      u64 slot = LOAD(r->dictionary->slots + at, RELAXED);
      __builtin_prefetch(r->dictionary->values + (slot - (slot > 0)) * r->words);
    }
  }
  for (struct request *r = first; r < end; r = (void *)(r->value + r->words)) {
    i64 number = number_from(r->dictionary, r->home, r->value, r->words);
    if (number < 0) return false;
    *r->result = number;
  }
  return true;
}

extern INLINE const u64 *value_of_number(Dictionary **all, u64 which, u64 number, u64 words) {
  return all[which]->values + number * words;
}

/* Fills empty slots from the values. */
void index_values(Dictionary *d, u64 words) {
  for (u64 i = 0; i < d->count; i++) {
    u64 at = home_slot(d, d->values + i * words, words);
    while (d->slots[at]) at = at + 1 < 2 * d->capacity ? at + 1 : 0;
    d->slots[at] = i + 1;
  }
}
