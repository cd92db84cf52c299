/* What a thread of the breadth-first search works with: see search.c. */
#include "kernel.h"

extern const u64 DIRECT, BATCH, BLOCK, RECENT; /* see Shape in shape.py */

/* Renaming is dear, so a batch and the cache hold successors as they came, unless these are wide. */
#define RENAMES_BATCH (MEMBERS && !COMPRESSED)
#define CACHES_STORED (RECENT && !RENAMES_BATCH)
enum { LOOK_AHEAD = 24, ASIDE_CAPACITY = 4096, BUCKETS = 4096 };

/* The states that a thread has found for other parts. */
typedef struct {
  u64 *mask; /* the bits that choose a state's bucket */
  u32 *owners; /* of each bucket, its part */
  u64 own;     /* the number of this part */
  u64 *states, count;
  u64 enough, capacity; /* with so many states the threads pause; there is room for so many */
  u64 *recent;      /* if COMPRESSED: a cache of the states that were sent */
} Outbox;

typedef struct {
  Store *store;
  Outbox *outbox; /* null if the store holds all states */
  u64 *batch, *batch_end;
  u64 *hashes, **fetched; /* for each state of the batch; what has been prefetched for it */
  u64 *recent;            /* the cache */
  u64 *queue;             /* if COMPRESSED: the look-ups that the batch waits for */
  u64 checked, next, block_end; /* its block of the arena: judged, then inserted, then free */
  u64 position, end;           /* what is left of its chunk of the job */
  u64 abandoned;               /* if not 0, the status to return instead of finishing the batch */
  u8 *hits;
  /* The enabled instances of each action; with MEMBERS then the states outside the constraint and
     those within, all in the full space. */
  u64 *counts, *saved_counts;
  const u64 *source, *stored;   /* the state that is being stepped, and its place in the arena */
  u64 *orbit_size, *own_counts; /* with MEMBERS: what it alone counts */
  /* Statistics, which Python sums over the threads. */
  u64 inserted, inside; /* stored states, and those of them within the constraint */
  u64 generated;        /* initial states, with repetitions */
} Thread;

/* Work that threads divide: some ranges of the arena, whose states are numbered through. */
typedef struct {
  u64 cursor; /* the first position that no thread has claimed */
  u64 padding[7];
  u64 total, chunk;
  u64 *sums;   /* the position at which each range begins; then `total` */
  u64 *starts; /* the index at which each range begins */
} Job;

static INLINE bool must_stop(const Thread *t) { return LOAD(&t->store->stop, RELAXED); }
static INLINE bool must_return(const Thread *t) { return must_stop(t) || LOAD(&t->store->pause, RELAXED); }

static inline bool has_chunk(Thread *t, Job *job) {
  if (t->position < t->end) return true;
  t->position = __atomic_fetch_add(&job->cursor, job->chunk, __ATOMIC_RELAXED);
  t->end = min(t->position + job->chunk, job->total);
  return t->position < t->end;
}

/* The index at the thread's position, and how many states of its chunk lie in a row from there. */
static inline u64 contiguous(const Thread *t, const Job *job, u64 *index) {
  u64 range = 0, segment = 1ull << SEGMENT_BITS;
  while (job->sums[range + 1] <= t->position) range++; /* about two ranges a thread */
  *index = job->starts[range] + t->position - job->sums[range];
  return min(min(job->sums[range + 1], t->end) - t->position, segment - *index % segment);
}
