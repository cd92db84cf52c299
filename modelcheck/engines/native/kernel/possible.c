/* Backward reachability without stored edges, for `always possible` and blocked liveness.

   The set `reaches` begins with the goal states, and ends with every state that has a path to one.

   `spread_back` is one sweep, by all threads: it adds each state that has a successor in the set.
   A few sweeps settle most models, but a path that keeps changing direction in the arena needs a
   sweep for each turn.  So `search_forward` settles the states that remain.  It is a depth-first
   search in one thread that expands each state at most once, and finds strongly connected
   components on the way (Gabow 2000):

   - Every open state (visited, and its component not complete) has a path to the state that is
     being expanded.  If that has a successor in the set, all open states join the set.
   - If a component is completed before that, none of its states has a path to a goal. */
#include "passes.h"

/* The mark of a state that is not in `reaches`.  An open state has OPEN plus its place in
   the array `open`. */
enum { UNSEEN, WAITING, NO_PATH, OPEN };

/* --- The work stack ---

   The stack holds the current path, and above each state of the path the successors that wait for
   their visit.  A waiting state that is met again moves to the top.  So no state is on the stack
   twice, and the memory does not depend on the number of steps. */

static u32 top_of_stack(const Search *s) {
  return s->below[s->size];
}

static bool has_work(const Search *s) {
  return top_of_stack(s) != s->size;
}

/* Unlinks a state from anywhere in the stack. */
static void take_from_stack(Search *s, u32 state) {
  ASSERT(s->above[s->below[state]] == state && s->below[s->above[state]] == state);
  s->above[s->below[state]] = s->above[state];
  s->below[s->above[state]] = s->below[state];
}

static void push_waiting(Search *s, u32 state) {
  u32 top = top_of_stack(s);
  s->below[state] = top;
  s->above[state] = s->size;
  s->above[top] = state;
  s->below[s->size] = state;
  s->marks[state] = WAITING;
}

/* --- Successors --- */

/* Handles a step of the depth-first search to a state that is not in `reaches`. */
static void follow_step(Search *s, u32 successor) {
  u32 mark = s->marks[successor];
  if (mark == WAITING) take_from_stack(s, successor);
  if (mark == WAITING || mark == UNSEEN) push_waiting(s, successor);
  /* A step to an open state closes a cycle: all states opened since are in its component. */
  while (mark >= OPEN && s->starts[s->start_count - 1] > mark - OPEN) {
    s->start_count--;
  }
}

/* Looks up the buffered successors until one is in `reaches`.  Returns the start of the buffer. */
static u64 *look_up_successors(Pass *pass, const u64 *end) {
  for (const u64 *state = pass->out; state < end && !pass->found; state += WORDS) {
    u64 successor = lookup(pass->store, state);
    ASSERT(successor != (u64)-1); /* the finished search has stored every successor */
    pass->found = has(pass->reaches, successor);
    if (pass->search && !pass->found) follow_step(pass->search, successor);
  }
  return pass->out;
}

/* Buffers the successor at `out` for lookup, and returns where the model builds the next one. */
u64 *emit(Pass *pass, u64 *out) {
  if (pass->found) return out;
  to_stored(pass->store, out, pass->source, pass->stored, 0);
  __builtin_prefetch(home_line(pass->store, hash(out, STORED_WORDS)));
  out += WORDS;
  /* Only half the buffer is used, because the first successor in the set ends the work. */
  return out < pass->out + TOGETHER / 2 * WORDS ? out : look_up_successors(pass, out);
}

/* Expands a state, and returns whether one of its successors is in `reaches`. */
static NOINLINE bool steps_into_set(Pass *pass, u64 index) {
  pass->stored = stored_at(pass->store, index);
  pass->source = from_stored(pass->store, pass->stored, pass->buffer);
  pass->found = false;
  u64 *end = step(pass->source, pass, pass->out, pass->hits, pass->counts);
  look_up_successors(pass, end);
  return pass->found;
}

/* --- Sweeps --- */

/* A pass that adds to `reaches` each state that has a successor there. */
u64 spread_back(Pass *pass, u64 first, u64 end) {
  while (first < end) {
    if (LOAD(&pass->store->stop, RELAXED)) return STOPPED;
    u64 index;
    if (pass->down) {
      end--;
      index = end;
    } else {
      index = first;
      first++;
    }
    if (has(pass->reaches, index) || !steps_into_set(pass, index)) continue;
    add_shared(pass->reaches, index);
    pass->changed = true;
  }
  return DONE;
}

/* --- The depth-first search --- */

/* Adds all open states to `reaches`, and empties the work stack. */
static void add_open_states(Pass *pass, Search *s) {
  while (has_work(s)) {
    s->marks[top_of_stack(s)] = UNSEEN;
    take_from_stack(s, top_of_stack(s));
  }
  while (s->open_count) {
    s->open_count--;
    add_shared(pass->reaches, s->open[s->open_count]);
  }
  s->start_count = 0;
}

/* Visits a waiting state, which begins as a component of its own. */
static void enter_state(Pass *pass, Search *s, u32 state) {
  s->marks[state] = OPEN + s->open_count;
  u32 place = s->open_count;
  u32 *start = s->starts + s->start_count;
  s->start_count++;
  *start = place;
  u32 *entry = s->open + s->open_count;
  s->open_count++;
  *entry = state;
  if (steps_into_set(pass, state)) add_open_states(pass, s);
}

/* Finishes a state whose successors have all been visited, and its component if it is the root. */
static void leave_state(Search *s, u32 state) {
  u32 place = s->marks[state] - OPEN;
  ASSERT(place < s->open_count && s->open[place] == state);
  take_from_stack(s, state);
  if (s->starts[s->start_count - 1] != place) return;
  s->start_count--;
  while (s->open_count > place) {
    s->open_count--;
    s->marks[s->open[s->open_count]] = NO_PATH;
  }
}

/* A pass that decides for each state of a range, and others on the way, whether it reaches a goal.
   It cannot be resumed after STOPPED. */
u64 search_forward(Pass *pass, u64 first, u64 end) {
  Search *s = pass->search;
  s->below[s->size] = s->size;
  s->above[s->size] = s->size;
  for (u64 root = first; root < end; root++) {
    if (has(pass->reaches, root) || s->marks[root] == NO_PATH) continue;
    push_waiting(s, root);
    while (has_work(s)) {
      if (LOAD(&pass->store->stop, RELAXED)) return STOPPED;
      u32 state = top_of_stack(s);
      if (s->marks[state] == WAITING) {
        enter_state(pass, s, state);
      } else {
        leave_state(s, state);
      }
    }
    ASSERT(s->open_count == 0 && s->start_count == 0);
  }
  return DONE;
}
