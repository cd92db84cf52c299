"""Pauses and interrupts a call of the system under test where it touches the outside.

contact  a point at which a call touches the outside, or at which another call could run: a request
         to a server, an SQLite statement, a file operation, the end of an `await`
route    the sequence of a call's contacts
stop     a contact at which the call is paused while others are made, or is interrupted
hook     a replacement for a function such as `open`, which reports a contact before it acts
driver   the thread that runs the test, and starts the calls

Begin with `pauses.py`, which has the types of these, and `monitor.py`. Each call has a
`CallMonitor`, which records its contacts and holds it at its stops. Contacts come from the TCP
proxy (`proxy.py`) and from the hooks (`sqlite.py`, `files.py`, `activity.py`), which find the
running call's monitor through `stage.py`. `bypasses.py` finds the connections that neither sees,
and `waits.py` decides when a call is blocked. `drive/overlapper.py` uses all this to make calls
overlap.
"""
