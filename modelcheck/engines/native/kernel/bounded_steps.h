/* Calls the code of a model whose messages are separated (core/analysis/bounded/messages.py).

   A state is given as its core, which has only the words that `core_at` names, and masks. */
#pragma once
#include "masks.h"
#include "vectors.h"

/* `SetRole` in messages.py. */
enum { OFFERED, UPPER, LOWER, NEEDS, TAKES, SENDS };

/* What is known of an action.  The first three are also reasons to leave it out. */
enum { IS_FINITE = 1, IS_PLAIN_LOSS = 2, IS_UNFAIR = 4, IS_STRONG = 8, COUNTS_STUTTERING = 16 };

/* The work of each operation, in the word steps of core/results/word_steps.py. */
enum { WORK_OF_LISTING = 60, WORK_OF_NODE = 30, WORK_OF_EDGE = 4 };

/* Gives a number to the element for which this bit of a state stands, or cancels the call. */
typedef void (*NumberElement)(u64 bit);

/* One choice of a liveness line.  A violation is a fair run in which it stays pending, and whose
   loop meets the conditions.  Each field but the first has the numbers of predicates. */
struct claim {
  u64 is_pending_at_first;
  u64 begins, stays;
  u64 everywhere, somewhere, end; /* two lists in `conditions` */
};

typedef struct {
  Host *host;
  NumberElement number_element;
  u64 *work_area; /* `struct work_area` in bounded.c */

  /* The model. */
  u64 core_words, *core_at, *core_bits;
  u64 beyond_word, beyond_bit; /* the place of `beyond` in a core */
  u64 ghost_count, *ghosts;    /* triples of cores, as in `GhostBits.masks` */
  u64 output_words, *output_at, *output_bits;
  u64 *traits, key_words, first_limit, first_error, end_of_errors;
  u64 guards_test, goals_test; /* whether they read messages */
  Group *group;
  u64 renamings;
  u8 *names;

  /* The elements. */
  u64 mask_words;
  u64 *output_of_bit; /* 0, or the role times 2^32, plus the element */
  u64 *bit_of_input;  /* three for each element, by role */
  u16 *renamed;
  u64 tested[MOST_MASK_WORDS];    /* by a guard or a goal */
  u64 lossy[MOST_MASK_WORDS];     /* lower bounds leave these out within the limits */
  u64 untracked[MOST_MASK_WORDS]; /* and these beyond them */

  /* The claims.  A set of them is one word. */
  u64 claim_count, predicates, *conditions;
  struct claim *claims;
  u64 *renamed_claims; /* for each claim, its number after each renaming */
  u64 open;            /* the others are never pending */
  u64 waits_can_begin; /* if not, a state without a pending claim is left out */

  /* The current state, and what the model's code reports. */
  u64 *state, *after, *counts, *visible;
  u8 *hits;
  u64 action, instance, skipped, names_instances;
  struct table *instances; /* of fairness: the action, and the arguments */
  struct vector *listed;
  void *listed_for; /* a caller may claim the listed steps, until the next ones */
  u64 is_goal_undefined;

  u64 work, step_work, most_work;
} Bounded;

/* A listed step.  `words` has the core after it, and then a mask for each of the three outputs. */
struct step {
  u32 instance; /* NO_NODE if it has none, or if instances are not named */
  u16 traits;
  bool keeps_core, is_visible; /* the latter if it changes more of the core than ghosts */
  u64 words[];
};

static INLINE u64 step_words(const Bounded *b) {
  return 1 + b->core_words + 3 * b->mask_words;
}

static INLINE u64 *output(const Bounded *b, const struct step *step, u64 role) {
  return (u64 *)step->words + b->core_words + (role - NEEDS) * b->mask_words;
}

#define EACH_STEP(step, b)                                                \
  for (const struct step *step = (const struct step *)(b)->listed->words; \
       (const u64 *)step < (b)->listed->words + (b)->listed->size;        \
       step = (const struct step *)((const u64 *)step + step_words(b)))

#define EACH_WORD(w, b) for (u64 w = 0; w < (b)->mask_words; w++)

static INLINE bool is_beyond(const Bounded *b, const u64 *core) {
  return core[b->beyond_word] >> b->beyond_bit & 1;
}

static INLINE void read_core(const Bounded *b, const u64 *state, u64 *core) {
  for (u64 i = 0; i < b->core_words; i++) {
    core[i] = state[b->core_at[i]] & b->core_bits[i];
  }
}

static INLINE void write_core(const Bounded *b, const u64 *core, u64 *state) {
  zero(state, WORDS + 1);
  for (u64 i = 0; i < b->core_words; i++) {
    state[b->core_at[i]] = core[i];
  }
}

static void write_input(const Bounded *b, u64 role, const u64 *mask, u64 *state) {
  EACH_WORD(w, b) {
    for (u64 left = mask[w] & (role == OFFERED ? ~0ull : b->tested[w]); left; left &= left - 1) {
      flip(state, b->bit_of_input[3 * (64 * w + lowest_bit(left)) + role]);
    }
  }
}

/* --- Called by the model --- */

extern INLINE u64 may_take(Bounded *b, u64 action) {
  return !(b->traits[action] & b->skipped);
}

extern INLINE void limited(Bounded *b, u64 action) {
}

extern INLINE void acting(Bounded *b, u64 action, u64 argument) {
  b->action = action;
  b->instance = NO_NODE;
}

void fair(Bounded *b, u64 action, u64 is_strong, const u64 *arguments, u64 words) {
  if (!b->names_instances || action == FINITE_FAULT) return;
  u64 key[1 + b->key_words];
  zero(key, 1 + b->key_words);
  key[0] = action;
  copy_words(key + 1, arguments, words);
  b->instance = add(b->host, b->instances, key);
}

NOINLINE u64 *emit(Bounded *b, u64 *after) {
  struct step *step = push(b->host, b->listed, step_words(b));
  *step = (struct step){.instance = b->instance, .traits = b->traits[b->action]};
  read_core(b, after, step->words);
  u64 changed = 0, seen = 0;
  for (u64 i = 0; i < b->core_words; i++) {
    u64 differing = (step->words[i] ^ b->state[b->core_at[i]]) & b->core_bits[i];
    changed |= differing;
    seen |= differing & b->visible[i];
  }
  step->keeps_core = !changed;
  step->is_visible = seen;
  zero(output(b, step, NEEDS), 3 * b->mask_words);
  for (u64 i = 0; i < b->output_words; i++) {
    for (u64 left = after[b->output_at[i]] & b->output_bits[i]; left; left &= left - 1) {
      u64 bit = 64 * b->output_at[i] + lowest_bit(left);
      if (!b->output_of_bit[bit]) {
        b->number_element(bit);
        b->host->poll();
      }
      flip(output(b, step, b->output_of_bit[bit] >> 32), (u32)b->output_of_bit[bit]);
    }
  }
  EACH_WORD(w, b) { /* what a step both removes and adds stays in the set */
    output(b, step, TAKES)[w] &= ~output(b, step, SENDS)[w];
  }
  b->work += b->step_work;
  return after;
}

/* --- Calling the model --- */

static void note_ghosts(Bounded *b, const u64 *core) {
  u64 words = b->core_words;
  __builtin_memset(b->visible, -1, 8 * words);
  for (const u64 *tag = b->ghosts; tag < b->ghosts + 3 * words * b->ghost_count; tag += 3 * words) {
    bool applies = true;
    for (u64 i = 0; i < words; i++) {
      applies &= (core[i] & tag[i]) == tag[words + i];
    }
    for (u64 i = 0; i < words && applies; i++) {
      b->visible[i] &= ~tag[2 * words + i];
    }
  }
}

/* Lists the steps that are possible between two bounds, or with the bounds swapped, those that are
   certain if what they need is there.  Returns true if a limit or a runtime error has stopped one.

   The actions with one of the traits `skipped` are left out.  A caller that leaves out the finite
   faults is looking for cycles, so the steps get their fairness instances. */
static NOINLINE bool list_steps(Bounded *b, const u64 *core, const u64 *offered, const u64 *upper,
                                const u64 *lower, u64 skipped) {
  b->host->poll();
  write_core(b, core, b->state);
  write_input(b, OFFERED, offered, b->state);
  write_input(b, UPPER, upper, b->state);
  write_input(b, LOWER, lower, b->state);
  note_ghosts(b, core);
  b->skipped = skipped;
  b->names_instances = skipped & IS_FINITE;
  b->listed->size = 0;
  b->listed_for = 0;
  zero(b->counts, ACTIONS);
  __builtin_memset(b->hits + b->first_error, 0, b->end_of_errors - b->first_error);
  step(b->state, b, b->after, b->hits, b->counts);
  b->work += WORK_OF_LISTING + 4 * b->step_work;
  u64 is_stopped = b->first_limit < ACTIONS && b->counts[b->first_limit];
  for (u64 event = b->first_error; event < b->end_of_errors; event++) {
    is_stopped |= b->hits[event];
  }
  return is_stopped;
}

/* Writes for each predicate whether it may be true between two bounds. */
static void list_truths(Bounded *b, const u64 *core, const u64 *upper, const u64 *lower,
                        u8 *truths) {
  u64 state[WORDS + 1];
  write_core(b, core, state);
  if (b->goals_test) {
    write_input(b, UPPER, upper, state);
    write_input(b, LOWER, lower, state);
  }
  evaluate_predicates(state, truths);
  for (u64 i = 0; i < b->predicates; i++) {
    b->is_goal_undefined |= truths[i] == IS_UNDEFINED;
    truths[i] = truths[i] != IS_FALSE;
  }
  b->work += b->predicates + WORDS / 4;
}

/* Writes the bound on the messages after a step, given an upper or a lower one before it. */
static INLINE void bound_after(const Bounded *b, const struct step *step, const u64 *bound,
                               u64 *out) {
  EACH_WORD(w, b) {
    u64 before = bound[w] | output(b, step, NEEDS)[w];
    out[w] = (before & ~output(b, step, TAKES)[w]) | output(b, step, SENDS)[w];
  }
}

/* Returns whether a step counts for fairness in some state between two bounds, or with the bounds
   swapped, in all of them that have what it needs. */
static bool counts_for_fairness(const Bounded *b, const struct step *step, const u64 *upper,
                                const u64 *lower) {
  u64 words = b->mask_words;
  const u64 *takes = output(b, step, TAKES);
  return step->instance != NO_NODE &&
         (step->is_visible || step->traits & COUNTS_STUTTERING || meet(takes, upper, words) ||
          meet(takes, output(b, step, NEEDS), words) ||
          !includes(lower, output(b, step, SENDS), words));
}
