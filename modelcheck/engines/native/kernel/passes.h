/* Passes over the states of a finished search.  A set of states is a bitmap over their indices.

   A pass is a function `u64 pass(Pass *, u64 first, u64 end)` that handles the indices from `first`
   to `end - 1` and returns DONE or STOPPED.  Threads run it on different ranges, each with its own
   Pass. */
#include "kernel.h"

enum { TOGETHER = 32 }; /* the number of successors whose table lines are prefetched together */

/* Returns whether the abstract model has a step between two states: see abstract.c. */
typedef u64 (*Leads)(void *abstract, const u64 *from, const u64 *to);

/* The depth-first search of possible.c.  Each array has an entry for every index of the store;
   `above` and `below` have one more, at `size`, which joins the two ends of their list. */
typedef struct {
  u64 size;
  u32 *marks;         /* the status of each state: see the enum in possible.c */
  u32 *above, *below; /* the work stack, as a circular doubly linked list */
  u32 *open;          /* the visited states whose component is not complete, oldest first */
  u32 *starts;        /* the positions in `open` at which a component may begin */
  u64 open_count, start_count;
} Search;

/* The private data of one thread during a pass. */
typedef struct {
  Store *store;
  u64 *out;    /* a buffer for TOGETHER successors */
  u64 *buffer; /* a buffer for one decompressed state */
  u8 *hits;
  u64 *counts;

  /* For `evaluate`. */
  u64 predicates; /* the number of predicates */
  u64 **truths;   /* for each predicate, the set of states in which it holds */

  /* For possible.c. */
  const u64 *source, *stored; /* the state that is being expanded, and its stored form */
  u64 *reaches;               /* the states from which a goal is known to be reachable */
  u64 down;                   /* true to sweep from the last state to the first */
  u64 found;                  /* true if a successor of `source` is in `reaches` */
  u64 changed;                /* true if a state was added to `reaches` */
  Search *search;             /* set only during `search_forward` */

  /* For refinement.c. */
  u64 steps;           /* true to check the steps as well as the states */
  u64 *mapped, *after; /* the state and a successor, mapped to the abstract model */
  Leads leads;
  void *abstract; /* the first argument of `leads` */
  u64 failed;     /* bit k is set if the mapping had a runtime error of kind k */
  u64 misfit;     /* true if a mapped state is outside the abstract model's types */
  u64 no_step;    /* true if the abstract model does not allow some step */
} Pass;

static INLINE bool has(const u64 *set, u64 index) {
  return LOAD(set + index / 64, RELAXED) >> index % 64 & 1;
}

/* Adds an index to a set that other threads may be changing. */
static INLINE void add_shared(u64 *set, u64 index) {
  __atomic_fetch_or(set + index / 64, 1ull << index % 64, __ATOMIC_RELAXED);
}

/* A StateTest for stepper.c: the state is in the set. */
u64 is_set(const u64 *set, const u64 *state, u64 index) {
  return has(set, index);
}

/* A StateTest for stepper.c: the state is not in the set. */
u64 is_clear(const u64 *set, const u64 *state, u64 index) {
  return !has(set, index);
}

/* A pass that finds the states in which each predicate holds.  The predicates are compiled as the
   model's invariants.  Nothing is known outside the constraint, so they count as true there. */
u64 evaluate(Pass *pass, u64 first, u64 end) {
  for (u64 index = first; index < end; index++) {
    if (LOAD(&pass->store->stop, RELAXED)) return STOPPED;
    const u64 *state = state_at(pass->store, index, pass->buffer);
    check_properties(state, pass->hits);
    bool outside = HAS_CONSTRAINT && !inside(state);
    /* Other threads can touch only the first and the last word of the range. */
    bool is_own = index / 64 > first / 64 && index / 64 < end / 64;
    for (u64 i = 0; i < pass->predicates; i++) {
      bool holds = outside | !pass->hits[i];
      if (is_own) pass->truths[i][index / 64] |= (u64)holds << index % 64;
      if (!is_own && holds) add_shared(pass->truths[i], index);
      pass->hits[i] = 0;
    }
  }
  return DONE;
}
