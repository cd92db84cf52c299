/* Refinement checking.  Under the refinement mapping, each step must either stutter or be a step of
   the abstract model. */
#include "passes.h"

extern const u64 ABSTRACT_WORDS;

/* The results of `map`. */
enum {
  MAPPED,
  MISFIT,      /* the mapped state is outside the abstract model's types */
  FIRST_ERROR, /* plus k: a runtime error of kind k */
};

/* Defined by the model: writes the abstract state to `out`.  See native/lower/mapping.py. */
u64 map(const u64 *state, u64 *out);

/* Maps a state into `pass->mapped`, and returns the result of `map`. */
u64 map_state(Pass *pass, const u64 *state) {
  return map(state, pass->mapped);
}

/* Returns whether the abstract model forbids the step from `pass->mapped` to the mapped successor.
   A successor that cannot be mapped is reported as a state, not as a step. */
static bool is_forbidden(Pass *pass, const u64 *successor) {
  return map(successor, pass->after) == MAPPED &&
         !equal(pass->mapped, pass->after, ABSTRACT_WORDS) &&
         !pass->leads(pass->abstract, pass->mapped, pass->after);
}

/* Checks the step to the successor at `out`, unless a forbidden step is already known. */
u64 *emit(Pass *pass, u64 *out) {
  if (!pass->no_step) pass->no_step = is_forbidden(pass, out);
  return out;
}

/* A pass that maps each state and, if `pass->steps` is set, checks its steps. */
u64 refine(Pass *pass, u64 first, u64 end) {
  for (u64 index = first; index < end; index++) {
    if (LOAD(&pass->store->stop, RELAXED)) return STOPPED;
    const u64 *state = state_at(pass->store, index, pass->buffer);
    u64 result = map_state(pass, state);
    if (result >= FIRST_ERROR) {
      pass->failed |= 1 << (result - FIRST_ERROR);
    } else if (result == MISFIT) {
      pass->misfit = true;
    } else if (pass->steps && !pass->no_step && inside(state)) {
      step(state, pass, pass->out, pass->hits, pass->counts);
    }
  }
  return DONE;
}

/* A StateTest for stepper.c: the mapped state is outside the abstract model's types. */
u64 is_misfit(Pass *pass, const u64 *state, u64 index) {
  return map_state(pass, state) == MISFIT;
}

/* A StepTest for stepper.c: the abstract model forbids the step. */
u64 is_no_step(Pass *pass, const u64 *state, const u64 *after) {
  return map_state(pass, state) == MAPPED && is_forbidden(pass, after);
}
