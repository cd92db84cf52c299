/* Arrays that grow, and what is built of them: a hash table, a heap, and the strongly connected
   components of a graph.

   Python still owns the memory: it is called to enlarge an array.  If it cannot, it cancels the
   kernel's call, which then ends at the next `poll` (native/cancellation.py).  So no function here
   fails, but each one that adds something may move its arrays. */
#pragma once
#include "kernel.h"

struct vector {
  u64 *words;
  u64 capacity, size;
};

typedef void (*Enlarge)(struct vector *vector, u64 words);
typedef void (*Poll)(void);

typedef struct {
  Enlarge enlarge;
  Poll poll;
} Host;

static INLINE void *resize(const Host *host, struct vector *v, u64 words) {
  if (words >= v->capacity) { /* so that even an empty array has an address */
    host->enlarge(v, words + 1);
    host->poll();
  }
  v->size = words;
  return v->words;
}

/* Returns the address of further words at the end, which are not initialised. */
static INLINE void *push(const Host *host, struct vector *v, u64 words) {
  u64 at = v->size;
  return (u64 *)resize(host, v, at + words) + at;
}

/* Makes a vector an array of so many 32-bit zeros. */
static inline u32 *zeros(const Host *host, struct vector *v, u64 count) {
  u32 *numbers = resize(host, v, count / 2 + 1);
  zero(numbers, count / 2 + 1);
  return numbers;
}

/* --- A table of numbered rows, each with a key of `width` words and then its own data --- */

enum { FEWEST_SLOTS = 32 };

struct table {
  struct vector rows, slots; /* a slot has the upper half of a hash, and the row's number plus 1 */
  u64 width, stride, count;
};

static inline void clear_table(const Host *host, struct table *t, u64 width, u64 data) {
  t->width = width;
  t->stride = width + data;
  t->count = t->rows.size = 0;
  zero(resize(host, &t->slots, FEWEST_SLOTS), FEWEST_SLOTS);
}

static INLINE u64 *row(const struct table *t, u64 number) {
  return t->rows.words + number * t->stride;
}

static INLINE u64 tag_of_key(const struct table *t, const u64 *key) {
  return SAME_HASH ? 0 : hash_words(K3, key, t->width) >> 32;
}

/* Returns the slot that has a key, or else the empty one where it belongs. */
static inline u64 *slot_of(const struct table *t, const u64 *key, u64 tag) {
  for (u64 at = tag;; at++) {
    u64 *slot = t->slots.words + (at & (t->slots.size - 1));
    if (!*slot) return slot;
    if (*slot >> 32 != tag) continue;
    u64 differing = 0;
    for (u64 i = 0; i < t->width; i++) {
      differing |= row(t, (u32)*slot - 1)[i] ^ key[i];
    }
    if (!differing) return slot;
  }
}

/* Returns the number of a key's row; with 32 bits, that of a missing one is -1. */
static inline u32 find(const struct table *t, const u64 *key) {
  return (u32)*slot_of(t, key, tag_of_key(t, key)) - 1;
}

/* Returns the number of a key's row.  The data of a new one is zero. */
static inline u32 add(const Host *host, struct table *t, const u64 *key) {
  u64 tag = tag_of_key(t, key);
  u64 *slot = slot_of(t, key, tag);
  if (*slot) return (u32)*slot - 1;
  *slot = tag << 32 | ++t->count;
  u64 *new = push(host, &t->rows, t->stride);
  zero(new, t->stride);
  copy(new, key, t->width);
  if (2 * t->count > t->slots.size) {
    u64 slots = 4 * t->slots.size;
    zero(resize(host, &t->slots, slots), slots);
    for (u64 n = 0; n < t->count; n++) {
      tag = tag_of_key(t, row(t, n));
      *slot_of(t, row(t, n), tag) = tag << 32 | (n + 1);
    }
  }
  return t->count - 1;
}

/* Adds a row that will not be looked up, and returns its number. */
static INLINE u32 append(const Host *host, struct table *t, const u64 *key) {
  u64 *new = push(host, &t->rows, t->stride);
  for (u64 i = 0; i < t->width; i++) {
    new[i] = key[i];
  }
  return t->count++;
}

/* --- A heap with the least word first --- */

static inline void add_to_heap(const Host *host, struct vector *heap, u64 word) {
  u64 at = heap->size;
  push(host, heap, 1);
  for (; at && heap->words[(at - 1) / 2] > word; at = (at - 1) / 2) {
    heap->words[at] = heap->words[(at - 1) / 2];
  }
  heap->words[at] = word;
}

static inline u64 take_least(struct vector *heap) {
  u64 *words = heap->words;
  u64 least = words[0];
  u64 last = words[--heap->size];
  u64 at = 0;
  for (u64 child = 1; child < heap->size; child = 2 * at + 1) {
    child += child + 1 < heap->size && words[child + 1] < words[child];
    if (words[child] > last) break;
    words[at] = words[child];
    at = child;
  }
  words[at] = last;
  return least;
}

/* --- Lists of numbers, one for each key below a count --- */

struct lists {
  struct vector pairs, starts, items;
};

/* Notes an item for the next `sort_lists`. */
static INLINE void add_pair(const Host *host, struct lists *l, u64 key, u32 item) {
  *(u64 *)push(host, &l->pairs, 1) = key << 32 | item;
}

/* Distributes the noted items, in their order, and forgets the notes. */
static inline void sort_lists(const Host *host, struct lists *l, u64 count) {
  u32 *starts = zeros(host, &l->starts, count + 2);
  u32 *items = zeros(host, &l->items, l->pairs.size);
  for (u64 i = 0; i < l->pairs.size; i++) {
    starts[(l->pairs.words[i] >> 32) + 2]++;
  }
  for (u64 key = 0; key < count; key++) {
    starts[key + 2] += starts[key + 1];
  }
  for (u64 i = 0; i < l->pairs.size; i++) {
    items[starts[(l->pairs.words[i] >> 32) + 1]++] = l->pairs.words[i];
  }
  l->pairs.size = 0;
}

/* Returns the first item of a list, which is also the end of the list before it. */
static INLINE const u32 *list_of(const struct lists *l, u64 key) {
  return (const u32 *)l->items.words + ((const u32 *)l->starts.words)[key];
}

/* --- Strongly connected components, by Tarjan's algorithm without recursion --- */

struct components {
  struct lists targets; /* the caller adds a pair for each edge */
  struct lists members; /* of each component */
  struct vector of_node, low, stack, frames;
  u64 count;
};

static INLINE u32 component_of(const struct components *c, u64 node) {
  return ((const u32 *)c->of_node.words)[node];
}

static inline void find_components(const Host *host, struct components *c, u64 nodes) {
  struct frame {
    const u32 *next;
    u32 node, number;
  };
  sort_lists(host, &c->targets, nodes);
  u32 *of_node = zeros(host, &c->of_node, nodes);
  u32 *low = zeros(host, &c->low, nodes); /* 0 before a node's visit, and -1 once it is placed */
  u32 *stack = zeros(host, &c->stack, nodes);
  struct frame *frames = resize(host, &c->frames, 2 * nodes);
  u64 depth = 0, height = 0, visited = 0;
  c->count = 0;
  for (u64 root = 0; root < nodes; root++) {
    for (u32 node = root; depth || !low[node];) {
      if (!low[node]) {
        low[node] = ++visited;
        stack[height++] = node;
        frames[depth++] = (struct frame){list_of(&c->targets, node), node, visited};
      }
      struct frame *top = frames + depth - 1;
      if (top->next < list_of(&c->targets, top->node + 1)) {
        node = *top->next;
        if (!low[node]) continue; /* this edge is taken up again after the visit */
        low[top->node] = min(low[top->node], low[node]);
        top->next++;
        continue;
      }
      depth--;
      if (low[top->node] != top->number) continue;
      do {
        node = stack[--height];
        low[node] = -1;
        of_node[node] = c->count;
        add_pair(host, &c->members, c->count, node);
      } while (node != top->node);
      c->count++;
    }
  }
  sort_lists(host, &c->members, c->count);
}
