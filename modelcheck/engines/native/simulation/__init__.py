"""Random simulation: runs a model at random, and shrinks the traces of violations.

Start at `simulate.py`. A `Walker` makes the runs of one thread, and `verdicts.py` turns the events
that they meet into results, with traces that `shrink.py` makes small.

    series  a block of consecutive runs, which one walker executes
    leg     one of the runs that lead to an event. There can be several, because a run may start in
            a rare state of an earlier run of its series
    label   the number of a step's action, followed by the words of its arguments
    path    packed states, with the labels of the steps between them
    lasso   a path (the stem) followed by a loop
"""
