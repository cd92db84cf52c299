/* Shortest paths within a fair component, from which results/lasso.py builds a livelock's loop.

   A loop must return to the very state in which it began, and not just to a renaming of it.  So
   this part searches states without symmetry reduction.  It numbers them as it meets them, and
   keeps their edges, because one loop takes many searches.  The store of the finished search only
   tells whether a state belongs to the component.

   Of several shortest paths, the one whose steps come first by action and arguments is chosen, as
   in the reference engine.  A parameter that ranges over a sequence gives its steps in another
   order, and the bits of an argument do not sort as its value does.  So each label, which is an
   action with its arguments, gets a number, and Python supplies its sort key.

   This part has no code of the model.  It calls the stepper and the store through pointers, and is
   compiled once for all models. */
#include "record.h"

/* Lists the records of a state's steps, and returns their number: see stepper.c. */
typedef u64 (*ListSteps)(void *stepper, const u64 *state, u64 *list, u64 capacity);

/* Returns the index of a state's representative, and overwrites the state: see search.c. */
typedef i64 (*Find)(const Store *store, u64 *state);

/* Sets the entry of `hits` for each predicate that is false in a state: see components.c. */
typedef void (*Check)(const u64 *state, u8 *hits);

/* Gives consecutive numbers to distinct keys of equal length. */
typedef struct {
  u64 words; /* of a key */
  u64 *keys; /* by number */
  u64 count;
  u64 capacity; /* a power of two */
  u32 *slots;   /* a hash table of the numbers plus 1, with 2 * capacity entries */
} Numbering;

struct edge {
  u32 target;
  u32 label;
};

/* What is known about the edges of a state. */
enum { UNEXPANDED, UNSORTED, SORTED };

/* What is known about the place of a state. */
enum { UNPLACED, OUTSIDE, INSIDE };

/* What a fairness instance demands of the path: to be taken or, if it is weak, to be disabled. */
enum { NO_DEMAND, STRONG_DEMAND, WEAK_DEMAND };

struct node {
  u32 first, end; /* its edges */
  u32 search;     /* the latest search that has reached it */
  u32 parent;     /* the state from which that search came */
  u32 label;      /* and the label of that step */
  u8 progress;
  u8 place;
};

enum { NODE_WORDS = 3 }; /* the size of a `struct node` */

/* The part of the state graph that has been explored, and one breadth-first search in it. */
typedef struct {
  /* The model's steps.  An entry of `list` has a record, followed by the successor. */
  ListSteps list_steps;
  void *stepper;
  u64 *list;
  u64 list_capacity, entry_words, record_words;
  u64 *argument_words; /* for each action */
  u64 *is_finite;      /* for each action: it is a finite fault, and so lies on no loop */
  u64 *ghosts;         /* see `is_stuttering` */
  u64 ghost_count;
  u64 *buffer; /* for one state or label, and a spare word */

  /* The component: the states of the set `fair` that have this mark.  See components.c. */
  Find find;
  Store *store;
  u32 *marks;
  u64 mark;
  u64 *fair;

  /* The predicates.  They are evaluated in the state itself, whose members have their own names. */
  Check check;
  u8 *hits;
  u64 hit_words;

  /* The graph.  A label is 2 * action, plus 1 if the step stutters, followed by the arguments. */
  Numbering *states, *labels;
  struct node *nodes; /* for each state */
  struct edge *edges;
  u64 edge_count, edge_capacity;
  u64 wanted; /* after NEED_CAPACITY, the number of records that must fit */
  u64 fuel;   /* the number of states that may still be expanded in this call */

  /* What Python has found out about the first `described` labels. */
  u64 described;
  i64 *instances;  /* the fairness instance of each, or -1 */
  i64 *sort_keys;  /* sequences of numbers, which are compared lexicographically */
  u64 *key_starts; /* where each begins in `sort_keys`, followed by where the last one ends */

  /* The goal: a step that meets any one of these demands. */
  u64 *demands;     /* for each fairness instance */
  u64 weak_demands; /* how many of them are WEAK_DEMAND */
  u64 *visits;      /* a state will do if predicate `visit / 2` has the value `visit % 2` there */
  u64 visit_count;
  i64 home;     /* a state that will do, or -1 */
  u64 *counted; /* for each fairness instance, the latest call of `disables` that counted it */
  u64 counting; /* the number of those calls */

  /* The search. */
  u64 search; /* its number, from 1 */
  u32 *queue;
  u64 head, tail;
  u64 followed; /* how many edges of the state at `head` are done with */

  /* The result: consecutive edges. */
  struct edge *result;
  u64 length;
  struct edge *path; /* space for a path, with an entry for each state */
} LoopSearch;

/* --- Numbering --- */

static INLINE u64 *key_of(const Numbering *n, u64 number) {
  return n->keys + number * n->words;
}

/* Returns the slot that has the key's number, or the empty slot where it belongs. */
static u32 *slot_for(const Numbering *n, const u64 *key) {
  for (u64 at = hash_words(K3, key, n->words);; at++) {
    u32 *slot = n->slots + (at & (2 * n->capacity - 1));
    if (!*slot || equal(key_of(n, *slot - 1), key, n->words)) return slot;
  }
}

/* Returns the number of a key, and assigns one if the key is new. */
u64 number_key(Numbering *n, const u64 *key) {
  u32 *slot = slot_for(n, key);
  if (!*slot) {
    ASSERT(n->count < n->capacity);
    copy(key_of(n, n->count), key, n->words);
    n->count++;
    *slot = n->count;
  }
  return *slot - 1;
}

/* Fills the empty hash table, after the capacity has grown. */
void index_keys(Numbering *n) {
  for (u64 number = 0; number < n->count; number++) {
    *slot_for(n, key_of(n, number)) = number + 1;
  }
}

/* --- The edges of a state --- */

/* Returns whether two states differ only in ghosts.  An entry of `ghosts` has three masks as long
   as a state: if the bits of `before` under the first equal the second, the third covers ghosts. */
static bool is_stuttering(const LoopSearch *s, const u64 *before, const u64 *after) {
  u64 words = s->states->words;
  u64 *changed = s->buffer;
  for (u64 i = 0; i < words; i++) {
    changed[i] = before[i] ^ after[i];
  }
  for (u64 entry = 0; entry < s->ghost_count; entry++) {
    const u64 *masks = s->ghosts + 3 * words * entry;
    bool applies = true;
    for (u64 i = 0; i < words; i++) {
      applies &= (before[i] & masks[i]) == masks[words + i];
    }
    for (u64 i = 0; applies && i < words; i++) {
      changed[i] &= ~masks[2 * words + i];
    }
  }
  for (u64 i = 0; i < words; i++) {
    if (changed[i]) return false;
  }
  return true;
}

static u32 label_of(LoopSearch *s, const struct record *record, bool stutters) {
  u64 *label = s->buffer;
  /* Beyond this action's arguments, the record has those of an earlier action. */
  zero(label, s->labels->words);
  label[0] = 2 * record->action + stutters;
  copy(label + 1, record->arguments, s->argument_words[record->action]);
  return number_key(s->labels, label);
}

static bool has_capacity(const LoopSearch *s, u64 steps) {
  return steps <= s->list_capacity && s->edge_count + steps <= s->edge_capacity &&
         s->states->count + steps <= s->states->capacity &&
         s->labels->count + steps <= s->labels->capacity;
}

/* Computes the edges of a state.  Returns DONE, or else changes nothing. */
static u64 add_edges(LoopSearch *s, u64 state) {
  if (!s->fuel) return STOPPED;
  s->fuel--;
  const u64 *before = key_of(s->states, state);
  s->wanted = s->list_steps(s->stepper, before, s->list, s->list_capacity);
  if (!has_capacity(s, s->wanted)) return NEED_CAPACITY;
  struct node *node = s->nodes + state;
  node->first = s->edge_count;
  for (u64 i = 0; i < s->wanted; i++) {
    const u64 *entry = s->list + i * s->entry_words;
    const struct record *record = (const struct record *)entry;
    if (record->what != TAKEN || s->is_finite[record->action]) continue;
    const u64 *after = entry + s->record_words;
    struct edge *edge = s->edges + s->edge_count;
    s->edge_count++;
    edge->label = label_of(s, record, is_stuttering(s, before, after));
    edge->target = number_key(s->states, after);
  }
  node->end = s->edge_count;
  node->progress = UNSORTED;
  return DONE;
}

static bool precedes(const LoopSearch *s, u32 label, u32 other) {
  const i64 *a = s->sort_keys + s->key_starts[label];
  const i64 *b = s->sort_keys + s->key_starts[other];
  /* No sort key is a proper prefix of another, so `b` cannot end before they differ. */
  for (u64 i = 0; i < s->key_starts[label + 1] - s->key_starts[label]; i++) {
    if (a[i] != b[i]) return a[i] < b[i];
  }
  return false;
}

/* Shellsort.  It is not stable, but edges with equal labels have equal targets. */
static void sort_edges(const LoopSearch *s, struct edge *edges, u64 count) {
  u64 gap = 1;
  while (gap < count / 3) {
    gap = 3 * gap + 1;
  }
  for (; gap > 0; gap /= 3) {
    for (u64 i = gap; i < count; i++) {
      struct edge moved = edges[i];
      u64 at = i;
      for (; at >= gap && precedes(s, moved.label, edges[at - gap].label); at -= gap) {
        edges[at] = edges[at - gap];
      }
      edges[at] = moved;
    }
  }
}

/* Makes sure that a state has its edges, in order and with described labels. */
static u64 prepare_edges(LoopSearch *s, u64 state) {
  struct node *node = s->nodes + state;
  if (node->progress == SORTED) return DONE;
  u64 status = node->progress == UNEXPANDED ? add_edges(s, state) : DONE;
  if (status != DONE) return status;
  if (s->described < s->labels->count) return STOPPED;
  sort_edges(s, s->edges + node->first, node->end - node->first);
  node->progress = SORTED;
  return DONE;
}

/* Makes the edges of a state the result.  Returns as `find_path` does. */
u64 list_edges(LoopSearch *s, u64 state) {
  u64 status = prepare_edges(s, state);
  s->result = s->edges + s->nodes[state].first;
  s->length = s->nodes[state].end - s->nodes[state].first;
  return status;
}

/* --- The demands --- */

static INLINE bool contains(const u64 *set, u64 index) {
  return set[index / 64] >> index % 64 & 1;
}

static u64 place_of(LoopSearch *s, u64 state) {
  struct node *node = s->nodes + state;
  if (node->place == UNPLACED) {
    copy(s->buffer, key_of(s->states, state), s->states->words);
    i64 index = s->find(s->store, s->buffer);
    ASSERT(index >= 0); /* the finished search has stored every successor */
    node->place = s->marks[index] == s->mark && contains(s->fair, index) ? INSIDE : OUTSIDE;
  }
  return node->place;
}

/* Evaluates the predicates in a state. */
void check_state(LoopSearch *s, u64 state) {
  zero((u64 *)s->hits, s->hit_words);
  copy(s->buffer, key_of(s->states, state), s->states->words);
  s->check(s->buffer, s->hits);
}

static bool is_required(LoopSearch *s, u64 state) {
  if (s->visit_count) check_state(s, state);
  for (u64 i = 0; i < s->visit_count; i++) {
    bool holds = !s->hits[s->visits[i] / 2];
    if (holds == s->visits[i] % 2) return true;
  }
  return false;
}

/* Forgets which states belong to the component, because the next loop lies in another one. */
void forget_places(LoopSearch *s) {
  for (u64 state = 0; state < s->states->count; state++) {
    s->nodes[state].place = UNPLACED;
  }
}

static INLINE u64 demand_on(const LoopSearch *s, struct edge edge) {
  i64 instance = s->instances[edge.label];
  return instance < 0 ? NO_DEMAND : s->demands[instance];
}

/* Returns whether a state, which has its edges, disables an instance with a WEAK_DEMAND. */
static bool disables(LoopSearch *s, const struct node *node) {
  u64 enabled = 0;
  s->counting++;
  for (u64 at = node->first; at < node->end; at++) {
    if (demand_on(s, s->edges[at]) != WEAK_DEMAND) continue;
    u64 *counted = s->counted + s->instances[s->edges[at].label];
    enabled += *counted != s->counting;
    *counted = s->counting;
  }
  return enabled < s->weak_demands;
}

/* --- The search --- */

static void enqueue(LoopSearch *s, u32 state) {
  s->nodes[state].search = s->search;
  s->queue[s->tail] = state;
  s->tail++;
}

/* Begins a search in a state that meets none of the demands. */
void begin_path(LoopSearch *s, u64 start) {
  s->search++;
  s->head = 0;
  s->tail = 0;
  s->followed = 0;
  enqueue(s, start);
}

/* Makes the path to `source`, followed by the edge `last`, the result. */
static u64 end_path(LoopSearch *s, u32 source, struct edge last) {
  struct edge *end = s->path + s->states->count;
  struct edge *at = end - 1;
  *at = last;
  for (u32 state = source; state != s->queue[0]; state = s->nodes[state].parent) {
    at--;
    *at = (struct edge){state, s->nodes[state].label};
  }
  s->result = at;
  s->length = end - at;
  return DONE;
}

/* Searches for the first shortest path within the component whose last step meets a demand.  If
   there is none, the result is empty.

   Returns DONE, NEED_CAPACITY, or STOPPED if `fuel` is used up or a label is not described. */
u64 find_path(LoopSearch *s) {
  for (; s->head < s->tail; s->head++) {
    u32 source = s->queue[s->head];
    u64 status = prepare_edges(s, source);
    if (status != DONE) return status;
    const struct node *from = s->nodes + source;
    for (; from->first + s->followed < from->end; s->followed++) {
      struct edge edge = s->edges[from->first + s->followed];
      struct node *to = s->nodes + edge.target;
      if (place_of(s, edge.target) == OUTSIDE) continue;
      if (demand_on(s, edge) != NO_DEMAND) return end_path(s, source, edge);
      if (to->search == s->search) continue; /* it has been tested, or it is the start */
      if (edge.target == s->home || is_required(s, edge.target)) {
        return end_path(s, source, edge);
      }
      if (s->weak_demands) {
        status = prepare_edges(s, edge.target);
        if (status != DONE) return status;
        if (disables(s, to)) return end_path(s, source, edge);
      }
      to->parent = source;
      to->label = edge.label;
      enqueue(s, edge.target);
    }
    s->followed = 0;
  }
  s->length = 0;
  return DONE;
}
