; leave SitterHolds 1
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
 (let (($x34 (forall ((x5_0 |sort Guest|) )(let (($x106 (s.Guest.sits x5_0)))
(let (($x105 (and (not (= x5_0 |x!s step leave!0|)) $x106)))
(not $x105))))
))
(not $x34)))
(check-sat)
; written by modelcheck: b7819a613960ca57319d708bf5f32d7924b93f4ff58ac9dd0a6b56665dc2e8ff
