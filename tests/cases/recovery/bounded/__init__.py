"""Small designs for bounded liveness. All are model-written.

    hangs/      have a hang or a runtime error within the claim, so they must not pass
    live/       pass, each only with one of the rules
    undecided/  are live, but do not meet the conditions, so they must not fail
    vacuous/    begin no wait within the limits, or meet no assumption

Each of these has the check `c` and the goal `Ends`. The files beside this one are for `check`.
"""
