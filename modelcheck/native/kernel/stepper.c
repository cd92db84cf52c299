/* Steps by name, for traces.

   Detailed code of a model fills in a record for every step and every failure, and calls `note`
   instead of `emit`.  Here the records are listed, filtered (to replay a random run), or used to
   mark the states that lie on a shortest path. */
#define DETAILED
#include "kernel.h"

extern const u64 RECORD_WORDS, ENTRY_WORDS, PROPERTIES, PROCESSES;

enum { TAKEN, NOT_TAKEN, STEP_PROPERTY }; /* the kinds of records that are steps: see record.py */
struct record { i64 what, action, kind, site, process, bound, result, property; u64 arguments[]; };

bool accept(u64 *state, u8 *hits, struct record *, void *context);
void check_properties(const u64 *state, u8 *hits, struct record *, void *context);
u64 *step(const u64 *state, void *context, u64 *out, u8 *hits, u64 *counts, struct record *);

/* All that is given must match; -1 and null match anything. */
typedef struct {
  u64 whats;           /* a bit for each kind of record */
  i64 position, taken; /* among the steps that are taken; how many there were so far */
  i64 kind, hit;       /* of the failure; an event that the step itself reports */
  u64 *label;          /* its length, the action, the arguments */
  u64 work;            /* records seen and states stepped: a cost that is the same everywhere */
} Filter;

typedef u64 (*StateTest)(void *data, const u64 *state, u64 index);
typedef u64 (*StepTest)(void *data, const u64 *state, const u64 *after);

/* The states of a level from which a shortest path leads to the goal.  Each has a row of costs for
   the rest of the path: [1 + p] if process p acts next, [0] the least of these, and the last if the
   path ends here.  A change of the acting process costs more than any number of faults. */
typedef struct {
  Store *store;
  u64 *faults, *collective; /* of each action: its cost; whether it counts as the last process */
  u64 process;              /* for `find_mark` */
  /* The goal, as far as this level can show it: events (or -1) and tests (or null). */
  i64 checking, expanding, stepping;
  StateTest state_test;
  StepTest step_test;
  void *state_data, *step_data;
  /* The next level, by indices or else by states, and a hash table of its rows' numbers plus 1. */
  u64 next_count, *next_indices, *next_states, *next_rows, *table, mask;
  u64 count, *indices, *rows; /* the result */
} Marks;

typedef struct {
  u64 *state, *out, *counts;
  u8 *hits;
  struct record *record;
  u64 *list, count, capacity; /* an entry: a record, the state after it, the hits of the properties */
  Filter *filter;         /* at most one of these two */
  Marks *marks;
} Stepper;

static NOINLINE void step_state(Stepper *s, const u64 *state) {
  step(state, s, s->out, s->hits, s->counts, s->record);
}

/* Whether the event has been reported since the last time that this was asked. */
static bool take_hit(Stepper *s, i64 event) {
  if (event < 0 || !s->hits[event]) return false;
  s->hits[event] = 0;
  return true;
}

/* --- listing --- */

void list_steps(Stepper *s) { step_state(s, s->state); }
void list_checked(Stepper *s) { check_properties(s->state, s->hits, s->record, s); }
u64 list_init(Stepper *s) { return accept(s->state, s->hits, s->record, s); }
u64 is_inside(Stepper *s) { return inside(s->state); }

static void append(Stepper *s, const struct record *record, const u64 *after) {
  if (s->count++ >= s->capacity) return;
  u64 *entry = s->list + (s->count - 1) * ENTRY_WORDS;
  copy(entry, (const u64 *)record, RECORD_WORDS);
  if (after) copy(entry + RECORD_WORDS, after, WORDS);
  if (s->filter) return;
  __builtin_memcpy(entry + RECORD_WORDS + WORDS, s->hits, PROPERTIES);
  __builtin_memset(s->hits, 0, PROPERTIES);
}

/* --- replaying --- */

static bool passes(Stepper *s, Filter *f, const struct record *record) {
  i64 position = f->taken;
  f->taken += record->what == TAKEN;
  f->work++;
  return f->whats >> record->what & 1 && (f->position < 0 || f->position == position) &&
         (f->kind < 0 || f->kind == record->kind) && (f->hit < 0 || take_hit(s, f->hit)) &&
         (!f->label || (f->label[1] == (u64)record->action &&
                        equal(f->label + 2, record->arguments, f->label[0] - 1)));
}

/* Lists the steps that pass, and returns whether stepping reports the event.  If there is an event,
   the first word of each entry says whether judging the successor reports it. */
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

/* Takes those of the labelled steps that are possible, until the event is reported.  Logs the
   number of each and the state after it, and returns how many they are. */
u64 replay(Stepper *s, u64 event, u64 *labels, u64 count, u64 *log) {
  u64 taken = 0;
  for (u64 i = 0; i < count && !s->hits[event] && inside(s->state); i++, labels += 1 + *labels) {
    s->filter->label = labels;
    s->filter->work++;
    s->count = 0;
    step_state(s, s->state);
    if (s->hits[event] || !s->count) continue;
    u64 *entry = log + taken++ * (WORDS + 1);
    entry[0] = i;
    copy(entry + 1, s->list + RECORD_WORDS, WORDS);
    copy(s->state, entry + 1, WORDS);
    list_checked(s);
  }
  return taken;
}

/* --- marking shortest paths --- */

enum { CHANGE_BIT = 32, NO_PATH_BIT = 62 };

static INLINE const u64 *next_state(const Marks *m, u64 row, u64 *buffer) {
  return m->next_indices ? state_at(m->store, m->next_indices[row], buffer) : m->next_states + row * WORDS;
}

static u64 *slot_of(const Marks *m, const u64 *state) {
  u64 buffer[WORDS + 1];
  for (u64 at = hash(state, WORDS) >> 8;; at++) {
    u64 *slot = m->table + (at & m->mask);
    if (!*slot || equal(next_state(m, *slot - 1, buffer), state, WORDS)) return slot;
  }
}

void index_marks(Marks *m) {
  u64 buffer[WORDS + 1];
  for (u64 row = 0; row < m->next_count; row++)
    *slot_of(m, next_state(m, row, buffer)) = row + 1;
}

/* The row of a state in the next level, or -1.  Gives `process` the name that it has there. */
NOINLINE i64 find_mark(Marks *m, const u64 *state) {
  if (!MEMBERS) return *slot_of(m, state) - 1;
  u64 stored[WORDS + 1];
  u8 names[MOST_MEMBERS];
  copy(stored, state, WORDS + 1);
  represent(m->store, stored, names);
  m->process = m->store->group->rename_process(m->process, names);
  return *slot_of(m, stored) - 1;
}

/* Lowers the costs of the state that is being stepped by what this step offers. */
static void relax(Stepper *s, const struct record *record, const u64 *state, const u64 *after) {
  Marks *m = s->marks;
  m->process = m->collective[record->action] ? PROCESSES - 1 : record->process;
  u64 column = 1 + m->process, rest = 0;
  if (!take_hit(s, m->stepping)) {
    if (record->what != TAKEN) return;
    if (!m->step_test || !m->step_test(m->step_data, state, after)) {
      i64 found = find_mark(m, after);
      if (found < 0) return;
      const u64 *next = m->next_rows + found * (PROCESSES + 2);
      rest = min(min(next[1 + m->process], next[PROCESSES + 1]), next[0] + (1ull << CHANGE_BIT));
    }
  }
  u64 *row = m->rows + m->count * (PROCESSES + 2);
  row[column] = min(row[column], rest + m->faults[record->action]);
  row[0] = min(row[0], row[column]);
}

/* Marks some states of a level.  The result must have room for all of them. */
void mark(Stepper *s, u64 first, u64 end) {
  Marks *m = s->marks;
  bool steps = m->next_count || m->expanding >= 0 || m->stepping >= 0 || m->step_test;
  m->count = 0;
  for (u64 index = first; index < end; index++) {
    const u64 *state = state_at(m->store, index, s->state);
    u64 *row = m->rows + m->count * (PROCESSES + 2);
    for (u64 i = 0; i < PROCESSES + 2; i++) row[i] = 1ull << NO_PATH_BIT;
    zero(s->hits, HIT_WORDS);
    if (m->checking >= 0) check_properties(state, s->hits, s->record, s);
    if (steps && inside(state)) step_state(s, state);
    bool is_goal = take_hit(s, m->checking) || take_hit(s, m->expanding) ||
                   (m->state_test && m->state_test(m->state_data, state, index));
    if (is_goal) row[PROCESSES + 1] = 0;
    if (is_goal || row[0] < 1ull << NO_PATH_BIT) m->indices[m->count++] = index;
  }
}

NOINLINE u64 *note(Stepper *s, const struct record *record, u64 *after, const u64 *state) {
  if (ARRIVES && record->what == TAKEN) arrive(after);
  if (s->marks) {
    if (record->what <= STEP_PROPERTY) relax(s, record, state, after);
  } else if (!s->filter || passes(s, s->filter, record)) {
    append(s, record, after);
  }
  return after;
}
