; initial states OneSits 1
(set-logic ALL)
(set-info :status unsat)
(declare-sort |sort Guest| 0)
(declare-fun s.Guest.sits (|sort Guest|) Bool)
(declare-fun |s.hall.holder:form| () Bool)
(assert
 (let (($x147 (forall ((x3_0 |sort Guest|) )(let (($x106 (s.Guest.sits x3_0)))
 (not $x106)))
 ))
 (let (($x9 (not |s.hall.holder:form|)))
 (and $x9 $x147))))
(assert
 (let (($x127 (forall ((x5_0 |sort Guest|) )(forall ((x4_0 |sort Guest|) )(let (($x6 (= x5_0 x4_0)))
(let (($x106 (s.Guest.sits x4_0)))
(let (($x45 (and (s.Guest.sits x5_0) $x106)))
(=> $x45 $x6)))))
)
))
(not $x127)))
(check-sat)
; written by modelcheck: f9242f5f99524e8b1502ce368e42921054ce7ef56c12d61df1980caf63ec4fdb
