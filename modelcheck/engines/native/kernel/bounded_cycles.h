/* Finds the parts of a graph in which a fair run may stay for ever while a claim is pending.

   core/analysis/bounded/__init__.py has the rules.  Each removes only nodes and edges that such a
   run visits finitely often.  If the nodes are real states, each remaining part has one. */
#pragma once
#include "bounded_graph.h"

/* Its label is a row with the fairness instance that it may take, and its three outputs. */
struct edge {
  u32 from, to, label, unused;
};

/* A strongly connected part: ranges of `members` and of `edges`, and then two masks.

   absent   the messages that from some time on are never in flight
   exact    those that from some time on are in flight only if the lower bound has them */
struct part {
  u64 first_member, end_of_members, first_edge, end_of_edges;
  u64 masks[];
};

/* The examination of one claim in a graph of its own, whose keys have no pending claims. */
struct cycles {
  struct graph graph;
  const struct claim *claim;
  struct vector members, edges, parts;
  struct vector current; /* the part that is being narrowed */
  struct vector positions, spare, holders;
  struct table labels;
  struct vector served; /* a `struct service` for each instance */
  struct table enabled; /* an instance and the message that it waits for, with `struct tally` */
  struct components components;
  struct lists inner;
  u64 round; /* counts the times that `served` was filled */
};

/* In the current round, the instance has edges, and all of them take or send `touched`. */
struct service {
  u64 round;
  u64 touched[];
};

struct tally {
  u32 nodes, latest; /* the number of the latest node, plus 1 */
};

static INLINE struct part *current_part(const struct cycles *c) {
  return (struct part *)c->current.words;
}

static INLINE u64 part_words(const Bounded *b) {
  return sizeof(struct part) / 8 + 2 * b->mask_words;
}

static INLINE u64 *absent_in(const struct cycles *c) {
  return current_part(c)->masks;
}

static INLINE u64 *exact_in(const Bounded *b, const struct cycles *c) {
  return current_part(c)->masks + b->mask_words;
}

static INLINE u32 *members_of(const struct cycles *c) {
  return (u32 *)c->members.words;
}

static INLINE struct edge *edges_of(const struct cycles *c) {
  return (struct edge *)c->edges.words;
}

/* For each node its position in the current part, or NO_NODE; only members of the part are set. */
static INLINE u32 *positions_of(const struct cycles *c) {
  return (u32 *)c->positions.words;
}

static INLINE const u64 *on_edge(const Bounded *b, const struct cycles *c, const struct edge *edge,
                                 u64 role) {
  return row(&c->labels, edge->label) + 1 + (role - NEEDS) * b->mask_words;
}

#define EACH_MEMBER(member, c)                                      \
  for (u32 *member = members_of(c) + current_part(c)->first_member; \
       member < members_of(c) + current_part(c)->end_of_members; member++)

#define EACH_EDGE(edge, c)                                            \
  for (struct edge *edge = edges_of(c) + current_part(c)->first_edge; \
       edge < edges_of(c) + current_part(c)->end_of_edges; edge++)

/* --- Edges --- */

/* Adds the edges from a node for one of its lower bounds, whose steps are listed. */
static void add_edges(Bounded *b, struct cycles *c, u64 from, const u64 *lower) {
  const struct graph *g = &c->graph;
  u64 label[1 + 3 * MOST_MASK_WORDS], after[MOST_MASK_WORDS];
  EACH_STEP(step, b) {
    bound_after(b, step, lower, after);
    bool stays = step->keeps_core && !g->has_lower_in_key;
    u32 to = stays ? from : find_node(b, g, step->words, 0, after);
    if (to == NO_NODE) continue;
    bool may_count = counts_for_fairness(b, step, node_at(g, from)->upper, lower);
    label[0] = may_count ? step->instance : NO_NODE;
    copy_words(label + 1, output(b, step, NEEDS), 3 * b->mask_words);
    /* Most graphs have one node, and so few edges that looking for an equal label does not pay. */
    u32 number =
        g->nodes.count == 1 ? append(b->host, &c->labels, label) : add(b->host, &c->labels, label);
    *(struct edge *)push(b->host, &c->edges, 2) = (struct edge){from, to, number, 0};
    b->work += WORK_OF_NODE;
  }
}

/* Replaces the current part by its strongly connected components, which wait in `parts`. */
static void split(Bounded *b, struct cycles *c) {
  const struct part *part = current_part(c);
  u64 count = part->end_of_members - part->first_member;
  if (count <= 1) {
    copy_words(push(b->host, &c->parts, count * part_words(b)), c->current.words,
               count * part_words(b));
    return;
  }
  u32 *members = members_of(c) + part->first_member;
  struct edge *edges = edges_of(c) + part->first_edge;
  u64 edge_count = part->end_of_edges - part->first_edge;
  struct components *found = &c->components;
  for (u64 i = 0; i < count; i++) {
    positions_of(c)[members[i]] = i;
  }
  EACH_EDGE(edge, c) {
    add_pair(b->host, &found->targets, positions_of(c)[edge->from], positions_of(c)[edge->to]);
  }
  find_components(b->host, found, count);
  for (u64 i = 0; i < edge_count; i++) {
    u32 component = component_of(found, positions_of(c)[edges[i].from]);
    if (component != component_of(found, positions_of(c)[edges[i].to])) continue;
    add_pair(b->host, &c->inner, component, i);
  }
  sort_lists(b->host, &c->inner, found->count);
  struct edge *old_edges = resize(b->host, &c->spare, 2 * edge_count + count / 2 + 1);
  u32 *old_members = (u32 *)(old_edges + edge_count);
  __builtin_memcpy(old_edges, edges, sizeof *edges * edge_count);
  __builtin_memcpy(old_members, members, sizeof *members * count);
  u64 member = part->first_member, edge = part->first_edge;
  for (u64 k = 0; k < found->count; k++) {
    struct part *new = push(b->host, &c->parts, part_words(b));
    copy_words(new->masks, part->masks, 2 * b->mask_words);
    new->first_member = member;
    new->first_edge = edge;
    for (const u32 *i = list_of(&found->members, k); i < list_of(&found->members, k + 1); i++) {
      members_of(c)[member++] = old_members[*i];
    }
    for (const u32 *i = list_of(&c->inner, k); i < list_of(&c->inner, k + 1); i++) {
      edges_of(c)[edge++] = old_edges[*i];
    }
    new->end_of_members = member;
    new->end_of_edges = edge;
  }
  b->work += WORK_OF_EDGE * (edge_count + count);
}

/* Begins to examine the graph, whose nodes are complete.  No edge is a finite fault. */
static void begin_cycles(Bounded *b, struct cycles *c, const u64 *absent) {
  const struct graph *g = &c->graph;
  u64 count = g->nodes.count;
  clear_table(b->host, &c->labels, 1 + 3 * b->mask_words, 0);
  c->edges.size = c->parts.size = 0;
  zeros(b->host, &c->positions, count);
  u32 *members = zeros(b->host, &c->members, count);
  for (u64 n = 0; n < count; n++) {
    members[n] = n;
    const u64 *upper = node_at(g, n)->upper;
    for (u64 i = 0; i < node_at(g, n)->lower_count; i++) {
      const u64 *lower = lower_at(b, g, n, i);
      if (!i || b->guards_test) list_steps(b, key_at(g, n), upper, upper, lower, IS_FINITE);
      add_edges(b, c, n, lower);
    }
  }
  b->listed_for = count == 1 ? c : 0;
  struct part *whole = resize(b->host, &c->current, part_words(b));
  zero(whole, part_words(b));
  whole->end_of_members = count;
  whole->end_of_edges = c->edges.size / 2;
  copy_words(whole->masks, absent, b->mask_words);
  split(b, c);
}

/* --- The rules.  Each function returns true if it has changed the current part. --- */

/* Writes all that the edges of the current part have as this output. */
static void unite_outputs(Bounded *b, const struct cycles *c, u64 role, u64 *all) {
  zero(all, b->mask_words);
  EACH_EDGE(edge, c) {
    EACH_WORD(w, b) {
      all[w] |= on_edge(b, c, edge, role)[w];
    }
    b->work += WORK_OF_EDGE;
  }
}

/* Returns whether a step uses up a message that is not among those `sent`. */
static INLINE bool uses_up(const Bounded *b, const u64 *needs, const u64 *takes, const u64 *sent) {
  EACH_WORD(w, b) {
    if (needs[w] & takes[w] & ~sent[w]) return true;
  }
  return false;
}

/* Draining: an edge that uses up a message which no edge sends is taken only finitely often. */
static bool drain(Bounded *b, struct cycles *c) {
  struct part *part = current_part(c);
  u64 sent[MOST_MASK_WORDS];
  for (bool has_changed = false;; has_changed = true) {
    unite_outputs(b, c, SENDS, sent);
    u64 kept = part->first_edge;
    EACH_EDGE(edge, c) {
      if (uses_up(b, on_edge(b, c, edge, NEEDS), on_edge(b, c, edge, TAKES), sent)) continue;
      edges_of(c)[kept++] = *edge;
    }
    if (kept == part->end_of_edges) return has_changed;
    part->end_of_edges = kept;
  }
}

/* Writes the upper bound of a node for the time when a run stays in the current part. */
static void late_upper_bound(const Bounded *b, const struct cycles *c, u64 node, u64 *upper) {
  const struct graph *g = &c->graph;
  EACH_WORD(w, b) {
    upper[w] = node_at(g, node)->upper[w] & ~absent_in(c)[w];
    if (g->has_lower_in_key) upper[w] &= ~exact_in(b, c)[w] | lower_at(b, g, node, 0)[w];
  }
}

/* Writes what all states of a node below this upper bound have.  Returns false if it has none. */
static bool late_lower_bound(const Bounded *b, const struct graph *g, u64 node, const u64 *upper,
                             u64 *lower) {
  bool has_state = false;
  copy_words(lower, upper, b->mask_words);
  for (u64 i = 0; i < node_at(g, node)->lower_count; i++) {
    if (!includes(upper, lower_at(b, g, node, i), b->mask_words)) continue;
    has_state = true;
    EACH_WORD(w, b) {
      lower[w] &= lower_at(b, g, node, i)[w];
    }
  }
  return has_state;
}

static INLINE struct service *service_of(const Bounded *b, const struct cycles *c, u64 instance) {
  return (struct service *)(c->served.words + instance * (1 + b->mask_words));
}

static void note_served(Bounded *b, struct cycles *c) {
  u64 known = c->served.size, words = b->instances->count * (1 + b->mask_words);
  if (words > known) zero(push(b->host, &c->served, words - known), words - known);
  c->round++;
  EACH_EDGE(edge, c) {
    u64 instance = row(&c->labels, edge->label)[0];
    if (instance == NO_NODE) continue;
    struct service *service = service_of(b, c, instance);
    EACH_WORD(w, b) {
      u64 own = on_edge(b, c, edge, TAKES)[w] | on_edge(b, c, edge, SENDS)[w];
      service->touched[w] = service->round == c->round ? own & service->touched[w] : own;
    }
    service->round = c->round;
  }
}

static INLINE bool has_edge(const Bounded *b, const struct cycles *c, u64 instance) {
  bool is_known = instance * (1 + b->mask_words) < c->served.size;
  return is_known && service_of(b, c, instance)->round == c->round;
}

static void count_enabled(Bounded *b, struct cycles *c, u64 instance, u64 message, u64 node) {
  u32 number = add(b->host, &c->enabled, (u64[]){instance, message});
  struct tally *tally = (struct tally *)(row(&c->enabled, number) + 2);
  tally->nodes += tally->latest != node + 1;
  tally->latest = node + 1;
}

/* Counts the instances that a node certainly enables, if need be with one further message.
   Returns false if one of them is strongly fair and has no edge. */
static bool note_enabled(Bounded *b, struct cycles *c, u64 node, const u64 *upper,
                         const u64 *lower) {
  /* If no guard reads messages, the steps of a single node are still listed, and certain. */
  bool is_listed = !b->guards_test && b->listed_for == c;
  if (!is_listed)
    list_steps(b, key_at(&c->graph, node), upper, lower, upper, IS_FINITE | IS_UNFAIR);
  EACH_STEP(step, b) {
    const u64 *needs = output(b, step, NEEDS);
    if (!includes(upper, needs, b->mask_words)) continue;
    if (!counts_for_fairness(b, step, lower, upper)) continue;
    bool needs_one = common_bits(needs, needs, b->mask_words) == 1;
    EACH_WORD(w, b) {
      if (!needs_one || !needs[w]) continue;
      count_enabled(b, c, step->instance, 64 * w + lowest_bit(needs[w]), node);
    }
    if (!includes(lower, needs, b->mask_words) || has_edge(b, c, step->instance)) continue;
    if (step->traits & IS_STRONG) return false;
    count_enabled(b, c, step->instance, NO_NODE, node);
  }
  return true;
}

/* Removes the nodes that a violation cannot keep visiting, or all if it cannot stay in the part. */
static bool remove_nodes(Bounded *b, struct cycles *c) {
  struct part *part = current_part(c);
  const struct claim *claim = c->claim;
  u64 upper[MOST_MASK_WORDS], lower[MOST_MASK_WORDS];
  u8 truths[b->predicates], somewhere[b->predicates];
  __builtin_memset(somewhere, 0, b->predicates);
  u32 *holders = zeros(b->host, &c->holders, 64 * b->mask_words);
  clear_table(b->host, &c->enabled, 2, 1);
  u64 kept = part->first_member;
  EACH_MEMBER(member, c) {
    u32 node = *member;
    positions_of(c)[node] = NO_NODE;
    late_upper_bound(b, c, node, upper);
    if (!late_lower_bound(b, &c->graph, node, upper, lower)) continue;
    list_truths(b, key_at(&c->graph, node), upper, lower, truths);
    bool is_allowed = true;
    for (u64 i = claim->everywhere; i < claim->somewhere; i++) {
      is_allowed &= truths[b->conditions[i]];
    }
    if (!is_allowed || !note_enabled(b, c, node, upper, lower)) continue;
    for (u64 i = 0; i < b->predicates; i++) {
      somewhere[i] |= truths[i];
    }
    EACH_WORD(w, b) {
      for (u64 left = upper[w]; left; left &= left - 1) {
        holders[64 * w + lowest_bit(left)]++;
      }
    }
    positions_of(c)[node] = kept;
    members_of(c)[kept++] = node;
  }
  for (u64 i = claim->somewhere; i < claim->end; i++) {
    if (!somewhere[b->conditions[i]]) kept = part->first_member;
  }
  bool has_changed = kept < part->end_of_members;
  part->end_of_members = kept;
  return has_changed;
}

/* Applies the rules about fair instances, which `remove_nodes` has counted in all members. */
static bool apply_fairness(Bounded *b, struct cycles *c) {
  struct part *part = current_part(c);
  const u32 *holders = (const u32 *)c->holders.words;
  u64 taken[MOST_MASK_WORDS];
  unite_outputs(b, c, TAKES, taken);
  bool has_changed = false;
  for (u64 i = 0; i < c->enabled.count; i++) {
    u64 instance = row(&c->enabled, i)[0], message = row(&c->enabled, i)[1];
    u64 nodes = ((const struct tally *)(row(&c->enabled, i) + 2))->nodes;
    if (message == NO_NODE) {
      /* Starving: a fair instance is enabled throughout, and is never taken. */
      if (nodes < part->end_of_members - part->first_member) continue;
      part->end_of_members = part->first_member;
      return true;
    }
    if (nodes < holders[message] || has(absent_in(c), message)) continue;
    bool is_served = has_edge(b, c, instance);
    bool is_strong = b->traits[row(b->instances, instance)[0]] & IS_STRONG;
    if (!is_served && (is_strong || !has(taken, message))) {
      /* Delivery: so it would be if this message were ever in flight. */
      flip(absent_in(c), message);
      has_changed = true;
    } else if (c->graph.has_lower_in_key && !has(exact_in(b, c), message) &&
               (!is_served || has(service_of(b, c, instance)->touched, message))) {
      /* Renewal: the message is taken or sent again, and from then on the lower bound has it. */
      flip(exact_in(b, c), message);
      has_changed = true;
    }
  }
  return has_changed;
}

/* Removes the edges at removed nodes, and those that need or send an absent message. */
static bool remove_edges(Bounded *b, struct cycles *c) {
  struct part *part = current_part(c);
  u64 upper[MOST_MASK_WORDS];
  u64 kept = part->first_edge;
  EACH_EDGE(edge, c) {
    if (positions_of(c)[edge->from] == NO_NODE || positions_of(c)[edge->to] == NO_NODE) continue;
    if (meet(on_edge(b, c, edge, SENDS), absent_in(c), b->mask_words)) continue;
    late_upper_bound(b, c, edge->from, upper);
    if (includes(upper, on_edge(b, c, edge, NEEDS), b->mask_words)) edges_of(c)[kept++] = *edge;
  }
  bool has_changed = kept < part->end_of_edges;
  part->end_of_edges = kept;
  return has_changed;
}

/* Makes the next part that no rule changes the current one.  Returns false if there is none. */
static bool next_part(Bounded *b, struct cycles *c) {
  while (c->parts.size) {
    c->parts.size -= part_words(b);
    copy_words(c->current.words, c->parts.words + c->parts.size, part_words(b));
    const struct part *part = current_part(c);
    /* A single node stays strongly connected, so it need not be split first. */
    if (!drain(b, c) || part->end_of_members - part->first_member == 1) {
      note_served(b, c);
      bool has_changed = remove_nodes(b, c) || apply_fairness(b, c);
      if (!remove_edges(b, c) && !has_changed) return true;
    }
    split(b, c);
  }
  return false;
}
