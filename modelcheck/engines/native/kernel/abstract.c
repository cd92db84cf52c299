/* The abstract side of a refinement check: decides whether a step leads from one state to another
   in the abstract model.

   Many concrete steps map to the same abstract one, so abstract steps are cached. */
#include "kernel.h"

/* The private data of one thread. */
typedef struct {
  u64 *out, *counts;
  u8 *hits;
  u64 entries; /* the size of the cache */
  u64 *cache;  /* each entry has a word that says whether it is in use, a state, and a successor */
  const u64 *source, *target; /* the step that is being looked for */
  u64 found;
} Abstract;

/* Returns the cache entry for the step from `a->source` to `target`. */
static u64 *entry_of(const Abstract *a, const u64 *target) {
  u64 h = hash_words(hash(a->source, WORDS), target, WORDS);
  return a->cache + scale(h, a->entries) * (1 + 2 * WORDS);
}

/* Caches a step, and notes whether it leads to the target. */
u64 *emit(Abstract *a, u64 *out) {
  u64 *entry = entry_of(a, out);
  entry[0] = true;
  copy(entry + 1, a->source, WORDS);
  copy(entry + 1 + WORDS, out, WORDS);
  a->found |= equal(out, a->target, WORDS);
  return out;
}

/* Returns whether the abstract model has a step from `source` to `target`. */
u64 leads(Abstract *a, const u64 *source, const u64 *target) {
  a->source = source;
  a->target = target;
  const u64 *entry = entry_of(a, target);
  a->found = entry[0] && equal(entry + 1, source, WORDS) && equal(entry + 1 + WORDS, target, WORDS);
  if (!a->found) step(source, a, a->out, a->hits, a->counts);
  return a->found;
}

/* Returns whether `init` of the abstract model accepts the state, which it may overwrite. */
u64 accepts(Abstract *a, u64 *state) {
  return accept(state, a->hits);
}
