/* Random walks.  A run depends only on the seed and the run's number, not on the thread.

   Random numbers come from SplitMix64 (Steele, Lea and Flood 2014).  A run draws one for each
   choice in its initial state, and draws again if `init` rejects the result.  It then draws one for
   each successor of each state.  The n-th successor replaces the chosen one with probability 1/n
   (reservoir sampling), so the choice is uniform and needs no list of successors. */
#include "kernel.h"

/* The stages of a run.  `walk` may return between any two, and resumes from there. */
enum {
  BEFORE,  /* the run has not begun */
  CHECKED, /* the properties of the current state have been checked */
  STEPPED, /* a successor has been chosen */
};

/* The state of one thread, which performs a range of runs. */
typedef struct {
  u64 stop; /* asks the thread to return soon */
  u64 seed;
  u64 random; /* the state of the generator */
  u64 run;    /* the number of the current run */
  u64 last;   /* the thread ends before the run with this number */
  u64 step;   /* the number of steps in the current run so far */
  u64 stage;
  u64 most_steps;     /* the limit on the length of a run */
  u64 last_steps;     /* the limit for run `last - 1` */
  u64 *source;        /* the current state */
  u64 *chosen, *free; /* the chosen successor, and a buffer for the next one */
  u64 count;          /* the number of successors so far */
  u64 position;       /* the position of the chosen one among them */
  u64 scanning;       /* true if `emit` only compares successors with `source` */
  u64 changed;        /* true if that found one that differs */
  u8 *hits;
  u8 *known; /* 255 for each event that need not be reported to Python */
  u64 *counts;
  u64 *spare_counts; /* receives the counts while scanning, so that no step counts twice */
  u64 *log;          /* if not null, receives the position and the state after each step */
  u64 steps, runs, longest, lost; /* statistics; a lost run found no initial state */
  Initial *initial;
  u64 tries;        /* after this many rejected candidates, a run takes one from `starts` */
  u64 *starts;      /* the numbers of the candidates that are initial states */
  i64 starts_count; /* -1 until Python has made that list */
} Walk;

static const u64 GAMMA = 0x9E3779B97F4A7C15;

static INLINE u64 mix(u64 z) {
  z = (z ^ z >> 30) * 0xBF58476D1CE4E5B9;
  z = (z ^ z >> 27) * 0x94D049BB133111EB;
  return z ^ z >> 31;
}

/* Draws a number from 0 .. n - 1. */
static INLINE u64 random_below(Walk *w, u64 n) {
  ASSERT(n > 0);
  w->random += GAMMA;
  return scale(mix(w->random), n);
}

/* Offers the successor at `out` to the sample, and returns where the model builds the next one.  If
   the successor is chosen, the two buffers swap roles, so no state is copied. */
extern INLINE u64 *emit(Walk *w, u64 *out) {
  if (w->scanning) {
    w->changed |= !equal(out, w->source, WORDS);
    return out;
  }
  u64 seen = w->count;
  w->count = seen + 1;
  u64 position = w->position;
  u64 *before = w->chosen;
  ASSERT(out != before && out != w->source);
  bool taken = random_below(w, seen + 1) == 0;
  w->position = taken ? seen : position;
  w->chosen = taken ? out : before;
  return taken ? before : out;
}

/* --- Initial states --- */

/* Makes the candidate with this number the current state. */
void combine(Walk *w, u64 number) {
  copy(w->source, w->initial->base, WORDS);
  u64 i = w->initial->count;
  while (i > 0) {
    i--;
    const Choice *choice = w->initial->choices[i];
    choose(w->source, choice, number % choice->count);
    number /= choice->count;
  }
}

/* Tries `count` candidates from number `first` on.  Writes the numbers of those that are initial
   states to `out`, and returns how many there are. */
u64 starts(Walk *w, u64 first, u64 count, u64 *out) {
  u64 found = 0;
  for (u64 number = first; number < first + count; number++) {
    combine(w, number);
    if (accept(w->source, w->hits)) {
      out[found] = number;
      found++;
    }
  }
  return found;
}

/* Seeds the generator for the current run, and draws its initial state.  Returns DONE, EVENT, or
   NEED_STARTS if all tries were rejected and `starts` is missing or empty. */
static u64 draw_initial_state(Walk *w) {
  const Initial *all = w->initial;
  w->random = mix(mix(w->seed + GAMMA) + (w->run + 1) * GAMMA);
  w->step = 0;
  for (u64 tried = 0; tried < w->tries; tried++) {
    copy(w->source, all->base, WORDS);
    for (u64 i = 0; i < all->count; i++) {
      choose(w->source, all->choices[i], random_below(w, all->choices[i]->count));
    }
    if (accept(w->source, w->hits)) return DONE;
    if (has_new_event(w->hits, w->known)) return EVENT;
  }
  if (w->starts_count <= 0) return NEED_STARTS;
  combine(w, w->starts[random_below(w, w->starts_count)]);
  accept(w->source, w->hits); /* known to succeed, but it also solves the equations of `init` */
  return DONE;
}

/* --- Runs --- */

/* Logs the current state and checks its properties. */
static void check_state(Walk *w) {
  if (w->log) {
    u64 *entry = w->log + w->step * (WORDS + 1);
    entry[0] = w->position;
    copy(entry + 1, w->source, WORDS);
  }
  check_properties(w->source, w->hits);
  w->stage = CHECKED;
}

/* Chooses a successor of the current state.  Returns false if the run has reached its length limit
   or left the constraint. */
static bool choose_step(Walk *w) {
  if (w->step >= (w->run + 1 == w->last ? w->last_steps : w->most_steps)) return false;
  if (HAS_CONSTRAINT && !inside(w->source)) return false;
  w->count = 0;
  w->free = step(w->source, w, w->free, w->hits, w->counts);
  w->stage = STEPPED;
  return true;
}

/* Moves to the chosen successor.  Returns false if no step can change the state. */
static bool take_step(Walk *w) {
  ASSERT(w->stage == STEPPED);
  u64 *source = w->source;
  if (!w->count) return false;
  /* Only after a self-loop is it worth finding out whether all steps are self-loops. */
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
  check_state(w);
  return true;
}

/* Performs the runs from `run` to `last - 1`.  Returns DONE, STOPPED, EVENT or NEED_STARTS. */
u64 walk(Walk *w) {
  while (w->run < w->last) {
    if (w->stage != STEPPED && LOAD(&w->stop, RELAXED)) return STOPPED;
    if (w->stage == BEFORE) {
      u64 status = draw_initial_state(w);
      if (status == DONE) {
        check_state(w);
      } else if (status == EVENT || w->starts_count < 0) {
        return status;
      } else {
        w->lost++;
        w->run++;
      }
    } else {
      bool continues = w->stage == CHECKED ? choose_step(w) : take_step(w);
      if (!continues) {
        if (w->step > w->longest) w->longest = w->step;
        w->runs++;
        w->run++;
        w->stage = BEFORE;
      }
    }
    if (has_new_event(w->hits, w->known)) return EVENT;
  }
  return DONE;
}
