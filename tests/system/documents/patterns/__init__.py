"""The patterns page, and the topics of `modelcheck explain`.

The tests run the page's checks. Add a pattern's typical mistake if no check shows it. A new cell of
the translation tables goes into `translations.model`.
"""
