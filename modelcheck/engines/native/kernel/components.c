/* Fair strongly connected components: the sets of states in which a fair run can stay for ever.

   A depth-first search finds the components, with one number per state (Pearce 2016).  A state is
   expanded when it is visited, and again if its component has other states.  The sweep before has
   already computed the same edges, and keeps them as far as memory allows: see edges.h.

   Several threads may search at once.  A thread owns the states that it has visited until their
   component is complete.  If it meets a state that another thread owns, it gives up all its own,
   which count as unvisited again.  So it completes a component only if every step from there stays
   within it, leaves the allowed states, or leads to a complete component, just as a single thread
   would.  What the threads leave over is searched by one thread alone, which never gives up.

   An instance is a fair action together with the arguments for which fairness is required.
   Following Emerson and Lei 1987, a component is unfair if a weakly fair instance is always enabled
   in it and never taken.  If a strongly fair instance is sometimes enabled and never taken, the
   states that do not enable it are left for another round, which Python starts.  In both cases the
   instance is called starved.  The steps of a finite fault may lead to a component, but are no
   edges of it.

   Under symmetry reduction every step also renames members.  A spanning tree of the component
   translates each state's names to those of the root, and instances are identified by the root's
   names.  Every step outside the tree closes a loop that permutes the root's members.  A run may
   repeat these loops, so instances that the loops map to each other are starved together or not at
   all (Emerson and Sistla 1997). */
#include "edges.h"

extern const u64 HAS_STRONG; /* true if any action is strongly fair */

/* Defined by the model: renames the key of an instance in place, and returns its size in words. */
u64 rename_instance(u64 action, u64 *key, const u8 *names);

/* The phases: why a state is being expanded. */
enum {
  VISIT, /* to push its successors onto the stack `unvisited` */
  CHECK, /* to find the instances that its component enables and takes */
  SIFT,  /* to see whether it enables a starved strongly fair instance */
};

/* A state's mark is 0 before its visit, then a visit number, and finally its component's label:
   LABELS + 2 * the index of the root, plus 1 while the state is in the spanning tree.  Labels are
   above all visit numbers, so a step into a complete component never lowers a mark. */
static const u32 LABELS = 1u << 31;

/* A state on the path of the depth-first search. */
struct frame {
  u32 state;
  u32 unvisited : 28; /* how many successors it has on the stack `unvisited` */
  u32 seeks : 1;      /* it may have unvisited successors that are not on that stack */
  u32 inner : 1;      /* it reaches an earlier state, so it is not the root of its component */
  u32 fair : 1;       /* it enables some instance */
  u32 loops : 1;      /* a step leads back to it, or to a state with the same representative */
};

/* One line of a temporal property, for one choice of values for its quantified names. */
typedef struct {
  u64 *pending; /* the states in which the goal is still to be reached */
  u64 *goal;    /* the states that satisfy the goal */
  u64 arity;    /* the number of members in the choice */
  u64 *members;
  u64 *renamed; /* the number of the renamed obligation, indexed by the new names as digits */
} Obligation;

/* The private data of one thread of `sweep` or of `components`. */
typedef struct {
  Store *store;
  Batch *batch;
  u64 phase;

  /* Sets of states. */
  u64 *allowed; /* the search stays within these states, and removes those that it completes */
  u64 *roots;   /* the search starts from these states */
  u64 *must;    /* if not null, only components that intersect this set count */
  u64 *fair;    /* result: the states of fair components */
  u64 *left;    /* result: the states that are left for the next round */

  /* The depth-first search. */
  u32 *marks;
  u64 base, span; /* the thread may own `span` states, whose visit numbers follow `base` */
  i64 credit;     /* grows with each completed state, and shrinks with each that is given up */
  struct frame *frames;
  u32 *stack;     /* finished states without a component; it grows down, towards the frames */
  u32 *unvisited; /* a stack of successors that wait for their visit; it has two spare entries */
  u64 depth;      /* the number of frames */
  u64 unvisited_count, unvisited_capacity;
  u64 stacked; /* the number of states on `stack` */

  /* The component on top of `stack`. */
  u64 label;
  u64 size;
  u64 at; /* how many of its states have been expanded in this phase */

  /* A hash table that numbers instances as they occur.  It has 2 * instance_capacity entries, each
     of which holds the first number of the label, the instance's number, and the key. */
  u64 *table;
  u64 instances, instance_capacity;
  u64 crowded; /* true if an instance did not fit */

  /* Sets of instances. */
  u64 *strong;                     /* strongly fair */
  u64 *enabled;                    /* enabled in the current state */
  u64 *always, *sometimes, *taken; /* always enabled, ever enabled, and taken in the component */

  /* With MEMBERS: the spanning tree of the component. */
  u32 *tree; /* its states, as a queue */
  u64 tree_size;
  u8 *to_root;             /* for each state, the translation of its names to the root's */
  u8 *loop_table, **loops; /* see `add_loop` */
  u64 loop_count;

  /* For `sweep`. */
  Obligation **obligations;
  u64 obligation_count;
  u64 *dirty;   /* the states that must be expanded */
  u64 horizon;  /* the states from this index on will be swept later */
  u64 confined; /* true to follow only the edges within the components of the last search */

  u64 removed; /* for `escape`: the number of states that it has removed */
} Components;

/* Adds an index to a set that no other thread uses. */
static INLINE void add(u64 *set, u64 index) {
  set[index / 64] |= 1ull << index % 64;
}

static INLINE void remove_shared(u64 *set, u64 index) {
  __atomic_fetch_and(set + index / 64, ~(1ull << index % 64), __ATOMIC_ACQUIRE);
}

static INLINE u32 mark_of(const Components *c, u32 state) {
  return LOAD(c->marks + state, RELAXED);
}

static INLINE void set_mark(const Components *c, u32 state, u32 mark) {
  STORE(c->marks + state, mark, RELAXED);
}

static INLINE struct frame *top(const Components *c) {
  ASSERT(c->depth > 0);
  return c->frames + c->depth - 1;
}

static INLINE u32 *stack_top(const Components *c) {
  return c->stack - c->stacked;
}

static INLINE u32 pop_unvisited(Components *c) {
  ASSERT(c->unvisited_count > 0);
  return c->unvisited[--c->unvisited_count];
}

/* Lets lasso.c evaluate the predicates, which are compiled as the model's invariants. */
void check_predicates(const u64 *state, u8 *hits) {
  check_properties(state, hits);
}

/* --- Instances --- */

/* Returns the number of an instance, and assigns one if the instance is new.  If the table is full,
   sets `crowded` and returns -1.  `kind` is the first number of its label. */
static NOINLINE i64 number_of(Components *c, u64 kind, const u64 *key, u64 words) {
  ASSERT(words <= KEY_WORDS);
  for (u64 at = hash_words(kind * K3, key, words);; at++) {
    u64 *entry = c->table + (at & (2 * c->instance_capacity - 1)) * (2 + KEY_WORDS);
    u64 differs = entry[0] ^ kind;
    for (u64 i = 0; i < words; i++) {
      differs |= entry[2 + i] ^ key[i];
    }
    if (!differs) return entry[1];
    if (entry[0]) continue;
    c->crowded = c->instances == c->instance_capacity;
    if (c->crowded) return -1;
    entry[0] = kind;
    copy(entry + 2, key, words);
    if (kind % 2) add(c->strong, c->instances);
    entry[1] = c->instances;
    c->instances++;
    return entry[1];
  }
}

/* Returns the number of an instance after a renaming, as `number_of` does. */
static NOINLINE i64 renamed_number(Components *c, u64 kind, const u64 *key, const u8 *names) {
  u64 renamed[KEY_WORDS + 1];
  copy(renamed, key, KEY_WORDS);
  renamed[KEY_WORDS] = 0;
  return number_of(c, kind, renamed, rename_instance(kind / 2 - 1, renamed, names));
}

/* Returns whether the set has an instance that is never taken in the component.  Only strongly fair
   instances count if `strong`, and otherwise only weakly fair ones. */
static bool starves(const Components *c, const u64 *set, bool strong) {
  for (u64 i = 0; i < c->instance_capacity / 64; i++) {
    if (set[i] & ~c->taken[i] & (strong ? c->strong[i] : ~c->strong[i])) return true;
  }
  return false;
}

/* --- The renamings within a component --- */

static void add_to_tree(Components *c, u32 index, const u8 *to_root) {
  c->tree[c->tree_size] = index;
  c->tree_size++;
  set_mark(c, index, c->label + 1);
  __builtin_memcpy(c->to_root + index * MEMBERS, to_root, MEMBERS);
}

/* Discards the previous tree and its loops, and starts a tree at a state of the component. */
static void begin_tree(Components *c) {
  u8 names[MOST_MEMBERS];
  for (; c->tree_size; c->tree_size--) { /* it was begun before the table of instances grew */
    set_mark(c, c->tree[c->tree_size - 1], c->label);
  }
  for (; c->loop_count; c->loop_count--) {
    c->loops[c->loop_count - 1][MEMBERS] = false;
  }
  identity(names);
  add_to_tree(c, *stack_top(c), names);
}

/* Adds the renaming of a loop to a small set that generates the same group as all loops so far
   (Sims's filter).  Entry (i, j) of `loop_table` fixes every member below i, and maps j to i.  Its
   last byte says whether it is in use.  `loops` lists the entries in use.  Overwrites `names`. */
static void add_loop(Components *c, u8 *names) {
  for (u64 i = 0; i < MEMBERS; i++) {
    if (names[i] == i) continue;
    u8 *entry = c->loop_table + (i * MEMBERS + names[i]) * (MEMBERS + 1);
    if (!entry[MEMBERS]) {
      for (u64 m = 0; m < MEMBERS; m++) {
        entry[names[m]] = m;
      }
      c->loops[c->loop_count] = entry;
      c->loop_count++;
      entry[MEMBERS] = true;
      return;
    }
    for (u64 m = i; m < MEMBERS; m++) {
      names[m] = entry[names[m]];
    }
    ASSERT(names[i] == i);
  }
}

/* Handles a step within the component, which renames members by `names`.  The step either extends
   the spanning tree or closes a loop. */
static void follow_renaming(Components *c, u64 source, u64 successor, const u8 *names) {
  u8 to_root[MOST_MEMBERS];
  u8 loop[MOST_MEMBERS];
  for (u64 m = 0; m < MEMBERS; m++) {
    to_root[names[m]] = c->to_root[source * MEMBERS + m];
  }
  if (mark_of(c, successor) == c->label) {
    add_to_tree(c, successor, to_root);
    return;
  }
  for (u64 m = 0; m < MEMBERS; m++) {
    loop[c->to_root[successor * MEMBERS + m]] = to_root[m];
  }
  add_loop(c, loop);
}

/* Closes `taken` and `always` under the renamings of the loops.  An instance is taken if any of its
   images is, and always enabled only if all of its images are. */
static void close_under_loops(Components *c) {
  bool changed = c->loop_count > 0;
  while (changed) {
    changed = false;
    for (u64 at = 0; at < 2 * c->instance_capacity; at++) {
      u64 *entry = c->table + at * (2 + KEY_WORDS);
      u64 instance = entry[1];
      if (!entry[0] || !(has(c->taken, instance) || has(c->always, instance))) continue;
      for (u64 i = 0; i < c->loop_count; i++) {
        i64 image = renamed_number(c, entry[0], entry + 2, c->loops[i]);
        if (image < 0) return;
        bool takes = has(c->taken, instance) && !has(c->taken, image);
        bool disables = has(c->always, instance) && !has(c->always, image);
        if (takes) add(c->taken, image);
        if (disables) c->always[instance / 64] ^= 1ull << instance % 64;
        changed |= takes || disables;
      }
    }
  }
}

/* --- Pending obligations --- */

/* Makes an obligation pending in a state, which must then pass it on. */
static NOINLINE void make_pending(Components *c, const Obligation *obligation, u32 state) {
  add_shared(obligation->pending, state);
  /* The release pairs with the acquire in `remove_shared`: a thread that clears the dirty bit also
     sees the pending bit. */
  u64 bit = 1ull << state % 64;
  bool was_dirty = __atomic_fetch_or(c->dirty + state / 64, bit, __ATOMIC_RELEASE) & bit;
  if (was_dirty || state >= c->horizon || c->unvisited_count == c->unvisited_capacity) return;
  c->unvisited[c->unvisited_count] = state;
  c->unvisited_count++;
}

static INLINE bool stays_in_component(const Components *c, u64 index, struct edges edges, u64 i) {
  return may_repeat(edges, i) && mark_of(c, edges.successors[i]) == mark_of(c, index);
}

/* Makes the pending obligations of a state pending in each successor that does not satisfy their
   goals, and decides whether the state is a root.  A run can stay for ever only in a state that
   enables no instance, or in a cycle, and every cycle has a step to a lower or equal index. */
static INLINE void propagate(Components *c, u64 index, struct edges edges) {
  bool is_root = !edges.has_fair;
  for (u64 i = 0; i < edges.count; i++) {
    is_root |= edges.successors[i] <= index;
  }
  if (is_root) add_shared(c->roots, index);
  for (u64 number = 0; number < c->obligation_count; number++) {
    const Obligation *own = c->obligations[number];
    if (!has(own->pending, index)) continue;
    for (u64 i = 0; i < edges.count; i++) {
      if (c->confined && !stays_in_component(c, index, edges, i)) continue;
      const Obligation *obligation = own;
      if (MEMBERS && own->arity) {
        u64 digits = 0;
        for (u64 k = 0; k < own->arity; k++) {
          digits = digits * MEMBERS + edges.names[i * NAME_BYTES + own->members[k]];
        }
        obligation = c->obligations[own->renamed[digits]];
      }
      u32 successor = edges.successors[i];
      u64 word = successor / 64;
      u64 settled = obligation->goal[word] | LOAD(obligation->pending + word, RELAXED);
      if (!(settled >> successor % 64 & 1)) make_pending(c, obligation, successor);
    }
  }
}

/* A pass that propagates all obligations at once from the dirty states until they meet their goals,
   and keeps the edges.  It may also return NEED_CAPACITY, and can be resumed. */
u64 sweep(Components *c, u64 first, u64 end) {
  Batch *b = c->batch;
  while (c->unvisited_count || first < end) {
    if (LOAD(&c->store->stop, RELAXED)) return STOPPED;
    u32 states[BATCH_STATES];
    struct edges edges[BATCH_STATES + 1];
    u64 count = 0;
    begin_batch(b);
    for (u64 taken = 0; taken < BATCH_STATES && b->count < b->capacity / 2;) {
      if (!c->unvisited_count && first == end) break;
      u64 index = c->unvisited_count ? pop_unvisited(c) : first++;
      if (!has(c->dirty, index)) continue;
      taken++;
      remove_shared(c->dirty, index);
      const u32 *list = list_of(b->kept, index);
      if (list) {
        propagate(c, index, edges_in(list));
      } else {
        states[count] = index;
        compute_edges(b, index, edges + count);
        count++;
      }
    }
    look_up(b);
    edges[count].labels = b->labels_end;
    if (b->crowded) {
      for (u64 i = 0; i < count; i++) {
        add_shared(c->dirty, states[i]);
      }
      return NEED_CAPACITY;
    }
    for (u64 i = 0; i < count; i++) {
      propagate(c, states[i], edges[i]);
    }
    /* In one loop, each atomic operation above would wait for the writes to the pool. */
    for (u64 i = 0; i < count; i++) {
      keep_edges(b, states[i], edges + i, edges[i + 1].labels);
    }
  }
  return DONE;
}

/* A pass that removes each allowed state whose kept edges have a fair step, and so no fault, out of
   the set.  It goes from the end, because most steps lead to a later state. */
u64 escape(Components *c, u64 first, u64 end) {
  for (u64 index = end; index-- > first;) {
    const u32 *list = has(c->allowed, index) ? list_of(c->batch->kept, index) : 0;
    if (!list) continue;
    struct edges edges = edges_in(list);
    bool leaves = false;
    for (u64 i = 0; i < edges.count && !leaves; i++) {
      if (!read_number(&edges.labels)) continue;
      for (u64 k = 0; k < KEY_WORDS; k++) {
        read_number(&edges.labels);
      }
      leaves = !has(c->allowed, edges.successors[i]);
    }
    if (leaves) remove_shared(c->allowed, index);
    c->removed += leaves;
  }
  return DONE;
}

/* --- Deciding whether a component is fair, one state at a time --- */

/* Pops the component off the stack, and resumes the depth-first search. */
static void close_component(Components *c, bool is_fair) {
  ASSERT(c->size <= c->stacked);
  for (u64 i = 0; i < c->size; i++) {
    u32 state = stack_top(c)[i];
    if (is_fair) add_shared(c->fair, state);
    if (MEMBERS) set_mark(c, state, c->label);
    remove_shared(c->allowed, state);
  }
  c->stacked -= c->size;
  c->credit += c->size;
  c->tree_size = 0;
  c->phase = VISIT;
}

/* Sets `enabled` to the instances that a state of the component enables.  In phase CHECK, it also
   follows the steps that stay in the component.  Returns false if something was crowded. */
static INLINE bool find_instances(Components *c, u64 index) {
  struct edges edges = edges_of(c->batch, index);
  if (c->batch->crowded) return false;
  zero(c->enabled, c->instance_capacity / 64);
  u64 key[KEY_WORDS + 1];
  for (u64 i = 0; i < edges.count; i++) {
    u32 successor = edges.successors[i];
    bool is_allowed = c->phase == CHECK && has(c->allowed, successor) && may_repeat(edges, i);
    bool stays = is_allowed & (mark_of(c, is_allowed ? successor : index) / 2 == c->label / 2);
    if (MEMBERS && stays) follow_renaming(c, index, successor, edges.names + i * NAME_BYTES);
    u64 kind = read_number(&edges.labels);
    if (!kind) continue;
    for (u64 k = 0; k < KEY_WORDS; k++) {
      key[k] = read_number(&edges.labels);
    }
    i64 instance = MEMBERS ? renamed_number(c, kind, key, c->to_root + index * MEMBERS)
                           : number_of(c, kind, key, KEY_WORDS);
    if (instance < 0) return false;
    add(c->enabled, instance);
    c->taken[instance / 64] |= (u64)stays << instance % 64;
  }
  return true;
}

/* Expands the next state of the component in phase CHECK, and decides the component as soon as
   possible.  If the instances exceed their capacity, Python doubles it and resets `at` to 0. */
static INLINE void check_state(Components *c) {
  ASSERT(c->at < c->size);
  u64 words = c->instance_capacity / 64;
  for (u64 i = 0; c->at == 0 && i < words; i++) {
    c->always[i] = ~0ull;
    c->taken[i] = 0;
    c->sometimes[i] = 0;
  }
  if (MEMBERS && c->at == 0) begin_tree(c);
  /* With MEMBERS, states are taken in tree order, so that each has its translation already. */
  ASSERT(!MEMBERS || c->at < c->tree_size);
  if (!find_instances(c, (MEMBERS ? c->tree : stack_top(c))[c->at])) return;
  c->at++;
  for (u64 i = 0; i < words; i++) {
    c->always[i] &= c->enabled[i];
    c->sometimes[i] |= c->enabled[i];
  }
  if (MEMBERS && c->at == c->size) close_under_loops(c);
  if (c->crowded) return;
  /* `always` only shrinks and `taken` only grows, so once this is false it stays false.  Without
     strong fairness, the remaining states then need not be expanded. */
  bool starves_weak = starves(c, c->always, false);
  if (c->at < c->size && (starves_weak || HAS_STRONG)) return;
  if (!starves_weak && starves(c, c->sometimes, true)) {
    c->phase = SIFT;
    c->at = 0;
  } else {
    close_component(c, !starves_weak);
  }
}

/* Expands the next state of the component in phase SIFT, and leaves it for the next round unless
   it enables a starved strongly fair instance. */
static NOINLINE void sift_state(Components *c) {
  ASSERT(c->at < c->size);
  u32 index = stack_top(c)[c->at];
  if (!find_instances(c, index)) return;
  ASSERT(!c->crowded); /* phase CHECK has numbered the same instances */
  c->at++;
  if (!starves(c, c->enabled, true)) add_shared(c->left, index);
  if (c->at == c->size) close_component(c, false);
}

/* --- The depth-first search --- */

/* Returns whether a state with this mark belongs to another thread. */
static INLINE bool is_foreign(const Components *c, u32 mark) {
  return (mark - 1 < LABELS - 1) & (mark - 1 - c->base >= c->span);
}

/* Marks all states that the thread owns as unvisited. */
static NOINLINE void give_up(Components *c) {
  c->credit -= c->depth + c->stacked + c->unvisited_count;
  for (; c->depth; c->depth--) {
    set_mark(c, top(c)->state, 0);
  }
  for (; c->stacked; c->stacked--) {
    set_mark(c, *stack_top(c), 0);
  }
  c->unvisited_count = 0;
}

/* Records that the last state on the path has a step to a state with this mark. */
static INLINE void lower_to(Components *c, u32 mark) {
  struct frame *frame = top(c);
  if (mark >= mark_of(c, frame->state)) return;
  set_mark(c, frame->state, mark);
  frame->inner = true;
}

/* Appends a state to the path, unless it has been visited meanwhile.  The states of a complete
   component are the last that were visited, so their visit numbers can be used again. */
static INLINE void enter(Components *c, u32 state) {
  u64 owned = c->depth + c->stacked;
  u32 mark = mark_of(c, state);
  if (!mark && owned < c->span &&
      __atomic_compare_exchange_n(c->marks + state, &mark, c->base + owned + 1, false,
                                  __ATOMIC_RELAXED, __ATOMIC_RELAXED)) {
    c->frames[c->depth] = (struct frame){.state = state, .seeks = true};
    c->depth++;
  } else if (!mark || is_foreign(c, mark)) {
    give_up(c);
  } else if (c->depth) {
    lower_to(c, mark);
  }
}

/* Expands the last state on the path, and pushes its unvisited successors.  If the stack is full,
   only one is pushed, and the others are found by expanding the state again.  That can take
   quadratic time, so a thread that has only a share of the stack gives up instead. */
static INLINE void visit(Components *c, struct frame *frame) {
  struct edges edges = edges_of(c->batch, frame->state);
  if (c->batch->crowded) return;
  u64 first = c->unvisited_count;
  u64 end = first;
  u64 limit = first < c->unvisited_capacity ? c->unvisited_capacity : first + 1;
  u32 least = LABELS; /* the least mark of a visited successor, minus 1 */
  bool loops = false;
  bool meets = false;
  for (u64 i = edges.count; i > 0; i--) { /* without branches, which would be mispredicted */
    if (!may_repeat(edges, i - 1)) continue;
    u32 successor = edges.successors[i - 1];
    loops |= successor == frame->state;
    /* The set is in the processor's cache, and marks are not.  A self-loop changes nothing here. */
    successor = has(c->allowed, successor) ? successor : frame->state;
    u32 mark = mark_of(c, successor);
    __builtin_prefetch(c->batch->kept->lists + successor);
    least = min(least, mark - 1);
    meets |= is_foreign(c, mark);
    c->unvisited[end] = successor;
    end += !mark & (end < limit);
  }
  for (u64 i = first; i < end; i++) {
    __builtin_prefetch(list_of(c->batch->kept, c->unvisited[i]));
    __builtin_prefetch(list_of(c->batch->kept, c->unvisited[i]) + 10); /* its usual end */
  }
  c->unvisited_count = end;
  frame->unvisited = end - first;
  frame->seeks = end == limit;
  frame->fair = edges.has_fair;
  frame->loops = loops;
  if (meets || (frame->seeks && c->span < c->store->next)) {
    give_up(c);
  } else {
    lower_to(c, least + 1);
  }
}

/* Removes the last state from the path.  If it is the root of a component, labels the component and
   starts to decide whether it is fair. */
static INLINE void leave(Components *c) {
  c->depth--;
  struct frame frame = c->frames[c->depth];
  u32 mark = mark_of(c, frame.state);
  c->stacked++;
  u32 *states = stack_top(c);
  ASSERT((void *)states >= (void *)(c->frames + c->depth)); /* the two stacks share their memory */
  states[0] = frame.state;
  if (frame.inner) {
    lower_to(c, mark);
    return;
  }
  bool wanted = !c->must;
  c->label = LABELS + 2 * frame.state;
  for (c->size = 0; c->size < c->stacked && mark_of(c, states[c->size]) >= mark; c->size++) {
    set_mark(c, states[c->size], c->label);
    wanted = wanted || has(c->must, states[c->size]);
  }
  c->phase = CHECK;
  c->at = 0;
  /* A run may stay in a single state without a loop only if no instance is enabled there. */
  if (!wanted || (c->size == 1 && !frame.loops)) close_component(c, wanted && !frame.fair);
}

/* Performs one step of the depth-first search. */
static INLINE void advance(Components *c) {
  struct frame *frame = top(c);
  if (frame->unvisited) {
    frame->unvisited--;
    enter(c, pop_unvisited(c));
  } else if (frame->seeks) {
    visit(c, frame);
  } else {
    leave(c);
  }
}

/* A pass that searches from the roots in a range, and adds states to `fair` and `left`.  It may
   also return NEED_CAPACITY, and can be resumed.  A thread without credit starts no more searches.
   Roots and successors are visited in the order of their discovery, which is that of memory. */
u64 components(Components *c, u64 first, u64 end) {
  while (!c->crowded && !c->batch->crowded) {
    if (LOAD(&c->store->stop, RELAXED)) return STOPPED;
    if (c->phase == CHECK) {
      check_state(c);
    } else if (c->phase == SIFT) {
      sift_state(c);
    } else if (c->depth) {
      advance(c);
    } else {
      ASSERT(c->stacked == 0 && c->unvisited_count == 0);
      while (first < end && !(has(c->roots, first) && has(c->allowed, first))) {
        first++;
      }
      if (first == end || c->credit < 0) return DONE;
      enter(c, first++);
    }
  }
  return NEED_CAPACITY;
}
