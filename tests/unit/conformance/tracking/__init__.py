"""The parts that logs and `drive` share to take steps of a model, each tested by itself."""
