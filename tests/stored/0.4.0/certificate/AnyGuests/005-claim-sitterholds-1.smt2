; claim SitterHolds 1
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
 (let (($x112 (forall ((x4_0 |sort Guest|) )(let (($x75 (= |x!s step claim!0| x4_0)))
(let (($x106 (s.Guest.sits x4_0)))
(let (($x128 (or (= x4_0 |x!s step claim!0|) $x106)))
(=> $x128 $x75)))))
))
(not $x112)))
(check-sat)
; written by modelcheck: 315ce63571ea3c9b26d722c3f5130714c489d03ceae0c2d1662c80b09a386cdd
