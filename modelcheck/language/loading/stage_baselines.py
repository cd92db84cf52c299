"""Lists the baselines of a check in which one setting of a pipeline's stage has another value."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial

from modelcheck.core.model.model import Baseline, Check, Model
from modelcheck.core.model.settings import Undone
from modelcheck.core.model.view import Change
from modelcheck.language.parse import tree


def stage_baselines(
    syntax: tree.File, model: Model, changed: Callable[[Change], Check], stage: str
) -> Iterator[Baseline]:
    """Yield a baseline for each setting of the `use` `stage`, with its safest value.

    For a setting that has none, each value is tried.

    changed  builds the check with a change. Raises SpecError
    """
    arguments = {
        argument.name.name: argument.span
        for use in syntax.declarations
        if isinstance(use, tree.Use) and (use.alias or use.template).name == stage
        for argument in use.bindings
    }
    for setting in model.module_settings:
        if setting.module != stage or setting.value is None:
            continue
        if setting.value == setting.safest:  # another value would only do a different harm
            continue
        place = arguments.get(setting.name, dict(model.uses)[stage])
        for other in setting.others if setting.safest is None else (setting.safest,):
            undone = Undone(
                "setting",
                setting.name,
                setting.value,
                other,
                places=(place,),
                stage=stage,
                is_default=setting.name not in arguments,
            )
            yield undone, partial(changed, setting.changed_to(other))
