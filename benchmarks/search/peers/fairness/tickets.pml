/* A ticket lock whose numbers wrap around, with the states of tickets.model. */
#define IDLE 0
#define WORKING 1
#define WAITING 2
#define HOLDING 3
byte next_ticket, serving, stage[N], ticket[N];

active [N] proctype process() {
  do
  :: d_step { stage[_pid] == IDLE -> stage[_pid] = WORKING }
  :: d_step { stage[_pid] == WORKING ->
       stage[_pid] = WAITING; ticket[_pid] = next_ticket; next_ticket = (next_ticket + 1) % N }
  :: d_step { stage[_pid] == WAITING && ticket[_pid] == serving -> stage[_pid] = HOLDING }
  :: d_step { stage[_pid] == HOLDING ->
       stage[_pid] = IDLE; ticket[_pid] = 0; serving = (serving + 1) % N }
  od
}

ltl served { [] (stage[0] == WAITING -> <> (stage[0] == HOLDING)) }
