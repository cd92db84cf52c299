/* Refinement: seen through the mapping, each step stutters or is a step of the abstract model. */
#include "passes.h"

extern const u64 ABSTRACT_WORDS;

enum { MAPPED, MISFIT, FIRST_ERROR };
u64 map(const u64 *state, u64 *out); /* see lower/mapping.py */

u64 map_state(Pass *pass, const u64 *state) { return map(state, pass->mapped); }

/* A successor that cannot be mapped is reported as a state, not as a step. */
static bool is_forbidden(Pass *pass, const u64 *successor) {
  return map(successor, pass->after) == MAPPED &&
         !equal(pass->mapped, pass->after, ABSTRACT_WORDS) &&
         !pass->leads(pass->abstract, pass->mapped, pass->after);
}

u64 *emit(Pass *pass, u64 *out) {
  if (!pass->no_step) pass->no_step = is_forbidden(pass, out);
  return out;
}

u64 refine(Pass *pass, u64 first, u64 end) {
  for (u64 index = first; index < end; index++) {
    if (LOAD(&pass->store->stop, RELAXED)) return STOPPED;
    const u64 *state = state_at(pass->store, index, pass->buffer);
    u64 result = map_state(pass, state);
    if (result >= FIRST_ERROR) pass->failed |= 1 << (result - FIRST_ERROR);
    else if (result == MISFIT) pass->misfit = true;
    else if (pass->steps && !pass->no_step && inside(state))
      step(state, pass, pass->out, pass->hits, pass->counts);
  }
  return DONE;
}

/* Goals for stepper.c. */
u64 is_misfit(Pass *pass, const u64 *state, u64 index) { return map_state(pass, state) == MISFIT; }
u64 is_no_step(Pass *pass, const u64 *state, const u64 *after) {
  return map_state(pass, state) == MAPPED && is_forbidden(pass, after);
}
