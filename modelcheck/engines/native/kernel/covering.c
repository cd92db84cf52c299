/* The inner loop of the covering search.  core/analysis/covering/__init__.py has the argument, and
   native/covering/ has all that is rare: new elements, growth, and the walk back from an event.

   A state is stored as a core, and a mask with one bit for each element that has been seen in a
   covered set.  For each core only maximal masks are kept, as nodes.  Two masks that agree on the
   tracked elements are replaced by their union.

   The expansion of a node may end at any point, because all that it adds is covered the next time.
   So a function that lacks capacity sets `status`, and `cover` returns with the node unexpanded. */
#include "masks.h"

enum { MOST_BRANCHES = 20000, MOST_DEPTH = 256 };

/* `Trait` in core/analysis/covering/actions.py. */
enum { IS_FAULT = 1, ONLY_ADDS = 2, IS_BLOCKABLE = 4, VARIES = 8 };

/* Further statuses: `state` has an element without a number, or a list is too short for a mask. */
enum { NEW_ELEMENT = 100, LIST_IS_FULL = 101 };

/* The work of each operation, in the word steps of core/results/word_steps.py. */
enum { WORK_OF_STATE = 40, WORK_OF_LOOKUP = 12, WORK_OF_RENAMING = 4 };

/* A covered set that the model stores as an ascending list.  Positions and sizes are in bits. */
struct list {
  i64 at, size;
  i64 length_at, length_bits, capacity;
  i64 first, stride, bits;
  i64 begin, end; /* its known elements in `ordered`, ascending */
};

/* The mask after steps from `parent`, or the union of the masks of `parent` and `other`.  The
   renaming has been applied to the result of the steps, or else to `other`. */
struct node {
  u32 parent, other;
  u32 next; /* links the maximal nodes of a core */
  u32 core;
  u32 renaming;
  bool is_expanded, is_covered;
  u64 mask[];
};

struct core {
  u32 first;
  u32 stabiliser : 29; /* where `stabilisers` lists the renamings that leave the core unchanged */
  u32 is_queued : 1, is_checked : 1, always_moves : 1;
  u64 words[]; /* those of the bare state that `core_at` names */
};

typedef struct {
  /* The model. */
  u64 *covered; /* the bits of a state that belong to covered sets */
  u64 *as_bits; /* those that stand for one element each */
  u64 *visible; /* the bits of the core that never belong to a ghost */
  u64 core_words, *core_at;
  u64 list_count;
  struct list *lists;
  u64 *traits;
  u64 checks_cores, stays_stopped, seeks_deadlock;
  Group *group;
  u64 renamings;
  u8 *names; /* of all renamings in lexicographic order, so that the identity is the first */

  /* The elements. */
  u64 mask_words;
  u64 *element_of_bit; /* the number plus 1, or 0 */
  u64 *bit_of_element;
  u64 code_words, *codes, *ordered; /* for the elements of lists */
  u16 *renamed;                     /* for each element, its number after each renaming */
  u64 listed[MOST_MASK_WORDS];
  u64 tracked[MOST_MASK_WORDS];
  u64 bounded[MOST_MASK_WORDS]; /* in a set with a capacity that the model may exceed */
  u64 blocking[MOST_MASK_WORDS];
  u64 ghosts[MOST_MASK_WORDS];

  /* The store.  `table` has the upper half of a core's hash, and its number plus 1. */
  u64 *nodes, node_count, node_capacity;
  u64 *cores, core_count, core_capacity;
  u64 *table; /* of twice the capacity of `cores` */
  u32 *queue; /* a heap of the cores that have unexpanded nodes */
  u64 queued;
  u16 *stabilisers; /* lists that begin with their length; that at position 0 is empty */
  u64 stabilisers_used, stabiliser_capacity;

  /* The successors of `state`: each has a state, its action and its mask. */
  u64 *state, *successors, successor_count, successor_capacity, action;
  u64 *images; /* a mask for each renaming */

  /* `hits` ends with an event for each of the model's counters. */
  u8 *hits, *known;
  u64 first_counter, *counts, *totals;

  u64 status, work, step_work, most_work, most_cores;
  u64 outside, branches, deadlock_is_open;
  u64 finding, finding_mask[MOST_MASK_WORDS]; /* the node and the part of it with a new event */
} Covering;

/* --- Masks --- */

static INLINE void copy_mask(const Covering *c, u64 *to, const u64 *from) {
  copy_words(to, from, c->mask_words);
}

static INLINE bool covers(const Covering *c, const u64 *large, const u64 *small) {
  return includes(large, small, c->mask_words);
}

/* Returns whether two masks are to be united.  Any answer is sound. */
static INLINE bool agree(const Covering *c, const u64 *a, const u64 *b) {
  for (u64 i = 0; i < c->mask_words; i++) {
    if ((a[i] ^ b[i]) & c->tracked[i]) return false;
  }
  return true;
}

static void rename_mask(const Covering *c, const u64 *mask, u64 renaming, u64 *out) {
  rename_bits(mask, c->renamed + renaming, c->renamings, out, c->mask_words);
}

/* --- Between masks and the states of the model --- */

static INLINE u64 read_field(const u64 *state, u64 at, u64 bits) {
  u64 value = state[at / 64] >> at % 64;
  if (at % 64 + bits > 64) value |= state[at / 64 + 1] << (64 - at % 64);
  return value & ~0ull >> (64 - bits);
}

static INLINE void add_field(u64 *state, u64 at, u64 bits, u64 value) {
  state[at / 64] |= value << at % 64;
  if (at % 64 + bits > 64) state[at / 64 + 1] |= value >> (64 - at % 64);
}

/* Sets `c->state` to a bare state with the elements of a mask. */
static void write_state(Covering *c, const u64 *bare, const u64 *mask) {
  u64 *state = c->state;
  copy(state, bare, WORDS);
  for (u64 i = 0; i < c->mask_words; i++) {
    for (u64 left = mask[i] & ~c->listed[i]; left; left &= left - 1) {
      flip(state, c->bit_of_element[64 * i + lowest_bit(left)]);
    }
  }
  for (const struct list *l = c->lists; l < c->lists + c->list_count; l++) {
    i64 length = 0;
    for (i64 i = l->begin; i < l->end; i++) {
      if (!has(mask, c->ordered[i])) continue;
      if (length == l->capacity) {
        c->status = LIST_IS_FULL;
        c->finding = l - c->lists;
        return;
      }
      const u64 *code = c->codes + c->ordered[i] * c->code_words;
      for (i64 done = 0; done < l->bits; done += 64) {
        u64 at = l->first + length * l->stride + done;
        add_field(state, at, min(64, l->bits - done), code[done / 64]);
      }
      length++;
    }
    add_field(state, l->length_at, l->length_bits, length);
  }
}

static INLINE bool is_at(const Covering *c, const struct list *l, const u64 *state, i64 position,
                         u64 element) {
  const u64 *code = c->codes + element * c->code_words;
  for (i64 done = 0; done < l->bits; done += 64) {
    u64 at = l->first + position * l->stride + done;
    if (read_field(state, at, min(64, l->bits - done)) != code[done / 64]) return false;
  }
  return true;
}

/* Turns the mask of `c->state` into that of a similar state.  Returns false for a new element. */
static bool read_changes(const Covering *c, const u64 *state, u64 *mask) {
  for (u64 i = 0; i < WORDS; i++) {
    for (u64 left = (state[i] ^ c->state[i]) & c->as_bits[i]; left; left &= left - 1) {
      u64 known = c->element_of_bit[64 * i + lowest_bit(left)];
      if (!known) return false;
      flip(mask, known - 1);
    }
  }
  for (const struct list *l = c->lists; l < c->lists + c->list_count; l++) {
    u64 changed = 0;
    for (i64 i = l->at / 64; i <= (l->at + l->size - 1) / 64; i++) {
      changed |= (state[i] ^ c->state[i]) & c->covered[i];
    }
    if (!changed) continue;
    i64 length = read_field(state, l->length_at, l->length_bits);
    i64 position = 0;
    for (i64 i = l->begin; i < l->end; i++) {
      bool is_there = position < length && is_at(c, l, state, position, c->ordered[i]);
      position += is_there;
      if (is_there != has(mask, c->ordered[i])) flip(mask, c->ordered[i]);
    }
    if (position < length) return false;
  }
  return true;
}

/* --- Successors --- */

static INLINE u64 *successor(const Covering *c, u64 number) {
  return c->successors + number * (WORDS + 1 + c->mask_words);
}

static INLINE u64 traits_of(const Covering *c, const u64 *successor) {
  return c->traits[successor[WORDS]];
}

static INLINE u64 *mask_of(u64 *successor) {
  return successor + WORDS + 1;
}

static INLINE bool has_core(const Covering *c, const u64 *state, const u64 *bare) {
  for (u64 i = 0; i < c->core_words; i++) {
    u64 at = c->core_at[i];
    if ((state[at] & ~c->covered[at]) != bare[at]) return false;
  }
  return true;
}

/* Called by the model before each `emit`. */
extern INLINE void acting(Covering *c, u64 action, u64 argument) {
  c->action = action;
}

/* Keeps a successor.  Those beyond the capacity are only counted, and share one more entry. */
extern INLINE u64 *emit(Covering *c, u64 *out) {
  out[WORDS] = c->action;
  c->successor_count++;
  return successor(c, min(c->successor_count, c->successor_capacity));
}

/* Lists the successors of a state, and reports the events of its steps.  Returns false if there is
   a status.  `totals` is null, or sums up the model's counters. */
static NOINLINE bool list_steps(Covering *c, const u64 *bare, const u64 *mask, u8 *hits,
                                u64 *totals) {
  c->successor_count = 0;
  write_state(c, bare, mask);
  if (c->status) return false;
  if (inside(c->state)) step(c->state, c, c->successors, hits, c->counts);
  c->work += WORK_OF_STATE + WORDS + c->successor_count * c->step_work;
  for (u64 i = 0; i < ACTIONS; i++) {
    hits[c->first_counter + i] |= c->counts[i] != 0;
    if (totals) totals[i] += c->counts[i];
    c->counts[i] = 0;
  }
  if (c->successor_count > c->successor_capacity) c->status = NEED_CAPACITY;
  for (u64 i = 0; i < c->successor_count && !c->status; i++) {
    u64 *after = successor(c, i);
    copy_mask(c, mask_of(after), mask);
    if (read_changes(c, after, mask_of(after))) continue;
    copy(c->state, after, WORDS);
    c->status = NEW_ELEMENT;
  }
  return !c->status;
}

/* Adds to `mask` all that its listed steps add without changing the core, and returns whether that
   is anything.  These steps remove nothing, so a real run can take them all in a row. */
static bool grow(const Covering *c, const u64 *bare, u64 *mask) {
  u64 added = 0;
  for (u64 i = 0; i < c->successor_count; i++) {
    u64 *after = successor(c, i);
    if (!(traits_of(c, after) & ONLY_ADDS) || !has_core(c, after, bare)) continue;
    for (u64 w = 0; w < c->mask_words; w++) {
      u64 sent = mask_of(after)[w] & ~c->bounded[w] & ~mask[w];
      added |= sent;
      mask[w] |= sent;
    }
  }
  return added;
}

/* --- The store --- */

static INLINE struct node *node_at(const Covering *c, u64 number) {
  return (struct node *)(c->nodes + number * (sizeof(struct node) / 8 + c->mask_words));
}

static INLINE struct core *core_at(const Covering *c, u64 number) {
  return (struct core *)(c->cores + number * (1 + c->core_words));
}

/* Writes the bare state of a core, after a renaming. */
void bare_state(const Covering *c, u64 core, u64 renaming, u64 *out) {
  u64 stored[WORDS + 1];
  u64 *bare = renaming ? stored : out;
  zero(bare, WORDS + 1);
  for (u64 i = 0; i < c->core_words; i++) {
    bare[c->core_at[i]] = core_at(c, core)->words[i];
  }
  if (MEMBERS && renaming) rename_state(bare, out, c->names + renaming * MEMBERS);
}

/* Lists the renamings other than the identity that leave a bare state unchanged. */
static u64 new_stabiliser(Covering *c, const u64 *bare) {
  if (!MEMBERS) return 0;
  u64 keys[MOST_MEMBERS];
  u64 image[WORDS + 1];
  u16 *list = c->stabilisers + c->stabilisers_used;
  u64 length = 0;
  own(bare, keys);
  for (u64 renaming = 1; renaming < c->renamings; renaming++) {
    const u8 *names = c->names + renaming * MEMBERS;
    u64 member = 0;
    while (member < MEMBERS && keys[names[member]] == keys[member]) {
      member++;
    }
    if (member < MEMBERS) continue;
    rename_state(bare, image, names);
    c->work += WORK_OF_RENAMING * MEMBERS;
    if (equal(bare, image, WORDS)) list[++length] = renaming;
  }
  c->work += c->renamings / 2;
  if (!length) return 0;
  list[0] = length;
  c->stabilisers_used += length + 1;
  return list - c->stabilisers;
}

static INLINE u64 *next_slot(const Covering *c, u64 *slot) {
  return c->table + ((slot + 1 - c->table) & (2 * c->core_capacity - 1));
}

static INLINE u64 *home_slot(const Covering *c, u64 tag) {
  return c->table + (tag & (2 * c->core_capacity - 1));
}

/* Moves the slots of a smaller table to the empty `c->table`. */
void move_slots(Covering *c, const u64 *old, u64 count) {
  for (u64 i = 0; i < count; i++) {
    if (!old[i]) continue;
    u64 *slot = home_slot(c, old[i] >> 32);
    while (*slot) {
      slot = next_slot(c, slot);
    }
    *slot = old[i];
  }
}

/* Returns the number of a canonical bare state's core, which is added if it is new. */
static u64 number_of_core(Covering *c, const u64 *bare) {
  struct core *new = core_at(c, c->core_count);
  for (u64 i = 0; i < c->core_words; i++) {
    new->words[i] = bare[c->core_at[i]];
  }
  u64 tag = SAME_HASH ? 0 : hash_words(K3, new->words, c->core_words) >> 32;
  u64 *slot = home_slot(c, tag);
  for (; *slot; slot = next_slot(c, slot)) {
    u64 number = (u32)*slot - 1;
    if (*slot >> 32 != tag) continue;
    if (equal(core_at(c, number)->words, new->words, c->core_words)) return number;
  }
  *new = (struct core){.first = NO_NODE, .stabiliser = new_stabiliser(c, bare)};
  c->outside += !inside(bare);
  *slot = tag << 32 | ++c->core_count;
  return c->core_count - 1;
}

/* The oldest core comes first, so its large masks arrive before its successors are expanded. */
static void enqueue(Covering *c, u64 core) {
  if (core_at(c, core)->is_queued) return;
  core_at(c, core)->is_queued = true;
  u64 at = c->queued++;
  for (; at && c->queue[(at - 1) / 2] > core; at = (at - 1) / 2) {
    c->queue[at] = c->queue[(at - 1) / 2];
  }
  c->queue[at] = core;
}

static void dequeue(Covering *c) {
  core_at(c, c->queue[0])->is_queued = false;
  u32 last = c->queue[--c->queued];
  u64 at = 0;
  for (u64 child = 1; child < c->queued; child = 2 * at + 1) {
    child += child + 1 < c->queued && c->queue[child + 1] < c->queue[child];
    if (c->queue[child] > last) break;
    c->queue[at] = c->queue[child];
    at = child;
  }
  c->queue[at] = last;
}

static u64 new_node(Covering *c, u64 core, u64 parent, u64 other, u64 renaming, const u64 *mask) {
  struct node *node = node_at(c, c->node_count);
  *node = (struct node){.parent = parent, .other = other, .core = core, .renaming = renaming};
  copy_mask(c, node->mask, mask);
  return c->node_count++;
}

/* Returns whether one more state fits, whatever it is united with. */
static bool has_capacity(Covering *c) {
  bool fits = c->node_count + c->renamings < c->node_capacity && c->core_count < c->core_capacity &&
              c->stabilisers_used + c->renamings < c->stabiliser_capacity;
  if (!fits) c->status = NEED_CAPACITY;
  return fits;
}

/* Returns a maximal node of a core that covers a mask under some renaming of the stabiliser, or
   NO_NODE.  In that case `c->images` has the mask after each of them, the identity first. */
static u64 covering_node(Covering *c, const struct core *core, const u64 *mask) {
  const u16 *stabiliser = c->stabilisers + core->stabiliser;
  for (u64 i = 0; i <= stabiliser[0]; i++) {
    u64 *image = c->images + i * c->mask_words;
    if (i) {
      rename_mask(c, mask, stabiliser[i], image);
      c->work += WORK_OF_RENAMING;
    } else {
      copy_mask(c, image, mask);
    }
    for (u64 n = core->first; n != NO_NODE; n = node_at(c, n)->next) {
      c->work++;
      if (covers(c, node_at(c, n)->mask, image)) return n;
    }
  }
  return NO_NODE;
}

/* Returns a maximal node of the core that one of the images enlarges, or else `otherwise`. */
static u64 node_to_enlarge(const Covering *c, const struct core *core, u64 images, u64 otherwise) {
  for (u64 n = core->first; n != NO_NODE; n = node_at(c, n)->next) {
    const u64 *old = node_at(c, n)->mask;
    for (u64 i = 0; i < images; i++) {
      const u64 *image = c->images + i * c->mask_words;
      if (agree(c, old, image) && !covers(c, image, old)) return n;
    }
  }
  return otherwise;
}

/* Stores a mask of a core unless it is covered, and unlinks the nodes that it replaces. */
static void insert(Covering *c, u64 number, const u64 *mask, u64 parent, u64 renaming) {
  struct core *core = core_at(c, number);
  if (covering_node(c, core, mask) != NO_NODE) return;
  const u16 *stabiliser = c->stabilisers + core->stabiliser;
  u64 images = 1 + stabiliser[0];
  u64 arrived = new_node(c, number, parent, NO_NODE, renaming, mask);
  u64 kept = node_to_enlarge(c, core, images, arrived);
  for (u64 i = 0; i < images; i++) {
    const u64 *image = c->images + i * c->mask_words;
    const u64 *so_far = node_at(c, kept)->mask;
    if (!agree(c, so_far, image) || covers(c, so_far, image)) continue;
    kept = new_node(c, number, kept, arrived, i ? stabiliser[i] : 0, so_far);
    for (u64 w = 0; w < c->mask_words; w++) {
      node_at(c, kept)->mask[w] |= image[w];
    }
  }
  for (u32 *link = &core->first; *link != NO_NODE;) {
    struct node *old = node_at(c, *link);
    old->is_covered = covers(c, node_at(c, kept)->mask, old->mask);
    for (u64 i = 0; i < images && !old->is_covered; i++) {
      old->is_covered = covers(c, c->images + i * c->mask_words, old->mask);
    }
    c->work += images;
    if (old->is_covered) {
      *link = old->next;
    } else {
      link = &old->next;
    }
  }
  node_at(c, kept)->next = core->first;
  core->first = kept;
  enqueue(c, number);
}

/* Returns the number of a state's core, and writes the renaming and the mask that go with it. */
static u64 normalise(Covering *c, const u64 *state, const u64 *mask, u64 *renaming, u64 *renamed) {
  u64 bare[WORDS + 1];
  u8 names[MOST_MEMBERS];
  for (u64 i = 0; i < WORDS; i++) {
    bare[i] = state[i] & ~c->covered[i];
  }
  bare[WORDS] = 0;
  *renaming = 0;
  if (MEMBERS) {
    canonical(c->group, bare, names);
    *renaming = number_of_renaming(c->group, names);
  }
  if (*renaming) {
    rename_mask(c, mask, *renaming, renamed);
  } else {
    copy_mask(c, renamed, mask);
  }
  c->work += WORK_OF_LOOKUP + WORK_OF_RENAMING * MEMBERS;
  return number_of_core(c, bare);
}

/* Stores a state with this mask.  `parent` is NO_NODE for an initial state. */
u64 add_state(Covering *c, const u64 *state, const u64 *mask, u64 parent) {
  u64 renamed[MOST_MASK_WORDS];
  u64 renaming;
  if (!has_capacity(c)) return c->status;
  u64 core = normalise(c, state, mask, &renaming, renamed);
  insert(c, core, renamed, parent, renaming);
  return DONE;
}

/* --- Deadlock --- */

/* Returns whether a part of a node has shown a new event, and makes that the status. */
static bool is_finding(Covering *c, u64 node, const u64 *mask) {
  if (!has_new_event(c->hits, c->known)) return false;
  c->status = EVENT;
  c->finding = node;
  zero(c->finding_mask, MOST_MASK_WORDS);
  copy_mask(c, c->finding_mask, mask);
  return true;
}

enum rest { NEVER_RESTS, NEEDS_SENT, NEEDS_BLOCKER };

/* Tells from the listed steps of a state without a deadlock what a larger one needs for a deadlock.
   What a step sends is added to `least` if the step is in every larger state, and else to
   `blockers`: a state that rests has those elements already. */
static enum rest need_for_rest(const Covering *c, const u64 *bare, u64 *least, u64 *blockers) {
  u64 sent[MOST_MASK_WORDS];
  u64 is_sent = 0;
  bool may_move = false;
  zero(sent, c->mask_words);
  for (u64 i = 0; i < c->successor_count; i++) {
    u64 *after = successor(c, i);
    u64 traits = traits_of(c, after);
    if (traits & IS_FAULT || equal(after, c->state, WORDS)) continue;
    for (u64 w = 0; w < c->core_words && !(traits & IS_BLOCKABLE); w++) {
      u64 at = c->core_at[w];
      if ((after[at] ^ bare[at]) & c->visible[at]) return NEVER_RESTS;
    }
    bool is_steady = !(traits & (IS_BLOCKABLE | VARIES));
    may_move |= !is_steady;
    for (u64 w = 0; w < c->mask_words; w++) {
      u64 changed = (mask_of(after)[w] ^ least[w]) & ~c->ghosts[w];
      if (is_steady && changed & least[w]) return NEVER_RESTS;
      (is_steady ? sent : blockers)[w] |= changed;
    }
  }
  for (u64 w = 0; w < c->mask_words; w++) {
    is_sent |= sent[w];
    least[w] |= sent[w];
  }
  if (is_sent) return NEEDS_SENT;
  /* If nothing moves here, then `stops when` is true. */
  return may_move || !c->stays_stopped ? NEEDS_BLOCKER : NEVER_RESTS;
}

/* Looks for a deadlock, or an error in `stops when`, in the states between two masks of a node.
   Returns true if there is none even above `most`. */
static bool seek_deadlock(Covering *c, u64 node, const u64 *bare, const u64 *from, const u64 *most,
                          u64 depth) {
  u64 words = c->mask_words;
  u64 least[words], blockers[words], left[words];
  copy_mask(c, least, from);
  enum rest need = NEEDS_SENT;
  while (need == NEEDS_SENT) {
    if (!covers(c, most, least) || !list_steps(c, bare, least, c->hits, 0)) return false;
    if (is_finding(c, node, least)) return false;
    copy_mask(c, blockers, c->blocking);
    need = need_for_rest(c, bare, least, blockers);
  }
  if (need == NEVER_RESTS) return true;
  copy_mask(c, left, most);
  for (u64 w = 0; w < words; w++) {
    for (u64 bits = most[w] & ~least[w] & blockers[w] & ~c->ghosts[w]; bits; bits &= bits - 1) {
      c->deadlock_is_open |= ++c->branches > MOST_BRANCHES || depth > MOST_DEPTH; /* of the stack */
      if (c->status || c->deadlock_is_open) return false;
      u64 element = 64 * w + lowest_bit(bits);
      flip(least, element);
      seek_deadlock(c, node, bare, least, left, depth + 1);
      flip(least, element);
      flip(left, element); /* all states with this element are done */
    }
  }
  return false;
}

/* --- The search --- */

/* Checks a node and stores its successors, unless a status is set or the node gets covered. */
static void expand(Covering *c, u64 number) {
  static const u64 none[MOST_MASK_WORDS];
  struct node *node = node_at(c, number);
  struct core *core = core_at(c, node->core);
  u64 bare[WORDS + 1];
  u64 larger[MOST_MASK_WORDS];
  bare_state(c, node->core, 0, bare);
  if (!list_steps(c, bare, node->mask, c->hits, c->totals)) return;
  check_properties(c->state, c->hits);
  if (is_finding(c, number, node->mask)) return;
  if (c->checks_cores && !core->is_checked) {
    check_properties(bare, c->hits);
    if (is_finding(c, number, none)) return;
    core->is_checked = true;
  }
  /* The steps that keep the core come first: a larger node makes the other steps needless. */
  copy_mask(c, larger, node->mask);
  if (grow(c, bare, larger) && has_capacity(c)) insert(c, node->core, larger, number, 0);
  for (u64 i = 0; i < c->successor_count && !c->status && !node->is_covered; i++) {
    u64 *after = successor(c, i);
    if (!has_core(c, after, bare) || covers(c, node->mask, mask_of(after))) continue;
    if (has_capacity(c)) insert(c, node->core, mask_of(after), number, 0);
  }
  for (u64 i = 0; i < c->successor_count && !c->status && !node->is_covered; i++) {
    u64 *after = successor(c, i);
    if (!has_core(c, after, bare)) add_state(c, after, mask_of(after), number);
  }
  if (c->status || node->is_covered) return;
  if (c->seeks_deadlock && !c->deadlock_is_open && !core->always_moves && inside(bare)) {
    c->branches = 0;
    core->always_moves = seek_deadlock(c, number, bare, none, node->mask, 0);
  }
  node->is_expanded = !c->status;
}

/* Expands nodes until none is left, or it has reached `most_work` or `most_cores`. */
u64 cover(Covering *c) {
  while (c->queued && !c->status) {
    u64 node = core_at(c, c->queue[0])->first;
    while (node != NO_NODE && node_at(c, node)->is_expanded) {
      node = node_at(c, node)->next;
    }
    if (node == NO_NODE) {
      dequeue(c);
    } else if (c->work >= c->most_work || c->core_count >= c->most_cores) {
      return STOPPED;
    } else {
      expand(c, node);
    }
  }
  return c->status;
}

/* --- Questions of Python.  An answer counts only if there is no status. --- */

/* Returns whether checking or expanding a state reports an event. */
u64 shows(Covering *c, const u64 *bare, const u64 *mask, u64 event) {
  u64 hits[HIT_WORDS];
  zero(hits, HIT_WORDS);
  if (list_steps(c, bare, mask, (u8 *)hits, 0)) check_properties(c->state, (u8 *)hits);
  return ((u8 *)hits)[event];
}

/* Returns whether one step, or several that only add, lead to a state that covers the target. */
u64 leads_to(Covering *c, const u64 *bare, const u64 *mask, const u64 *target, const u64 *needed) {
  u64 hits[HIT_WORDS];
  u64 larger[MOST_MASK_WORDS];
  __builtin_memset(hits, 1, sizeof hits); /* so the tests of vacuity are skipped */
  if (!list_steps(c, bare, mask, (u8 *)hits, 0)) return false;
  for (u64 i = 0; i < c->successor_count; i++) {
    u64 *after = successor(c, i);
    if (has_core(c, after, target) && covers(c, mask_of(after), needed)) return true;
  }
  copy_mask(c, larger, mask);
  while (equal(bare, target, WORDS) && grow(c, bare, larger)) {
    if (covers(c, larger, needed)) return true;
    if (!list_steps(c, bare, larger, (u8 *)hits, 0)) return false;
  }
  return false;
}

/* Sets `c->state` to a bare state with the elements of a mask. */
void fill_state(Covering *c, const u64 *bare, const u64 *mask) {
  write_state(c, bare, mask);
}

/* Returns whether a stored state covers a state with this mask.  If not, its core may be added. */
u64 is_covered(Covering *c, const u64 *state, const u64 *mask) {
  u64 renamed[MOST_MASK_WORDS];
  u64 renaming;
  if (!has_capacity(c)) return false;
  u64 core = normalise(c, state, mask, &renaming, renamed);
  return covering_node(c, core_at(c, core), renamed) != NO_NODE;
}
