"use strict";
// The page of a matrix.

/** A setting after the word "holds": `with FAST = true`. That of a rule begins with `with` or `without` already. */
const withSetting = (setting) => (/^with(out)? /.test(setting) ? setting : `with ${setting}`);

function showMatrix() {
  const across = data.axes.at(-1);
  const rows = new Map(data.cells.map(({ place }) => [`${place.slice(0, -1)}`, place.slice(0, -1)]));
  const cells = new Map(data.cells.map((cell) => [`${cell.place}`, cell]));
  for (const place of data.lost) cells.set(`${place}`, { status: "undecided", verdict: "undecided" });
  const entry = (id, { status, verdict = "not run", repairs } = cells.get(id) ?? {}) =>
    h(`td.${status ?? "soft"}`, repairs ? h("button", { value: id, onclick: () => (location.hash = id) }, verdict) : verdict);
  fill(one("main"), header(), h("h1", data.title), description(), instance(), goOnButton(),
    h("p.soft", "Each number is the length of the shortest counterexample. Click a cell that has one to see its trace."),
    h("div.scrolls", h("table.matrix",
      h("tr", data.axes.slice(0, -1).map((axis) => h("th", axis.name)), across.values.map((v) => h("th", `${across.name} = ${v}`))),
      [...rows.values()].map((row) => h("tr", row.map((v) => h("th", v)), across.values.map((v) => entry(`${[...row, v]}`)))))),
    data.others.map(([status, name, text]) => h("p.other", badge(status), " ", h("b", name), " ", prose(text))),
    data.notes.map((note) => h("p.remark.soft", prose(note))),
    h("section"));
  onhashchange = () => {
    const id = decodeURIComponent(location.hash.slice(1));
    const { repairs, about, check, settings, property, svgs, has_undecided_neighbour } = cells.get(id) ?? {};
    const noRepair = has_undecided_neighbour
      ? "It is undecided whether a change to a single setting makes it hold."
      : "No change to a single setting makes it hold.";
    for (const button of all(".matrix button")) button.classList.toggle("on", button.value === id);
    fill(one("section"), repairs && [
      h("p", h("b", repairs.length ? `It holds ${repairs.map(withSetting).join(", or ")}.` : noRepair)),
      h("p", prose(about), " ", live && svgs.length && link("run", { file: data.file, check, set: settings, property }, "Explore this trace")),
      svgs.map((svg) => h("div.scrolls", { innerHTML: svg })),
    ]).scrollIntoView({ block: "nearest" });
  };
  if (location.hash) onhashchange();
}
