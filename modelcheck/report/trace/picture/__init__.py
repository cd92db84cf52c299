"""Pictures of a trace.

`data` defines their content, and `build` computes it. `mermaid` draws it directly. For the diagram
of the SVG and the page, `summarise` works out what each step did, `layout` positions it, and
`diagram` draws the lanes. `svg` makes a document of that.
"""
