/* The edges of the state graph, for components.c: computes them, and keeps them for later passes.

   The edges of several states are computed into a batch, so that the cache misses of their lookups
   overlap.  An edge has a successor, the renaming to the successor's representative, and a label.

   A label names the instance that takes the step.  It is the number 0 if there is none.  Otherwise
   it is 2 * (action + 1), plus 1 for strong fairness, followed by the KEY_WORDS words of the key.
   Each number takes one byte for every seven bits that it needs (LEB128). */
#include "passes.h"

extern const u64 KEY_WORDS;  /* the size of the longest key: the arguments of an instance */
extern const u64 HAS_FINITE; /* 1 if some fault happens only finitely often, and otherwise 0 */

/* The bytes that an edge has in `names`: its renaming, and then whether it is a finite fault. */
#define NAME_BYTES (MEMBERS + HAS_FINITE)

enum {
  BATCH_STATES = 128, /* the most states in a batch */
  LOOKUPS = 512,      /* the number of successors that are looked up together */
  NUMBER_BYTES = 10,  /* the most that a number of a label takes */
};

/* The edges of one state. */
struct edges {
  u64 count;
  bool has_fair; /* true if some edge has an instance */
  const u32 *successors;
  const u8 *names; /* NAME_BYTES for each edge */
  const u8 *labels;
};

/* The kept edges, shared by all threads.  A state's list begins with a u32 that is 2 * `count` plus
   `has_fair`, and the three arrays follow.  Between two calls, Python may discard all lists. */
typedef struct {
  u32 *lists; /* for each state, 1 plus the position of its list in `pool`, or 0; may be null */
  u32 *pool;
  u64 size;  /* of the pool, in u32 */
  u64 chunk; /* how much of the pool a thread reserves at once */
  u64 used;  /* how much the threads have asked for, which may exceed `size` */
} Kept;

/* The edges that one thread is computing. */
typedef struct {
  Store *store;
  Kept *kept;
  u64 free, chunk_end; /* the free part of the thread's chunk of the pool */

  u64 count, capacity; /* in edges */
  u64 crowded;         /* true if an edge did not fit */
  u32 *successors;
  u8 *names, *labels, *labels_end;

  /* The last `waiting` successors have yet to be looked up. */
  u64 waiting;
  u64 *out; /* their stored forms */

  /* The state that is being expanded. */
  const u64 *source, *stored;
  const u64 *previous; /* the stored form of its last successor */
  u64 has_fair;
  u64 is_fair;   /* true if an instance produces the next successor */
  u64 is_finite; /* true if a finite fault does */
  u64 *buffer, *counts;
  u8 *hits;
  u64 *recent, recent_count; /* see `rename_successor` */
} Batch;

/* Returns whether an edge may lie on a loop. */
static INLINE bool may_repeat(struct edges edges, u64 i) {
  return !HAS_FINITE || !edges.names[i * NAME_BYTES + MEMBERS];
}

/* --- Labels --- */

static INLINE u8 *write_number(u8 *to, u64 number) {
  for (; number > 127; number >>= 7) {
    *to++ = number | 128;
  }
  *to = number;
  return to + 1;
}

static INLINE u64 read_number(const u8 **from) {
  u64 number = 0;
  for (u64 shift = 0;; shift += 7) {
    u64 byte = *(*from)++;
    number |= (byte & 127) << shift;
    if (byte < 128) return number;
  }
}

/* --- Computing edges --- */

/* Finds the indices of the waiting successors.  Returns the start of the emptied buffer `out`.

   The finished search has stored every successor.  If its home line is not full, it is there, and
   if only one slot there has its tag, the states need not be compared. */
static NOINLINE u64 *look_up(Batch *b) {
  const Store *store = b->store;
  u32 *indices = b->successors + b->count - b->waiting;
  u64 hashes[LOOKUPS];
  u32 unsure[LOOKUPS];
  u64 unsure_count = 0;
  for (u64 i = 0; i < b->waiting; i++) {
    hashes[i] = hash(b->out + i * STORED_WORDS, STORED_WORDS);
    __builtin_prefetch(home_line(store, hashes[i]));
  }
  for (u64 i = 0; i < b->waiting; i++) { /* filters without a branch */
    const u64 *line = home_line(store, hashes[i]);
    struct scan found = scan_tags(store, line, hashes[i]);
    indices[i] = index_in(store, line + lowest_bit(found.matching | 1 << (LINE_SLOTS - 1)));
    unsure[unsure_count] = i;
    unsure_count += !found.empty | (__builtin_popcount(found.matching) != 1);
  }
  for (u64 i = 0; i < unsure_count; i++) {
    prefetch_candidate(store, hashes[unsure[i]]);
  }
  for (u64 i = 0; i < unsure_count; i++) {
    indices[unsure[i]] = lookup(store, b->out + unsure[i] * STORED_WORDS);
  }
  for (u64 i = 0; i < b->waiting; i++) {
    ASSERT(equal(stored_at(store, indices[i]), b->out + i * STORED_WORDS, STORED_WORDS));
  }
  b->waiting = 0;
  return b->out;
}

/* Does as `to_stored` for the next successor under symmetry, where that is expensive.  Neighbouring
   states share many successors, so a cache has the recent results.  An entry is a word that is true
   if it is in use, the state, its stored form, and the renaming. */
static INLINE void rename_successor(Batch *b, u64 *state) {
  u64 entry_words = 1 + WORDS + STORED_WORDS + (MEMBERS + 7) / 8;
  u64 *entry = b->recent + scale(hash(state, WORDS), b->recent_count) * entry_words;
  u64 *stored = entry + 1 + WORDS;
  if (entry[0] && equal(entry + 1, state, WORDS)) {
    copy(state, stored, STORED_WORDS);
  } else {
    entry[0] = true;
    copy(entry + 1, state, WORDS);
    to_stored(b->store, state, b->source, b->stored, (u8 *)(stored + STORED_WORDS));
    copy(stored, state, STORED_WORDS);
  }
  __builtin_memcpy(b->names + b->count * NAME_BYTES, stored + STORED_WORDS, MEMBERS);
}

/* Writes the label of the next edge.  The model calls this just before `emit` if the step counts
   for fairness (see model/stuttering.py), or with FINITE_FAULT if it is one of such a fault. */
extern INLINE void fair(Batch *b, u64 action, u64 strong, const u64 *key, u64 words) {
  if (HAS_FINITE && action == FINITE_FAULT) {
    b->is_finite = true;
    return;
  }
  b->has_fair = true;
  b->is_fair = true;
  if (b->count == b->capacity) return;
  u8 *end = write_number(b->labels_end, 2 * (action + 1) + strong);
  for (u64 i = 0; i < KEY_WORDS; i++) {
    end = write_number(end, i < words ? key[i] : 0);
  }
  b->labels_end = end;
}

/* Adds the edge to the successor at `out`.  Returns where the model builds the next successor. */
u64 *emit(Batch *b, u64 *out) {
  bool is_finite = HAS_FINITE && b->is_finite;
  if (HAS_FINITE) b->is_finite = false;
  if (b->count == b->capacity) {
    b->crowded = true;
    return out;
  }
  /* A run may always stutter, so a self-loop matters only if it takes an instance.  The same holds
     for a repeated edge, as when any of several equal messages is lost. */
  if (!b->is_fair && equal(out, b->source, WORDS)) return out;
  if (MEMBERS) {
    rename_successor(b, out);
  } else {
    to_stored(b->store, out, b->source, b->stored, 0);
    if (!b->is_fair && equal(out, b->previous, STORED_WORDS)) return out;
  }
  if (!b->is_fair) b->labels_end = write_number(b->labels_end, 0);
  b->is_fair = false;
  if (HAS_FINITE) b->names[b->count * NAME_BYTES + MEMBERS] = is_finite;
  b->previous = is_finite ? b->stored : out; /* it cannot stand for a step of a loop */
  b->waiting++;
  b->count++;
  return b->waiting < LOOKUPS ? out + STORED_WORDS : look_up(b);
}

static INLINE void begin_batch(Batch *b) {
  ASSERT(b->waiting == 0);
  b->count = 0;
  b->labels_end = b->labels;
}

/* Adds the edges of a state to the batch.  They are valid after `look_up`, unless it is crowded. */
static NOINLINE void compute_edges(Batch *b, u64 index, struct edges *edges) {
  u64 first = b->count;
  edges->successors = b->successors + first;
  edges->names = b->names + first * NAME_BYTES;
  edges->labels = b->labels_end;
  b->stored = stored_at(b->store, index);
  b->source = from_stored(b->store, b->stored, b->buffer);
  b->previous = b->stored;
  b->has_fair = false;
  b->is_fair = false;
  step(b->source, b, b->out + b->waiting * STORED_WORDS, b->hits, b->counts);
  edges->count = b->count - first;
  edges->has_fair = b->has_fair;
}

/* --- Keeping edges --- */

/* Copies the edges of a state into the pool, if they fit.  Their labels end at `end`. */
static INLINE void keep_edges(Batch *b, u64 index, const struct edges *edges, const u8 *end) {
  Kept *kept = b->kept;
  if (!kept->lists) return;
  u64 name_bytes = edges->count * NAME_BYTES;
  u64 size = 1 + edges->count + (name_bytes + (end - edges->labels) + 3) / sizeof(u32);
  if (b->chunk_end - b->free < size && size <= kept->chunk &&
      LOAD(&kept->used, RELAXED) < kept->size) {
    b->free = min(__atomic_fetch_add(&kept->used, kept->chunk, __ATOMIC_RELAXED), kept->size);
    b->chunk_end = min(b->free + kept->chunk, kept->size);
  }
  if (b->chunk_end - b->free < size) return;
  u32 *list = kept->pool + b->free;
  u8 *names = (u8 *)(list + 1 + edges->count);
  *list = 2 * edges->count + edges->has_fair;
  __builtin_memcpy(list + 1, edges->successors, sizeof(u32) * edges->count);
  if (NAME_BYTES) __builtin_memcpy(names, edges->names, name_bytes);
  __builtin_memcpy(names + name_bytes, edges->labels, end - edges->labels);
  /* If two threads expand the same state, either list will do. */
  STORE(kept->lists + index, b->free + 1, RELEASE);
  b->free += size;
}

/* Returns the list of a state's edges, or null if they are not kept.  The acquire pairs with the
   release in `keep_edges`. */
static INLINE const u32 *list_of(const Kept *kept, u64 index) {
  u32 position = kept->lists ? LOAD(kept->lists + index, ACQUIRE) : 0;
  return position ? kept->pool + position - 1 : 0;
}

static INLINE struct edges edges_in(const u32 *list) {
  u64 count = *list / 2;
  const u8 *names = (const u8 *)(list + 1 + count);
  return (struct edges){count, *list % 2, list + 1, names, names + count * NAME_BYTES};
}

/* Returns the edges of one state.  They are incomplete if that leaves the batch crowded. */
static INLINE struct edges edges_of(Batch *b, u64 index) {
  const u32 *list = list_of(b->kept, index);
  if (list) return edges_in(list);
  struct edges edges;
  begin_batch(b);
  compute_edges(b, index, &edges);
  look_up(b);
  return edges;
}
