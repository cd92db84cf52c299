/* A Raft election; see vote_reset.model.  -DMAX=1..3 -DBUG=0|1 */
#define NONE 3
#define FOLLOWER 0
#define CANDIDATE 1
#define LEADER 2

/* A set of messages has a bit for each sender, other node and term. */
#define MAIL(from, to, t) (1 << ((t - 1) * 6 + from * 2 + (to + 2 - from) % 3))
#define TO_OTHERS(from, t) (3 << ((t - 1) * 6 + from * 2))
#define TWO(s) ((s) & ((s) - 1))

/* Spin packs bit fields, but gives each element of an array at least a byte. */
#define NODE(n) \
  unsigned term##n : 2; unsigned voted##n : 2 = NONE; unsigned role##n : 2; \
  unsigned leader##n : 2 = NONE; unsigned votes##n : 3; bit up##n = 1
NODE(0); NODE(1); NODE(2);
unsigned asks : 18;
unsigned grants : 18;
unsigned beats : 18;
unsigned wins : 9;     /* a bit for each term and node */
bit crashed;

#define FOLLOW(n, t, l) term##n = t; role##n = FOLLOWER; leader##n = l; votes##n = 0

#define OWN_STEPS(n) \
  :: d_step { up##n && role##n == FOLLOWER && leader##n != NONE -> \
       leader##n = NONE; voted##n = (BUG -> NONE : voted##n) } \
  :: d_step { up##n && role##n != LEADER && leader##n == NONE && term##n < MAX -> \
       term##n++; role##n = CANDIDATE; voted##n = n; votes##n = 1 << n; \
       asks = asks | TO_OTHERS(n, term##n) } \
  :: d_step { up##n && role##n == LEADER -> beats = beats | TO_OTHERS(n, term##n) } \
  :: d_step { up##n && !crashed -> crashed = 1; up##n = 0; FOLLOW(n, term##n, NONE) } \
  :: d_step { !up##n -> up##n = 1 }

/* A step that loses a message, and the start of one that delivers it. */
#define LOSE(set, m) :: d_step { set & m -> set = set & ~m }
#define TAKE(set, m, n) (set & m) && up##n -> set = set & ~m

/* Spares Spin the guards of many steps. One of them is enabled, so no further state is stored. */
#define IF_ANY(guard, steps) :: atomic { guard -> if steps fi }

#define VOTE(from, n, t) \
  :: d_step { TAKE(asks, MAIL(from, n, t), n); \
       if \
       :: t > term##n -> FOLLOW(n, t, NONE); voted##n = from; grants = grants | MAIL(n, from, t) \
       :: t == term##n && leader##n == NONE && (voted##n == NONE || voted##n == from) -> \
            voted##n = from; grants = grants | MAIL(n, from, t) \
       :: else \
       fi } \
  LOSE(asks, MAIL(from, n, t))

#define TALLY(from, n, t) \
  :: d_step { TAKE(grants, MAIL(from, n, t), n); \
       if \
       :: role##n == CANDIDATE && t == term##n ->  /* with its own vote, this is a majority */ \
            votes##n = votes##n | 1 << from; role##n = LEADER; leader##n = n; \
            wins = wins | 1 << ((t - 1) * 3 + n); \
            assert(!TWO(wins >> ((t - 1) * 3) & 7)) \
       :: else \
       fi } \
  LOSE(grants, MAIL(from, n, t))

#define HEAR(from, n, t) \
  :: d_step { TAKE(beats, MAIL(from, n, t), n); \
       if \
       :: t >= term##n -> \
            voted##n = (t > term##n || BUG && leader##n != from -> NONE : voted##n); \
            FOLLOW(n, t, from) \
       :: else \
       fi } \
  LOSE(beats, MAIL(from, n, t))

#define EACH(set, STEP, t) IF_ANY(set >> (t - 1) * 6 & 63, \
  STEP(0, 1, t) STEP(0, 2, t) STEP(1, 0, t) STEP(1, 2, t) STEP(2, 0, t) STEP(2, 1, t))
#define IN_TERM(t) EACH(asks, VOTE, t) EACH(grants, TALLY, t) EACH(beats, HEAR, t)

active proctype Steps() {
end:
  do
  OWN_STEPS(0) OWN_STEPS(1) OWN_STEPS(2)
  IN_TERM(1)
#if MAX > 1
  IN_TERM(2)
#endif
#if MAX > 2
  IN_TERM(3)
#endif
  od
}
