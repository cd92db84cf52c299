"""Plans and runs overlapping calls, and explains the races that they show.

`drive/pausing` defines contacts, routes and stops.

phase    one stop of an overlap, with the other calls that are made at it. There are at most two
plan     an overlap with the calls that lead to its state. To *race* a plan is to run it once
         without a stop, to learn the contacts, and then once for each contact
goal     a key that similar plans share, so that only the first of them has to be raced

Begin with `racer.py`. A `Racer` races plans, and has an `Oracle` make and check each run. Three
kinds of test choose the plans, each with its own oracle:

    runs are checked against   plans                  oracle
    a model                    plans.py, tester.py    tester.py
    the code's serial runs     serial.py              comparison.py
    a clean run                redelivery/search.py   redelivery/oracle.py

`untested.py` has the caveats of a pass. `timeline.py` and `races/report.py` explain a failure.
"""
