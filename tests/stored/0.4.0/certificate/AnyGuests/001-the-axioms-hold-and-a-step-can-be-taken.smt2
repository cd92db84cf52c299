; the axioms hold and a step can be taken
(set-logic ALL)
(set-info :status sat)
(declare-fun |s.Guest.sits[0]| () Bool)
(declare-fun |s.hall.holder:form| () Bool)
(assert
 true)
(assert
 (let (($x97 (not |s.Guest.sits[0]|)))
 (let (($x9 (not |s.hall.holder:form|)))
 (and $x9 $x97))))
(check-sat)
; written by modelcheck: 4250ed492b1de78885af581817cc50f9a6502e2e786cc26c51c0d440d5f35612
