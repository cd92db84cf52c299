/* Leader election on a lease; see early_release.model.  -DMAX=1..4 -DBUG=0|1 */
#define LEASE 3
#define DEADLINE 2
#define NONE 3

/* Each pod has a set of updates from it, and a set of answers to it. */
#define UPDATE(v, releases) (1 << (v * 2 + releases))
#define ANSWER(v) (1 << (v - 1))
#define LESS(x) x = (x > 0 -> x - 1 : 0)

/* Spin packs bit fields, but gives each element of an array at least a byte. */
#define POD(p) \
  unsigned seen_holder##p : 2 = NONE; unsigned seen_version##p : 3; unsigned patience##p : 2; \
  unsigned request##p : 2; unsigned tenure##p : 2; bit working##p; bit cancelled##p; \
  unsigned updates##p : 10; unsigned answers##p : 4
POD(0); POD(1); POD(2);
unsigned holder : 2 = NONE;
unsigned version : 3;

#define OWN_STEPS(p) \
  :: d_step { request##p == 0 && seen_version##p != version -> \
       seen_holder##p = holder; seen_version##p = version; patience##p = LEASE } \
  :: d_step { request##p == 0 && (!cancelled##p || working##p) \
       && (seen_holder##p == NONE || seen_holder##p == p || patience##p == 0) -> \
       request##p = DEADLINE; updates##p = updates##p | UPDATE(seen_version##p, 0) } \
  :: d_step { !(cancelled0 || cancelled1 || cancelled2) -> cancelled##p = 1 } \
  :: d_step { cancelled##p && working##p -> working##p = 0 } \
  :: d_step { cancelled##p && seen_holder##p == p && (BUG || !working##p) -> \
       updates##p = updates##p | UPDATE(seen_version##p, 1) }

#define LOSE(set, m) :: d_step { set & m -> set = set & ~m }

/* Spares Spin the guards of many steps. One of them is enabled, so no further state is stored. */
#define IF_ANY(guard, steps) :: atomic { guard -> if steps fi }

#define APPLY(p, v, releases) \
  :: d_step { (updates##p & UPDATE(v, releases)) && version < MAX -> \
       updates##p = updates##p & ~UPDATE(v, releases); \
       if \
       :: v == version -> \
            version++; holder = (releases -> NONE : p); \
            answers##p = answers##p | (!releases && request##p > 0 -> ANSWER(version) : 0) \
       :: else \
       fi } \
  LOSE(updates##p, UPDATE(v, releases))

#define SUCCEED(p, v) \
  :: d_step { answers##p & ANSWER(v) -> \
       answers##p = answers##p & ~ANSWER(v); \
       if \
       :: request##p > 0 && v == seen_version##p + 1 -> \
            seen_holder##p = p; seen_version##p = v; tenure##p = request##p; request##p = 0; \
            working##p = working##p || !cancelled##p; \
            assert(working0 + working1 + working2 <= 1) \
       :: else \
       fi } \
  LOSE(answers##p, ANSWER(v))

/* Nobody holds version 0, so nobody releases it. */
#define MESSAGES(p) \
  IF_ANY(updates##p & 15, APPLY(p, 0, 0) APPLY(p, 1, 0) APPLY(p, 1, 1)) \
  IF_ANY(updates##p >> 4, APPLY(p, 2, 0) APPLY(p, 2, 1) APPLY(p, 3, 0) APPLY(p, 3, 1) \
    APPLY(p, 4, 0) APPLY(p, 4, 1)) \
  IF_ANY(answers##p, SUCCEED(p, 1) SUCCEED(p, 2) SUCCEED(p, 3) SUCCEED(p, 4))

#define MAY_TICK(p) (request##p != 1 || answers##p == 0)
#define TICK(p) \
  working##p = working##p && tenure##p > 1; LESS(patience##p); LESS(request##p); LESS(tenure##p)

active proctype Steps() {
end:
  do
  OWN_STEPS(0) OWN_STEPS(1) OWN_STEPS(2)
  :: d_step { MAY_TICK(0) && MAY_TICK(1) && MAY_TICK(2) -> TICK(0); TICK(1); TICK(2) }
  MESSAGES(0) MESSAGES(1) MESSAGES(2)
  od
}
