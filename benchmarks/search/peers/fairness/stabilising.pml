/* Dijkstra's self-stabilising token ring, as stabilising.model.  The corruptions end by setting
   `calm`, which the property assumes.  N <= 8. */
byte value[N];
bool calm;

#define TOKEN(m) (m < N && value[m % N] != value[(m + N - 1) % N])
#define TOKENS ((value[0] == value[N - 1]) + TOKEN(1) + TOKEN(2) + TOKEN(3) + TOKEN(4) + TOKEN(5) + TOKEN(6) + TOKEN(7))
#define CORRUPT(m) :: d_step { m < N -> value[m % N] = (value[m % N] + 1) % N }

active [N] proctype machine() {
  do
  :: d_step { _pid == 0 && value[0] == value[N - 1] -> value[0] = (value[0] + 1) % N }
  :: d_step { _pid > 0 && value[_pid] != value[(_pid + N - 1) % N] -> value[_pid] = value[_pid - 1] }
  od
}

active proctype faults() {
  do
  CORRUPT(0) CORRUPT(1) CORRUPT(2) CORRUPT(3) CORRUPT(4) CORRUPT(5) CORRUPT(6) CORRUPT(7)
  :: d_step { calm = true }; break
  od
}

ltl one_token { (<> calm) -> <> [] (TOKENS == 1) }
