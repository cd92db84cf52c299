/* Failover of a primary; see stale_promotion.model.  -DMAX=1..2 -DWRITES=1..2 -DBUG=0|1 */
#define NONE 3

/* Timeline 0 has no primary, so there are six logs: 0 [], 1 [1], 2 [1,1], 3 [2], 4 [1,2], 5 [2,2].
   RANK orders them by their last entry and then by their length. */
#define LEN(l) (l == 0 -> 0 : (l == 1 || l == 3 -> 1 : 2))
#define RANK(l) (l == 5 -> 4 : l)
#define AT(l, i) (i == 1 -> (l == 3 || l == 5 -> 2 : 1) : (l == 2 -> 1 : 2))
#define APPENDED(l, t) (t == 1 -> l + 1 : (l == 0 -> 3 : (l == 1 -> 4 : 5)))

/* Each node has a set of WAL messages to it, and sets of flushes and statuses from it.
   A status in timeline t is about a log of an earlier timeline. */
#define WAL(t, l) (1 << ((t - 1) * 3 + l))
#define POSITION(t, i) (1 << ((t - 1) * 2 + i - 1))
#define STATUS(t, l) (1 << (t - 1 + l))

/* Spin packs bit fields, but gives each element of an array at least a byte.
   `report` is 0, or 1 + the log in the one status of the node that the operator holds. */
#define NODE(n) \
  unsigned timeline##n : 2; unsigned log##n : 3; bit primary##n; bit up##n = 1; \
  unsigned report##n : 2; unsigned wal##n : 9; unsigned flushes##n : 4; unsigned statuses##n : 4
NODE(0); NODE(1); NODE(2);
unsigned timeline : 2;
unsigned target : 2 = NONE;
unsigned committed : 4;
bit crashed;

#define KEEPS(n, t, i) \
  (!(committed & POSITION(t, i)) || timeline##n < t || LEN(log##n) >= i && AT(log##n, i) == t)
#define KEEPS_ALL(n) \
  (!primary##n || KEEPS(n, 1, 1) && KEEPS(n, 1, 2) && KEEPS(n, 2, 1) && KEEPS(n, 2, 2))
#define NO_LOST_COMMIT assert(KEEPS_ALL(0)); assert(KEEPS_ALL(1)); assert(KEEPS_ALL(2))

#define FORGET_REPORTS report0 = 0; report1 = 0; report2 = 0
#define MAJORITY ((report0 > 0) + (report1 > 0) + (report2 > 0) >= 2)

#define STREAM(n, p) :: d_step { primary##n -> wal##p = wal##p | WAL(timeline##n, log##n) }

/* A node that is down is no primary. */
#define OWN_STEPS(n, p, q) \
  :: d_step { up##n && timeline##n < timeline && target == NONE -> \
       timeline##n = timeline; primary##n = 0; \
       statuses##n = statuses##n | STATUS(timeline, log##n) } \
  :: d_step { report##n && target == NONE && up##n && report##n >= report##p \
       && report##n >= report##q && (BUG || MAJORITY) -> \
       target = n; FORGET_REPORTS; primary##n = 1; NO_LOST_COMMIT } \
  :: d_step { primary##n && LEN(log##n) < WRITES -> log##n = APPENDED(log##n, timeline##n) } \
  STREAM(n, p) STREAM(n, q) \
  :: d_step { up##n && !crashed -> crashed = 1; up##n = 0; primary##n = 0 } \
  :: d_step { !up##n -> up##n = 1 }

#define LOSE(set, m) :: d_step { set & m -> set = set & ~m }

/* Spares Spin the guards of many steps. One of them is enabled, so no further state is stored. */
#define IF_ANY(guard, steps) :: atomic { guard -> if steps fi }

#define COLLECT(n, t, l) \
  :: d_step { statuses##n & STATUS(t, l) -> \
       statuses##n = statuses##n & ~STATUS(t, l); \
       report##n = (t == timeline && target == NONE -> l + 1 : report##n) } \
  LOSE(statuses##n, STATUS(t, l))

#define REPLAY(n, t, l) \
  :: d_step { (wal##n & WAL(t, l)) && up##n -> \
       wal##n = wal##n & ~WAL(t, l); \
       if \
       :: t >= timeline##n && RANK(l) > RANK(log##n) -> \
            timeline##n = t; primary##n = 0; log##n = l; \
            flushes##n = flushes##n | POSITION(t, LEN(l)) \
       :: else \
       fi } \
  LOSE(wal##n, WAL(t, l))

#define ACKNOWLEDGE(n, from, t, i) \
  :: d_step { (flushes##from & POSITION(t, i)) && primary##n && timeline##n == t -> \
       flushes##from = flushes##from & ~POSITION(t, i); \
       committed = committed | (AT(log##n, i) == t -> POSITION(t, i) : 0); NO_LOST_COMMIT }
#define FLUSH(from, p, q, t, i) \
  ACKNOWLEDGE(p, from, t, i) ACKNOWLEDGE(q, from, t, i) LOSE(flushes##from, POSITION(t, i))

#define STEPS(n, p, q) \
  OWN_STEPS(n, p, q) \
  IF_ANY(statuses##n, COLLECT(n, 1, 0) COLLECT(n, 2, 0) COLLECT(n, 2, 1) COLLECT(n, 2, 2)) \
  IF_ANY(wal##n & 7, REPLAY(n, 1, 0) REPLAY(n, 1, 1) REPLAY(n, 1, 2)) \
  IF_ANY(wal##n >> 3, REPLAY(n, 2, 0) REPLAY(n, 2, 1) REPLAY(n, 2, 2) \
    REPLAY(n, 2, 3) REPLAY(n, 2, 4) REPLAY(n, 2, 5)) \
  IF_ANY(flushes##n, FLUSH(n, p, q, 1, 1) FLUSH(n, p, q, 1, 2) \
    FLUSH(n, p, q, 2, 1) FLUSH(n, p, q, 2, 2))

active proctype Steps() {
end:
  do
  :: d_step { timeline < MAX -> timeline++; target = NONE; FORGET_REPORTS }
  STEPS(0, 1, 2) STEPS(1, 0, 2) STEPS(2, 0, 1)
  od
}
