; claim OneSits 1
(set-logic ALL)
(set-info :status unsat)
(declare-sort |sort Guest| 0)
(declare-fun s.Guest.sits (|sort Guest|) Bool)
(declare-fun s.hall.holder.item () |sort Guest|)
(declare-fun |s.hall.holder:form| () Bool)
(declare-fun |x!s step claim!0| () |sort Guest|)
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
 (not |s.hall.holder:form|))
(assert
 (let (($x87 (forall ((x6_0 |sort Guest|) )(forall ((x5_0 |sort Guest|) )(let (($x6 (= x6_0 x5_0)))
(let (($x93 (and (or (= x6_0 |x!s step claim!0|) (s.Guest.sits x6_0)) (or (= x5_0 |x!s step claim!0|) (s.Guest.sits x5_0)))))
(=> $x93 $x6))))
)
))
(not $x87)))
(check-sat)
; written by modelcheck: 39102daea8beb9d8d5ba4a39b6e83c65ae8e5b725604ff82078917e9a3f66f9a
