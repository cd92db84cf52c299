"use strict";
// The overview of a proof, and the page of a counterexample to induction.

/** A link to a page of this proof: a counterexample, or for "" the overview. */
function proofLink(property, ...text) {
  if (live) return link("run", { ...Object.fromEntries(asked), check: data.check, property }, text);
  // A page that was saved by itself has no others.
  if (!data.addresses) return text;
  const href = new URL(data.addresses[property], location.href);
  if (asked.has("index")) href.searchParams.set("index", asked.get("index"));
  return h("a", { href }, text);
}

function lemmaTable({ columns, groups, without_column }) {
  const cell = ({ status, reason, property } = {}) =>
    (status ? h(`td.${status}`, { title: reason }, property ? proofLink(property, status) : status) : h("td.soft", "–"));
  const row = ({ name, line, text, run, cells }) => h("tr",
    h("th", { scope: "row" },
      name, line && h("span.soft", ` line ${line}`), run && [" ", proofLink(run, badge("violation"))],
      text && h("code.detail.soft", text)),
    columns.map((column) => cell(Object.hasOwn(cells, column) ? cells[column] : undefined)));
  const group = ({ title, rows }) => h("tbody", h("tr", h("th.group", { colSpan: columns.length + 1 }, title)), rows.map(row));
  return [
    h("div.scrolls", h("table.matrix", { id: "lemmas" },
      h("thead", h("tr", h("td"), columns.map((column) => h("th", { scope: "col" }, column)))),
      groups.map(group))),
    h("p.remark.soft", "A cell says whether the action preserves the line, if the goals and lemmas up to its proof line hold before it. "
      + "A dash means that the solver was not asked, as when the action cannot change the line."),
    without_column.length && h("p.remark.soft", { id: "unasked" },
      prose(`An action with only dashes has no column: ${without_column.map((name) => `\`${name}\``).join(", ")}.`)),
  ];
}

/** The lemmas that the prover suggests: on the overview all, and beside a counterexample that of its line. */
const suggestedCard = () => data.suggestions?.length && h("section.card", { id: "suggested" },
  data.suggestions.map(({ step, intro, text }) => [
    h("h2", "Suggested lemma ", h("code", step)), h("p.note", prose(capitalised(intro))), h("pre", text),
  ]));

function showProof() {
  fill(one("main"), header(), h("h1", data.title), description(),
    h("pre", { id: "status" }, data.line),
    goOnButton(),
    suggestedCard(),
    data.runs.length && [
      h("h2", "Counterexamples"),
      h("ul", { id: "counterexamples" }, data.runs.map(([title, property]) => h("li", proofLink(property, prose(title))))),
    ],
    data.table?.columns.length && [h("h2", "Goals and lemmas"), lemmaTable(data.table)],
    data.details.length && [h("h2", "Report"), data.details.map((text) => h("pre.paragraph", text))]);
}

/** The states of a counterexample to induction side by side, with the variables that `isListed` selects. */
function statesTable(id, isListed) {
  const states = data.steps.filter((step) => step.taken);
  const row = (variable, position) => {
    let value;
    return h("tr", h("td.soft", `${variable.lane}.${variable.name}`), states.map((step, index) => {
      const written = step.values.find(([at]) => at === position);
      const old = written && index ? value : undefined;
      if (written) value = written[1];
      // The old value stands beside it. Only in a set is the difference hard to see.
      const { collection } = variable;
      return h(old === undefined ? "td" : "td.changed", valueText({ value, old: collection === "set" ? old : undefined, collection }));
    }));
  };
  return h("div.scrolls", { id },
    h("table.state.sides",
      h("tr", h("td.corner"), states.map((step) => h("th", step.number ? ["after ", breakable(step.label)] : "assumed state"))),
      data.variables.map((variable, position) => isListed(variable) && row(variable, position))));
}

function showInduction() {
  const { lines: [line], notes } = data.finding;
  const matters = (variable) => [null, "proof variables"].includes(variable.hidden);
  const steps = data.steps.slice(1).filter((step) => data.actions[step.action]?.length);
  fill(one("main"), header(sharingButtons()),
    h("div.cards",
      h("section.card.violated", { id: "failure" },
        h("h2", "Counterexample to induction ", line && sourceLink(line.file, line.line)),
        h("h1", headingText(data.title)),
        explanation(data.finding),
        data.excerpt && h("pre", data.excerpt),
        notes.map((note) => h("p.note", prose(note)))),
      suggestedCard() || nextStepCard(goOnButton(), notesIn(data.help).map(noteBlock))),
    h("section",
      statesTable("assumed", matters),
      !data.variables.every(matters) && h("details", h("summary", "Other variables"), statesTable("others", (variable) => !matters(variable)))),
    steps.map((step) => h("section", h("h2", `Step ${step.number} `, h("code", breakable(step.label))), sourceOfStep(step))),
    h("section", h("button", { id: "enlarge", onclick: () => showSource(data.file) }, "Read the source")));
}
