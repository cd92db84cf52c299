/* Removes from a store's candidates those that the file of visited states already has.  See
   native/search/on_disk.py.  This part needs only the width of a stored state, and no model.

   The candidates are entered into a hash table, and every state of the file is looked up in it.
   Nearly all of these lookups fail, so a Bloom filter comes first: it has a quarter of the size,
   and a lookup reads one word of it.  States are compared in full, so the result is exact.

   `enter`, `strike` and `keep` run in this order, each in any number of threads. */
#include "kernel.h"

enum {
  SIEVE_BATCH = 512, /* the states whose lookups overlap */
  SIEVE_AHEAD = 32,  /* how many states ahead `enter` prefetches */
};

/* The three arrays begin as zeros. */
typedef struct {
  Store *store;
  u64 *filter; /* each candidate sets three bits of one word */
  u64 filter_words;
  u32 *slots; /* linear probing; a slot holds the index of a candidate plus 1, or 0 */
  u64 slot_count;
  u64 *struck; /* a bit for each index of the arena: the file has this candidate */
} Sieve;

/* Returns a hash that is good even with SAME_HASH, because checksums are made from it. */
static INLINE u64 digest(const u64 *state) {
  return STORED_WORDS == 1 ? fold(*state ^ K0, K1) * K2 : hash_words(K3, state, STORED_WORDS);
}

static INLINE u64 extend_checksum(u64 sum, u64 digest) {
  return sum * K2 + digest;
}

static INLINE u64 *filter_word(const Sieve *s, u64 digest) {
  return s->filter + (SAME_HASH ? 0 : scale(digest, s->filter_words));
}

static INLINE u64 filter_bits(u64 digest) {
  return 1ull << (digest & 63) | 1ull << (digest >> 6 & 63) | 1ull << (digest >> 12 & 63);
}

static INLINE u64 has_filter_bits(u64 word, u64 digest) {
  return word >> (digest & 63) & word >> (digest >> 6 & 63) & word >> (digest >> 12 & 63) & 1;
}

static INLINE u32 *first_slot(const Sieve *s, u64 digest) {
  return s->slots + (SAME_HASH ? 0 : scale(digest, s->slot_count));
}

static INLINE u32 *next_slot(const Sieve *s, u32 *slot) {
  return slot + 1 < s->slots + s->slot_count ? slot + 1 : s->slots;
}

/* Returns the checksum of a sequence of states, given the checksum of those before them. */
u64 checksum(u64 sum, const u64 *states, u64 count) {
  for (u64 i = 0; i < count; i++) {
    sum = extend_checksum(sum, digest(states + i * STORED_WORDS));
  }
  return sum;
}

/* Enters one candidate.  Atomic operations wait for memory, so a single thread avoids them. */
static INLINE void enter_one(const Sieve *s, u64 digest, u32 entry, bool alone) {
  u32 *slot = first_slot(s, digest);
  if (alone) {
    *filter_word(s, digest) |= filter_bits(digest);
    while (*slot) {
      slot = next_slot(s, slot);
    }
    *slot = entry;
    return;
  }
  __atomic_fetch_or(filter_word(s, digest), filter_bits(digest), __ATOMIC_RELAXED);
  while (LOAD(slot, RELAXED) || !__sync_bool_compare_and_swap(slot, 0, entry)) {
    slot = next_slot(s, slot);
  }
}

/* Enters the candidates with indices first .. end - 1, which lie in one segment. */
void enter(const Sieve *shared, u64 first, u64 end) {
  const Sieve s = *shared; /* no write can alias a local copy */
  bool alone = s.store->alone;
  const u64 *state = stored_at(s.store, first);
  ASSERT(end <= UINT32_MAX);
  for (u64 index = first; index < end; index++) {
    if (index + SIEVE_AHEAD < end) {
      u64 later = digest(state + SIEVE_AHEAD * STORED_WORDS);
      __builtin_prefetch(filter_word(&s, later));
      __builtin_prefetch(first_slot(&s, later));
    }
    enter_one(&s, digest(state), index + 1, alone);
    state += STORED_WORDS;
  }
}

static INLINE void strike_one(const Sieve *s, const u64 *state, u64 digest) {
  for (u32 *slot = first_slot(s, digest); *slot; slot = next_slot(s, slot)) {
    u64 index = *slot - 1;
    if (equal(stored_at(s->store, index), state, STORED_WORDS)) {
      __atomic_fetch_or(s->struck + index / 64, 1ull << index % 64, __ATOMIC_RELAXED);
      return;
    }
  }
}

/* Does as `strike` for at most SIEVE_BATCH states, and extends the checksum `sum`. */
static INLINE u64 strike_batch(const Sieve *s, const u64 *states, u64 count, u64 sum) {
  u64 digests[SIEVE_BATCH];
  const u64 *words[SIEVE_BATCH];
  u64 passed[SIEVE_BATCH];
  u64 kept = 0;
  for (u64 i = 0; i < count; i++) {
    digests[i] = digest(states + i * STORED_WORDS);
    sum = extend_checksum(sum, digests[i]);
    words[i] = filter_word(s, digests[i]);
    __builtin_prefetch(words[i]);
  }
  for (u64 i = 0; i < count; i++) {
    passed[kept] = i;
    kept += has_filter_bits(*words[i], digests[i]); /* without a branch */
  }
  for (u64 k = 0; k < kept; k++) {
    __builtin_prefetch(first_slot(s, digests[passed[k]]));
  }
  for (u64 k = 0; k < kept; k++) {
    u64 entry = *first_slot(s, digests[passed[k]]);
    if (entry) __builtin_prefetch(stored_at(s->store, entry - 1));
  }
  for (u64 k = 0; k < kept; k++) {
    strike_one(s, states + passed[k] * STORED_WORDS, digests[passed[k]]);
  }
  return sum;
}

/* Strikes the candidates that are among these states of the file, and returns the checksum of the
   states.  They may be damaged: nothing here interprets them. */
u64 strike(const Sieve *shared, const u64 *states, u64 count) {
  const Sieve s = *shared;
  u64 sum = 0;
  for (u64 done = 0; done < count; done += SIEVE_BATCH) {
    sum = strike_batch(&s, states + done * STORED_WORDS, min(count - done, SIEVE_BATCH), sum);
  }
  return sum;
}

/* Moves the candidates with indices first .. end - 1 that were not struck to the front of that
   range, in their order, and returns their number.  The range lies in one segment. */
u64 keep(const Sieve *s, u64 first, u64 end) {
  const u64 *struck = s->struck;
  u64 *states = stored_at(s->store, first);
  u64 kept = 0;
  for (u64 index = first; index < end; index++) {
    const u64 *state = states + (index - first) * STORED_WORDS;
    __builtin_memmove(states + kept * STORED_WORDS, state, 8 * STORED_WORDS);
    kept += !(struck[index / 64] >> index % 64 & 1);
  }
  return kept;
}
