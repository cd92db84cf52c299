/* A graph whose node stands for all states with its core, and with messages between its bounds: at
   most those of the upper bound, and at least those of one of the lower bounds.

   A key is a core, a word with the pending claims, and in some graphs the one lower bound.  If such
   a graph begins with equal bounds, they stay equal, and its nodes are real states. */
#pragma once
#include "bounded_steps.h"

enum { MOST_LOWER_BOUNDS = 24, FAR = 1048576 };
enum { TO_EXPAND, EXPANDED, CUT };

struct node {
  u64 lowers_at, targets_at; /* positions in the graph's `lowers` and `targets` */
  u32 target_count;
  u32 origin;   /* in a copy of a component, a node of the whole graph that it stands for */
  u32 distance; /* from a marked node */
  u32 visits;   /* the real states with this core that are known */
  u8 lower_count, lower_capacity, status;
  bool is_queued, is_marked;
  u64 upper[];
};

struct graph {
  struct table nodes;
  struct vector lowers, targets, queue; /* a target is 2 * the node, plus 1 after a finite fault */
  struct vector seen; /* for each predicate, whether it may be true within the limits */
  bool has_lower_in_key;
  u64 initial_count;
};

static void clear_graph(Bounded *b, struct graph *g, bool has_lower_in_key) {
  u64 width = b->core_words + 1 + has_lower_in_key * b->mask_words;
  clear_table(b->host, &g->nodes, width, sizeof(struct node) / 8 + b->mask_words);
  g->lowers.size = g->targets.size = g->queue.size = g->initial_count = 0;
  g->has_lower_in_key = has_lower_in_key;
}

static INLINE u64 *key_at(const struct graph *g, u64 number) {
  return row(&g->nodes, number);
}

static INLINE struct node *node_at(const struct graph *g, u64 number) {
  return (struct node *)(key_at(g, number) + g->nodes.width);
}

static INLINE u64 pending_in(const Bounded *b, const struct graph *g, u64 number) {
  return key_at(g, number)[b->core_words];
}

static INLINE u64 *lower_at(const Bounded *b, const struct graph *g, u64 number, u64 which) {
  if (g->has_lower_in_key) return key_at(g, number) + b->core_words + 1;
  return g->lowers.words + node_at(g, number)->lowers_at + which * b->mask_words;
}

static INLINE u32 *targets_of(const struct graph *g, u64 number) {
  return (u32 *)(g->targets.words + node_at(g, number)->targets_at);
}

/* Keeps the minimal lower bounds, and returns whether they have changed.  If they would be too
   many, the new one is replaced by what it shares with another. */
static bool add_lower_bound(Bounded *b, struct graph *g, u64 number, const u64 *given) {
  u64 words = b->mask_words;
  struct node *node = node_at(g, number);
  for (u64 i = 0; i < node->lower_count; i++) {
    if (includes(given, lower_at(b, g, number, i), words)) return false;
  }
  u64 lower[MOST_MASK_WORDS];
  copy_words(lower, given, words);
  for (;;) {
    u64 kept = 0, closest = 0, most_shared = 0;
    for (u64 i = 0; i < node->lower_count; i++) {
      const u64 *old = lower_at(b, g, number, i);
      if (includes(old, lower, words)) continue;
      u64 shared = common_bits(old, lower, words);
      if (shared > most_shared) {
        most_shared = shared;
        closest = kept;
      }
      copy_words(lower_at(b, g, number, kept++), old, words);
    }
    b->work += node->lower_count;
    node->lower_count = kept;
    if (kept < MOST_LOWER_BOUNDS) break;
    EACH_WORD(w, b) {
      lower[w] &= lower_at(b, g, number, closest)[w];
    }
  }
  if (node->lower_count == node->lower_capacity) {
    node->lower_capacity = min(MOST_LOWER_BOUNDS, 2 * node->lower_count + 1);
    u64 *larger = push(b->host, &g->lowers, node->lower_capacity * words);
    copy_words(larger, lower_at(b, g, number, 0), node->lower_count * words);
    node->lowers_at = larger - g->lowers.words;
  }
  copy_words(lower_at(b, g, number, node->lower_count++), lower, words);
  return true;
}

/* Makes a node cover these bounds too.  If that changes it, it must be expanded again. */
static void widen(Bounded *b, struct graph *g, u64 number, const u64 *upper, const u64 *lower) {
  struct node *node = node_at(g, number);
  u64 added = 0;
  EACH_WORD(w, b) {
    added |= upper[w] & ~node->upper[w];
    node->upper[w] |= upper[w];
  }
  if (g->has_lower_in_key) {
    node->lower_count = 1;
  } else {
    added |= add_lower_bound(b, g, number, lower);
  }
  if (added) node->status = TO_EXPAND;
}

static INLINE void write_key(const Bounded *b, const u64 *core, u64 pending, const u64 *lower,
                             u64 *key) {
  copy_words(key, core, b->core_words);
  key[b->core_words] = pending;
  copy_words(key + b->core_words + 1, lower, b->mask_words);
}

static u32 find_node(const Bounded *b, const struct graph *g, const u64 *core, u64 pending,
                     const u64 *lower) {
  u64 key[b->core_words + 1 + b->mask_words];
  write_key(b, core, pending, lower, key);
  return find(&g->nodes, key);
}

/* Returns the node that covers these states from now on. */
static u32 cover(Bounded *b, struct graph *g, const u64 *core, u64 pending, const u64 *upper,
                 const u64 *lower) {
  u64 key[b->core_words + 1 + b->mask_words];
  write_key(b, core, pending, lower, key);
  u32 number = add(b->host, &g->nodes, key);
  widen(b, g, number, upper, lower);
  b->work += WORK_OF_NODE;
  return number;
}

/* --- Symmetry --- */

static INLINE void rename_mask(const Bounded *b, const u64 *mask, u64 renaming, u64 *out) {
  rename_bits(mask, b->renamed + renaming, b->renamings, out, b->mask_words);
}

static u64 renamed_claims(const Bounded *b, u64 claims, u64 renaming) {
  u64 renamed = 0;
  for (; claims; claims &= claims - 1) {
    renamed |= 1ull << b->renamed_claims[lowest_bit(claims) * b->renamings + renaming];
  }
  return renamed;
}

static void rename_core(const Bounded *b, const u64 *core, u64 renaming, u64 *out) {
  u64 state[WORDS + 1], image[WORDS + 1];
  write_core(b, core, state);
  if (MEMBERS) rename_state(state, image, b->names + renaming * MEMBERS);
  read_core(b, MEMBERS ? image : state, out);
}

/* Writes the representative of a core, and returns the number of the renaming that gives it. */
static u64 represent_core(Bounded *b, const u64 *core, u64 *out) {
  u64 state[WORDS + 1];
  u8 names[MOST_MEMBERS];
  write_core(b, core, state);
  if (MEMBERS) canonical(b->group, state, names);
  read_core(b, state, out);
  b->work += MEMBERS * (b->core_words + 8);
  return MEMBERS ? number_of_renaming(b->group, names) : 0;
}

/* --- Distances --- */

/* Gives each node the number of edges on a shortest path to a marked one, or FAR. */
static void measure_distances(Bounded *b, struct graph *g, struct lists *sources,
                              struct vector *queue) {
  queue->size = 0;
  for (u64 n = 0; n < g->nodes.count; n++) {
    struct node *node = node_at(g, n);
    node->distance = node->is_marked ? 0 : FAR;
    node->visits = 0;
    if (node->is_marked) *(u64 *)push(b->host, queue, 1) = n;
    for (u64 i = 0; i < node->target_count; i++) {
      add_pair(b->host, sources, targets_of(g, n)[i] / 2, n);
    }
  }
  b->work += WORK_OF_EDGE * sources->pairs.size;
  sort_lists(b->host, sources, g->nodes.count);
  for (u64 i = 0; i < queue->size; i++) {
    u64 n = queue->words[i];
    u64 further = min(node_at(g, n)->distance + 1, FAR - 1);
    for (const u32 *source = list_of(sources, n); source < list_of(sources, n + 1); source++) {
      if (node_at(g, *source)->distance != FAR) continue;
      node_at(g, *source)->distance = further;
      *(u64 *)push(b->host, queue, 1) = *source;
    }
  }
}
