/* Steps with their actions and arguments, for building traces.

   The detailed code of a model fills in a record for every step and every failure, and calls `note`
   instead of `emit`.  This part lists the records, filters them (to replay a random run), or uses
   them to mark the states that lie on a shortest path. */
#define DETAILED
#include "random.h"
#include "record.h"

extern const u64 RECORD_WORDS, ENTRY_WORDS, PROPERTIES, PROCESSES;

/* The detailed variants of the model's functions: see kernel.h. */
bool accept(u64 *state, u8 *hits, struct record *, void *context);
void check_properties(const u64 *state, u8 *hits, struct record *, void *context);
u64 *step(const u64 *state, void *context, u64 *out, u8 *hits, u64 *counts, struct record *);

/* Selects records.  A record must meet every condition; -1 and null match anything. */
typedef struct {
  u64 whats;    /* one bit for each kind of record that is wanted */
  i64 position; /* the record's position among the steps that are taken */
  i64 taken;    /* not a condition: the number of taken steps so far */
  i64 kind;     /* the kind of failure */
  i64 hit;      /* an event that the step itself reports */
  u64 *label;   /* the label's length, the action, and the arguments */
  u64 work;     /* not a condition: records seen plus states expanded, a deterministic cost */
  u64 *barred;  /* for each action, whether only a label that names it selects its steps */

  /* If `choices` is not null, `replay` may take a similar step in place of the label's own. */
  i64 *choices;  /* for each step taken, its position among the state's steps; -1 if it is exact */
  u64 tolerance; /* the percentage of the labels for which it may */
  u64 random;    /* the generator that decides this, and that breaks ties */
  u64 nearest;   /* a step must have a lower `distance` than this */
  i64 choice;
} Filter;

/* Goal tests, which other parts of the kernel define. */
typedef u64 (*StateTest)(void *data, const u64 *state, u64 index);
typedef u64 (*StepTest)(void *data, const u64 *state, const u64 *after);

/* The states of one level from which a shortest path leads to the goal.

   Each has a row of PROCESSES + 2 costs for the rest of the path.  Entry 1 + p is the cost if
   process p acts next, entry 0 is the least of these, and the last entry is the cost if the path
   ends here.  A context switch costs more than any number of faults. */
typedef struct {
  Store *store;
  u64 *faults;     /* the cost of each action */
  u64 *collective; /* for each action, whether it is attributed to the last process number */
  u64 process;     /* the acting process, which `find_mark` renames */

  /* The goal, as far as it can be reached in this level.  The events, or -1, are those reported by
     checking a state, by expanding it, and by a single step.  The tests may be null. */
  i64 checking, expanding, stepping;
  StateTest state_test;
  StepTest step_test;
  void *state_data, *step_data;

  /* The marked states of the next level: their indices or, if that is null, the states. */
  u64 next_count, *next_indices, *next_states, *next_rows;
  u64 *table; /* a hash table of their row numbers plus 1 */
  u64 mask;   /* the size of that table minus 1 */

  /* The result: the marked states of this level. */
  u64 count, *indices, *rows;
} Marks;

/* The context of the model's detailed code.  At most one of `filter` and `marks` is set. */
typedef struct {
  u64 *state, *out, *counts;
  u8 *hits;
  struct record *record;
  u64 *list; /* each entry has a record, the state after it, and the hits of the properties */
  u64 count; /* may exceed `capacity`, which tells Python how long a list it needs */
  u64 capacity;
  Filter *filter;
  Marks *marks;
} Stepper;

static NOINLINE void step_state(Stepper *s, const u64 *state) {
  ASSERT(!s->filter || !s->marks);
  step(state, s, s->out, s->hits, s->counts, s->record);
}

/* Returns whether the event has been reported, and clears it.  The event -1 is never reported. */
static bool take_hit(Stepper *s, i64 event) {
  if (event < 0 || !s->hits[event]) return false;
  s->hits[event] = 0;
  return true;
}

/* --- Listing records --- */

/* Lists the records of all steps from `s->state`. */
void list_steps(Stepper *s) {
  step_state(s, s->state);
}

/* Lists the records of all steps from a state in the caller's list, for lasso.c.  Returns their
   number, which may exceed the capacity. */
u64 list_steps_of(Stepper *s, const u64 *state, u64 *list, u64 capacity) {
  s->list = list;
  s->capacity = capacity;
  s->count = 0;
  step_state(s, state);
  return s->count;
}

/* Lists the records of checking the properties of `s->state`. */
void list_checked(Stepper *s) {
  check_properties(s->state, s->hits, s->record, s);
}

/* Lists the records of evaluating `init`, and returns whether `s->state` is an initial state. */
u64 list_init(Stepper *s) {
  return accept(s->state, s->hits, s->record, s);
}

/* Returns whether `s->state` satisfies the constraint. */
u64 is_inside(Stepper *s) {
  return inside(s->state);
}

/* Appends a record to the list, or only counts it if the list is full. */
static void append(Stepper *s, const struct record *record, const u64 *after) {
  u64 position = s->count;
  s->count = position + 1;
  if (position >= s->capacity) return;
  u64 *entry = s->list + position * ENTRY_WORDS;
  copy(entry, (const u64 *)record, RECORD_WORDS);
  if (after) copy(entry + RECORD_WORDS, after, WORDS);
  if (s->filter) return;
  __builtin_memcpy(entry + RECORD_WORDS + WORDS, s->hits, PROPERTIES);
  __builtin_memset(s->hits, 0, PROPERTIES);
}

/* --- Replaying --- */

/* A label has one of these in place of an action to match no step, or a random one. */
enum { NO_ACTION = 1000000000, ANY_ACTION = 1000000001 };

/* Returns 0 for the step of the label, a higher number the more words and bits of the arguments
   differ, and the highest for another action.  Deleting a step often changes an epoch or an offset
   in the arguments of later ones, and little else. */
static u64 distance(Filter *f, const struct record *record) {
  if (f->label[1] == ANY_ACTION) return 1 + random_below(&f->random, 1 << 20);
  if (f->label[1] != (u64)record->action) return -1;
  u64 sum = 0;
  for (u64 i = 0; i + 1 < f->label[0]; i++) {
    u64 different = f->label[2 + i] ^ record->arguments[i];
    if (different) sum += 32 + 8 * __builtin_popcountll(different);
  }
  return sum ? sum + random_below(&f->random, 24) : 0;
}

/* Returns whether a record passes the filter, and updates the filter's counters. */
static bool passes(Stepper *s, Filter *f, const struct record *record) {
  f->work++;
  bool is_barred = f->barred && record->what == TAKEN && f->barred[record->action];
  if (is_barred && !f->label) return false; /* it has no position either */
  i64 position = f->taken;
  f->taken += record->what == TAKEN;
  if (!(f->whats >> record->what & 1)) return false;
  if (f->position >= 0 && f->position != position) return false;
  if (f->kind >= 0 && f->kind != record->kind) return false;
  if (f->hit >= 0 && !take_hit(s, f->hit)) return false;
  if (!f->label) return true;
  if (is_barred && f->label[1] == ANY_ACTION) return false;
  u64 far = distance(f, record);
  if (far >= f->nearest) return false;
  f->nearest = far;
  f->choice = far ? position : -1;
  s->count = 0; /* this step replaces the nearest one so far */
  return true;
}

/* Lists the steps that pass the filter, and returns whether expanding the state reports the event.
   Unless the event is -1, the first word of each entry is replaced by whether checking the
   successor reports the event. */
u64 expand(Stepper *s, i64 event) {
  if (!inside(s->state)) return false;
  s->filter->work++;
  step_state(s, s->state);
  bool hit = take_hit(s, event);
  for (u64 i = 0; event >= 0 && i < min(s->count, s->capacity); i++) {
    u64 *entry = s->list + i * ENTRY_WORDS;
    check_properties(entry + RECORD_WORDS, s->hits, s->record, s);
    entry[0] = take_hit(s, event);
  }
  return hit;
}

/* Takes the steps with the given labels in order, skipping those that are not enabled, until the
   event is reported.  Logs the number of each taken label and the state after the step, and returns
   how many steps were taken. */
u64 replay(Stepper *s, u64 event, u64 *labels, u64 count, u64 *log) {
  Filter *f = s->filter;
  u64 taken = 0;
  for (u64 i = 0; i < count && !s->hits[event] && inside(s->state); i++) {
    bool is_loose = labels[1] == ANY_ACTION || random_below(&f->random, 100) < f->tolerance;
    f->label = labels;
    f->nearest = is_loose ? -1 : 1;
    f->taken = 0;
    f->work++;
    s->count = 0;
    step_state(s, s->state);
    if (!s->hits[event] && s->count) {
      u64 *entry = log + taken * (WORDS + 1);
      if (f->choices) f->choices[taken] = f->choice;
      taken++;
      entry[0] = i;
      copy(entry + 1, s->list + RECORD_WORDS, WORDS);
      copy(s->state, entry + 1, WORDS);
      list_checked(s);
    }
    labels += 1 + *labels;
  }
  return taken;
}

/* --- Marking shortest paths --- */

/* A context switch costs 2^CHANGE_BIT.  A cost of 2^NO_PATH_BIT means that there is no path. */
enum { CHANGE_BIT = 32, NO_PATH_BIT = 62 };

/* Returns the marked state of the next level that has this row. */
static INLINE const u64 *next_state(const Marks *m, u64 row, u64 *buffer) {
  ASSERT(row < m->next_count);
  return m->next_indices ? state_at(m->store, m->next_indices[row], buffer)
                         : m->next_states + row * WORDS;
}

/* Returns the slot of `m->table` that has the state's row, or the empty slot where it belongs. */
static u64 *slot_of(const Marks *m, const u64 *state) {
  u64 buffer[WORDS + 1];
  for (u64 at = hash(state, WORDS) >> 8;; at++) {
    u64 *slot = m->table + (at & m->mask);
    if (!*slot || equal(next_state(m, *slot - 1, buffer), state, WORDS)) return slot;
  }
}

/* Fills the empty hash table with the marked states of the next level. */
void index_marks(Marks *m) {
  ASSERT(m->next_count <= m->mask); /* a slot stays empty, so every probe ends */
  u64 buffer[WORDS + 1];
  for (u64 row = 0; row < m->next_count; row++) {
    *slot_of(m, next_state(m, row, buffer)) = row + 1;
  }
}

/* Returns the row of a state in the next level, or -1.  Under symmetry reduction, it also changes
   `m->process` to the number that the process has in the state's representative. */
NOINLINE i64 find_mark(Marks *m, const u64 *state) {
  if (!MEMBERS) return *slot_of(m, state) - 1;
  u64 stored[WORDS + 1];
  u8 names[MOST_MEMBERS];
  copy(stored, state, WORDS + 1);
  represent(m->store, stored, names);
  m->process = m->store->group->rename_process(m->process, names);
  return *slot_of(m, stored) - 1;
}

/* Lowers the costs of the state that is being expanded, if this step gives a cheaper path. */
static void relax(Stepper *s, const struct record *record, const u64 *state, const u64 *after) {
  Marks *m = s->marks;
  m->process = m->collective[record->action] ? PROCESSES - 1 : record->process;
  u64 column = 1 + m->process; /* before `find_mark` renames the process */
  u64 rest = 0;                /* the cost after this step: 0 if the step itself is the goal */
  if (!take_hit(s, m->stepping)) {
    if (record->what != TAKEN) return;
    if (!m->step_test || !m->step_test(m->step_data, state, after)) {
      i64 found = find_mark(m, after);
      if (found < 0) return;
      const u64 *next = m->next_rows + found * (PROCESSES + 2);
      u64 without_switch = min(next[1 + m->process], next[PROCESSES + 1]);
      rest = min(without_switch, next[0] + (1ull << CHANGE_BIT));
    }
  }
  u64 *row = m->rows + m->count * (PROCESSES + 2);
  row[column] = min(row[column], rest + m->faults[record->action]);
  row[0] = min(row[0], row[column]);
}

/* Marks those of the states with indices first .. end - 1 that are a goal or have a step to one or
   to a marked state.  The result's arrays must have capacity for the whole range. */
void mark(Stepper *s, u64 first, u64 end) {
  Marks *m = s->marks;
  bool needs_steps = m->next_count || m->expanding >= 0 || m->stepping >= 0 || m->step_test;
  m->count = 0;
  for (u64 index = first; index < end; index++) {
    const u64 *state = state_at(m->store, index, s->state);
    u64 *row = m->rows + m->count * (PROCESSES + 2);
    for (u64 i = 0; i < PROCESSES + 2; i++) {
      row[i] = 1ull << NO_PATH_BIT;
    }
    zero(s->hits, HIT_WORDS);
    if (m->checking >= 0) check_properties(state, s->hits, s->record, s);
    if (needs_steps && inside(state)) step_state(s, state);
    bool is_goal = take_hit(s, m->checking) || take_hit(s, m->expanding) ||
                   (m->state_test && m->state_test(m->state_data, state, index));
    if (is_goal) row[PROCESSES + 1] = 0;
    if (is_goal || row[0] < 1ull << NO_PATH_BIT) {
      u64 *place = m->indices + m->count;
      m->count++;
      *place = index;
    }
  }
}

/* Receives a record from the model's detailed code.  For a step, `state` is its source and `after`
   its successor.  Returns where the model builds the next successor. */
NOINLINE u64 *note(Stepper *s, const struct record *record, u64 *after, const u64 *state) {
  if (ARRIVES && record->what == TAKEN) arrive(after);
  if (s->marks) {
    if (record->what <= STEP_PROPERTY) relax(s, record, state, after);
  } else if (!s->filter || passes(s, s->filter, record)) {
    append(s, record, after);
  }
  return after;
}
