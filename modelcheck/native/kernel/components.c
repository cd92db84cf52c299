/* Fair strongly connected components: where a run can stay for ever without being unfair.

   A depth-first search finds the components, with one number a state (Pearce 2016).  Edges are not
   stored: a state is stepped when it is visited, and again if its component has other states.

   An instance is a fair action with the arguments for which fairness is asked.  After Emerson and
   Lei 1987, a component is unfair if a weak instance is always enabled in it and never taken.  If a
   strong one is sometimes enabled and never taken, the states that do not enable it are left for
   another round, which Python starts. */
#include "passes.h"

extern const u64 KEY_WORDS, HAS_STRONG; /* the longest arguments of an instance; any is strong */

/* Why a state is stepped. */
enum {
  VISIT, /* to put its successors on the pending stack */
  SEEK,  /* that stack was full: to find one successor that has not been visited */
  CHECK, /* to see what its component enables and takes */
  SIFT,  /* to see whether it enables a starved strong instance */
};

struct frame {
  u32 state;
  u32 pending : 29; /* how many successors it has on the pending stack */
  u32 seeks : 1;    /* there may be more than these */
  u32 inner : 1;    /* it reaches an earlier state, so it is not the root of its component */
  u32 fair : 1;     /* some instance is enabled */
};

typedef struct {
  Store *store;
  u64 phase;
  /* Sets of states, `words` words each. */
  u64 words, *allowed, *roots; /* where the search stays, and where it starts */
  u64 *must;                   /* if given, a component must meet it */
  u64 *visited, *fair, *left;  /* results; `left` is for the next round */
  /* The search.  A mark is 0, a number (counted up) or the label of a component (counted down). */
  u32 *marks;
  u64 order, label, root_word;
  struct frame *frames;
  u32 *stack; /* finished states without a component; it grows down, towards the frames */
  u32 *pending;
  u64 depth, pending_count, pending_room, stacked;
  /* The state that is being stepped. */
  u64 *out, *counts;
  u8 *hits;
  u64 waiting, sees_fair;
  i64 instance, *takers; /* who takes the next successor, and each waiting one; or -1 */
  i64 child;
  /* The component on top of the stack, and how many of its states have been stepped. */
  u64 size, at;
  /* Instances get numbers as they come up.  An entry: the action plus 1, the number, the key. */
  u64 *table, instances, instance_room, crowded;
  u64 *strong, *enabled, *always, *sometimes, *taken; /* sets of instances */
} Components;

static INLINE void add(u64 *set, u64 index) { set[index / 64] |= 1ull << index % 64; }
static INLINE struct frame *top(const Components *c) { return c->frames + c->depth - 1; }
static INLINE u32 *stack_top(const Components *c) { return c->stack - c->stacked; }

/* --- instances --- */

static NOINLINE i64 number_of(Components *c, u64 action, u64 strong, const u64 *key, u64 words) {
  for (u64 at = hash_words(action * K3, key, words);; at++) {
    u64 *entry = c->table + (at & (2 * c->instance_room - 1)) * (2 + KEY_WORDS);
    u64 differs = entry[0] ^ (action + 1);
    for (u64 i = 0; i < words; i++) differs |= entry[2 + i] ^ key[i];
    if (!differs) return entry[1];
    if (entry[0]) continue;
    if ((c->crowded = c->instances == c->instance_room)) return -1;
    entry[0] = action + 1;
    copy(entry + 2, key, words);
    if (strong) add(c->strong, c->instances);
    return entry[1] = c->instances++;
  }
}

/* The model calls this before `emit` if a fair action changes the state. */
extern INLINE void fair(Components *c, u64 action, u64 strong, const u64 *key, u64 words) {
  c->sees_fair = true;
  if (c->phase < CHECK) return;
  c->instance = number_of(c, action, strong, key, words);
  if (c->instance >= 0) add(c->enabled, c->instance);
}

/* Whether a strong (or a weak) instance of the set is never taken. */
static bool starves(const Components *c, const u64 *set, bool strong) {
  for (u64 i = 0; i < c->instance_room / 64; i++)
    if (set[i] & ~c->taken[i] & (strong ? c->strong[i] : ~c->strong[i])) return true;
  return false;
}

/* --- successors --- */

/* The state on top of the path has a step to one with this mark. */
static void lower_to(Components *c, u32 mark) {
  struct frame *frame = top(c);
  if (mark >= c->marks[frame->state]) return;
  c->marks[frame->state] = mark;
  frame->inner = true;
}

static void remember(Components *c, u32 successor) {
  if (c->phase == VISIT && c->pending_count < c->pending_room) {
    c->pending[c->pending_count++] = successor;
    top(c)->pending++;
  } else {
    c->child = successor;
  }
}

static NOINLINE u64 *look_up_successors(Components *c) {
  u32 found[TOGETHER];
  for (u64 i = 0; i < c->waiting; i++)
    __builtin_prefetch(c->marks + (found[i] = lookup(c->store, c->out + i * WORDS)));
  for (u64 i = 0; i < c->waiting; i++) {
    u32 mark = c->marks[found[i]];
    if (c->phase == CHECK) {
      if (mark == c->label && c->takers[i] >= 0) add(c->taken, c->takers[i]);
    } else if (mark) {
      lower_to(c, mark);
    } else if (has(c->allowed, found[i])) {
      remember(c, found[i]);
    }
  }
  c->waiting = 0;
  return c->out;
}

u64 *emit(Components *c, u64 *out) {
  if (c->phase == SIFT) return out;
  __builtin_prefetch(home_line(c->store, hash(out)));
  c->takers[c->waiting++] = c->instance;
  c->instance = -1;
  return c->waiting < TOGETHER ? out + WORDS : look_up_successors(c);
}

static NOINLINE void step_state(Components *c, u64 index) {
  c->sees_fair = false;
  c->instance = c->child = -1;
  if (c->phase >= CHECK) zero(c->enabled, c->instance_room / 64);
  step(state_at(c->store, index), c, c->out, c->hits, c->counts);
  look_up_successors(c);
}

/* --- whether a component is fair, one state at a time --- */

static void close_component(Components *c, bool is_fair) {
  for (u64 i = 0; is_fair && i < c->size; i++) add(c->fair, stack_top(c)[i]);
  c->stacked -= c->size;
  c->phase = VISIT;
}

/* If the instances outgrow their room, Python doubles it and sets `at` to 0. */
static void check_state(Components *c) {
  u64 words = c->instance_room / 64;
  for (u64 i = 0; c->at == 0 && i < words; i++) {
    c->always[i] = ~0ull;
    c->sometimes[i] = c->taken[i] = 0;
  }
  step_state(c, stack_top(c)[c->at++]);
  if (c->crowded) return;
  for (u64 i = 0; i < words; i++) {
    c->always[i] &= c->enabled[i];
    c->sometimes[i] |= c->enabled[i];
  }
  bool starves_weak = starves(c, c->always, false); /* once false, it stays false */
  if (c->at < c->size && (starves_weak || HAS_STRONG)) return;
  if (!starves_weak && starves(c, c->sometimes, true)) {
    c->phase = SIFT;
    c->at = 0;
  } else {
    close_component(c, !starves_weak);
  }
}

static void sift_state(Components *c) {
  u32 index = stack_top(c)[c->at++];
  step_state(c, index);
  if (!starves(c, c->enabled, true)) add(c->left, index);
  if (c->at == c->size) close_component(c, false);
}

/* --- the depth-first search --- */

static void enter(Components *c, u32 index) { c->frames[c->depth++] = (struct frame){.state = index}; }

static bool enter_next_root(Components *c) {
  for (; c->root_word < c->words; c->root_word++)
    for (u64 bits = c->roots[c->root_word] & c->allowed[c->root_word]; bits; bits &= bits - 1) {
      u64 index = 64 * c->root_word + lowest_bit(bits);
      if (c->marks[index]) continue;
      enter(c, index);
      return true;
    }
  return false;
}

static void visit(Components *c, struct frame *frame, u64 phase) {
  c->phase = phase;
  step_state(c, frame->state);
  frame->fair = c->sees_fair;
  frame->seeks = c->child >= 0;
  if (frame->seeks) enter(c, c->child);
}

static void leave(Components *c) {
  struct frame frame = c->frames[--c->depth];
  u32 mark = c->marks[frame.state];
  c->stacked++;
  u32 *states = stack_top(c);
  states[0] = frame.state;
  if (frame.inner) {
    lower_to(c, mark);
    return;
  }
  bool wanted = !c->must;
  c->label--;
  for (c->size = 0; c->size < c->stacked && c->marks[states[c->size]] >= mark; c->size++) {
    c->marks[states[c->size]] = c->label;
    wanted = wanted || has(c->must, states[c->size]);
  }
  c->phase = CHECK;
  c->at = 0;
  /* A run may stay in a single state only if no instance is enabled there. */
  if (!wanted || c->size == 1) close_component(c, wanted && !frame.fair);
}

static void advance(Components *c) {
  struct frame *frame = top(c);
  if (!c->marks[frame->state]) {
    c->marks[frame->state] = c->order++;
    add(c->visited, frame->state);
    visit(c, frame, VISIT);
  } else if (frame->pending) {
    frame->pending--;
    u32 child = c->pending[--c->pending_count];
    if (c->marks[child]) lower_to(c, c->marks[child]);
    else enter(c, child);
  } else if (frame->seeks) {
    visit(c, frame, SEEK);
  } else {
    leave(c);
  }
}

u64 components(Components *c) {
  while (!c->crowded) {
    if (LOAD(&c->store->stop, RELAXED)) return STOPPED;
    if (c->phase == CHECK) check_state(c);
    else if (c->phase == SIFT) sift_state(c);
    else if (c->depth || enter_next_root(c)) advance(c);
    else return DONE;
  }
  return NEED_ROOM;
}

/* Makes the states that are left for the next round unvisited. */
void forget(Components *c) {
  for (u64 word = 0; word < c->words; word++)
    for (u64 bits = c->left[word]; bits; bits &= bits - 1) c->marks[64 * word + lowest_bit(bits)] = 0;
}
