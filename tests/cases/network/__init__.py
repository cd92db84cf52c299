"""Designs for the covering search. All are model-written.

*.model      small designs with the library's network
conditions/  designs that a weaker argument than that of `core/analysis/covering/` gets wrong
pairs/       public bugs with their repairs: `s` for safety, and `h` for hangs. Both checks of a
             file expect `holds`, as a user would write them
"""
