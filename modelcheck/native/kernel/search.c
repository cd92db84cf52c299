/* Breadth-first search, in one thread or many.

   The arena is the queue: a level is a few ranges of it.  Threads claim chunks of the level, and
   reserve blocks of the arena for the states that they discover.

   Nearly all the time goes into waiting for memory, and nearly all successors are old.  So
   successors are collected into a batch, and the batch is passed over several times:

   1. Hash.  Drop the states that a small cache of this thread has seen lately (three in four on
      two-phase commit).  Prefetch the table lines of the others.
   2. Prefetch the stored states whose tags match.
   3. Compare, and insert.

   If a state is shorter than a word (DIRECT), a slot holds the state plus 1, and 2 is not needed.

   On a cluster a store holds one part of the states.  After 1, those of other parts go into an
   outbox; `absorb` takes in what was received, or read from a checkpoint.

   Invariants:
   (1) A state is in the arena before its index is in the table.
   (2) A state in the cache has been looked up or sent: whoever abandons a batch clears the cache.
   (3) The thread that inserts a state judges it before it returns.
   (4) The counts of an abandoned batch are taken back, and the next call steps its states again. */
#include "search.h"

/* --- counting whole orbits --- */

static INLINE void measure_orbit(Thread *t, const u64 *state, u64 *size, u64 *twins) {
  t->store->group->orbit(t->store->group, state, size, twins);
}

static INLINE void add_count(Thread *t, u64 which, const u64 *size, u64 times) {
  u64 *count = t->counts + which * COUNT_WORDS;
  __uint128_t carry = 0;
  for (u64 i = 0; i < COUNT_WORDS; i++, carry >>= 64)
    count[i] = carry += (__uint128_t)size[i] * times + count[i];
}

static NOINLINE void count_orbit(Thread *t, const u64 *state, bool is_inside) {
  u64 size[COUNT_WORDS], twins[MOST_MEMBERS];
  measure_orbit(t, state, size, twins);
  add_count(t, ACTIONS + is_inside, size, 1);
}

static INLINE u64 *step_orbit(Thread *t, const u64 *state, u64 *out) {
  u64 *counts = t->own_counts;
  zero(counts, ACTIONS);
  measure_orbit(t, state, t->orbit_size, counts + ACTIONS);
  out = step(state, t, out, t->hits, counts);
  for (u64 i = 0; i < ACTIONS; i++) add_count(t, i, t->orbit_size, counts[i]);
  return out;
}

/* --- insertion --- */

static NOINLINE void judge_new_states(Thread *t) {
  u64 count = t->next - t->checked, within = 0, buffer[WORDS + 1];
  if (!count) return;
  const u64 *stored = stored_at(t->store, t->checked);
  u8 *hits = t->hits;
  for (u64 i = 0; i < count; i++, stored += STORED_WORDS) {
    const u64 *state = from_stored(t->store, stored, buffer);
    check_properties(state, hits);
    bool is_inside = !HAS_CONSTRAINT || inside(state);
    within += is_inside;
    if (MEMBERS) count_orbit(t, state, is_inside);
  }
  t->inserted += count;
  t->inside += within;
  t->checked = t->next;
}

/* Abandons the batch, and asks all threads to stop. */
static NOINLINE void need_room(Thread *t) {
  if (t->abandoned == NEED_CAPACITY) return;
  t->abandoned = NEED_CAPACITY;
  STORE(&t->store->stop, 1, RELAXED);
  zero(t->recent, RECENT * (DIRECT && !MEMBERS ? 1 : STORED_WORDS + 1)); /* (2) */
}

static NOINLINE bool reserve_block(Thread *t) {
  Store *store = t->store;
  judge_new_states(t);
  for (u64 first; (first = LOAD(&store->next, RELAXED)) + BLOCK <= store->limit;) {
    if (!COMPARE_AND_SWAP(&store->next, first, first + BLOCK, RELAXED)) continue;
    t->checked = t->next = first;
    t->block_end = first + BLOCK;
    return true;
  }
  need_room(t);
  return false;
}

static INLINE bool has_room(Thread *t) {
  return __builtin_expect(t->next < t->block_end, 1) || reserve_block(t);
}

/* Fills an empty slot, unless another thread has just done so.  Release keeps (1). */
static INLINE bool claim(const Store *store, u64 *slot, u64 value) {
  if (!store->alone) return COMPARE_AND_SWAP(slot, 0, value, RELEASE);
  *slot = value; /* a swap would wait for all earlier writes */
  return true;
}

/* The table takes the highest bits of the hash. */
static INLINE u64 cache_entry(u64 hash) { return hash >> 20 & (RECENT - 1); }

/* Whether the state is in the cache; afterwards it is. */
static INLINE bool seen_lately(u64 *recent, const u64 *state, u64 words, u64 hash) {
  u64 *entry = recent + cache_entry(hash) * (words + 1);
  if (*entry == (hash | 1) && equal(entry + 1, state, words)) return true;
  *entry = hash | 1;
  copy(entry + 1, state, words);
  return false;
}

/* Not by the table's hash, or each part would use a fraction of its table. */
extern INLINE u64 bucket(const u64 *state, const u64 *mask) {
  u64 sum = K2;
  for (u64 i = 0; i < WORDS; i++) sum = fold(sum ^ (state[i] & mask[i]), K3);
  return scale(fold(sum, K0), BUCKETS);
}

static INLINE u64 owner(const Outbox *box, const u64 *state) { return box->owners[bucket(state, box->mask)]; }

/* Whether the state belongs to another part.  Then it is in the outbox, or the batch is abandoned. */
static bool send(Thread *t, const u64 *state) {
  Outbox *box = t->outbox;
  if (owner(box, state) == box->own) return false;
  if (box->count == box->capacity) {
    need_room(t);
  } else if (!COMPRESSED || !RECENT || !seen_lately(box->recent, state, WORDS, hash(state, WORDS))) {
    copy(box->states + box->count++ * WORDS, state, WORDS);
    if (box->count == box->enough) STORE(&t->store->pause, 1, RELAXED);
  }
  return true;
}

static INLINE void insert_direct(Thread *t, const Store *store, u64 count) {
  u64 *batch = t->batch, **lines = t->fetched, *recent = t->recent, kept = 0;
  for (u64 i = 0; i < count; i++) { /* without a branch, which would be mispredicted */
    u64 slot = batch[i] + 1, h = hash(batch + i, STORED_WORDS), *line = home_line(store, h);
    u64 *cached = CACHES_STORED ? recent + cache_entry(h) : line;
    bool is_new = !CACHES_STORED || *cached != slot;
    if (CACHES_STORED) *cached = slot;
    __builtin_prefetch(is_new ? line : cached);
    batch[kept] = slot;
    lines[kept] = line;
    kept += is_new;
  }
  if (t->outbox) {
    count = kept, kept = 0;
    for (u64 i = 0; i < count; i++)
      if (!send(t, &(u64){batch[i] - 1})) batch[kept] = batch[i], lines[kept++] = lines[i];
  }
  for (u64 i = 0; i < kept; i++) {
    __builtin_prefetch(lines[i + LOOK_AHEAD]); /* processors drop prefetches that come too fast */
    const u64 *soon = lines[min(i + LOOK_AHEAD / 2, kept - 1)]; /* if it is full, the next line */
    __builtin_prefetch(soon + LINE_SLOTS * (LOAD(soon + LINE_SLOTS - 1, RELAXED) != 0));
    for (u64 *line = lines[i], slot = batch[i];;) {
      struct scan found = scan_line(line, ~0ull, slot);
      if (found.matching) break;
      if (!found.empty) {
        line = next_line(store, line);
      } else if (!has_room(t)) {
        return;
      } else if (claim(store, line + lowest_bit(found.empty), slot)) {
        *stored_at(store, t->next++) = slot - 1;
        break;
      }
    }
  }
}

/* Prefetches the stored state that most likely has this hash; null if there is none. */
static INLINE u64 *prefetch_alike(const Store *store, u64 hash) {
  u64 *line = home_line(store, hash);
  struct scan found = scan_tags(store, line, hash);
  u64 *alike = found.matching ? stored_at(store, index_in(store, line + lowest_bit(found.matching))) : 0;
  __builtin_prefetch(alike ? alike : line + LINE_SLOTS * !found.empty);
  if (alike && STORED_WORDS > 2) __builtin_prefetch(alike + STORED_WORDS - 1);
  return alike;
}

static INLINE void insert_tagged(Thread *t, const Store *store, u64 count) {
  u64 *batch = t->batch, *hashes = t->hashes, **alike = t->fetched, *recent = t->recent, kept = 0;
  for (u64 i = 0; i < count; i++) {
    u64 *state = batch + i * STORED_WORDS, h = hash(state, STORED_WORDS);
    if (CACHES_STORED && seen_lately(recent, state, STORED_WORDS, h)) continue;
    if (!COMPRESSED && t->outbox && send(t, state)) {
      if (t->abandoned) return; /* (2) */
      continue;
    }
    __builtin_prefetch(home_line(store, h));
    if (kept != i) copy(batch + kept * STORED_WORDS, state, STORED_WORDS);
    hashes[kept++] = h;
  }
  for (u64 i = 0; i < kept; i++) {
    if (i + LOOK_AHEAD < kept) __builtin_prefetch(home_line(store, hashes[i + LOOK_AHEAD]));
    alike[i] = prefetch_alike(store, hashes[i]);
  }
  for (u64 i = 0; i < kept; i++) {
    u64 *state = batch + i * STORED_WORDS, *free;
    if (alike[i] && equal(alike[i], state, STORED_WORDS)) continue;
    while (probe(store, state, hashes[i], &free) < 0) {
      if (!has_room(t)) return;
      copy(stored_at(store, t->next), state, STORED_WORDS);
      if (!claim(store, free, tag_of(store, hashes[i]) | (t->next + 1))) continue;
      t->next++;
      break;
    }
  }
}

static INLINE u64 *represent_batch(Thread *t, const u64 *end) {
  u64 *kept = t->batch;
  for (const u64 *state = t->batch; state < end; state += STORED_WORDS) {
    if (RECENT && seen_lately(t->recent, state, STORED_WORDS, hash(state, STORED_WORDS))) continue;
    if (kept != state) copy(kept, state, STORED_WORDS);
    represent(t->store, kept, 0);
    kept += STORED_WORDS;
  }
  return kept;
}

static NOINLINE void insert_representatives(Thread *t, const u64 *end) {
  const Store *s = t->store; /* the fields of a local copy stay in registers */
  Store store = {.table = s->table, .lines = s->lines, .index_bits = s->index_bits,
                 .segments = s->segments, .alone = s->alone};
  if (DIRECT) insert_direct(t, &store, end - t->batch);
  else insert_tagged(t, &store, (end - t->batch) / STORED_WORDS);
  judge_new_states(t); /* (3) */
}

static NOINLINE void insert_batch(Thread *t, const u64 *end) {
  if (COMPRESSED && !t->store->flush(t->queue)) need_room(t);
  if (!t->abandoned) insert_representatives(t, RENAMES_BATCH ? represent_batch(t, end) : end);
}

/* The batch is full in the middle of a state, which may have millions of successors. */
static NOINLINE __attribute__((cold)) u64 *overflow(Thread *t) {
  if (!t->abandoned && must_stop(t)) t->abandoned = STOPPED;
  insert_batch(t, t->batch_end);
  return t->batch;
}

extern INLINE u64 *emit(Thread *t, u64 *out) {
  if (ARRIVES) arrive(out);
  if (MEMBERS && equal(out, t->source, WORDS)) return out;
  if (COMPRESSED) {
    represent(t->store, out, 0);
    if (t->outbox && send(t, out)) return out; /* before its values fill the dictionaries */
    if (!t->store->compress(t->store->dictionaries, out, t->source, t->stored, t->queue)) need_room(t);
  }
  return __builtin_expect(out + STORED_WORDS == t->batch_end, 0) ? overflow(t) : out + STORED_WORDS;
}

/* DONE, or why the batch was abandoned. */
static u64 take_status(Thread *t) {
  u64 status = t->abandoned;
  t->abandoned = DONE;
  return status;
}

static u64 finish_batch(Thread *t, const u64 *end) {
  insert_batch(t, end);
  return take_status(t);
}

/* The index of the state's representative, or -1.  Overwrites the state. */
i64 find(const Store *store, u64 *state) {
  return to_stored(store, state, store->zeros, store->zeros, 0) ? lookup(store, state) : -1;
}

/* --- levels --- */

/* Steps the states of a job, and inserts their successors. */
NOINLINE u64 expand(Thread *t, Job *job) {
  u64 *counts = t->counts, *enough = t->batch + BATCH * 3 / 4 * STORED_WORDS, buffer[WORDS + 1];
  u8 *hits = t->hits;
  while (has_chunk(t, job)) {
    if (must_return(t)) return STOPPED;
    u64 index, count = contiguous(t, job, &index), done = 0, *out = t->batch;
    const u64 *stored = stored_at(t->store, index);
    copy(t->saved_counts, counts, ACTIONS * COUNT_WORDS);
    for (; done < count && out < enough; done++, stored += STORED_WORDS) {
      const u64 *state = from_stored(t->store, stored, buffer);
      if (HAS_CONSTRAINT && !inside(state)) continue;
      if (MEMBERS || COMPRESSED) t->source = state, t->stored = stored;
      out = MEMBERS ? step_orbit(t, state, out) : step(state, t, out, hits, counts);
    }
    u64 status = finish_batch(t, out);
    if (status != DONE) {
      copy(counts, t->saved_counts, ACTIONS * COUNT_WORDS); /* (4) */
      return status;
    }
    t->position += done;
  }
  return DONE;
}

/* A run of levels that one thread expands without returning to Python. */
typedef struct {
  Job *job;
  u8 *known;                  /* the events that Python has seen */
  u64 large, most_inside;     /* return before so large a level, or with so many states */
  u64 others, others_inside;  /* the statistics of the resting threads */
  u64 *log, logged, log_capacity; /* the number of states after each level */
  /* When the current level began: the fields of the thread, and `next` of the store. */
  u64 begun_next, begun_block_end, begun_inside, *begun_counts, begun_shared;
  u64 level_inside; /* states of the current level within the constraint */
} SmallLevels;

/* The next level is the rest of the block that the thread had, and the blocks it has taken since.
   These lie in a row, because nobody else took any. */
static void begin_next_level(const Thread *t, SmallLevels *run) {
  Job *job = run->job;
  bool same_block = t->block_end == run->begun_block_end;
  job->starts[0] = run->begun_next;
  job->starts[1] = run->begun_shared;
  job->sums[1] = (same_block ? t->next : run->begun_block_end) - run->begun_next;
  job->sums[2] = job->total = job->sums[1] + (same_block ? 0 : t->next - run->begun_shared);
  job->cursor = 0;
  run->level_inside = t->inside - run->begun_inside;
  run->begun_next = t->next;
  run->begun_block_end = t->block_end;
  run->begun_inside = t->inside;
  run->begun_shared = t->store->next;
  copy(run->begun_counts, t->counts, (ACTIONS + 2) * COUNT_WORDS);
}

u64 levels(Thread *t, SmallLevels *run) {
  do {
    u64 status = expand(t, run->job);
    if (status != DONE) return status;
    run->log[run->logged++] = t->inserted + run->others;
    begin_next_level(t, run);
  } while (run->level_inside && run->job->total < run->large && run->logged < run->log_capacity &&
           t->inside + run->others_inside < run->most_inside &&
           !has_new_event(t->hits, run->known));
  return DONE;
}

/* --- states from and for elsewhere: representatives, not compressed --- */

typedef struct {
  u64 *states, count, done;
} Inbox;

/* Inserts the states in their order, or sends them on. */
u64 absorb(Thread *t, Inbox *box) {
  Store *store = t->store;
  while (box->done < box->count) {
    if (must_return(t)) return STOPPED;
    u64 count = min(box->count - box->done, BATCH), *out = t->batch;
    const u64 *state = box->states + box->done * WORDS, *similar = store->zeros, *stored = similar;
    for (u64 i = 0; i < count && !t->abandoned; i++, state += WORDS) {
      if (COMPRESSED && t->outbox && send(t, state)) continue;
      copy(out, state, WORDS);
      if (COMPRESSED && !store->compress(store->dictionaries, out, similar, stored, 0)) need_room(t);
      similar = state, stored = out, out += STORED_WORDS;
    }
    if (!t->abandoned) insert_representatives(t, out);
    if (take_status(t) != DONE) return NEED_CAPACITY;
    box->done += count;
  }
  return DONE;
}

void copy_states(const Store *store, u64 first, u64 end, u64 *out) {
  u64 buffer[WORDS + 1];
  for (; first < end; first++, out += WORDS) copy(out, state_at(store, first, buffer), WORDS);
}

/* Empties the outbox into `out`, part by part.  `ends` comes as zeros, and then says where the
   states of each part end. */
void sort_by_owner(Outbox *box, u64 *out, u64 *ends, u64 parts) {
  const u64 *end = box->states + box->count * WORDS;
  for (const u64 *state = box->states; state < end; state += WORDS) ends[owner(box, state)]++;
  for (u64 part = 0, sum = 0; part < parts; part++) {
    sum += ends[part];
    ends[part] = sum - ends[part];
  }
  for (const u64 *state = box->states; state < end; state += WORDS)
    copy(out + ends[owner(box, state)]++ * WORDS, state, WORDS);
  box->count = 0;
}

/* --- initial states --- */

static void combine(Initial *all) {
  copy(all->state, all->base, WORDS);
  for (u64 i = 0; i < all->count; i++) choose(all->state, all->choices[i], all->digits[i]);
}

static bool next_combination(Initial *all) {
  for (u64 i = all->count; i--;) {
    if (++all->digits[i] == all->choices[i]->count) all->digits[i] = 0;
    choose(all->state, all->choices[i], all->digits[i]);
    if (all->digits[i]) return true;
  }
  return false;
}

/* Puts the next initial states into the batch, and counts them. */
static u64 fill_batch(Thread *t, Initial *all) {
  u64 known = MEMBERS ? t->generated : t->inside;
  u64 count = 0, buffer = min(all->most_inside - known, BATCH); /* all of them may be new */
  for (int tried = 0; tried < 4096 && !all->done && (count < buffer || !buffer); tried++) {
    bool is_initial = accept(all->state, t->hits);
    if (is_initial && buffer) {
      u64 *out = t->batch + count++ * STORED_WORDS;
      copy(out, all->state, WORDS);
      if (ARRIVES) arrive(out);
      if (COMPRESSED && !to_stored(t->store, out, t->store->zeros, t->store->zeros, 0)) need_room(t);
    }
    all->limited = is_initial && !buffer;
    all->done = all->limited || !next_combination(all);
  }
  return count;
}

u64 initial(Thread *t, Initial *all) {
  while (!all->done) {
    if (must_stop(t)) return STOPPED;
    combine(all);
    copy(all->saved_digits, all->digits, all->count);
    u64 count = fill_batch(t, all), status = finish_batch(t, t->batch + count * STORED_WORDS);
    if (status != DONE) {
      copy(all->digits, all->saved_digits, all->count);
      all->done = false;
      return status;
    }
    t->generated += count;
  }
  return DONE;
}

/* The first of the initial states that a stored one stands for. */
void first_initial(const Store *store, Initial *all, u64 index, u64 *out) {
  u64 stored[WORDS + 1], buffer[WORDS + 1], hits[HIT_WORDS];
  zero(all->digits, all->count);
  combine(all);
  do {
    copy(out, all->state, WORDS);
    if (!accept(out, (u8 *)hits)) continue;
    if (ARRIVES) arrive(out);
    copy(stored, out, WORDS + 1);
    represent(store, stored, 0);
    if (equal(stored, state_at(store, index, buffer), WORDS)) return;
  } while (next_combination(all));
}

/* --- growing the table --- */

/* Empties the job's one range of lines. */
u64 clear(Thread *t, Job *job) {
  for (; has_chunk(t, job); t->position = t->end) {
    if (must_stop(t)) return STOPPED;
    zero(t->store->table + LINE_SLOTS * (*job->starts + t->position), LINE_SLOTS * (t->end - t->position));
  }
  return DONE;
}

static INLINE u64 *free_slot(const Store *store, u64 *line) {
  for (;; line = next_line(store, line)) {
    u64 empty = scan_line(line, 0, 0).empty;
    if (empty) return line + lowest_bit(empty);
  }
}

/* Puts the job's states into a table that has none of them: themselves, or their indices. */
u64 refill(Thread *t, Job *job, u64 indexed) {
  const Store *store = t->store;
  while (has_chunk(t, job)) {
    if (must_stop(t)) return STOPPED;
    u64 hashes[64], index, count = min(contiguous(t, job, &index), 64);
    const u64 *states = stored_at(store, index);
    for (u64 i = 0; i < count; i++) {
      hashes[i] = hash(states + i * STORED_WORDS, STORED_WORDS);
      __builtin_prefetch(home_line(store, hashes[i]));
    }
    for (u64 i = 0; i < count; i++) {
      u64 slot = indexed ? tag_of(store, hashes[i]) | (index + i + 1) : states[i] + 1;
      while (!COMPARE_AND_SWAP(free_slot(store, home_line(store, hashes[i])), 0, slot, RELAXED)) {}
    }
    t->position += count;
  }
  return DONE;
}

static INLINE u64 *home_of_slot(const Store *store, u64 slot) {
  return home_line(store, DIRECT ? hash(&(u64){slot - 1}, 1) : slot);
}

enum { SPREAD_LINES = 128, WINDOW = 288 }; /* old lines that move together, and new ones for them */

/* Puts slots into some lines from `first` on, and keeps those that belong elsewhere.  It counts what
   each line holds, since a line that has just been written is slow to read. */
static u64 place_in_window(const Store *store, u64 first, u64 lines, u64 *slots, u64 count) {
  u64 *window = store->table + LINE_SLOTS * first, held[WINDOW], kept = 0;
  for (u64 at = 0; at < lines; at++)
    held[at] = lowest_bit(scan_line(window + LINE_SLOTS * at, 0, 0).empty | 1 << LINE_SLOTS);
  for (u64 i = 0; i < count; i++) {
    u64 at = (u64)(home_of_slot(store, slots[i]) - window) / LINE_SLOTS;
    while (at < lines && held[at] == LINE_SLOTS) at++;
    if (at < lines) window[LINE_SLOTS * at + held[at]++] = slots[i];
    else slots[kept++] = slots[i];
  }
  return kept;
}

/* Rehashes a table that has grown in place from `old` lines, without reading the arena.  It must be
   DIRECT, or have short indices.

   Lines are emptied from the last to the first.  The home line of a state only rises when the table
   grows, so the state moves among lines that are done.  The few that would not (they had
   overflowed, or wrap around) wait until the end.  Unless it returns DONE, the table is lost. */
u64 spread(Thread *t, u64 old) {
  const Store store = {.table = t->store->table, .lines = t->store->lines};
  u64 taken[SPREAD_LINES * LINE_SLOTS], aside[ASIDE_CAPACITY], waiting = 0;
  for (double growth = (double)store.lines / old; old;) {
    if (must_stop(t)) return STOPPED;
    u64 lines = min(old, SPREAD_LINES), *lowest = store.table + LINE_SLOTS * (old -= lines), count = 0;
    for (u64 i = 0; i < lines * LINE_SLOTS; i++) count += (taken[count] = lowest[i]) != 0;
    zero(lowest, lines * LINE_SLOTS);
    u64 first = old * growth, wide = min(min(lines * growth + 2, WINDOW), store.lines - first);
    for (count = place_in_window(&store, first, wide, taken, count); count--;) {
      u64 *home = home_of_slot(&store, taken[count]), *free;
      if (home >= lowest && (free = free_slot(&store, home)) >= home) *free = taken[count];
      else if (waiting < ASIDE_CAPACITY) aside[waiting++] = taken[count];
      else return CROWDED;
    }
  }
  for (u64 i = 0; i < waiting; i++) *free_slot(&store, home_of_slot(&store, aside[i])) = aside[i];
  return DONE;
}
