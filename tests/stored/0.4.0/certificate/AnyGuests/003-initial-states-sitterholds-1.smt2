; initial states SitterHolds 1
(set-logic ALL)
(set-info :status unsat)
(declare-sort |sort Guest| 0)
(declare-fun s.Guest.sits (|sort Guest|) Bool)
(declare-fun |s.hall.holder:form| () Bool)
(declare-fun s.hall.holder.item () |sort Guest|)
(assert
 (let (($x147 (forall ((x3_0 |sort Guest|) )(let (($x106 (s.Guest.sits x3_0)))
 (not $x106)))
 ))
 (let (($x9 (not |s.hall.holder:form|)))
 (and $x9 $x147))))
(assert
 (let (($x120 (forall ((x5_0 |sort Guest|) )(let (($x28 (and |s.hall.holder:form| (=> |s.hall.holder:form| (= s.hall.holder.item x5_0)))))
(let (($x106 (s.Guest.sits x5_0)))
(=> $x106 $x28))))
))
(not $x120)))
(check-sat)
; written by modelcheck: 1552907dd5b85feadb417593e4d1e23dae623b43cfff2d34c33601562289e110
