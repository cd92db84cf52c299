/* A pool of rare states, from which later random runs of the same series start.

   A run reports features of each of its states, as a coverage-guided fuzzer reports branches.  A
   state that has a feature for the first time enters the pool.  It stays rare for as long as that
   feature is counted seldom.  Features are hashed, so a collision only makes a state seem
   common. */
#include "random.h"

enum { FEATURE_SLOTS = 65536, CANDIDATES_COMPARED = 4, RARE_HEADER_WORDS = 3 };

/* An entry of the pool: this header, the state, and the status of the liveness claims. */
struct rare {
  u64 run, step;
  u64 feature;
  u64 words[];
};
_Static_assert(sizeof(struct rare) == 8 * RARE_HEADER_WORDS, "Python allocates the entries");

typedef struct {
  u64 random;  /* a generator of its own, so that a run can be repeated without the pool */
  u32 *counts; /* how often each feature has occurred */
  u64 *entries;
  u64 entry_words, size, capacity;
  i64 novel; /* a new feature of the current state, or -1 */
} Pool;

static INLINE struct rare *entry_at(const Pool *p, u64 position) {
  ASSERT(position < p->capacity);
  return (struct rare *)(p->entries + position * p->entry_words);
}

/* Counts a feature of the current state. */
static INLINE void count_feature(Pool *p, u64 feature) {
  u64 slot = scale(fold(feature ^ K0, K1), FEATURE_SLOTS);
  if (!p->counts[slot]) p->novel = slot;
  p->counts[slot]++;
}

/* Compares a few random entries, and returns the rarest or the most common of them. */
static struct rare *draw_entry(Pool *p, bool rarest) {
  struct rare *best = entry_at(p, random_below(&p->random, p->size));
  for (u64 i = 1; i < CANDIDATES_COMPARED; i++) {
    struct rare *other = entry_at(p, random_below(&p->random, p->size));
    if ((p->counts[other->feature] < p->counts[best->feature]) == rarest) best = other;
  }
  return best;
}

/* Returns the entry into which to write a new rare state.  A full pool gives up a common one. */
static struct rare *new_entry(Pool *p) {
  if (p->size == p->capacity) return draw_entry(p, false);
  p->size++;
  return entry_at(p, p->size - 1);
}
