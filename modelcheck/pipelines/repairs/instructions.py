"""Describes a changed setting as an instruction: what to set, what to program, and the price."""

from __future__ import annotations

from typing import Any

from modelcheck.core.model.view import ModuleSetting


def instruction_lines(setting: ModuleSetting) -> list[str]:
    """Return the lines to print below a change. `setting` is from the model that has the change."""
    lines = []
    if setting.vendor:
        untested = "" if setting.is_tested else " (untested on the real system)"
        lines.append(f"setting: {setting.vendor}{untested}")
    if setting.code:
        lines.append(
            f"{'change of code' if setting.is_code else 'and in the code'}: {setting.code}"
        )
    if setting.price:
        lines.append(f"price: {setting.price}")
    if setting.is_threshold:
        lines.append("this only moves a threshold: leave a margin, and watch it")
    return lines


def instruction_record(setting: ModuleSetting) -> dict[str, Any]:
    """The same as plain data; see docs/reference/json.md."""
    return {
        "module": setting.module,
        "setting": setting.name,
        "value": setting.value,
        "vendor": setting.vendor or None,
        "code": setting.code or None,
        "price": setting.price or None,
        "threshold": setting.is_threshold,
        "tested": setting.is_tested,
    }
