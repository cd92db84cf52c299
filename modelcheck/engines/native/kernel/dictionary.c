/* Dictionaries for state compression: each numbers the values that one part of a wide state takes.
   See native/compression.py.

   Number 0 is the value whose bits are all 0.  New values are rare, so writers take a lock and
   readers do not: a value is written before the slot that refers to it.  Values are compared in
   full.  Python enlarges a dictionary while no thread runs. */
#include "kernel.h"

/* An array of values, and a hash table with linear probing that maps them to their numbers. */
typedef struct {
  u64 *values;
  u64 capacity;
  u32 *slots;     /* 2 * capacity slots, each a number plus 1, or 0 if it is empty */
  u64 padding[5]; /* keeps the fields that writers change off the readers' cache line */
  u64 lock;
  u64 count;
} Dictionary;

/* Compares two values word by word.  The `volatile` prevents a vector load, which would stall until
   the stores that have just assembled the value are complete. */
static INLINE bool same(const u64 *known, const volatile u64 *value, u64 words) {
  u64 differs = 0;
  for (u64 i = 0; i < words; i++) {
    differs |= known[i] ^ value[i];
  }
  return !differs;
}

static INLINE u64 home_slot(const Dictionary *d, const u64 *value, u64 words) {
  return SAME_HASH ? 0 : scale(hash_words(K3, value, words), 2 * d->capacity);
}

/* Returns the number of a value, probing from slot `at`.  If the value is new, returns -1 and sets
   `*free` to the slot where it belongs. */
static INLINE i64 seek(const Dictionary *d, u64 at, const u64 *value, u64 words, u32 **free) {
  const u64 *values = d->values;
  u32 *slots = d->slots;
  u64 size = 2 * d->capacity;
  for (;;) {
    u32 *slot = slots + at;
    *free = slot;
    i64 number = (i64)LOAD(slot, ACQUIRE) - 1; /* pairs with the release in `add_value` */
    ASSERT(number < (i64)d->capacity);
    if (number < 0 || same(values + number * words, value, words)) return number;
    at = at + 1 < size ? at + 1 : 0;
  }
}

/* Adds a value and returns its number, or -1 if the dictionary is full. */
static NOINLINE i64 add_value(Dictionary *d, u64 home, const u64 *value, u64 words) {
  while (LOAD(&d->lock, RELAXED) || !COMPARE_AND_SWAP(&d->lock, 0, 1, ACQUIRE)) {
    /* Spin.  The load avoids taking the cache line away from the thread that has the lock. */
  }
  u32 *free;
  i64 number = seek(d, home, value, words, &free); /* another thread may have just added it */
  if (number < 0 && d->count < d->capacity) {
    number = d->count;
    d->count++;
    copy(d->values + number * words, value, words);
    ASSERT(LOAD(free, RELAXED) == 0);
    STORE(free, number + 1, RELEASE);
  }
  STORE(&d->lock, 0, RELEASE);
  return number;
}

/* Returns the number of a value, and adds the value if it is new.  Returns -1 if it is new and the
   dictionary is full. */
static INLINE i64 number_from(Dictionary *d, u64 home, const u64 *value, u64 words) {
  u32 *free;
  i64 number = seek(d, home, value, words, &free);
  return __builtin_expect(number >= 0, 1) ? number : add_value(d, home, value, words);
}

/* A queued lookup.  A large dictionary is not in the processor's cache, so its lookups are queued,
   and their cache misses overlap.  A queue is one word with the total length of its requests in
   words, followed by the requests. */
struct request {
  Dictionary *dictionary;
  u32 *result;
  u64 home;
  u64 words;
  u64 value[];
};

enum { REQUEST_WORDS = 4 }; /* the size of a request without its value */

/* Returns the number of a value in dictionary `which`, as `number_from` does.  With a `queue` it
   returns 0 instead, and `flush` later writes the number to `result`. */
extern INLINE i64 number_of_value(Dictionary **all, u64 which, const u64 *value, u64 words,
                                  u64 *queue, u32 *result) {
  Dictionary *d = all[which];
  u64 home = home_slot(d, value, words);
  if (!queue) return number_from(d, home, value, words);
  struct request *request = (struct request *)(queue + 1 + *queue);
  *request = (struct request){d, result, home, words};
  for (u64 i = 0; i < words; i++) {
    request->value[i] = ((const volatile u64 *)value)[i]; /* word by word: see `same` */
  }
  __builtin_prefetch(d->slots + home);
  *queue += REQUEST_WORDS + words;
  return 0;
}

/* Performs the queued lookups and empties the queue.  Returns false if a dictionary is full. */
u64 flush(u64 *queue) {
  struct request *first = (void *)(queue + 1);
  struct request *end = (void *)(queue + 1 + *queue);
  *queue = 0;
  /* Prefetch the values in the first two slots of each probe.  The table ends with a spare slot. */
  for (struct request *r = first; r < end; r = (void *)(r->value + r->words)) {
    for (u64 at = r->home; at < r->home + 2; at++) {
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

/* Returns the value with this number in dictionary `which`. */
extern INLINE const u64 *value_of_number(Dictionary **all, u64 which, u64 number, u64 words) {
  ASSERT(number < all[which]->capacity);
  return all[which]->values + number * words;
}

/* Rebuilds the hash table from the values.  All slots must be empty. */
void index_values(Dictionary *d, u64 words) {
  ASSERT(d->count <= d->capacity);
  for (u64 i = 0; i < d->count; i++) {
    u64 at = home_slot(d, d->values + i * words, words);
    while (d->slots[at]) {
      at = at + 1 < 2 * d->capacity ? at + 1 : 0;
    }
    d->slots[at] = i + 1;
  }
}
