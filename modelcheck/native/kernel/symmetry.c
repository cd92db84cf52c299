/* Symmetry reduction: the one representative of all states that differ by a renaming of members.

   This is canonical labelling by individualisation and refinement (McKay 1981).  Members are sorted
   into cells by what the state says about them.  Two members are twins if exchanging them leaves
   the state as it is.  If every cell consists of twins, the order of the members is a renaming: a
   leaf.  Otherwise each member of a cell is put first in turn, and the least leaf wins.

   No decision depends on a member's name, so renamed states have the same leaves.  A collision of
   hashes only leaves a cell larger: it costs time, and never changes which states count as one. */
#include "kernel.h"

/* From the model.  `own` gives each member the exact bits of what it alone has.  If there
   is more (LINKED), `links` adds a hash of that to each member, seeing only the others' colours. */
extern const u64 LINKED;
void own(const u64 *state, u64 *keys);
void links(const u64 *state, const u8 *colours, u64 *keys);
void rename_state(const u64 *state, u64 *out, const u8 *names);

enum { KEPT_LEAVES = 128 };

/* Members in a row.  A cell that begins at i ends before ends[i]. */
struct cells { u8 order[MOST_MEMBERS], ends[MOST_MEMBERS]; };
struct leaf { u64 hash; u8 names[MOST_MEMBERS], path[MOST_MEMBERS]; };

struct labelling {
  const Group *group;
  const u64 *state;
  u64 *image, *other, *least; /* room for three states */
  u8 twin[MOST_MEMBERS], twins[MOST_MEMBERS]; /* a member's first twin; how many that one has */
  /* At each depth: the member that was put first, and its twins in the cell, itself included. */
  u8 path[MOST_MEMBERS], ways[MOST_MEMBERS];
  /* Of the least leaf.  At each depth, so many members lead to an equal one. */
  struct cells cells;
  u8 equal_ways[MOST_MEMBERS];
  u64 depth, least_leaf, leaf_count;
  struct leaf leaves[KEPT_LEAVES + 1]; /* the last is kept for the least */
};

static INLINE bool less(const u64 *a, const u64 *b) {
  u64 i = 0;
  while (i + 1 < WORDS && a[i] == b[i]) i++;
  return a[i] < b[i];
}

/* --- cells --- */

/* Splits the cells by keys, and counts them.  A successor of a representative is nearly sorted. */
static INLINE u64 split(struct cells *c, const u64 *keys) {
  u64 count = 0;
  for (u64 first = 0; first < MEMBERS;) {
    u64 end = c->ends[first];
    for (u64 i = first + 1; i < end; i++) {
      u64 member = c->order[i], at = i;
      for (; at > first && keys[c->order[at - 1]] > keys[member]; at--) c->order[at] = c->order[at - 1];
      c->order[at] = member;
    }
    for (u64 i = first + 1; i <= end; i++) {
      if (i < end && keys[c->order[i]] == keys[c->order[first]]) continue;
      first = c->ends[first] = i;
      count++;
    }
  }
  return count;
}

static NOINLINE u64 refine(const u64 *state, struct cells *c) {
  u64 keys[MOST_MEMBERS];
  u8 colours[MOST_MEMBERS];
  for (u64 first = 0; first < MEMBERS; first = c->ends[first])
    for (u64 i = first; i < c->ends[first]; i++) colours[c->order[i]] = first;
  zero(keys, MEMBERS);
  if (!SAME_HASH) links(state, colours, keys);
  return split(c, keys);
}

/* The renaming that puts the members in this order; false if it changes nothing. */
static INLINE bool name_in_order(const Group *group, const struct cells *c, u8 *names) {
  for (u64 i = 0; i < MEMBERS; i++) names[c->order[i]] = group->order[i];
  return __builtin_memcmp(c->order, group->order, MEMBERS);
}

/* --- twins --- */

/* Whether the state stays as it is if each of the members takes the name of the next. */
static NOINLINE bool may_rotate(struct labelling *l, const u8 *members, u64 count) {
  u8 names[MOST_MEMBERS];
  identity(names);
  for (u64 i = 0; i < count; i++) names[members[i]] = members[i + 1 < count ? i + 1 : 0];
  rename_state(l->state, l->image, names);
  return equal(l->state, l->image, WORDS);
}

/* One exchange and one rotation generate all permutations of a cell. */
static bool are_all_twins(struct labelling *l, const struct cells *c) {
  for (u64 first = 0; first < MEMBERS; first = c->ends[first]) {
    u64 count = c->ends[first] - first;
    if (count > 1 && !may_rotate(l, c->order + first, 2)) return false;
    if (count > 2 && !may_rotate(l, c->order + first, count)) return false;
  }
  return true;
}

static void find_twins(struct labelling *l, const struct cells *c) {
  for (u64 first = 0; first < MEMBERS; first = c->ends[first])
    for (u64 i = first; i < c->ends[first]; i++) {
      const u8 *member = c->order + i, *twin = c->order + first;
      while (twin < member && !(l->twins[*twin] && may_rotate(l, (u8[]){*twin, *member}, 2))) twin++;
      l->twins[*member] = 0;
      l->twins[l->twin[*member] = *twin]++;
    }
}

/* How many twins a member has among some others. */
static u64 twins_among(const struct labelling *l, const u8 *order, u64 first, u64 end, u64 member) {
  u64 count = 0;
  while (first < end) count += l->twin[order[first++]] == l->twin[member];
  return count;
}

/* --- the tree of choices.  Each function returns the depth at which to go on. --- */

/* If an earlier leaf is equal, the branch in which the two part is a copy of an earlier one. */
static u64 reach_leaf(struct labelling *l, const struct cells *c, u64 depth) {
  struct leaf leaf;
  name_in_order(l->group, c, leaf.names);
  rename_state(l->state, l->image, leaf.names);
  leaf.hash = hash(l->image, WORDS);
  for (const struct leaf *old = l->leaves; old < l->leaves + l->leaf_count; old++) {
    if (old->hash != leaf.hash) continue;
    rename_state(l->state, l->other, old->names);
    if (!equal(l->image, l->other, WORDS)) continue;
    u64 fork = 0;
    while (old->path[fork] == l->path[fork]) fork++;
    if (fork < l->depth && !__builtin_memcmp(old->path, l->leaves[l->least_leaf].path, fork + 1))
      l->equal_ways[fork] += l->ways[fork];
    return fork;
  }
  u64 buffer = SAME_HASH ? 1 : KEPT_LEAVES, at = min(l->leaf_count, buffer);
  bool is_least = !l->leaf_count || less(l->image, l->least);
  if (is_least) {
    copy(l->least, l->image, WORDS);
    __builtin_memcpy(l->equal_ways, l->ways, l->depth = depth);
    l->cells = *c;
    l->least_leaf = at;
  }
  if (is_least || at < buffer) {
    __builtin_memcpy(leaf.path, l->path, depth);
    l->leaves[at] = leaf;
    l->leaf_count = at + 1;
  }
  return depth;
}

static u64 branch(struct labelling *l, struct cells *c, u64 depth) {
  for (u64 before = 0, count; (count = refine(l->state, c)) > before && count < MEMBERS;) before = count;
  if (!depth) find_twins(l, c);
  for (u64 first = 0, end; first < MEMBERS; first = end) {
    end = c->ends[first];
    if (twins_among(l, c->order, first, end, c->order[first]) == end - first) continue;
    for (u64 i = first; i < end; i++) {
      if (twins_among(l, c->order, first, i, c->order[i])) continue;
      struct cells next = *c;
      l->path[depth] = next.order[first] = c->order[i];
      l->ways[depth] = twins_among(l, c->order, i, end, c->order[i]);
      next.order[i] = c->order[first];
      next.ends[first] = first + 1;
      next.ends[first + 1] = end;
      u64 go_on = branch(l, &next, depth + 1);
      if (go_on < depth) return go_on;
    }
    return depth;
  }
  return reach_leaf(l, c, depth);
}

/* Finds the cells of the least leaf.  Nearly every state has only one leaf. */
static NOINLINE void label(struct labelling *l, const Group *group, const u64 *state) {
  u64 buffer[3][WORDS + 1], keys[MOST_MEMBERS];
  l->group = group, l->state = state, l->depth = l->leaf_count = 0;
  l->image = buffer[0], l->other = buffer[1], l->least = buffer[2];
  __builtin_memcpy(l->cells.order, group->order, MEMBERS);
  __builtin_memcpy(l->cells.ends, group->ends, MEMBERS);
  own(state, keys);
  if (split(&l->cells, keys) == MEMBERS || !LINKED) return;
  if (refine(state, &l->cells) == MEMBERS || are_all_twins(l, &l->cells)) return;
  struct cells root = l->cells;
  branch(l, &root, 0);
}

/* --- the functions of a Group --- */

void canonical(const Group *group, u64 *state, u8 *names) {
  u64 image[WORDS + 1], given[WORDS + 1];
  if (group->listed) {
    copy(given, state, WORDS);
    given[WORDS] = 0;
    identity(names);
    for (const u8 *each = group->list; each < group->list + group->listed * MEMBERS; each += MEMBERS) {
      rename_state(given, image, each);
      if (!less(image, state)) continue;
      copy(state, image, WORDS);
      __builtin_memcpy(names, each, MEMBERS);
    }
    return;
  }
  struct labelling l;
  label(&l, group, state);
  if (!name_in_order(group, &l.cells, names)) return;
  rename_state(state, image, names);
  copy(state, image, WORDS);
}

/* Exactly, by a number below 2^32. */
static void divide(u64 *number, u64 by) {
  for (u64 i = COUNT_WORDS - 1, rest = 0; by > 1 && i--;) {
    u64 high = rest << 32 | number[i] >> 32, low = high % by << 32 | (u32)number[i];
    number[i] = high / by << 32 | low / by;
    rest = low % by;
  }
}

/* Collects small divisors in `by`, since a division is slow. */
static INLINE u64 divide_later(u64 *number, u64 by, u64 more) {
  if (by * more >> 32 == 0) return by * more;
  divide(number, by);
  return more;
}

/* The size of the group, divided by the number of renamings that leave the state as it is. */
void orbit(const Group *group, const u64 *state, u64 *size, u64 *twins) {
  u64 image[WORDS + 1], by = 1;
  copy(size, group->size, COUNT_WORDS);
  for (u64 i = 0; i < MEMBERS; i++) twins[i] = group->listed > 0;
  for (u64 i = 0; i < group->listed; i++) {
    rename_state(state, image, group->list + i * MEMBERS);
    by += equal(state, image, WORDS);
  }
  if (!group->listed) {
    struct labelling l;
    label(&l, group, state);
    for (u64 i = 0; i < l.depth; i++) by = divide_later(size, by, l.equal_ways[i]);
    for (u64 first = 0; first < MEMBERS; first = l.cells.ends[first]) {
      u64 count = twins[l.cells.order[first]] = l.cells.ends[first] - first;
      while (count > 1) by = divide_later(size, by, count--);
    }
  }
  divide(size, by);
}
