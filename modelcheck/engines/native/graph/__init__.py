"""Properties of the whole state graph: liveness, `always possible`, refinement."""
