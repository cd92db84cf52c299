/* The per-thread data of the breadth-first search in search.c, and how threads divide a level. */
#include "kernel.h"

extern const u64 DIRECT, BATCH, BLOCK, RECENT; /* see KernelConfig in native/kernel_config.py */

/* Finding a representative is expensive.  So under symmetry reduction the batch and the cache hold
   successors as the model produced them, and only cache misses are renamed.  Compressed states are
   the exception: they must be renamed before they are compressed. */
#define RENAMES_BATCH (MEMBERS && !COMPRESSED)
#define CACHES_STORED (RECENT && !RENAMES_BATCH)

enum {
  LOOK_AHEAD = 24,       /* how many states ahead table lines are prefetched */
  ASIDE_CAPACITY = 4096, /* how many slots `spread` can set aside */
  BUCKETS = 4096,        /* the units in which states are assigned to the parts of a cluster */
};

/* The states that a thread has found and that belong to other parts of a cluster. */
typedef struct {
  u64 *mask;   /* the bits of a state that determine its bucket */
  u32 *owners; /* the part that owns each bucket */
  u64 own;     /* the number of this part */
  u64 *states;
  u64 count;
  u64 enough; /* the count at which all threads pause, so that Python can send the states */
  u64 capacity;
  u64 *recent; /* if COMPRESSED: a cache of the states that were sent */
} Outbox;

/* The private data of one search thread. */
typedef struct {
  Store *store;
  Outbox *outbox;         /* null unless the search runs on a cluster */
  u64 *batch, *batch_end; /* successors that wait to be inserted */
  u64 *hashes;            /* the hash of each state in the batch */
  u64 **fetched;          /* the address that was prefetched for each state in the batch */
  u64 *recent;            /* the cache of recently seen states */
  u64 *queue;             /* if COMPRESSED: the dictionary lookups that the batch waits for */

  /* The thread's block of the arena.  The states in checked .. next - 1 are inserted but their
     properties are not yet checked, and the indices next .. block_end - 1 are free. */
  u64 checked, next, block_end;

  u64 position, end; /* the remainder of the thread's chunk of the job */
  u64 abandoned;     /* if not DONE, the status to return instead of finishing the batch */
  u8 *hits;

  /* The number of enabled instances of each action.  With MEMBERS, two counts follow: the states
     outside the constraint and those inside it.  All counts refer to the unreduced state space. */
  u64 *counts;
  u64 *saved_counts; /* the actions' counts at the start of the current batch */

  const u64 *source, *stored;   /* the state that is being expanded, and its stored form */
  u64 *orbit_size, *own_counts; /* with MEMBERS: that state's orbit size and its own counts */

  /* Statistics, which Python sums over the threads. */
  u64 inserted;  /* stored states */
  u64 inside;    /* stored states that satisfy the constraint */
  u64 generated; /* initial states, including duplicates */
} Thread;

/* Work that threads divide among themselves: some ranges of the arena.  The states in the ranges
   have consecutive positions, from 0 to total - 1. */
typedef struct {
  u64 cursor;     /* the first position that no thread has claimed */
  u64 padding[7]; /* all threads write `cursor`, so it has a cache line to itself */
  u64 total;
  u64 chunk;   /* how many positions a thread claims at once */
  u64 *sums;   /* the position at which each range begins, followed by `total` */
  u64 *starts; /* the index at which each range begins */
  u64 *filled; /* if not null: for each chunk, an index above all states that it has discovered */
} Job;

static INLINE bool must_stop(const Thread *t) {
  return LOAD(&t->store->stop, RELAXED);
}

static INLINE bool must_return(const Thread *t) {
  return must_stop(t) || LOAD(&t->store->pause, RELAXED);
}

/* Returns whether the thread has work, after claiming a new chunk if its last one is finished. */
static inline bool has_chunk(Thread *t, Job *job) {
  if (t->position < t->end) return true;
  t->position = __atomic_fetch_add(&job->cursor, job->chunk, __ATOMIC_RELAXED);
  t->end = min(t->position + job->chunk, job->total);
  return t->position < t->end;
}

/* Sets `*index` to the index at the thread's position, and returns how many states of the thread's
   chunk are adjacent in memory from there on. */
static inline u64 contiguous(const Thread *t, const Job *job, u64 *index) {
  ASSERT(t->position < t->end && t->end <= job->total);
  u64 range = 0;
  u64 segment = 1ull << SEGMENT_BITS;
  while (job->sums[range + 1] <= t->position) { /* linear: there are about two ranges per thread */
    range++;
  }
  *index = job->starts[range] + t->position - job->sums[range];
  u64 in_range = min(job->sums[range + 1], t->end) - t->position;
  return min(in_range, segment - *index % segment);
}
