"""The interactive HTML page for exploring a trace, as a single file or from a local server.

`documents.py`, `result_page.py` and `proof_pages.py` build a page's data, and `page.py` renders it.
`static_report.py` writes such pages into a directory. `server.py` serves them by the routes of
`site.py`, which follows the disk through `served_files.py`, `verdicts.py` and `gallery.py`, and
leaves the page of a run to `run_pages.py`.

In the browser, `page.js` builds the page of a trace. `picture.js` makes its rows, `fitting.js` fits
them to the window, `lanes.js` moves the lanes to them, `state.js` makes the state's tables, and
`source.js` shows the model. `sharing.js` saves a run, and `live.js` talks to the server.
`result.js`, `matrix.js`, `proof.js` and `index.js` build the other kinds of page, and `notes.js`
lays out the notes and the advice of a report.
"""
