/* Passes over the states of a finished search.  A set of states is a bitmap over their indices.

   A pass is `u64 pass(Pass *, u64 first, u64 end)`.  Threads run it on different ranges, each with
   its own Pass. */
#include "kernel.h"

enum { TOGETHER = 32 }; /* successors whose table lines are prefetched together */

typedef u64 (*Leads)(void *abstract, const u64 *from, const u64 *to);

/* The depth-first search of possible.c.  Each array has an entry for every index of the store;
   `above` and `below` have one more, at `size`, which joins the two ends of their list. */
typedef struct {
  u64 size;
  u32 *marks;             /* what is known of each state: see the enum in possible.c */
  u32 *above, *below;     /* the work stack, as a circular doubly linked list */
  u32 *open;              /* the visited states whose component is not complete, oldest first */
  u32 *starts;            /* the positions in `open` at which a component may begin */
  u64 open_count, start_count;
} Search;

typedef struct {
  Store *store;
  u64 *out; /* room for TOGETHER successors */
  u64 *buffer; /* for the state itself */
  u8 *hits;
  u64 *counts;
  u64 predicates, **truths; /* for `evaluate` */
  /* For possible.c. */
  const u64 *source, *stored; /* the state that is being stepped, and its place in the arena */
  u64 *reaches;        /* the states from which a goal is known to be reachable */
  u64 down;            /* go from the last state to the first */
  u64 found, changed;  /* a successor of this state is in `reaches`; a state was added to it */
  Search *search;      /* set only during `search_forward` */
  /* For refinement.c. */
  u64 steps;           /* check the steps, and not only the states */
  u64 *mapped, *after; /* the state and a successor, as the abstract model sees them */
  Leads leads;         /* from abstract.c, with its context */
  void *abstract;
  u64 failed;          /* bit k: the mapping had an error of kind k */
  u64 misfit, no_step; /* a mapped state is outside its types; a step is not allowed */
} Pass;

static INLINE bool has(const u64 *set, u64 index) {
  return LOAD(set + index / 64, RELAXED) >> index % 64 & 1;
}

static INLINE void add_shared(u64 *set, u64 index) {
  __atomic_fetch_or(set + index / 64, 1ull << index % 64, __ATOMIC_RELAXED);
}

/* Goals for stepper.c. */
u64 is_set(const u64 *set, const u64 *state, u64 index) { return has(set, index); }
u64 is_clear(const u64 *set, const u64 *state, u64 index) { return !has(set, index); }

/* Finds the states in which each predicate (an invariant of the model) holds.  Beyond the
   constraint nothing is known, so there it counts as true. */
u64 evaluate(Pass *pass, u64 first, u64 end) {
  for (u64 index = first; index < end; index++) {
    if (LOAD(&pass->store->stop, RELAXED)) return STOPPED;
    const u64 *state = state_at(pass->store, index, pass->buffer);
    check_properties(state, pass->hits);
    bool outside = !inside(state);
    for (u64 i = 0; i < pass->predicates; i++) {
      if (outside || !pass->hits[i]) add_shared(pass->truths[i], index);
      pass->hits[i] = 0;
    }
  }
  return DONE;
}
