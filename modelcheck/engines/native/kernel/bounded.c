/* The searches that decide bounded liveness.  core/analysis/bounded/__init__.py has the argument,
   and native/bounded/ calls the functions at the end of this file.

   One graph has bounds on the messages, and a node for each core after symmetry reduction.  The
   other has real states, and grows towards the marked nodes of the first. */
#include "bounded_cycles.h"

enum { OF_BOUNDS, OF_STATES };
enum { MOST_COPIED_NODES = 4000000, MOST_REFINED_NODES = 200000 };
enum { DISTANCE_OF_UNKNOWN = 8, FIRST_DIVE = 200000, BETWEEN_DIVES = 512 };

struct work_area {
  struct graph graphs[2];
  struct table instances;
  struct vector listed, next, path;
  struct components components;
  u64 examined; /* the number of components that are done */
  struct cycles coarse, fine;
  struct lists sources;
  u64 cut[2];    /* for each graph, the claims that are pending in a node that is or was cut */
  u64 suspected; /* the claims for which a part has remained */
};

static const u64 NO_MESSAGES[MOST_MASK_WORDS];

static INLINE struct work_area *area(const Bounded *b) {
  return (struct work_area *)b->work_area;
}

static INLINE struct graph *graph_of(const Bounded *b, u64 which) {
  return area(b)->graphs + which;
}

/* --- Building a graph --- */

/* Returns the claims that may be pending after a step.  Beyond the limits, no new wait begins. */
static u64 pending_after(Bounded *b, struct graph *g, u64 before, const u64 *core, const u64 *upper,
                         const u64 *lower) {
  u8 truths[b->predicates];
  list_truths(b, core, upper, lower, truths);
  bool is_within = !is_beyond(b, core);
  for (u64 i = 0; i < b->predicates && is_within; i++) {
    ((u8 *)g->seen.words)[i] |= truths[i];
  }
  u64 pending = 0;
  for (u64 k = 0; k < b->claim_count; k++) {
    bool has_begun = before >> k & 1 || (is_within && truths[b->claims[k].begins]);
    pending |= (u64)(has_begun && truths[b->claims[k].stays]) << k;
  }
  return pending & b->open;
}

/* Removes from a lower bound the messages that it is not worth tracking. */
static INLINE void forget_lossy(const Bounded *b, const u64 *core, u64 *lower) {
  const u64 *forgotten = is_beyond(b, core) ? b->untracked : b->lossy;
  EACH_WORD(w, b) {
    lower[w] &= ~forgotten[w];
  }
}

/* Returns when to expand a real state: the nearer to a marked node and the fewer its messages, the
   sooner.  A core that many states share gets less urgent, and a marked one only slowly. */
static u64 urgency_of_state(Bounded *b, u64 number) {
  const struct graph *states = graph_of(b, OF_STATES), *bounds = graph_of(b, OF_BOUNDS);
  u64 core[b->core_words];
  u64 renaming = represent_core(b, key_at(states, number), core);
  u64 pending = renamed_claims(b, pending_in(b, states, number), renaming);
  u32 found = find_node(b, bounds, core, pending, NO_MESSAGES);
  u64 distance = DISTANCE_OF_UNKNOWN;
  if (found != NO_NODE) {
    struct node *node = node_at(bounds, found);
    distance = node->distance + (node->visits++ >> (node->distance ? 3 : 12));
  }
  const u64 *messages = node_at(states, number)->upper;
  return min(distance, 2 * FAR) << 10 | min(common_bits(messages, messages, b->mask_words), 1023);
}

/* Among equally urgent nodes the oldest comes first, so that its bounds are wide before those of
   its successors are expanded. */
static void enqueue(Bounded *b, struct graph *g, u64 number) {
  struct node *node = node_at(g, number);
  if (node->status != TO_EXPAND || node->is_queued) return;
  node->is_queued = true;
  u64 urgency = g->has_lower_in_key ? urgency_of_state(b, number) : is_beyond(b, key_at(g, number));
  add_to_heap(b->host, &g->queue, urgency << 32 | number);
}

/* Returns the node that covers the states after a step; NO_NODE if no claim depends on them. */
static u32 arrive_at(Bounded *b, struct graph *g, const u64 *core, u64 pending, const u64 *upper,
                     const u64 *lower) {
  if (!pending && (is_beyond(b, core) || !b->waits_can_begin)) return NO_NODE;
  u64 least[b->core_words], renamed_upper[MOST_MASK_WORDS], renamed_lower[MOST_MASK_WORDS];
  u64 renaming = MEMBERS && !g->has_lower_in_key ? represent_core(b, core, least) : 0;
  if (renaming) {
    rename_mask(b, upper, renaming, renamed_upper);
    rename_mask(b, lower, renaming, renamed_lower);
    pending = renamed_claims(b, pending, renaming);
    b->work += common_bits(upper, upper, b->mask_words);
  }
  u32 number = renaming ? cover(b, g, least, pending, renamed_upper, renamed_lower)
                        : cover(b, g, core, pending, upper, lower);
  enqueue(b, g, number);
  return number;
}

/* Widens a node by its listed steps that keep the core and the pending claims. */
static void widen_in_place(Bounded *b, struct graph *g, u64 number, const u64 *core,
                           const u64 *upper, const u64 *lower) {
  u64 idle[MOST_MASK_WORDS], upper_after[MOST_MASK_WORDS], lower_after[MOST_MASK_WORDS];
  /* The messages that a step takes with no other effect would leave the lower bound one by one. */
  zero(idle, b->mask_words);
  EACH_STEP(step, b) {
    if (!step->keeps_core || !includes(NO_MESSAGES, output(b, step, SENDS), b->mask_words))
      continue;
    EACH_WORD(w, b) {
      idle[w] |= output(b, step, TAKES)[w];
    }
  }
  EACH_STEP(step, b) {
    if (!step->keeps_core) continue;
    bound_after(b, step, upper, upper_after);
    bound_after(b, step, lower, lower_after);
    forget_lossy(b, core, lower_after);
    u64 pending = pending_in(b, g, number);
    if (b->goals_test && pending_after(b, g, pending, core, upper_after, lower_after) != pending) {
      continue;
    }
    EACH_WORD(w, b) {
      lower_after[w] &= b->goals_test ? ~0ull : ~idle[w];
    }
    widen(b, g, number, upper_after, lower_after);
  }
}

/* Covers the states after the other listed steps, and adds their nodes to the targets in `next`. */
static void leave(Bounded *b, struct graph *g, u64 number, const u64 *upper, const u64 *lower) {
  u64 upper_after[MOST_MASK_WORDS], lower_after[MOST_MASK_WORDS];
  u64 before = pending_in(b, g, number);
  struct vector *next = &area(b)->next;
  EACH_STEP(step, b) {
    bool may_stay = step->keeps_core && !g->has_lower_in_key;
    if (may_stay && !b->goals_test) continue;
    bound_after(b, step, upper, upper_after);
    bound_after(b, step, lower, lower_after);
    if (!g->has_lower_in_key) forget_lossy(b, step->words, lower_after);
    u64 pending = pending_after(b, g, before, step->words, upper_after, lower_after);
    if (may_stay && pending == before) continue;
    u64 target = arrive_at(b, g, step->words, pending, upper_after, lower_after);
    if (target == NO_NODE) continue;
    target = 2 * target + !!(step->traits & IS_FINITE);
    bool is_new = true;
    for (u64 i = 0; i < min(next->size, 64); i++) { /* a repeated target only takes memory */
      is_new &= next->words[i] != target;
    }
    if (is_new) *(u64 *)push(b->host, next, 1) = target;
  }
}

static void expand(Bounded *b, u64 which, u64 number) {
  struct graph *g = graph_of(b, which);
  struct vector *next = &area(b)->next;
  u64 words = b->mask_words, count = node_at(g, number)->lower_count;
  u64 core[b->core_words], upper[MOST_MASK_WORDS], lowers[count * words];
  copy_words(core, key_at(g, number), b->core_words);
  copy_words(upper, node_at(g, number)->upper, words);
  copy_words(lowers, lower_at(b, g, number, 0), count * words);
  node_at(g, number)->status = EXPANDED;
  next->size = 0;
  /* A lower bound has no message that a plain loss could take, so that loss would widen nothing. */
  u64 skipped = which == OF_BOUNDS && !b->goals_test ? IS_PLAIN_LOSS : 0;
  bool is_cut = false;
  for (const u64 *lower = lowers; lower < lowers + count * words; lower += words) {
    if (lower == lowers || b->guards_test) {
      is_cut |= list_steps(b, core, upper, upper, lower, skipped);
    }
    if (which == OF_BOUNDS) widen_in_place(b, g, number, core, upper, lower);
    if (node_at(g, number)->status == TO_EXPAND) return enqueue(b, g, number);
    leave(b, g, number, upper, lower);
  }
  struct node *node = node_at(g, number);
  if (is_cut) {
    if (node->status == EXPANDED) node->status = CUT;
    /* The stopped step may lead to a state within the limits, in which any wait may begin. */
    area(b)->cut[which] |= is_beyond(b, core) ? pending_in(b, g, number) : b->open;
  }
  if (next->size > node->target_count + node->target_count % 2) {
    node->targets_at = g->targets.size;
    push(b->host, &g->targets, (next->size + 1) / 2);
  }
  node->target_count = next->size;
  for (u64 i = 0; i < next->size; i++) {
    targets_of(g, number)[i] = next->words[i];
  }
}

/* Expands a node, then one of its new successors, and so on.  If a stream raises a limited number
   while the goal waits, this soon meets a cut node, long before all lower numbers are done. */
static void dive(Bounded *b, u64 number) {
  const struct graph *g = graph_of(b, OF_BOUNDS);
  for (;;) {
    u64 known = g->nodes.count;
    for (u64 again = 0; node_at(g, number)->status == TO_EXPAND && again < 8; again++) {
      expand(b, OF_BOUNDS, number);
    }
    if (known == g->nodes.count) return;
    number = known + scale(known * K0, g->nodes.count - known);
  }
}

/* --- Examining its components --- */

/* Copies the members of a component in which a claim is pending into the coarse graph.  Returns
   false if the conditions of the claim already rule out a violation among them.

   A run of the design that stays in a component after symmetry reduction may pass through all the
   renamings of its members, so these are copied too. */
static bool copy_component(Bounded *b, const struct graph *g, const u32 *first, const u32 *end,
                           u64 renamings, u64 k) {
  struct graph *copy = &area(b)->coarse.graph;
  const struct claim *claim = b->claims + k;
  u64 core[b->core_words], upper[MOST_MASK_WORDS], lower[MOST_MASK_WORDS];
  u8 truths[b->predicates], somewhere[b->predicates];
  __builtin_memset(somewhere, 0, b->predicates);
  clear_graph(b, copy, g->has_lower_in_key);
  for (const u32 *member = first; member < end; member++) {
    for (u64 renaming = 0; renaming < renamings; renaming++) {
      if (!(renamed_claims(b, pending_in(b, g, *member), renaming) >> k & 1)) continue;
      rename_core(b, key_at(g, *member), renaming, core);
      rename_mask(b, node_at(g, *member)->upper, renaming, upper);
      for (u64 i = 0; i < node_at(g, *member)->lower_count; i++) {
        rename_mask(b, lower_at(b, g, *member, i), renaming, lower);
        node_at(copy, cover(b, copy, core, 0, upper, lower))->origin = *member;
      }
      list_truths(b, core, upper, NO_MESSAGES, truths);
      for (u64 i = 0; i < b->predicates; i++) {
        somewhere[i] |= truths[i];
      }
    }
  }
  for (u64 i = claim->everywhere; i < claim->end; i++) {
    if (!somewhere[b->conditions[i]]) return false;
  }
  return true;
}

/* Builds the fine graph for the current part of the coarse one: each node has one lower bound,
   which forgets nothing.  Returns false if that takes too many nodes. */
static bool refine(Bounded *b) {
  struct cycles *coarse = &area(b)->coarse;
  const struct graph *from = &coarse->graph;
  struct graph *g = &area(b)->fine.graph;
  u64 words = b->mask_words;
  u64 core[b->core_words], upper[MOST_MASK_WORDS], lower[MOST_MASK_WORDS];
  u64 after[MOST_MASK_WORDS], sent[MOST_MASK_WORDS];
  unite_outputs(b, coarse, SENDS, sent);
  clear_graph(b, g, true);
  EACH_MEMBER(member, coarse) {
    late_upper_bound(b, coarse, *member, upper);
    for (u64 i = 0; i < node_at(from, *member)->lower_count; i++) {
      const u64 *own = lower_at(b, from, *member, i);
      if (!includes(upper, own, words)) continue;
      u32 number = cover(b, g, key_at(from, *member), 0, upper, own);
      node_at(g, number)->origin = node_at(from, *member)->origin;
    }
  }
  const struct part *part = current_part(coarse);
  for (u64 n = 0; n < g->nodes.count; n++) {
    if (g->nodes.count > MOST_REFINED_NODES) return false;
    copy_words(core, key_at(g, n), b->core_words);
    copy_words(lower, lower_at(b, g, n, 0), words);
    list_steps(b, core, node_at(g, n)->upper, node_at(g, n)->upper, lower, IS_FINITE);
    EACH_STEP(step, b) {
      u32 target = find_node(b, from, step->words, 0, NO_MESSAGES);
      u64 at = target == NO_NODE ? NO_NODE : positions_of(coarse)[target];
      if (at < part->first_member || at >= part->end_of_members) continue;
      if (members_of(coarse)[at] != target) continue; /* the position is of another part */
      if (!includes(sent, output(b, step, SENDS), words)) continue;
      if (uses_up(b, output(b, step, NEEDS), output(b, step, TAKES), sent)) continue;
      late_upper_bound(b, coarse, target, upper);
      bound_after(b, step, lower, after);
      if (!includes(upper, after, words)) continue;
      u32 number = cover(b, g, step->words, 0, upper, after);
      node_at(g, number)->origin = node_at(from, target)->origin;
    }
  }
  return true;
}

static void mark_part(Bounded *b, struct graph *g, const struct cycles *c) {
  area(b)->suspected |= 1ull << (c->claim - b->claims);
  EACH_MEMBER(member, c) {
    node_at(g, node_at(&c->graph, *member)->origin)->is_marked = true;
  }
}

/* Returns whether a renaming turns a claim into an earlier one, which then stands for it. */
static bool has_earlier_twin(const Bounded *b, u64 k, u64 renamings) {
  for (u64 renaming = 0; renaming < renamings; renaming++) {
    if (b->renamed_claims[k * b->renamings + renaming] < k) return true;
  }
  return false;
}

/* Marks the nodes of a component that may lie on a violation; of real states, only those of one. */
static void examine_component(Bounded *b, struct graph *g, const u32 *first, const u32 *end,
                              bool refines) {
  struct cycles *coarse = &area(b)->coarse, *fine = &area(b)->fine;
  /* A step that keeps the core is no target, and is followed without a renaming. */
  bool moves = end - first > 1;
  for (u64 i = 0; i < node_at(g, *first)->target_count; i++) {
    moves |= targets_of(g, *first)[i] == 2 * *first;
  }
  u64 renamings = moves && !g->has_lower_in_key ? b->renamings : 1;
  if ((end - first) * renamings > MOST_COPIED_NODES) { /* one call must not take minutes */
    for (const u32 *member = first; member < end; member++) {
      node_at(g, *member)->is_marked = true;
    }
    area(b)->suspected |= b->open;
    return;
  }
  for (u64 k = 0; k < b->claim_count; k++) {
    if (!(b->open >> k & 1) || has_earlier_twin(b, k, renamings)) continue;
    if (!copy_component(b, g, first, end, renamings, k)) continue;
    coarse->claim = fine->claim = b->claims + k;
    begin_cycles(b, coarse, NO_MESSAGES);
    while (next_part(b, coarse)) {
      if (!refines || !refine(b)) {
        mark_part(b, g, coarse);
        if (g->has_lower_in_key) return;
        continue;
      }
      begin_cycles(b, fine, absent_in(coarse));
      while (next_part(b, fine)) {
        mark_part(b, g, fine);
      }
    }
  }
}

static INLINE bool can_be_on_loop(const Bounded *b, const struct graph *g, u64 number) {
  return node_at(g, number)->status == EXPANDED && pending_in(b, g, number);
}

/* --- Called by Python --- */

u64 words_of_work_area(void) {
  return sizeof(struct work_area) / 8;
}

/* Empties a graph. */
void begin(Bounded *b, u64 which) {
  b->instances = &area(b)->instances;
  b->listed = &area(b)->listed;
  clear_table(b->host, b->instances, 1 + b->key_words, 0);
  area(b)->coarse.served.size = area(b)->fine.served.size = 0; /* the masks may be wider now */
  clear_graph(b, graph_of(b, which), which == OF_STATES);
  zeros(b->host, &graph_of(b, which)->seen, b->predicates);
  area(b)->cut[which] = 0;
  if (which == OF_STATES) {
    measure_distances(b, graph_of(b, OF_BOUNDS), &area(b)->sources, &area(b)->path);
  }
}

void add_initial(Bounded *b, u64 which, const u64 *state, const u64 *messages) {
  struct graph *g = graph_of(b, which);
  u64 core[b->core_words], lower[MOST_MASK_WORDS];
  read_core(b, state, core);
  copy_words(lower, messages, b->mask_words);
  if (which == OF_BOUNDS) forget_lossy(b, core, lower);
  u64 pending = 0;
  for (u64 k = 0; k < b->claim_count; k++) {
    pending |= b->claims[k].is_pending_at_first << k;
  }
  arrive_at(b, g, core, pending_after(b, g, pending, core, messages, lower), messages, lower);
  g->initial_count = g->nodes.count;
}

/* Expands nodes until none is left, or it has reached `most_work` or so many nodes. */
u64 grow(Bounded *b, u64 which, u64 most_nodes) {
  struct graph *g = graph_of(b, which);
  while (g->queue.size) {
    if (b->work >= b->most_work || g->nodes.count >= most_nodes) return STOPPED;
    u32 number = take_least(&g->queue);
    node_at(g, number)->is_queued = false;
    if (node_at(g, number)->status != TO_EXPAND) continue;
    /* The first cut node ends the search, so a small graph shows its hangs first. */
    bool is_large = which == OF_BOUNDS && g->nodes.count >= FIRST_DIVE;
    if (is_large && number % BETWEEN_DIVES == 0 && is_beyond(b, key_at(g, number))) {
      dive(b, number);
    } else {
      expand(b, which, number);
    }
  }
  return DONE;
}

/* Removes all marks, and finds the components of the expanded nodes without the finite faults. */
void begin_examination(Bounded *b, u64 which) {
  struct graph *g = graph_of(b, which);
  struct components *found = &area(b)->components;
  for (u64 n = 0; n < g->nodes.count; n++) {
    node_at(g, n)->is_marked = false;
    for (u64 i = 0; can_be_on_loop(b, g, n) && i < node_at(g, n)->target_count; i++) {
      u32 target = targets_of(g, n)[i];
      if (target % 2 == 0) add_pair(b->host, &found->targets, n, target / 2);
    }
  }
  b->work += WORK_OF_EDGE * (found->targets.pairs.size + g->nodes.count);
  find_components(b->host, found, g->nodes.count);
  area(b)->examined = area(b)->suspected = 0;
}

/* Examines components until all are done, `most_work` is reached, or real states have a loop. */
u64 examine(Bounded *b, u64 which, u64 refines) {
  struct work_area *a = area(b);
  struct graph *g = graph_of(b, which);
  for (; a->examined < a->components.count && !(which == OF_STATES && a->suspected);
       a->examined++) {
    if (b->work >= b->most_work) return STOPPED;
    const u32 *first = list_of(&a->components.members, a->examined);
    const u32 *end = list_of(&a->components.members, a->examined + 1);
    if (can_be_on_loop(b, g, *first)) examine_component(b, g, first, end, refines);
  }
  return DONE;
}

u64 suspected_claims(Bounded *b) {
  return area(b)->suspected;
}

u64 cut_claims(Bounded *b, u64 which) {
  return area(b)->cut[which];
}

u64 node_count(Bounded *b, u64 which) {
  return graph_of(b, which)->nodes.count;
}

u64 was_seen(Bounded *b, u64 which, u64 predicate) {
  return ((const u8 *)graph_of(b, which)->seen.words)[predicate];
}

/* Marks the cut nodes that may hide a violation of one of these claims, and no others. */
void mark_cut(Bounded *b, u64 which, u64 claims) {
  struct graph *g = graph_of(b, which);
  for (u64 n = 0; n < g->nodes.count; n++) {
    bool matters = pending_in(b, g, n) & claims || !is_beyond(b, key_at(g, n));
    node_at(g, n)->is_marked = node_at(g, n)->status == CUT && matters;
  }
}

/* Marks the nodes within the limits in which a predicate may be true, and no others. */
void mark_where(Bounded *b, u64 predicate) {
  struct graph *g = graph_of(b, OF_BOUNDS);
  u8 truths[b->predicates];
  for (u64 n = 0; n < g->nodes.count; n++) {
    list_truths(b, key_at(g, n), node_at(g, n)->upper, NO_MESSAGES, truths);
    node_at(g, n)->is_marked = truths[predicate] && !is_beyond(b, key_at(g, n));
  }
}

/* Lists the marked real states.  Returns the vector. */
struct vector *marked_states(Bounded *b) {
  const struct graph *g = graph_of(b, OF_STATES);
  struct vector *path = &area(b)->path;
  resize(b->host, path, 0);
  for (u64 n = 0; n < g->nodes.count; n++) {
    if (node_at(g, n)->is_marked) *(u64 *)push(b->host, path, 1) = n;
  }
  return path;
}

/* Lists the states of a shortest known run to a marked real state.  Returns the vector. */
struct vector *run_to_mark(Bounded *b) {
  struct graph *g = graph_of(b, OF_STATES);
  struct vector *path = &area(b)->path;
  measure_distances(b, g, &area(b)->sources, path);
  u64 here = 0;
  for (u64 n = 0; n < g->initial_count; n++) {
    if (node_at(g, n)->distance < node_at(g, here)->distance) here = n;
  }
  path->size = 0;
  for (u64 last = NO_NODE; here != last;) {
    *(u64 *)push(b->host, path, 1) = last = here;
    for (u64 i = 0; i < node_at(g, last)->target_count; i++) {
      u32 target = targets_of(g, last)[i] / 2;
      if (node_at(g, target)->distance < node_at(g, here)->distance) here = target;
    }
  }
  return path;
}

/* Sets `b->state` to a real state. */
void write_real_state(Bounded *b, u64 number) {
  const struct graph *g = graph_of(b, OF_STATES);
  write_core(b, key_at(g, number), b->state);
  write_input(b, OFFERED, node_at(g, number)->upper, b->state);
}
