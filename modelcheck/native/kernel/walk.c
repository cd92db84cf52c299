/* Random walks.  A run depends on the seed and on its own number, not on the thread that walks it.

   Random numbers come from SplitMix64 (Steele, Lea and Flood 2014).  A run draws one for each choice
   of its initial state, again if `init` refuses that, and then one for each successor of each state.
   The n-th successor replaces the chosen one with probability 1/n (reservoir sampling), so the
   choice is uniform and needs no list. */
#include "kernel.h"

enum { BEFORE, CHECKED, STEPPED }; /* a run has not begun; its state is judged; a step is chosen */

typedef struct {
  u64 stop, seed, random;
  u64 run, last; /* the current run; the walker ends before `last` */
  u64 step, stage;
  u64 most_steps, last_steps;  /* of a run, and of run `last - 1` */
  u64 *source, *chosen, *free; /* the current state, and two places for successors */
  u64 count, position;         /* successors so far, and which of them is chosen */
  u64 scanning, changed;       /* only see whether any successor differs from its source */
  u8 *hits, *known;            /* `known` has 255 for events of which Python need not hear */
  u64 *counts, *spare_counts;
  u64 *log; /* if given, gets the position and the state after each step */
  u64 steps, runs, longest, lost; /* statistics; a lost run found no initial state */
  Initial *initial;
  u64 tries, *starts; /* after so many refused combinations, take one from this list */
  i64 starts_count;   /* -1 until Python has made the list */
} Walk;

static const u64 GAMMA = 0x9E3779B97F4A7C15;

static INLINE u64 mix(u64 z) {
  z = (z ^ z >> 30) * 0xBF58476D1CE4E5B9;
  z = (z ^ z >> 27) * 0x94D049BB133111EB;
  return z ^ z >> 31;
}

static INLINE u64 random_below(Walk *w, u64 n) { return scale(mix(w->random += GAMMA), n); }

extern INLINE u64 *emit(Walk *w, u64 *out) {
  if (w->scanning) {
    w->changed |= !equal(out, w->source, WORDS);
    return out;
  }
  u64 seen = w->count++, position = w->position, *before = w->chosen;
  bool taken = random_below(w, seen + 1) == 0;
  w->position = taken ? seen : position;
  w->chosen = taken ? out : before;
  return taken ? before : out;
}

/* --- initial states --- */

/* Makes the combination with this number the current state. */
void combine(Walk *w, u64 number) {
  copy(w->source, w->initial->base, WORDS);
  for (u64 i = w->initial->count; i--;) {
    const Choice *choice = w->initial->choices[i];
    choose(w->source, choice, number % choice->count);
    number /= choice->count;
  }
}

/* Lists the initial states among `count` combinations, and returns how many they are. */
u64 starts(Walk *w, u64 first, u64 count, u64 *out) {
  u64 found = 0;
  for (u64 number = first; number < first + count; number++) {
    combine(w, number);
    if (accept(w->source, w->hits)) out[found++] = number;
  }
  return found;
}

static u64 draw_initial_state(Walk *w) {
  const Initial *all = w->initial;
  w->random = mix(mix(w->seed + GAMMA) + (w->run + 1) * GAMMA);
  w->step = 0;
  for (u64 tried = 0; tried < w->tries; tried++) {
    copy(w->source, all->base, WORDS);
    for (u64 i = 0; i < all->count; i++)
      choose(w->source, all->choices[i], random_below(w, all->choices[i]->count));
    if (accept(w->source, w->hits)) return DONE;
    if (has_new_event(w->hits, w->known)) return EVENT;
  }
  if (w->starts_count <= 0) return NEED_STARTS;
  combine(w, w->starts[random_below(w, w->starts_count)]);
  accept(w->source, w->hits);
  return DONE;
}

/* --- runs --- */

static void judge_state(Walk *w) {
  if (w->log) {
    u64 *entry = w->log + w->step * (WORDS + 1);
    entry[0] = w->position;
    copy(entry + 1, w->source, WORDS);
  }
  check_properties(w->source, w->hits);
  w->stage = CHECKED;
}

/* This and the next return false if the run is over. */
static bool choose_step(Walk *w) {
  if (w->step >= (w->run + 1 == w->last ? w->last_steps : w->most_steps)) return false;
  if (HAS_CONSTRAINT && !inside(w->source)) return false;
  w->count = 0;
  w->free = step(w->source, w, w->free, w->hits, w->counts);
  w->stage = STEPPED;
  return true;
}

static bool take_step(Walk *w) {
  u64 *source = w->source;
  if (!w->count) return false;
  if (equal(source, w->chosen, WORDS)) {
    w->changed = false;
    w->scanning = true;
    step(source, w, w->free, w->hits, w->spare_counts);
    w->scanning = false;
    if (!w->changed) return false;
  }
  w->source = w->chosen;
  w->chosen = source;
  w->step++;
  w->steps++;
  judge_state(w);
  return true;
}

u64 walk(Walk *w) {
  while (w->run < w->last) {
    if (w->stage != STEPPED && LOAD(&w->stop, RELAXED)) return STOPPED;
    if (w->stage == BEFORE) {
      u64 status = draw_initial_state(w);
      if (status == DONE) judge_state(w);
      else if (status == EVENT || w->starts_count < 0) return status;
      else w->lost++, w->run++;
    } else if (!(w->stage == CHECKED ? choose_step(w) : take_step(w))) {
      if (w->step > w->longest) w->longest = w->step;
      w->runs++;
      w->run++;
      w->stage = BEFORE;
    }
    if (has_new_event(w->hits, w->known)) return EVENT;
  }
  return DONE;
}
