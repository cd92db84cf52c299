/* Breadth-first search, in one thread or many.

   The arena is the queue: a level is a few ranges of it.  Threads claim chunks of the level, and
   reserve blocks of the arena for the states that they discover.

   Nearly all the time goes into waiting for memory, and nearly all successors have been seen
   before.  So successors are collected into a batch, which is processed in three passes:

   1. Hash each state.  Drop those that are in the thread's small cache of recent states (three in
      four on two-phase commit).  Prefetch the table lines of the others.
   2. Prefetch the stored states whose tags match.
   3. Compare, and insert.

   If a state is shorter than a word (DIRECT), a slot holds the state plus 1, and pass 2 is skipped.

   On a cluster, a store holds one part of the state space.  After pass 1, the states of other parts
   go into an outbox.  `absorb` inserts states that were received, or read from a checkpoint.

   A thread abandons its batch when it runs out of capacity or is asked to stop.

   Invariants, which comments and assertions refer to by number:
   (1) A state is in the arena before its index is in the table.
   (2) A state in the cache has been looked up or sent, or is in the current batch.  So a thread
       that abandons a batch whose states may be in the cache clears the cache.
   (3) The thread that inserts a state checks the state's properties before it returns, unless the
       store is `deferred`: a search on disk does not yet know whether the state is new.
   (4) The counts of an abandoned batch are rolled back, and the next call expands the same states
       again. */
#include "search.h"

/* --- Counting whole orbits --- */

static INLINE void measure_orbit(Thread *t, const u64 *state, u64 *size, u64 *twins) {
  t->store->group->orbit(t->store->group, state, size, twins);
}

/* Adds `size * times` to count number `which`, in multi-word arithmetic. */
static INLINE void add_count(Thread *t, u64 which, const u64 *size, u64 times) {
  u64 *count = t->counts + which * COUNT_WORDS;
  __uint128_t carry = 0;
  for (u64 i = 0; i < COUNT_WORDS; i++) {
    carry += (__uint128_t)size[i] * times + count[i];
    count[i] = carry;
    carry >>= 64;
  }
  ASSERT(carry == 0);
}

/* Adds the size of a new state's orbit to the count of states inside or outside the constraint. */
static NOINLINE void count_orbit(Thread *t, const u64 *state, bool is_inside) {
  u64 size[COUNT_WORDS];
  u64 twins[MOST_MEMBERS];
  measure_orbit(t, state, size, twins);
  add_count(t, ACTIONS + is_inside, size, 1);
}

/* Calls `step` on a representative, and counts its steps once for every state of its orbit. */
static INLINE u64 *step_orbit(Thread *t, const u64 *state, u64 *out) {
  u64 *counts = t->own_counts;
  zero(counts, ACTIONS);
  measure_orbit(t, state, t->orbit_size, counts + ACTIONS);
  out = step(state, t, out, t->hits, counts);
  for (u64 i = 0; i < ACTIONS; i++) {
    add_count(t, i, t->orbit_size, counts[i]);
  }
  return out;
}

/* --- Predicates for assertions --- */

static INLINE u64 cache_words(void) {
  return RECENT * (DIRECT && !MEMBERS ? 1 : STORED_WORDS + 1);
}

static inline bool is_cache_empty(const Thread *t) {
  for (u64 i = 0; i < cache_words(); i++) {
    if (t->recent[i]) return false;
  }
  return true;
}

/* Returns whether `entry` is among the first `count` entries of the batch. */
static inline bool is_in_batch(const Thread *t, const u64 *entry, u64 count) {
  for (u64 i = 0; i < count; i++) {
    if (equal(t->batch + i * STORED_WORDS, entry, STORED_WORDS)) return true;
  }
  return false;
}

/* Returns whether a DIRECT table has a slot with this value. */
static inline bool has_direct_slot(const Store *store, u64 *home, u64 slot) {
  for (u64 *line = home;; line = next_line(store, line)) {
    struct scan found = scan_line(line, ~0ull, slot);
    if (found.matching) return true;
    if (found.empty) return false;
  }
}

/* Returns whether the arena holds a state with the slot's tag at the slot's index. */
static inline bool is_in_arena(const Store *store, u64 slot) {
  u64 index_mask = (1ull << store->index_bits) - 1;
  const u64 *stored = stored_at(store, (slot & index_mask) - 1);
  return tag_of(store, hash(stored, STORED_WORDS)) == (slot & ~index_mask);
}

/* Returns whether the thread's next batch begins with the state that has this index. */
static inline bool resumes_at(const Thread *t, const Job *job, u64 index) {
  if (t->position >= t->end) return false;
  u64 next_index;
  contiguous(t, job, &next_index);
  return next_index == index;
}

/* --- Insertion --- */

/* Checks the properties of the states with indices first .. end - 1, and counts these states.  They
   lie in one segment. */
NOINLINE void check_states(Thread *t, u64 first, u64 end) {
  u64 inside_count = 0;
  u64 buffer[WORDS + 1];
  const u64 *stored = stored_at(t->store, first);
  u8 *hits = t->hits;
  for (u64 index = first; index < end; index++) {
    const u64 *state = from_stored(t->store, stored, buffer);
    check_properties(state, hits);
    bool is_inside = !HAS_CONSTRAINT || inside(state);
    inside_count += is_inside;
    if (MEMBERS) count_orbit(t, state, is_inside);
    stored += STORED_WORDS;
  }
  t->inserted += end - first;
  t->inside += inside_count;
}

/* Checks and counts the states that the thread has inserted since the last call. */
static INLINE void check_new_states(Thread *t) {
  ASSERT(t->checked <= t->next && t->next <= t->block_end);
  if (t->checked < t->next && !t->store->deferred) check_states(t, t->checked, t->next);
  t->checked = t->next;
}

/* Abandons the batch, and asks all threads to stop so that Python can enlarge whatever is full. */
static NOINLINE void request_capacity(Thread *t) {
  if (t->abandoned == NEED_CAPACITY) return;
  t->abandoned = NEED_CAPACITY;
  STORE(&t->store->stop, 1, RELAXED);
  zero(t->recent, cache_words()); /* (2) */
}

/* Reserves a new block of the arena.  If there is none, abandons the batch and returns false. */
static NOINLINE bool reserve_block(Thread *t) {
  Store *store = t->store;
  check_new_states(t); /* (3): the thread is about to forget its old block */
  for (;;) {
    u64 first = LOAD(&store->next, RELAXED);
    if (first + BLOCK > store->limit) break;
    if (!COMPARE_AND_SWAP(&store->next, first, first + BLOCK, RELAXED)) continue;
    ASSERT(t->checked == t->next); /* (3) */
    t->next = first;
    t->checked = first;
    t->block_end = first + BLOCK;
    return true;
  }
  request_capacity(t);
  return false;
}

/* Makes sure that `t->next` is a free index.  Returns false if the batch was abandoned instead. */
static INLINE bool ensure_free_index(Thread *t) {
  return __builtin_expect(t->next < t->block_end, 1) || reserve_block(t);
}

/* Fills an empty slot, and returns false if another thread has filled it first.  The release makes
   (1) hold for the other threads. */
static INLINE bool claim(const Store *store, u64 *slot, u64 value) {
  ASSERT(DIRECT || is_in_arena(store, value)); /* (1) */
  if (!store->alone) return COMPARE_AND_SWAP(slot, 0, value, RELEASE);
  ASSERT(*slot == 0);
  *slot = value; /* a compare-and-swap would wait for all earlier writes */
  return true;
}

/* Returns the cache entry for a hash.  It uses middle bits, as the table uses the highest. */
static INLINE u64 cache_entry(u64 hash) {
  return hash >> 20 & (RECENT - 1);
}

/* Returns whether the state is in the cache, and puts it there if it is not.  An entry is the hash
   followed by the state.  The hash has its lowest bit set, so it never matches an empty entry. */
static INLINE bool seen_recently(u64 *recent, const u64 *state, u64 words, u64 hash) {
  u64 *entry = recent + cache_entry(hash) * (words + 1);
  if (*entry == (hash | 1) && equal(entry + 1, state, words)) return true;
  *entry = hash | 1;
  copy(entry + 1, state, words);
  return false;
}

/* Returns the bucket of a state, which determines the part of a cluster that owns it.  The hash
   must differ from the table's, or each part would use only a fraction of its table. */
extern INLINE u64 bucket(const u64 *state, const u64 *mask) {
  u64 sum = K2;
  for (u64 i = 0; i < WORDS; i++) {
    sum = fold(sum ^ (state[i] & mask[i]), K3);
  }
  return scale(fold(sum, K0), BUCKETS);
}

static INLINE u64 owner(const Outbox *box, const u64 *state) {
  return box->owners[bucket(state, box->mask)];
}

/* Returns whether the state belongs to another part.  If so, the state has been put into the
   outbox, now or recently, or the outbox is full and the batch has been abandoned. */
static bool send(Thread *t, const u64 *state) {
  Outbox *box = t->outbox;
  if (owner(box, state) == box->own) return false;
  ASSERT(box->count <= box->capacity);
  if (box->count == box->capacity) {
    request_capacity(t);
  } else if (!COMPRESSED || !RECENT ||
             !seen_recently(box->recent, state, WORDS, hash(state, WORDS))) {
    u64 *place = box->states + box->count * WORDS;
    box->count++;
    copy(place, state, WORDS);
    if (box->count == box->enough) STORE(&t->store->pause, 1, RELAXED);
  }
  return true;
}

/* Inserts the first `count` states of the batch into a DIRECT table. */
static INLINE void insert_direct(Thread *t, const Store *store, u64 count) {
  u64 *batch = t->batch;
  u64 **lines = t->fetched;
  u64 *recent = t->recent;
  u64 kept = 0;

  /* Pass 1.  A branch on `is_new` would often be mispredicted, so every state is written to the
     front of the batch, and only new ones advance `kept`. */
  for (u64 i = 0; i < count; i++) {
    u64 slot = batch[i] + 1;
    u64 h = hash(batch + i, STORED_WORDS);
    u64 *line = home_line(store, h);
    u64 *cached = CACHES_STORED ? recent + cache_entry(h) : line;
    bool is_new = !CACHES_STORED || *cached != slot;
    ASSERT(is_new || t->outbox || is_in_batch(t, &slot, kept) ||
           has_direct_slot(store, line, slot)); /* (2) */
    if (CACHES_STORED) *cached = slot;
    __builtin_prefetch(is_new ? line : cached);
    batch[kept] = slot;
    lines[kept] = line;
    kept += is_new;
  }
  if (t->outbox) {
    u64 candidates = kept;
    kept = 0;
    for (u64 i = 0; i < candidates; i++) {
      u64 state = batch[i] - 1;
      if (send(t, &state)) continue;
      batch[kept] = batch[i];
      lines[kept] = lines[i];
      kept++;
    }
  }

  /* Pass 3. */
  for (u64 i = 0; i < kept; i++) {
    /* Prefetch again, because processors drop prefetches that come too fast. */
    __builtin_prefetch(lines[i + LOOK_AHEAD]);
    /* A line that is needed soon should have arrived.  If it is full, prefetch the next one. */
    const u64 *soon = lines[min(i + LOOK_AHEAD / 2, kept - 1)];
    bool is_full = LOAD(soon + LINE_SLOTS - 1, RELAXED) != 0;
    __builtin_prefetch(soon + LINE_SLOTS * is_full);

    u64 *line = lines[i];
    u64 slot = batch[i];
    for (;;) {
      struct scan found = scan_line(line, ~0ull, slot);
      if (found.matching) break;
      if (!found.empty) {
        line = next_line(store, line);
      } else if (!ensure_free_index(t)) {
        return;
      } else if (claim(store, line + lowest_bit(found.empty), slot)) {
        /* The slot holds no index, so (1) does not apply and the arena can be written second. */
        u64 index = t->next;
        t->next = index + 1;
        *stored_at(store, index) = slot - 1;
        break;
      }
    }
  }
}

/* Inserts the first `count` states of the batch into a table of tags and indices. */
static INLINE void insert_tagged(Thread *t, const Store *store, u64 count) {
  u64 *batch = t->batch;
  u64 *hashes = t->hashes;
  u64 **candidates = t->fetched;
  u64 *recent = t->recent;
  u64 kept = 0;

  /* Pass 1. */
  for (u64 i = 0; i < count; i++) {
    u64 *state = batch + i * STORED_WORDS;
    u64 h = hash(state, STORED_WORDS);
    if (CACHES_STORED && seen_recently(recent, state, STORED_WORDS, h)) {
      ASSERT(t->outbox || is_in_batch(t, state, kept) || lookup(store, state) >= 0); /* (2) */
      continue;
    }
    if (!COMPRESSED && t->outbox && send(t, state)) {
      if (t->abandoned) return; /* (2): the cache was just cleared, and must stay empty */
      continue;
    }
    __builtin_prefetch(home_line(store, h));
    if (kept != i) copy(batch + kept * STORED_WORDS, state, STORED_WORDS);
    hashes[kept] = h;
    kept++;
  }

  /* Pass 2. */
  for (u64 i = 0; i < kept; i++) {
    if (i + LOOK_AHEAD < kept) __builtin_prefetch(home_line(store, hashes[i + LOOK_AHEAD]));
    candidates[i] = prefetch_candidate(store, hashes[i]);
  }

  /* Pass 3. */
  for (u64 i = 0; i < kept; i++) {
    u64 *state = batch + i * STORED_WORDS;
    u64 *free;
    if (candidates[i] && equal(candidates[i], state, STORED_WORDS)) continue;
    while (probe(store, state, hashes[i], &free) < 0) {
      if (!ensure_free_index(t)) return;
      copy(stored_at(store, t->next), state, STORED_WORDS); /* (1) */
      /* A thread that wins the slot may have inserted this very state, so probe again. */
      if (!claim(store, free, tag_of(store, hashes[i]) | (t->next + 1))) continue;
      t->next++;
      break;
    }
  }
}

/* Drops the states of the batch that are in the cache, and replaces the others by their
   representatives.  Returns the new end of the batch. */
static INLINE u64 *represent_batch(Thread *t, const u64 *end) {
  u64 *kept = t->batch;
  for (const u64 *state = t->batch; state < end; state += STORED_WORDS) {
    if (RECENT && seen_recently(t->recent, state, STORED_WORDS, hash(state, STORED_WORDS)))
      continue;
    if (kept != state) copy(kept, state, STORED_WORDS);
    represent(t->store, kept, 0);
    kept += STORED_WORDS;
  }
  return kept;
}

/* Inserts a batch of states that are in stored form, and checks the properties of the new ones. */
static NOINLINE void insert_representatives(Thread *t, const u64 *end) {
  ASSERT(t->batch <= end && end <= t->batch_end);
  /* No write can alias a local copy of the store, so its fields stay in registers. */
  const Store *shared = t->store;
  Store store = {
      .table = shared->table,
      .lines = shared->lines,
      .index_bits = shared->index_bits,
      .segments = shared->segments,
      .alone = shared->alone,
  };
  if (DIRECT) {
    insert_direct(t, &store, end - t->batch);
  } else {
    insert_tagged(t, &store, (end - t->batch) / STORED_WORDS);
  }
  check_new_states(t); /* (3) */
}

/* Inserts the batch as `emit` has filled it, unless it has been abandoned. */
static NOINLINE void insert_batch(Thread *t, const u64 *end) {
  if (COMPRESSED && !t->store->flush(t->queue)) request_capacity(t);
  if (t->abandoned) return;
  if (RENAMES_BATCH) end = represent_batch(t, end);
  insert_representatives(t, end);
}

/* Empties a batch that has filled up while a state is being expanded, and returns its start.  One
   state may have millions of successors, so a request to stop is also honoured here. */
static NOINLINE __attribute__((cold)) u64 *overflow(Thread *t) {
  if (!t->abandoned && must_stop(t)) t->abandoned = STOPPED;
  insert_batch(t, t->batch_end);
  return t->batch;
}

/* Adds the successor at `out` to the batch, and returns where the model builds the next one. */
extern INLINE u64 *emit(Thread *t, u64 *out) {
  if (ARRIVES) arrive(out);
  if (MEMBERS && equal(out, t->source, WORDS)) return out; /* a self-loop needs no renaming */
  if (COMPRESSED) {
    represent(t->store, out, 0);
    /* Send first, so that the values of other parts' states stay out of the dictionaries. */
    if (t->outbox && send(t, out)) return out;
    if (!t->store->compress(t->store->dictionaries, out, t->source, t->stored, t->queue)) {
      request_capacity(t);
    }
  }
  return __builtin_expect(out + STORED_WORDS == t->batch_end, 0) ? overflow(t) : out + STORED_WORDS;
}

/* Ends a batch.  Returns DONE, or the reason why the batch was abandoned. */
static u64 take_status(Thread *t) {
  ASSERT(t->abandoned != NEED_CAPACITY || is_cache_empty(t)); /* (2) */
  ASSERT(t->checked == t->next);                              /* (3) */
  u64 status = t->abandoned;
  t->abandoned = DONE;
  return status;
}

static u64 finish_batch(Thread *t, const u64 *end) {
  insert_batch(t, end);
  return take_status(t);
}

/* Returns the index of the state's representative, or -1.  Overwrites the state. */
i64 find(const Store *store, u64 *state) {
  return to_stored(store, state, store->zeros, store->zeros, 0) ? lookup(store, state) : -1;
}

/* Returns whether a DIRECT table has the state's representative.  Overwrites the state. */
u64 has_direct(const Store *store, u64 *state) {
  if (!DIRECT || !to_stored(store, state, store->zeros, store->zeros, 0)) return false;
  return has_direct_slot(store, home_line(store, hash(state, STORED_WORDS)), *state + 1);
}

/* --- Levels --- */

/* Expands the states of a job: computes their successors, and inserts those that are new.  Returns
   DONE, STOPPED or NEED_CAPACITY. */
NOINLINE u64 expand(Thread *t, Job *job) {
  u64 *counts = t->counts;
  /* The last quarter of the batch is left for the last state, so that `overflow` is rare. */
  u64 *enough = t->batch + BATCH * 3 / 4 * STORED_WORDS;
  u64 buffer[WORDS + 1];
  u8 *hits = t->hits;
  while (has_chunk(t, job)) {
    if (must_return(t)) return STOPPED;
    u64 index;
    u64 count = contiguous(t, job, &index);
    u64 done = 0;
    u64 *out = t->batch;
    const u64 *stored = stored_at(t->store, index);
    copy(t->saved_counts, counts, ACTIONS * COUNT_WORDS);
    for (; done < count && out < enough; done++) {
      const u64 *state = from_stored(t->store, stored, buffer);
      if (!HAS_CONSTRAINT || inside(state)) {
        if (MEMBERS || COMPRESSED) {
          t->source = state;
          t->stored = stored;
        }
        out = MEMBERS ? step_orbit(t, state, out) : step(state, t, out, hits, counts);
      }
      stored += STORED_WORDS;
    }
    u64 status = finish_batch(t, out);
    if (job->filled) job->filled[t->position / job->chunk] = t->block_end;
    if (status != DONE) {
      copy(counts, t->saved_counts, ACTIONS * COUNT_WORDS);
      ASSERT(equal(t->counts, t->saved_counts, ACTIONS * COUNT_WORDS)); /* (4) */
      ASSERT(resumes_at(t, job, index));                                /* (4) */
      return status;
    }
    t->position += done;
  }
  return DONE;
}

/* Consecutive small levels, which one thread expands without returning to Python. */
typedef struct {
  Job *job;
  u8 *known;         /* the events that Python has already seen */
  u64 large;         /* return before a level with at least this many states */
  u64 most_inside;   /* return when this many states inside the constraint are stored */
  u64 others;        /* the sum of `inserted` over the idle threads */
  u64 others_inside; /* the sum of `inside` over the idle threads */
  u64 *log;          /* the number of stored states after each level */
  u64 logged, log_capacity;

  /* The fields of the thread, and `next` of the store, when the current level began. */
  u64 begun_next, begun_block_end, begun_inside, *begun_counts, begun_shared;

  u64 level_inside; /* the states of the current level that satisfy the constraint */
} SmallLevels;

/* Makes the states that were just inserted the new job.  They form two ranges: the rest of the
   block that the thread had, and the blocks that it has reserved since.  Those blocks are adjacent,
   because no other thread has reserved any. */
static void begin_next_level(const Thread *t, SmallLevels *run) {
  Job *job = run->job;
  bool same_block = t->block_end == run->begun_block_end;
  ASSERT(same_block || t->block_end == t->store->next);
  job->starts[0] = run->begun_next;
  job->starts[1] = run->begun_shared;
  job->sums[1] = (same_block ? t->next : run->begun_block_end) - run->begun_next;
  job->total = job->sums[1] + (same_block ? 0 : t->next - run->begun_shared);
  job->sums[2] = job->total;
  job->cursor = 0;
  run->level_inside = t->inside - run->begun_inside;
  run->begun_next = t->next;
  run->begun_block_end = t->block_end;
  run->begun_inside = t->inside;
  run->begun_shared = t->store->next;
  copy(run->begun_counts, t->counts, (ACTIONS + 2) * COUNT_WORDS);
}

/* Expands levels until one is empty or large, a limit is reached, or a new event is reported.
   Returns what `expand` does. */
u64 levels(Thread *t, SmallLevels *run) {
  do {
    u64 status = expand(t, run->job);
    if (status != DONE) return status;
    u64 level = run->logged;
    run->logged = level + 1;
    run->log[level] = t->inserted + run->others;
    begin_next_level(t, run);
  } while (run->level_inside && run->job->total < run->large && run->logged < run->log_capacity &&
           t->inside + run->others_inside < run->most_inside &&
           !has_new_event(t->hits, run->known));
  return DONE;
}

/* --- Exchanging states with checkpoints and other parts ---

   These states are representatives, and are not compressed: each store has its own dictionaries. */

/* States that wait to be inserted. */
typedef struct {
  u64 *states;
  u64 count;
  u64 done; /* how many have been inserted */
} Inbox;

/* Inserts the states of an inbox in order, and forwards those of other parts to the outbox.
   Returns DONE, STOPPED or NEED_CAPACITY. */
u64 absorb(Thread *t, Inbox *box) {
  Store *store = t->store;
  while (box->done < box->count) {
    if (must_return(t)) return STOPPED;
    u64 count = min(box->count - box->done, BATCH);
    u64 *out = t->batch;
    const u64 *state = box->states + box->done * WORDS;
    /* Each state is compressed relative to the one before, which is usually similar. */
    const u64 *previous = store->zeros;
    const u64 *previous_stored = previous;
    for (u64 i = 0; i < count && !t->abandoned; i++) {
      if (!COMPRESSED || !t->outbox || !send(t, state)) {
        copy(out, state, WORDS);
        if (COMPRESSED &&
            !store->compress(store->dictionaries, out, previous, previous_stored, 0)) {
          request_capacity(t);
        }
        previous = state;
        previous_stored = out;
        out += STORED_WORDS;
      }
      state += WORDS;
    }
    if (!t->abandoned) insert_representatives(t, out);
    if (take_status(t) != DONE) return NEED_CAPACITY;
    box->done += count;
  }
  return DONE;
}

/* Copies the states with indices first .. end - 1 to `out`, decompressed. */
void copy_states(const Store *store, u64 first, u64 end, u64 *out) {
  u64 buffer[WORDS + 1];
  for (u64 index = first; index < end; index++) {
    copy(out, state_at(store, index, buffer), WORDS);
    out += WORDS;
  }
}

/* Moves the states of the outbox to `out`, grouped by owner with a counting sort.  `ends` must be
   all zero, and receives the position in `out` at which the states of each part end. */
void sort_by_owner(Outbox *box, u64 *out, u64 *ends, u64 parts) {
  const u64 *end = box->states + box->count * WORDS;
  for (const u64 *state = box->states; state < end; state += WORDS) {
    ASSERT(owner(box, state) < parts);
    ends[owner(box, state)]++;
  }
  u64 sum = 0;
  for (u64 part = 0; part < parts; part++) {
    u64 count = ends[part];
    ends[part] = sum;
    sum += count;
  }
  for (const u64 *state = box->states; state < end; state += WORDS) {
    u64 part = owner(box, state);
    u64 position = ends[part];
    ends[part] = position + 1;
    copy(out + position * WORDS, state, WORDS);
  }
  box->count = 0;
}

/* --- Initial states --- */

/* Builds the candidate that the digits describe. */
static void combine(Initial *all) {
  copy(all->state, all->base, WORDS);
  for (u64 i = 0; i < all->count; i++) {
    choose(all->state, all->choices[i], all->digits[i]);
  }
}

/* Returns whether a transposition turns the candidate into an earlier one.  If so, it does the same
   to all candidates with the same first `*prefix` choices. */
static bool has_earlier_image(const Initial *all, u64 *prefix) {
  bool found = false;
  for (u64 t = 0; t < all->transpositions; t++) {
    u64 compared = 0;
    for (u64 i = all->starts[t]; i < all->starts[t + 1]; i++) {
      const struct comparison *comparison = all->comparisons + i;
      u64 image = all->digits[comparison->other];
      if (comparison->renamed) image = comparison->renamed[image];
      if (comparison->other >= compared) compared = comparison->other + 1;
      if (image == all->digits[comparison->choice]) continue;
      if (image < all->digits[comparison->choice]) {
        found = true;
        *prefix = min(*prefix, compared);
      }
      break;
    }
  }
  return found;
}

/* Returns whether the candidate is an initial state that must be listed.  No other candidate with
   the same first `*prefix` choices is. */
static bool try_candidate(Initial *all, u8 *hits, u64 *prefix) {
  all->tried++;
  *prefix = all->count;
  if (MEMBERS && has_earlier_image(all, prefix)) return false;
  if (accept(all->state, hits)) return true;
  *prefix = min(*prefix, rejected_prefix(all->state));
  return false;
}

/* Advances to the next candidate that differs in the first `prefix` choices.  Returns false if
   there is none. */
static bool next_combination(Initial *all, u64 prefix) {
  u64 i = all->count;
  while (i > 0) {
    i--;
    u64 digit = i < prefix ? all->digits[i] + 1 : 0;
    all->digits[i] = digit;
    if (digit == all->choices[i]->count) all->digits[i] = 0;
    choose(all->state, all->choices[i], all->digits[i]);
    if (all->digits[i]) return true;
  }
  return false;
}

/* Puts the next initial states into the batch, and returns their number.  The number of candidates
   tried is bounded, so that the caller sees a request to stop even if `init` rejects them all. */
static u64 fill_batch(Thread *t, Initial *all) {
  u64 known = MEMBERS ? t->generated : t->inside;
  u64 count = 0;
  /* Every state of the batch may be new, and must fit under the limit.  At the limit, `capacity` is
     0 and the loop only finds out whether there is another initial state. */
  u64 capacity = min(all->most_inside - known, BATCH);
  for (int tried = 0; tried < 4096 && !all->done && (count < capacity || !capacity); tried++) {
    u64 prefix;
    bool is_initial = try_candidate(all, t->hits, &prefix);
    if (is_initial && capacity) {
      u64 *out = t->batch + count * STORED_WORDS;
      count++;
      copy(out, all->state, WORDS);
      if (ARRIVES) arrive(out);
      if (COMPRESSED && !to_stored(t->store, out, t->store->zeros, t->store->zeros, 0)) {
        request_capacity(t);
      }
    }
    all->limited = is_initial && !capacity;
    all->done = all->limited || !next_combination(all, prefix);
  }
  return count;
}

/* Inserts all initial states.  Returns DONE, STOPPED or NEED_CAPACITY. */
u64 initial(Thread *t, Initial *all) {
  while (!all->done) {
    if (must_stop(t)) return STOPPED;
    combine(all);
    copy(all->saved_digits, all->digits, all->count);
    u64 count = fill_batch(t, all);
    u64 status = finish_batch(t, t->batch + count * STORED_WORDS);
    if (status != DONE) {
      copy(all->digits, all->saved_digits, all->count); /* the next call repeats the batch */
      all->done = false;
      return status;
    }
    t->generated += count;
  }
  return DONE;
}

/* Writes to `out` the first initial state whose representative has this index.  A trace must begin
   with it, because the representative itself need not be an initial state. */
void first_initial(const Store *store, Initial *all, u64 index, u64 *out) {
  u64 stored[WORDS + 1];
  u64 buffer[WORDS + 1];
  u64 hits[HIT_WORDS];
  u64 prefix;
  zero(all->digits, all->count);
  combine(all);
  do {
    if (!try_candidate(all, (u8 *)hits, &prefix)) continue;
    copy(out, all->state, WORDS);
    if (ARRIVES) arrive(out);
    copy(stored, out, WORDS + 1);
    represent(store, stored, 0);
    if (equal(stored, state_at(store, index, buffer), WORDS)) return;
  } while (next_combination(all, prefix));
}

/* --- Growing the table --- */

/* Returns the first empty slot in or after this line. */
static INLINE u64 *free_slot(const Store *store, u64 *line) {
  for (;; line = next_line(store, line)) {
    u64 empty = scan_line(line, 0, 0).empty;
    if (empty) return line + lowest_bit(empty);
  }
}

/* Enters the job's states into a table that contains none of them, so nothing is compared.  A slot
   gets a tag and an index if `indexed`, and otherwise the state itself.
   Returns DONE or STOPPED. */
u64 refill(Thread *t, Job *job, u64 indexed) {
  const Store *store = t->store;
  while (has_chunk(t, job)) {
    if (must_stop(t)) return STOPPED;
    u64 hashes[64];
    u64 index;
    u64 count = min(contiguous(t, job, &index), 64);
    const u64 *states = stored_at(store, index);
    for (u64 i = 0; i < count; i++) {
      hashes[i] = hash(states + i * STORED_WORDS, STORED_WORDS);
      __builtin_prefetch(home_line(store, hashes[i]));
    }
    for (u64 i = 0; i < count; i++) {
      u64 slot = indexed ? tag_of(store, hashes[i]) | (index + i + 1) : states[i] + 1;
      while (!COMPARE_AND_SWAP(free_slot(store, home_line(store, hashes[i])), 0, slot, RELAXED)) {
        /* Another thread took the slot: try the next free one. */
      }
    }
    t->position += count;
  }
  return DONE;
}

/* Returns the home line for the value of a slot, which is a state or has a short index. */
static INLINE u64 *home_of_slot(const Store *store, u64 slot) {
  return home_line(store, DIRECT ? hash(&(u64){slot - 1}, 1) : slot);
}

enum {
  SPREAD_LINES = 128, /* the old lines whose slots move together */
  WINDOW = 288,       /* the most new lines that `place_in_window` handles */
};

/* Puts slots into the window of `lines` lines that begins at line `first`.  Moves the slots that do
   not fit there to the front of `slots`, and returns their number.  The occupancy of each line is
   kept in an array, because scanning a line that has just been written is slow. */
static u64 place_in_window(const Store *store, u64 first, u64 lines, u64 *slots, u64 count) {
  ASSERT(lines <= WINDOW && first + lines <= store->lines);
  u64 *window = store->table + LINE_SLOTS * first;
  u64 occupied[WINDOW];
  u64 kept = 0;
  for (u64 at = 0; at < lines; at++) {
    occupied[at] = lowest_bit(scan_line(window + LINE_SLOTS * at, 0, 0).empty | 1 << LINE_SLOTS);
  }
  for (u64 i = 0; i < count; i++) {
    /* For a home line before the window, the unsigned difference is huge. */
    u64 at = (u64)(home_of_slot(store, slots[i]) - window) / LINE_SLOTS;
    while (at < lines && occupied[at] == LINE_SLOTS) {
      at++;
    }
    u64 slot = slots[i];
    if (at < lines) {
      u64 column = occupied[at];
      occupied[at] = column + 1;
      window[LINE_SLOTS * at + column] = slot;
    } else {
      slots[kept] = slot;
      kept++;
    }
  }
  return kept;
}

/* Rehashes a table that has grown in place from `old` lines, without reading the arena.  The table
   must be DIRECT, or have short indices.

   Lines are emptied from the last to the first.  A state's home line can only move up when the
   table grows, so the state moves to lines that have already been processed.  The few that would
   not (they had overflowed, or now wrap around) are set aside until the end.

   Returns DONE, STOPPED, or CROWDED if too many slots were set aside.  Unless it returns DONE, the
   table's contents are lost. */
u64 spread(Thread *t, u64 old) {
  ASSERT(DIRECT || t->store->index_bits == SHORT_INDEX_BITS);
  const Store store = {.table = t->store->table, .lines = t->store->lines};
  u64 taken[SPREAD_LINES * LINE_SLOTS];
  u64 aside[ASIDE_CAPACITY];
  u64 aside_count = 0;
  double growth = (double)store.lines / old;
  while (old) {
    if (must_stop(t)) return STOPPED;
    u64 lines = min(old, SPREAD_LINES);
    old -= lines;
    u64 *lowest = store.table + LINE_SLOTS * old;
    u64 count = 0;
    for (u64 i = 0; i < lines * LINE_SLOTS; i++) {
      u64 slot = lowest[i];
      taken[count] = slot;
      count += slot != 0; /* drops empty slots without a branch */
    }
    zero(lowest, lines * LINE_SLOTS);

    u64 first = old * growth;
    u64 window_lines = min(min(lines * growth + 2, WINDOW), store.lines - first);
    count = place_in_window(&store, first, window_lines, taken, count);
    while (count > 0) {
      count--;
      u64 *home = home_of_slot(&store, taken[count]);
      if (home >= lowest) {
        u64 *free = free_slot(&store, home);
        if (free >= home) { /* otherwise the probe wrapped around, into unprocessed lines */
          *free = taken[count];
          continue;
        }
      }
      if (aside_count >= ASIDE_CAPACITY) return CROWDED;
      aside[aside_count] = taken[count];
      aside_count++;
    }
  }
  for (u64 i = 0; i < aside_count; i++) {
    *free_slot(&store, home_of_slot(&store, aside[i])) = aside[i];
  }
  return DONE;
}
