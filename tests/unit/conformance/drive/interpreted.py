"""A model, run by the reference interpreter, as the system under test."""

from __future__ import annotations

import json

from attrs import evolve

from modelcheck.conformance.drive.adapters.json_values import as_json
from modelcheck.conformance.drive.adapters.python_names import method_names
from modelcheck.core.model.model import Model
from modelcheck.core.model.plain import plain
from modelcheck.core.results.runs.cells import lanes
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.frontends.api.readable import state_as_dict


def interpreted(model: Model, *, through_json: bool = False) -> type:
    """Build an adapter that behaves as the model does, and observes every variable.

    through_json  report the values as a child process would that echoes its arguments
    """
    semantics = Semantics(evolve(model, constraint=None))
    initial = [state for state, failure in semantics.initial_states() if failure is None]
    slots = {f"{lane.head}.{s.variable.name}": s for lane in lanes(model) for s in lane.slots}

    class Interpreted:
        atomic = True

        def start_in(self, values):
            self.state = next(
                state for state in initial if values.items() <= state_as_dict(model, state).items()
            )

        def observe(self):
            convert = as_json if through_json else plain
            seen = {n: convert(s.variable.type, s.value(self.state)) for n, s in slots.items()}
            return json.loads(json.dumps(seen)) if through_json else seen

    def method(action):
        def step(self, *arguments):
            types = [binder.type for binder in action.binders]
            for each in semantics.steps_of(action.name, self.state):
                if (
                    each.after is not None
                    and tuple(map(plain, types, each.arguments, strict=False)) == arguments
                ):
                    self.state = each.after
                    replies = [plain(*reply) for reply in each.replies]
                    return replies[0] if len(replies) == 1 else replies or None
            return None

        return step

    for action in model.actions:
        setattr(Interpreted, method_names(model)[action.name], method(action))
    return Interpreted
