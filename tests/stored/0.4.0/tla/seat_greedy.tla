---------------------------------------- MODULE seat_greedy ----------------------------------------
\* Guests claim one seat. A crash makes a guest forget that it sits.
\*
\* The check `greedy` of Seat, exported by modelcheck. Settings: Guest = 3, without is_free.
\*
\* Without the test, two guests sit down.
\*
\* Result of modelcheck: OneSits fails after 2 steps and SitterHolds fails after 2 steps. TLC stops
\* at its first violation. The search did not visit every state, so there are no counts to compare.
\*
\* Left out, so TLC does not check:
\* - Taken (`reachable` needs a run of its own: see the configuration)
\* - conflicting writes within one action
\* - bounds of values that are not stored, such as arguments
\* - undefined values at which TLC does not stop
\*
\* A guard is written `(...) = TRUE` where TLC would otherwise branch at a disjunction.

EXTENDS Integers, Sequences, FiniteSets, Bags, TLC

----------------------------------------------------------------------------------------------------

CONSTANTS None, g1, g2, g3

VARIABLES
  hall_holder,
  Guest_sits

Guest == {g1, g2, g3}

vars == <<hall_holder, Guest_sits>>

TypeOK ==
  /\ hall_holder \in {None} \cup Guest
  /\ Guest_sits \in [Guest -> BOOLEAN]

----------------------------------------------------------------------------------------------------

Init ==
  /\ hall_holder = None
  /\ Guest_sits = [g \in Guest |-> FALSE]

Claim(g) ==
  /\ hall_holder' = g
  /\ Guest_sits' = [Guest_sits EXCEPT ![g] = TRUE]

Leave(g) ==
  /\ hall_holder = g
  /\ hall_holder' = None
  /\ Guest_sits' = [Guest_sits EXCEPT ![g] = FALSE]

Crash(g) ==
  /\ Guest_sits' = [Guest_sits EXCEPT ![g] = FALSE]
  /\ UNCHANGED hall_holder

----------------------------------------------------------------------------------------------------

ProtocolStep ==
  \/ \E g \in Guest : Claim(g)
  \/ \E g \in Guest : Leave(g)

FaultStep == \E g \in Guest : Crash(g)

Next ==
  \/ ProtocolStep
  \/ FaultStep

Spec ==
  /\ Init
  /\ [][Next]_vars

----------------------------------------------------------------------------------------------------

OneSits == \A a \in Guest, b \in Guest : (Guest_sits[a] /\ Guest_sits[b]) => a = b

SitterHolds == \A g \in Guest : Guest_sits[g] => hall_holder = g

Taken == hall_holder # None

Never_Taken == ~Taken

\* This replaces TLC's test for deadlock. Faults and stuttering steps are no progress,
\* and a run may end where `stops when` holds or a `limit` stops a step that is progress.
NoDeadlock == ENABLED <<ProtocolStep>>_vars

====================================================================================================

\* written by modelcheck: 3f220ac8d8d0804e17377071e7d9b75686ec19650cf1566175dd61af5050589a
