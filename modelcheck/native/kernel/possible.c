/* Backward reachability without stored edges, for `always possible` and blocked liveness.

   A pass adds each state that has a successor in the set.  Python repeats it, up and down, until
   nothing changes. */
#include "passes.h"

static u64 *look_up_successors(Pass *pass, const u64 *end) {
  for (const u64 *state = pass->out; state < end && !pass->found; state += WORDS)
    pass->found = has(pass->reaches, lookup(pass->store, state));
  return pass->out;
}

u64 *emit(Pass *pass, u64 *out) {
  if (pass->found) return out;
  to_stored(pass->store, out, pass->source, pass->stored, 0);
  __builtin_prefetch(home_line(pass->store, hash(out, STORED_WORDS)));
  out += WORDS;
  /* Half a buffer, since the first successor in the set ends the work. */
  return out < pass->out + TOGETHER / 2 * WORDS ? out : look_up_successors(pass, out);
}

u64 spread_back(Pass *pass, u64 first, u64 end) {
  while (first < end) {
    if (LOAD(&pass->store->stop, RELAXED)) return STOPPED;
    u64 index = pass->down ? --end : first++;
    if (has(pass->reaches, index)) continue;
    pass->source = from_stored(pass->store, pass->stored = stored_at(pass->store, index), pass->room);
    pass->found = false;
    look_up_successors(pass, step(pass->source, pass, pass->out, pass->hits, pass->counts));
    if (pass->found) add_shared(pass->reaches, index);
    pass->changed |= pass->found;
  }
  return DONE;
}
