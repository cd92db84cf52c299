"""Utilities that know nothing about models: files, text, time limits and processes.

Here are the cache on disk, decoding and safe writing of files, source locations, the `Diagnostic`
class, text wrapping, deadlines and cancellation, a pool of workers, and a guard against orphans.
"""
