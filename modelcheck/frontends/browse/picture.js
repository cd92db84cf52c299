"use strict";
// The picture of a trace: a row of text for each step, on top of which lanes.js draws the lanes.

/** An `svg` element around markup from the document's `svgs`. */
function drawing(markup, viewBox) {
  const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  if (viewBox) svg.setAttribute("viewBox", viewBox);
  svg.innerHTML = markup;
  return svg;
}

/** In a narrow column, a fact should break after its first `=` rather than inside a name. */
function breakableFact(text) {
  const end = text.indexOf("=") + 1;
  return end ? [text.slice(0, end), h("wbr"), text.slice(end)] : text;
}

/** What a step did, without the variables that the reader has hidden, and with those asked for. */
function facts(index) {
  const sets = new Map(data.variables.map((variable) => [variable.id, variable.hidden]));
  const usual = data.diagram.rows[index].phrases
    .filter(([, , , lane, id]) => !hidden.has(lane) && !hidden.has(id) && sets.get(id) !== "proof variables");
  const requested = data.steps[index].values
    .map(([position, , change]) => [data.variables[position], change])
    .filter(([variable]) => variable.hidden && isShown(variable))
    .map(([{ lane }, change]) => [`${lane}.`, change, "soft"]);
  return [...usual, ...requested].map(([prefix, text, style]) => h("span.fact", prefix && h("span.soft", prefix), h(`span.${style}`, breakableFact(text))));
}

/** What a step read from other lanes, except for the reads that its row names already. */
function otherReads(index) {
  const named = new Set(data.diagram.rows[index].phrases.map(([, text]) => text));
  return data.steps[index].reads
    .filter(([lane]) => !hidden.has(lane))
    .map(([lane, values]) => `reads ${lane}.${values}`)
    .filter((text) => !named.has(text))
    .map((text) => h("span.fact", h("span.read", text)));
}

function mark(tag) {
  if (tag === "differs") return h("span.mark.differs", { title: `This step differs from ${BASELINES[data.deciding.kind]}` }, tag);
  return h(tag === "deciding step" ? "span.mark.filled" : "span.mark", tag);
}

/** True for a step of the run that `--from` names, which the search has not chosen. */
const isGiven = (number) => number > 0 && number <= data.given;

function pictureRow({ name, arguments: given, styles, tags, is_abbreviated }, index) {
  const { number, label } = data.steps[index];
  // The column of names abbreviates long arguments, but a marked row must show them.
  const wholeLabel = tags.length > 0 && is_abbreviated && h("span.fact.soft", breakable(label));
  const row = h(`div.row.${styles.join(".")}${isGiven(number) ? ".given" : ""}`, { onclick: () => move(index) },
    h("span.number", `${number}`),
    h("span.name",
      h(number ? "span.label" : "span.label.soft", { title: label }, number ? name : "initial state", given && h("span.soft", given)),
      tags.map(mark)),
    h("span.facts", isGiven(number) && h("span.fact.soft", "(given)"), wholeLabel, facts(index)));
  row.dataset.step = number;
  const leftOut = data.diagram.folds[number + 1];
  return [row, leftOut && h("div.gap.soft", leftOut)];
}

function drawPicture() {
  const { pixels, rows, svgs } = data.diagram;
  for (const [name, value] of Object.entries(pixels)) one("#run").style.setProperty(`--${name}`, `${value}px`);
  fill(one("#run"),
    h("div.heads", drawing(svgs.heads, `0 ${-pixels.heads} ${pixels.right} ${pixels.heads}`)),
    h("div.rows", rows.map(pictureRow), drawing("")));
  const known = new Set(data.variables.flatMap((variable) => [variable.hidden, variable.lane, variable.id]));
  const chip = (name) => h("button.chip", { onclick: () => toggle(name), ariaPressed: `${!hidden.has(name)}` }, name);
  // What is hidden at first can be shown, and hidden again.
  const chips = [...new Set([...HIDDEN_AT_FIRST, ...hidden])].filter((name) => known.has(name)).map(chip);
  fill(one("#legend"),
    svgs.legend.map(([symbol, words]) => h("span.run", drawing(symbol, "-13 -9 26 18"), h("span.soft", words))),
    chips.length && h("span", "Also show ", chips));
  fitRows();
}

function markSelected() {
  const { number } = data.steps[at];
  for (const element of all("#run .on")) element.classList.remove("on");
  for (const element of all(`#run [data-step="${number}"], #run [data-steps~="${number}"]`)) element.classList.add("on");
}

/** Scroll the picture, and nothing around it. `share` puts the row that far down; without it, just into sight. */
function revealRow(share) {
  const pane = one("#trace");
  const [view, row] = [pane, one("#run .row.on")].map((element) => element.getBoundingClientRect());
  const above = row.top - view.top - one("#run .heads").offsetHeight - 8;
  const below = row.bottom - view.top - pane.clientHeight + 8;
  if (share === undefined) pane.scrollTop += above < 0 ? above : Math.max(0, Math.min(above, below));
  else pane.scrollTop += Math.min(above, below + (1 - share) * pane.clientHeight);
}

/** In a narrow window the page scrolls too, and the part of the picture that has the row may be off the screen. */
function bringRowOnScreen() {
  const row = one("#run .row.on");
  // The buttons that select a step lie over the foot of such a window.
  const bottom = isNarrow() ? one("#details > nav").getBoundingClientRect().top : innerHeight;
  const isOff = () => row.getBoundingClientRect().top < 0 || row.getBoundingClientRect().bottom > bottom;
  if (row.getBoundingClientRect().bottom > bottom) revealRow(0);
  if (isOff()) row.scrollIntoView({ block: "nearest" });
}

/** Open the picture at the selected row, with as much of the steps before it as the end of the trace allows. */
function revealFirst() {
  const pane = one("#trace");
  const bottom = (row) => row.getBoundingClientRect().bottom - pane.getBoundingClientRect().top;
  const rest = bottom(all("#run .row").at(-1)) - bottom(one("#run .row.on"));
  const share = 1 - rest / pane.clientHeight;
  revealRow(share > 0.45 ? share : 0.65);
}
