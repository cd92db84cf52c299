; leave OneSits 1
(set-logic ALL)
(set-info :status unsat)
(declare-sort |sort Guest| 0)
(declare-fun s.Guest.sits (|sort Guest|) Bool)
(declare-fun s.hall.holder.item () |sort Guest|)
(declare-fun |s.hall.holder:form| () Bool)
(declare-fun |x!s step leave!0| () |sort Guest|)
(assert
 (forall ((x5_0 |sort Guest|) )(forall ((x4_0 |sort Guest|) )(let (($x6 (= x5_0 x4_0)))
 (let (($x106 (s.Guest.sits x4_0)))
 (let (($x44 (s.Guest.sits x5_0)))
 (let (($x45 (and $x44 $x106)))
 (=> $x45 $x6))))))
 )
 )
(assert
 (forall ((x5_0 |sort Guest|) )(let (($x28 (and |s.hall.holder:form| (=> |s.hall.holder:form| (= s.hall.holder.item x5_0)))))
 (let (($x106 (s.Guest.sits x5_0)))
 (=> $x106 $x28))))
 )
(assert
 (and |s.hall.holder:form| (=> |s.hall.holder:form| (= s.hall.holder.item |x!s step leave!0|))))
(assert
 (let (($x77 (forall ((x7_0 |sort Guest|) )(forall ((x6_0 |sort Guest|) )(let (($x6 (= x7_0 x6_0)))
(let (($x84 (and (and (not (= x7_0 |x!s step leave!0|)) (s.Guest.sits x7_0)) (and (not (= x6_0 |x!s step leave!0|)) (s.Guest.sits x6_0)))))
(=> $x84 $x6))))
)
))
(not $x77)))
(check-sat)
; written by modelcheck: 3a4b0bf50a9c602992105a5f870200e92580823236a68d9444738b1177079541
