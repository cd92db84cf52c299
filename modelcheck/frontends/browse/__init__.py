"""The interactive HTML page for exploring a trace, as a single file or from a local server.

`documents.py` builds the data of a page, and `page.py` renders it. `static_report.py` writes such
pages into a directory. `server.py` serves them by the routes of `site.py`.

In the browser, `page.js` builds the page. `picture.js` makes the rows of a trace, `fitting.js` fits
them to the window, `lanes.js` moves the lanes to them, and `state.js` makes the state's tables.
"""
