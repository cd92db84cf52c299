"""The results that all engines share: outcomes, traces, proof results and progress reports."""
