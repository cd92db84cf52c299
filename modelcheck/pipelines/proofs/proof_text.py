"""Reads the proof files of a model and of its imports, and merges each into its *host*.

The host is the file that names it with `proof import`. The parameters and sorts of a proof file are
*open*: the proof covers all their values that the file's axioms allow.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from attrs import evolve

from modelcheck.language.parse import tree
from modelcheck.language.parse.rewrite import rewritten
from modelcheck.language.resolve.extensions import read_named, read_proof_file, reject
from modelcheck.language.resolve.file import IsVerified, Parsed, Read, ResolvedFile, resolve
from modelcheck.language.resolve.proof_file import IN_STAGES_PROOF_FILE
from modelcheck.pipelines.proofs.extensions import Added, extended
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Source


@frozen
class ProofText:
    """A model and its imports as a proof reads them.

    files       the merged files by their real paths, which also replace the paths of all imports
    extended    the templates that have an `extend` block, each after the real path of its file
    records     the records that are extended, with the names of their own fields
    open_names  the parameters and sorts of the proof files
    trusted     a clause for each `replace`, `proves`, axiom and extended template of the user's own
    sample_sizes  the defaults of the open numbers, with which the lemmas are tested
    is_shipped  tells the library's files from the user's
    """

    source: Source
    root: tree.File
    files: Mapping[str, Parsed]
    extended: frozenset[tuple[str, str]]
    records: Mapping[str, tuple[str, ...]]
    open_names: tuple[tree.Identifier, ...]
    axioms: tuple[tree.Axiom, ...]
    trusted: tuple[str, ...]
    sample_sizes: Mapping[str, int]
    is_shipped: IsVerified

    def resolve(self, root: tree.File) -> ResolvedFile:
        """Type-check `self.root`, or a part of it. Raises SpecError."""
        # Only what the model uses of a library has to work with open sizes.
        return resolve(self.source, root, lambda _, to: self.files[to], is_verified=lambda _: True)


def proof_text(source: Source, root: tree.File, read: Read, is_shipped: IsVerified) -> ProofText:
    """Read and merge all proof files that a model reaches through its imports. Raises SpecError."""
    hosts: dict[str, Parsed] = {}
    _collect(source, root, read, hosts)
    _rename_clashes(hosts, is_shipped)
    additions = [addition for _, file in hosts.values() for addition in file.for_proofs]
    extensions = (addition for addition in additions if isinstance(addition, tree.Extension))
    fields = {
        extension.name.name: [field.name.name for field in extension.fields]
        for extension in extensions
    }
    states = [node.span for node in tree.nodes(tuple(additions)) if isinstance(node, tree.State)]
    files = {
        path: (own, extended(file, Added(fields, states))) for path, (own, file) in hosts.items()
    }
    # A proof can leave open only what the model's own file can name.
    imports = (
        tree.Import(path, names, path_span=names[0].span, span=names[0].span)
        for path, (own, file) in hosts.items()
        if own is not source and (names := _open_names(file))
    )
    _, merged = files[source.real_path]
    users = (file for own, file in hosts.values() if not is_shipped(own))
    return ProofText(
        source,
        evolve(merged, declarations=(*imports, *merged.declarations)),
        files,
        extended=frozenset(
            (path, declaration.name.name)
            for path, (_, file) in hosts.items()
            for declaration in file.for_proofs
            if isinstance(declaration, tree.Extension)
        ),
        records={
            declaration.name.name: tuple(
                field.name.name for field in declaration.variants[0].fields
            )
            for _, file in hosts.values()
            for declaration in file.declarations
            if isinstance(declaration, tree.Union)
            and declaration.variants
            and declaration.name.name in fields
        },
        open_names=tuple(name for _, file in hosts.values() for name in _open_names(file)),
        axioms=tuple(addition for addition in additions if isinstance(addition, tree.Axiom)),
        trusted=tuple(clause for file in users for clause in _trusted(file)),
        sample_sizes={
            name.name: addition.default.value
            for addition in additions
            if isinstance(addition, tree.Parameter)
            and isinstance(addition.default, tree.IntLiteral)
            for name in addition.names
        },
        is_shipped=is_shipped,
    )


def _collect(source: Source, file: tree.File, read: Read, hosts: dict[str, Parsed]) -> None:
    """Enter a file and its imports, each with the contents of its proof file in `for_proofs`."""
    if source.real_path in hosts:
        return
    hosts[source.real_path] = source, file

    def followed(line: tree.Import) -> tree.Import:
        imported, syntax = read_named(line, read)
        _collect(imported, syntax, read, hosts)
        return evolve(line, path=imported.real_path)

    added = list(file.for_proofs)
    for declaration in file.for_proofs:
        if isinstance(declaration, tree.ProofImport):
            added += _proof_file(declaration, read).for_proofs
    declarations = tuple(
        followed(declaration) if isinstance(declaration, tree.Import) else declaration
        for declaration in file.declarations
    )
    for_proofs = tuple(followed(d) if isinstance(d, tree.Import) else d for d in added)
    hosts[source.real_path] = source, evolve(file, declarations=declarations, for_proofs=for_proofs)


def _proof_file(line: tree.ProofImport, read: Read) -> tree.File:
    """Parse a proof file, and validate its kinds of declarations. Raises SpecError."""
    _, file = read_proof_file(line, read)
    for declaration in file.for_proofs[1:]:
        if not isinstance(declaration, IN_STAGES_PROOF_FILE):
            advice = "put lemmas, variables and effects into an `extend` block"
            reject("this declaration is not allowed in a proof file", declaration.span, advice)
        if isinstance(declaration, tree.Axiom):
            _validate_axiom(declaration)
    return file


def _validate_axiom(axiom: tree.Axiom) -> None:
    """An axiom is resolved in the user's file, where the name of a `let` may mean another one."""
    bound = tree.names_bound_in(axiom)
    for node in tree.nodes(axiom):
        if isinstance(node, tree.Name) and node.name not in bound:
            advice = "write the condition with the parameters themselves"
            reject("the axiom of a proof file cannot use a `let`", node.span, advice)


def _open_names(file: tree.File) -> tuple[tree.Identifier, ...]:
    declared = (
        declaration
        for declaration in file.for_proofs
        if isinstance(declaration, tree.Parameter | tree.Sort)
    )
    return tuple(name for declaration in declared for name in declaration.names)


def _rename_clashes(hosts: dict[str, Parsed], is_shipped: IsVerified) -> None:
    """Rename each open name that the user's files have too, as they cannot know of it."""
    open_names = {name.name for _, file in hosts.values() for name in _open_names(file)}
    named = (tree.Identifier, tree.NamedType)
    own_names = {
        path: {node.name for node in tree.nodes(file) if isinstance(node, named)}
        for path, (source, file) in hosts.items()
        if not is_shipped(source)
    }
    clashes = open_names & {name for names in own_names.values() for name in names}
    for path, (source, file) in hosts.items():
        if names := clashes - own_names.get(path, set()):
            hosts[path] = source, _renamed(file, names)


def _renamed(file: tree.File, names: set[str]) -> tree.File:
    def edit(_: tree.Node, node: tree.Node) -> tree.Node:
        if isinstance(node, tree.Identifier | tree.Upper | tree.NamedType) and node.name in names:
            return evolve(node, name=f"{node.name}_IN_PROOF")
        return node

    return evolve(file, for_proofs=rewritten(file.for_proofs, edit))


def _trusted(file: tree.File) -> Iterator[str]:
    records = {
        declaration.name.name
        for declaration in file.declarations
        if isinstance(declaration, tree.Union)
    }
    for node in tree.nodes(file.for_proofs):
        if isinstance(node, tree.Extension) and node.name.name not in records:
            # The library's replacements are justified only for the way in which it uses them.
            yield f"`extend {node.name.name}` describes all runs of its template"
        elif isinstance(node, tree.Replacement):
            yield f"the replacement of `{node.declared.name.name}` loses no runs"
        elif isinstance(node, tree.Axiom):
            yield f"axiom {node.name.name}"
        elif isinstance(node, tree.StageLemma) and node.proves:
            yield f"{node.name.name} implies {', '.join(name.name for name in node.proves)}"
