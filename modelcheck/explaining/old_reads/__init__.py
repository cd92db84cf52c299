"""Shows the warning `read-below-write` where it explains a symptom.

Most reads below a write mean the old value, and their text does not tell. So the resolver only
lists them (`File.old_reads`). If a check then has a symptom, `new_values.py` builds a variant of
its model in which such a line reads the new value, and `symptoms.py` searches that variant. The
warning appears only if the symptom is gone there.
"""
