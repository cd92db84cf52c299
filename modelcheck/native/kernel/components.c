/* Fair strongly connected components: where a run can stay for ever without being unfair.

   A depth-first search finds the components, with one number a state (Pearce 2016).  Edges are not
   stored: a state is stepped when it is visited, and again if its component has other states.

   An instance is a fair action with the arguments for which fairness is asked.  After Emerson and
   Lei 1987, a component is unfair if a weak instance is always enabled in it and never taken.  If a
   strong one is sometimes enabled and never taken, the states that do not enable it are left for
   another round, which Python starts.

   With symmetry every step also renames members.  A spanning tree of the component translates each
   state's names to those of its root, in which instances are then named.  Every other step closes a
   loop that renames the root's members.  A run may repeat these loops, so instances that they take
   to each other are starved together or not at all (Emerson and Sistla 1997). */
#include "passes.h"

extern const u64 KEY_WORDS, HAS_STRONG; /* the longest arguments of an instance; any is strong */

u64 rename_instance(u64 action, u64 *key, const u8 *names); /* returns the words of the key */

/* Why a state is stepped. */
enum {
  SWEEP, /* to pass its pending obligations on */
  VISIT, /* to put its successors on the stack `unvisited` */
  SEEK,  /* that stack was full: to find one successor that has not been visited */
  CHECK, /* to see what its component enables and takes */
  SIFT,  /* to see whether it enables a starved strong instance */
};

struct frame {
  u32 state;
  u32 unvisited : 28; /* how many successors it has on the stack `unvisited` */
  u32 seeks : 1;    /* there may be more than these */
  u32 inner : 1;    /* it reaches an earlier state, so it is not the root of its component */
  u32 fair : 1;     /* some instance is enabled */
  u32 loops : 1;    /* a step leads to another state with the same representative */
};

/* One temporal line for one choice of its names. */
typedef struct {
  u64 *pending, *goal;  /* sets of states */
  u64 arity, *members;  /* those that the choice names */
  u64 *renamed;         /* the number of the obligation, by the new names as digits */
} Obligation;

typedef struct {
  Store *store;
  u64 phase;
  /* Sets of states, `words` words each. */
  u64 words, *allowed, *roots; /* where the search stays, and where it starts */
  u64 *must;                   /* if given, a component must meet it */
  u64 *fair, *left;            /* results; `left` is for the next round */
  /* The search.  A mark is 0, a number (counted up) or the label of a component (counted down). */
  u32 *marks;
  u64 order, label, root_word;
  struct frame *frames;
  u32 *stack; /* finished states without a component; it grows down, towards the frames */
  u32 *unvisited;
  u64 depth, unvisited_count, unvisited_capacity, stacked;
  /* The state that is being stepped. */
  const u64 *source, *stored;
  u64 *buffer, *out, *counts;
  u8 *hits;
  u64 index, waiting, sees_fair;
  u8 *names; /* by which each waiting successor became a representative */
  i64 instance, *takers; /* who takes the next successor, and each waiting one; or -1 */
  i64 child;
  /* The component on top of the stack, and how many of its states have been stepped. */
  u64 size, at;
  /* Instances get numbers as they come up.  An entry: the action plus 1, the number, the key. */
  u64 *table, instances, instance_capacity, crowded;
  u64 *strong, *enabled, *always, *sometimes, *taken; /* sets of instances */
  /* With MEMBERS: the states of the spanning tree as a queue and a set, and each one's translation. */
  u32 *tree;
  u64 tree_size, *in_tree;
  u8 *to_root;
  u8 *loop_table, **loops; /* see `add_loop` */
  u64 loop_count;
  /* For `sweep`. */
  Obligation **obligations;
  u64 obligation_count, *pending, pending_count; /* `pending` are pending in the state that is stepped */
  u64 *dirty, down;                        /* the states to be stepped, and in which direction */
} Components;

static INLINE void add(u64 *set, u64 index) { set[index / 64] |= 1ull << index % 64; }
static INLINE struct frame *top(const Components *c) { return c->frames + c->depth - 1; }
static INLINE u32 *stack_top(const Components *c) { return c->stack - c->stacked; }

/* --- instances --- */

static NOINLINE i64 number_of(Components *c, u64 action, u64 strong, const u64 *key, u64 words) {
  for (u64 at = hash_words(action * K3, key, words);; at++) {
    u64 *entry = c->table + (at & (2 * c->instance_capacity - 1)) * (2 + KEY_WORDS);
    u64 differs = entry[0] ^ (action + 1);
    for (u64 i = 0; i < words; i++) differs |= entry[2 + i] ^ key[i];
    if (!differs) return entry[1];
    if (entry[0]) continue;
    if ((c->crowded = c->instances == c->instance_capacity)) return -1;
    entry[0] = action + 1;
    copy(entry + 2, key, words);
    if (strong) add(c->strong, c->instances);
    return entry[1] = c->instances++;
  }
}

static NOINLINE i64 renamed_number(Components *c, u64 action, u64 strong, const u64 *key, u64 words,
                                   const u8 *names) {
  u64 renamed[KEY_WORDS + 1];
  zero(renamed, KEY_WORDS + 1);
  copy(renamed, key, words);
  return number_of(c, action, strong, renamed, rename_instance(action, renamed, names));
}

/* The model calls this before `emit` if a fair action changes more than ghost variables. */
extern INLINE void fair(Components *c, u64 action, u64 strong, const u64 *key, u64 words) {
  c->sees_fair = true;
  if (c->phase < CHECK) return;
  c->instance = MEMBERS ? renamed_number(c, action, strong, key, words, c->to_root + c->index * MEMBERS)
                        : number_of(c, action, strong, key, words);
  if (c->instance >= 0) add(c->enabled, c->instance);
}

/* Whether a strong (or a weak) instance of the set is never taken. */
static bool starves(const Components *c, const u64 *set, bool strong) {
  for (u64 i = 0; i < c->instance_capacity / 64; i++)
    if (set[i] & ~c->taken[i] & (strong ? c->strong[i] : ~c->strong[i])) return true;
  return false;
}

/* --- the renamings within a component --- */

static void add_to_tree(Components *c, u64 index, const u8 *to_root) {
  add(c->in_tree, c->tree[c->tree_size++] = index);
  __builtin_memcpy(c->to_root + index * MEMBERS, to_root, MEMBERS);
}

static void begin_tree(Components *c) {
  u8 names[MOST_MEMBERS];
  while (c->tree_size) c->in_tree[c->tree[--c->tree_size] / 64] = 0;
  while (c->loop_count) c->loops[--c->loop_count][MEMBERS] = false;
  identity(names);
  add_to_tree(c, *stack_top(c), names);
}

/* Keeps few renamings that generate the same as all (Sims's filter).  Entry (i, j) of the table
   moves no member below i, and takes j to i.  Its last byte says whether it is in use. */
static void add_loop(Components *c, u8 *names) {
  for (u64 i = 0; i < MEMBERS; i++) {
    if (names[i] == i) continue;
    u8 *entry = c->loop_table + (i * MEMBERS + names[i]) * (MEMBERS + 1);
    if (!entry[MEMBERS]) {
      for (u64 m = 0; m < MEMBERS; m++) entry[names[m]] = m;
      (c->loops[c->loop_count++] = entry)[MEMBERS] = true;
      return;
    }
    for (u64 m = i; m < MEMBERS; m++) names[m] = entry[names[m]];
  }
}

static void follow_renaming(Components *c, u64 successor, const u8 *names) {
  u8 to_root[MOST_MEMBERS], loop[MOST_MEMBERS];
  for (u64 m = 0; m < MEMBERS; m++) to_root[names[m]] = c->to_root[c->index * MEMBERS + m];
  if (!has(c->in_tree, successor)) return add_to_tree(c, successor, to_root);
  for (u64 m = 0; m < MEMBERS; m++) loop[c->to_root[successor * MEMBERS + m]] = to_root[m];
  add_loop(c, loop);
}

/* An instance is taken if any renamed one is, and always enabled only if all of them are. */
static void close_under_loops(Components *c) {
  for (bool changed = c->loop_count; changed;) {
    changed = false;
    for (u64 at = 0; at < 2 * c->instance_capacity; at++) {
      u64 *entry = c->table + at * (2 + KEY_WORDS), one = entry[1];
      if (!entry[0] || !(has(c->taken, one) || has(c->always, one))) continue;
      for (u64 i = 0; i < c->loop_count; i++) {
        i64 other = renamed_number(c, entry[0] - 1, has(c->strong, one), entry + 2, KEY_WORDS, c->loops[i]);
        if (other < 0) return;
        bool takes = has(c->taken, one) && !has(c->taken, other);
        bool disables = has(c->always, one) && !has(c->always, other);
        if (takes) add(c->taken, other);
        if (disables) c->always[one / 64] ^= 1ull << one % 64;
        changed |= takes || disables;
      }
    }
  }
}

/* --- successors --- */

/* Release: whoever sees that the successor is dirty sees why. */
static INLINE void pass_on(Components *c, u64 successor, const u8 *names) {
  for (u64 i = 0; i < c->pending_count; i++) {
    const Obligation *each = c->obligations[c->pending[i]];
    if (MEMBERS && each->arity) {
      u64 digits = 0;
      for (u64 k = 0; k < each->arity; k++) digits = digits * MEMBERS + names[each->members[k]];
      each = c->obligations[each->renamed[digits]];
    }
    if (has(each->goal, successor)) continue;
    if (successor <= c->index && !has(c->roots, c->index)) add_shared(c->roots, c->index);
    if (has(each->pending, successor)) continue;
    add_shared(each->pending, successor);
    __atomic_fetch_or(c->dirty + successor / 64, 1ull << successor % 64, __ATOMIC_RELEASE);
    if (c->unvisited_count < c->unvisited_capacity) c->unvisited[c->unvisited_count++] = successor;
  }
}

/* The state on top of the path has a step to one with this mark. */
static void lower_to(Components *c, u32 mark) {
  struct frame *frame = top(c);
  if (mark >= c->marks[frame->state]) return;
  c->marks[frame->state] = mark;
  frame->inner = true;
}

static void remember(Components *c, u32 successor) {
  if (c->phase == VISIT && c->unvisited_count < c->unvisited_capacity) {
    c->unvisited[c->unvisited_count++] = successor;
    top(c)->unvisited++;
  } else {
    c->child = successor;
  }
}

static NOINLINE u64 *look_up_successors(Components *c) {
  u32 found[TOGETHER];
  for (u64 i = 0; i < c->waiting; i++) {
    found[i] = lookup(c->store, c->out + i * WORDS);
    if (c->phase == SWEEP) pass_on(c, found[i], c->names + i * MEMBERS);
    else __builtin_prefetch(c->marks + found[i]);
  }
  for (u64 i = 0; i < c->waiting && c->phase != SWEEP; i++) {
    u32 mark = c->marks[found[i]];
    if (c->phase == CHECK) {
      if (mark != c->label) continue;
      if (c->takers[i] >= 0) add(c->taken, c->takers[i]);
      if (MEMBERS) follow_renaming(c, found[i], c->names + i * MEMBERS);
    } else if (mark) {
      if (MEMBERS && found[i] == c->index) top(c)->loops = true;
      lower_to(c, mark);
    } else if (has(c->allowed, found[i])) {
      remember(c, found[i]);
    }
  }
  c->waiting = 0;
  return c->out;
}

u64 *emit(Components *c, u64 *out) {
  if (c->phase == SIFT || equal(out, c->source, WORDS)) return out;
  to_stored(c->store, out, c->source, c->stored, c->names + c->waiting * MEMBERS);
  __builtin_prefetch(home_line(c->store, hash(out, STORED_WORDS)));
  c->takers[c->waiting++] = c->instance;
  c->instance = -1;
  return c->waiting < TOGETHER ? out + WORDS : look_up_successors(c);
}

static NOINLINE void step_state(Components *c, u64 index) {
  c->sees_fair = false;
  c->instance = c->child = -1;
  if (c->phase >= CHECK) zero(c->enabled, c->instance_capacity / 64);
  c->source = from_stored(c->store, c->stored = stored_at(c->store, c->index = index), c->buffer);
  step(c->source, c, c->out, c->hits, c->counts);
  look_up_successors(c);
}

/* --- pending obligations --- */

/* A pass that spreads all obligations at once from the dirty states, until they meet their goals.
   It also finds the roots for the depth-first search: a run can stay for ever only where no
   instance is enabled, or in a loop, and every loop has a step to an index that is not greater. */
u64 sweep(Components *c, u64 first, u64 end) {
  while (c->unvisited_count || first < end) {
    u64 index = c->unvisited_count ? c->unvisited[--c->unvisited_count] : c->down ? --end : first++;
    if (!has(c->dirty, index)) continue;
    if (LOAD(&c->store->stop, RELAXED)) return STOPPED;
    __atomic_fetch_and(c->dirty + index / 64, ~(1ull << index % 64), __ATOMIC_ACQUIRE);
    c->pending_count = 0;
    for (u64 i = 0; i < c->obligation_count; i++) {
      c->pending[c->pending_count] = i;
      c->pending_count += has(c->obligations[i]->pending, index);
    }
    step_state(c, index);
    if (!c->sees_fair) add_shared(c->roots, index);
  }
  return DONE;
}

/* --- whether a component is fair, one state at a time --- */

static void close_component(Components *c, bool is_fair) {
  for (u64 i = 0; is_fair && i < c->size; i++) add(c->fair, stack_top(c)[i]);
  c->stacked -= c->size;
  c->phase = VISIT;
}

/* If the instances outgrow their room, Python doubles it and sets `at` to 0. */
static void check_state(Components *c) {
  u64 words = c->instance_capacity / 64;
  for (u64 i = 0; c->at == 0 && i < words; i++) {
    c->always[i] = ~0ull;
    c->sometimes[i] = c->taken[i] = 0;
  }
  if (MEMBERS && c->at == 0) begin_tree(c);
  step_state(c, (MEMBERS ? c->tree : stack_top(c))[c->at++]);
  for (u64 i = 0; i < words; i++) {
    c->always[i] &= c->enabled[i];
    c->sometimes[i] |= c->enabled[i];
  }
  if (MEMBERS && c->at == c->size) close_under_loops(c);
  if (c->crowded) return;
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
  if (!wanted || (c->size == 1 && !frame.loops)) close_component(c, wanted && !frame.fair);
}

static void advance(Components *c) {
  struct frame *frame = top(c);
  if (!c->marks[frame->state]) {
    c->marks[frame->state] = c->order++;
    visit(c, frame, VISIT);
  } else if (frame->unvisited) {
    frame->unvisited--;
    u32 child = c->unvisited[--c->unvisited_count];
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
  return NEED_CAPACITY;
}

/* Makes the states that are left for the next round unvisited. */
void forget(Components *c) {
  for (u64 word = 0; word < c->words; word++)
    for (u64 bits = c->left[word]; bits; bits &= bits - 1) c->marks[64 * word + lowest_bit(bits)] = 0;
}
