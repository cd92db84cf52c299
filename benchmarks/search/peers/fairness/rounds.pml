/* Workers that meet at a barrier after each round, as rounds.model.  N <= 8. */
byte done[N];
bool is_odd;

#define DONE(w) (w >= N || done[w % N] == 5)

active [N] proctype worker() {
  do
  :: d_step { done[_pid] < 5 -> done[_pid]++ }
  od
}

active proctype barrier() {
  byte w;
  do
  :: d_step { DONE(0) && DONE(1) && DONE(2) && DONE(3) && DONE(4) && DONE(5) && DONE(6) && DONE(7) ->
       is_odd = !is_odd; for (w : 0 .. N - 1) { done[w] = 0 }; w = 0 }
  od
}

ltl turns { [] <> is_odd }
