"""Random runs that test recovery after faults. The models are model-written."""
