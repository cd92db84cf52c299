"""The README as the page of a package index, where relative links lead nowhere. Hatch runs this.

With `Repository` in `[project.urls]`, links and pictures point there. Without it they become text.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

from hatchling.metadata.plugin.interface import MetadataHookInterface

_CODE_OR_LINK = re.compile(
    r"^```(?s:.*?)^```$|`[^`\n]*`|(?P<picture>!?)\[(?P<text>[^\]]*)\]\((?P<path>[^):]+)\)",
    re.MULTILINE,
)


def index_page(readme: str, repository: str | None) -> str:
    """The text without relative links. `repository` is an address on GitHub or GitLab."""

    def replace(link: re.Match[str]) -> str:
        picture, text, path = link.groups()
        if path is None:
            return link[0]
        if repository is None:
            return f"*{text}* (the picture is `{path}` in the source)" if picture else text
        path = "README.md" * path.startswith("#") + path
        return f"{picture}[{text}]({repository}/{'raw' if picture else 'blob'}/HEAD/{path})"

    return _CODE_OR_LINK.sub(replace, readme)


class IndexPage(MetadataHookInterface):
    def update(self, metadata: dict[str, Any]) -> None:
        readme = Path(self.root, "README.md").read_text("utf-8")
        text = index_page(readme, metadata.get("urls", {}).get("Repository"))
        metadata["readme"] = {"content-type": "text/markdown", "text": text}
