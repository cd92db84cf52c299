"use strict";
// The page selects from a document (see documents.py); pictures are drawn in Python.
// Text becomes text nodes. Only `picture` parses markup, and only what svg.py has escaped.

const data = JSON.parse(document.getElementById("data").textContent);
const live = data.live;
const asked = new URLSearchParams(location.search);
const one = (selector) => document.querySelector(selector);
const all = (selector) => [...document.querySelectorAll(selector)];

/** An element: h("p.soft", {title: "..."}, children...). Children that are false are left out. */
function h(name, ...inside) {
  const [tag, ...classes] = name.split(".");
  const element = document.createElement(tag);
  element.className = classes.join(" ");
  if (inside[0]?.constructor === Object) Object.assign(element, inside.shift());
  return inside.length ? fill(element, inside) : element;
}

function fill(element, ...children) {
  element.replaceChildren(...children.flat(Infinity).filter(Boolean));
  return element;
}

/** Text in which `this` is code. */
const prose = (text) => text.split("`").map((part, i) => (i % 2 ? h("code", part) : part));
const link = (route, keys, text, title = "") => h("a", { href: `${route}?${new URLSearchParams(keys)}`, title }, text);

/** A picture shrinks to four fifths, then scrolls. With two parts the first stays in sight. */
function picture(svgs) {
  const parts = svgs.map((svg, i) => h(i < svgs.length - 1 ? "div.heads" : "div.rows", { innerHTML: svg }));
  for (const { firstChild: svg } of parts) svg.style.minWidth = `${0.8 * svg.getAttribute("width")}px`;
  parts[1]?.addEventListener("scroll", () => (parts[0].scrollLeft = parts[1].scrollLeft));
  return h("div.picture", parts);
}

function header() {
  return h("header",
    live && h("a", { href: "." }, "all files"),
    h(data.finding?.violated ? "h1.bad" : "h1", data.title),
    h("div.soft", [data.check && `${data.file} ${data.check}`, data.settings].filter(Boolean).join(" · ")),
    data.about && h("p", { dir: "auto" }, prose(data.about)));
}

// --- a run ---

let at = 0; // index of the chosen step
const opened = new Set(); // what was unfolded stays so from step to step
const last = () => data.steps.length - 1;
const indexOf = (number) => data.steps.findIndex((step) => step.number === number);

/** After the last step of a loop comes its first. */
function next() {
  const first = data.loop === null ? -1 : indexOf(data.loop + 1);
  return at < last() ? at + 1 : first < 0 ? at : first;
}

function fold(id, summary, content) {
  const details = h("details", { id, open: opened.has(id) }, h("summary", summary), opened.has(id) && content());
  details.firstChild.onclick = (event) => {
    event.preventDefault();
    if (!opened.delete(id)) opened.add(id);
    select(at);
    one(`#${id} summary`).focus();
  };
  return details;
}

function finding({ violated, doc, lines, notes, fairness }) {
  const piece = ([text, value]) => (value === null ? text : h("span.part", h("span", text), h("span.bad", value)));
  return h(violated ? "div.finding" : "div.finding.example",
    doc && h("p.soft", { dir: "auto" }, prose(doc)),
    lines.map((line) => h("pre", { title: `${line.file}:${line.line}` }, line.pieces.map(piece))),
    notes.map((note) => h("p", prose(note))),
    fairness.map((clause) => h("div.soft", clause)));
}

function source([first, end], values = {}, [from, to] = [0, 0]) {
  return h("pre.source", data.source.slice(first - 1, end).map((text, i) => {
    const number = first + i;
    return h(from <= number && number <= to ? "div.on" : "div",
      h("span.soft", `${number}`.padStart(4) + " "),
      text.startsWith("#") ? h("bdi.soft", text) : text,
      values[number] && h("span.values", `↳ ${values[number]}`));
  }));
}

function state() {
  const lanes = new Map();
  data.steps.slice(0, at + 1).forEach((step, i) => {
    for (const [lane, name, value] of step.values) {
      if (!lanes.has(lane)) lanes.set(lane, new Map());
      lanes.get(lane).set(name, { value, was: i === at && lanes.get(lane).get(name)?.value });
    }
  });
  const variable = ([name, { value, was }]) =>
    h("span", h("span.soft", name), " ", was ? [h("s.soft", was), " ", h("b", value)] : value);
  return h("table", [...lanes].map(([lane, values]) => h("tr", h("td", lane), h("td", [...values].map(variable)))));
}

function offer(number) {
  const { text, fault, says, breaks } = data.offers[number];
  const inside = [
    fault ? h("span.fault", `! ${text}`) : text,
    breaks?.length && h("span.bad", ` breaks ${breaks.join(", ")}`),
    h("div.soft", says.replaceAll("`", "")),
  ];
  if (!breaks) return h("div.offer", inside);
  const onRun = next() !== at && data.steps[next()].text === text;
  const onclick = (event) => (onRun ? move(next()) : leaveRun([text], event.currentTarget));
  return h(onRun ? "button.offer.on" : "button.offer", { onclick }, inside);
}

/** Go on by hand from the chosen step. A recorded page can only say how. */
function leaveRun(steps, button) {
  one("#command")?.remove();
  if (data.steps[at].number !== at) return button.after(h("p", { id: "command" }, "This run is too long to go on by hand."));
  if (live) return visit(byHand(at, steps));
  const command = h("code", `${data.command} --at ${data.steps[at].number}`);
  button.after(h("p", { id: "command" }, "This file has one run. To go on from here: ", command));
}

function panel() {
  const step = data.steps[at];
  const [rule, ...used] = step.rule ? data.rules[step.rule] : [];
  const more = { onclick: (event) => leaveRun([], event.currentTarget) };
  return [
    h("nav",
      h("h2", step.number ? [`Step ${step.number} `, h(step.fault ? "span.fault" : "span", step.text)] : "Initial state"),
      h("button", { onclick: () => move(at - 1), ariaLabel: "Step before" }, "↑"),
      h("button", { onclick: () => move(next()), ariaLabel: "Step after" }, "↓")),
    at === last() && data.finding && finding(data.finding),
    data.remarks.filter(([steps]) => steps.includes(step.number)).map(([, text]) => h("p.remark", text)),
    rule && [h("h2", "Its rule"), source(rule, step.guards)],
    used.length && fold("used", "The definitions it uses", () => used.map((lines) => source(lines))),
    fold("file", "The whole specification", () => source([1, data.source.length], {}, rule)),
    h("h2", !step.possible ? "State: the step is an error, and is not taken" : at ? "State after it" : "State"),
    state(),
    step.possible && [h("h2", "Possible next"), step.possible.length ? step.possible.map(offer) : h("p.soft", "nothing")],
    step.more && (at < last() ? h("button", more, "more steps") : h("p.soft", "and more")),
    step.stopped?.length && fold("stopped", `${step.stopped.length} not possible, and why`, () => step.stopped.map(offer)),
  ];
}

function select(index) {
  at = Math.max(0, Math.min(last(), index));
  const { number } = data.steps[at];
  fill(one("aside"), panel());
  for (const each of all("#run .on")) each.classList.remove("on");
  for (const each of all(`#run [data-step="${number}"], #run [data-steps~="${number}"]`)) each.classList.add("on");
  const rule = one("#file .on");
  if (rule) rule.parentNode.scrollTop = rule.offsetTop - 40;
}

function move(index) {
  select(index);
  history.replaceState(null, "", `#${data.steps[at].number}`);
  revealRow();
}

const revealRow = () => one("#run .target.on").scrollIntoView({ block: "nearest" });

function compare(chosen) {
  const tab = (other) => h(other === chosen ? "button.on" : "button", { onclick: () => compare(other) }, other.check);
  fill(one("#others"),
    h("h2", "The same steps in the file's other checks"),
    h("nav", data.others.map(tab)),
    h("p.soft", `${chosen.settings} · expects: ${chosen.expects}`),
    h("p", prose(chosen.says)),
    picture(chosen.svgs));
}

function showRun() {
  const onclick = ({ target }) => target.dataset.step && move(indexOf(+target.dataset.step));
  fill(one("main"), header(), live && controls(),
    h("div.both", h("div", { id: "run", onclick }, picture(data.svgs)), h("aside"), h("div", { id: "others" })),
    h("footer", "↑ ↓ or a click: choose a step · Home, End: the first, the last · the address links to the step"));
  if (data.others.length) compare(data.others[0]);
  onhashchange = () => {
    const index = indexOf(parseInt(location.hash.slice(1)));
    select(index < 0 ? last() : index);
    if (index >= 0 || asked.has("then") || last() > 25) revealRow();
  };
  onhashchange();
  onkeydown = (event) => {
    const to = { ArrowDown: next(), j: next(), ArrowUp: at - 1, k: at - 1, Home: 0, End: last() }[event.key];
    if (to === undefined || event.metaKey || event.ctrlKey || event.altKey || event.target.closest?.("form")) return;
    event.preventDefault();
    move(to);
  };
}

// --- live ---

/** Open this address with some keys changed; a list repeats its key, so [] takes it away. */
function visit(changes) {
  const keys = new URLSearchParams(asked);
  for (const [key, values] of Object.entries(changes)) {
    keys.delete(key);
    for (const value of [values].flat()) keys.append(key, value);
  }
  fill(one("#status"), "working …");
  location.assign(`run?${keys}`);
}

const byHand = (until, more = []) => ({
  then: [...data.steps.slice(1, until + 1).map((step) => step.text), ...more].join("|"),
  start: live.start.map((choice) => choice.chosen).join("."),
});

function controls() {
  const field = (label, name, placeholder, value = asked.get(name) ?? "") =>
    h("label", label, h("input", { name, placeholder, value, spellcheck: false }));
  const menu = (label, name, values, chosen) =>
    h("label", label, h("select", { name }, values.map((value, i) => h("option", { selected: i === chosen }, value))));
  const submit = (more) => {
    const entered = new FormData(one("form"));
    const keys = ["check", "set", "faults", "show"].map((key) => [key, entered.getAll(key).filter(Boolean)]);
    visit({ ...Object.fromEntries(keys), ...more });
  };
  const start = () => all("[name=start]").map((each) => each.selectedIndex).join(".");
  const otherStart = () => (live.start && start() !== byHand(0).start ? { then: "", start: start() } : {});
  const button = (text, more) => h("button", { type: "button", onclick: () => submit(more()) }, text);
  const trace = ([property, text]) => h("button", { onclick: () => visit({ property }) }, text);
  return [
    h("form", { onsubmit: (event) => (event.preventDefault(), submit(otherStart())) },
      live.checks && menu("check", "check", live.checks, live.checks.indexOf(data.check ?? asked.get("check"))),
      field("other sizes and parameters", "set", "Node = 3, MAX = 2"),
      field("other fault budgets", "faults", "crash = 1, or none"),
      [...asked.getAll("show"), ""].map((term) => field("a term to show at every step", "show", "", term)),
      live.start?.map((choice) => menu(`${choice.name} at first`, "start", choice.values, choice.chosen)),
      h("button", "Apply"),
      button("Run the check", () => ({ then: [], start: [], property: [] })),
      button("Step from the start", () => ({ then: "", start: start() }))),
    h("pre", { id: "status", role: "status" }, live.verdict),
    live.warnings?.map((text) => h("p.bad", prose(text))),
    live.traces?.length && h("nav", h("span.soft", "runs:"), live.traces.map(trace)),
  ];
}

/** Load the page again when its file has been saved. */
async function follow() {
  try {
    const answer = await fetch(`stamp?${new URLSearchParams({ file: asked.get("file") })}`);
    if (!answer.ok) throw answer;
    if (leaving) return;
    if ((await answer.text()) !== live.stamp) return location.reload();
    setTimeout(follow, 400);
  } catch {
    if (!leaving) one("header").append(h("p.bad", "modelcheck browse has ended."));
  }
}

let leaving = false;
onbeforeunload = () => void (leaving = true);

// --- a matrix, the files, a refusal ---

function showMatrix() {
  const across = data.axes.at(-1);
  const rows = new Map(data.cells.map(({ place }) => [`${place.slice(0, -1)}`, place.slice(0, -1)]));
  const cells = new Map(data.cells.map((cell) => [`${cell.place}`, cell]));
  const entry = (id, cell = cells.get(id)) =>
    h("td", cell?.repairs ? h("button", { value: id, onclick: () => (location.hash = id) }, cell.verdict) : cell?.verdict ?? "not run");
  fill(one("main"), header(),
    h("p.soft", "A number counts the steps to the violation. Choose a red cell to see its run."),
    h("div.rows", h("table.matrix",
      h("tr", data.axes.slice(0, -1).map((axis) => h("th", axis.name)), across.values.map((v) => h("th", `${across.name} = ${v}`))),
      [...rows.values()].map((row) => h("tr", row.map((v) => h("th", v)), across.values.map((v) => entry(`${[...row, v]}`)))))),
    h("section"));
  onhashchange = () => {
    const id = decodeURIComponent(location.hash.slice(1));
    const { repairs, about, check, settings, property, svgs } = cells.get(id) ?? {};
    for (const button of all(".matrix button")) button.classList.toggle("on", button.value === id);
    fill(one("section"), repairs && [
      h("p", h("b", repairs.length ? `It holds with ${repairs.join(", or with ")}.` : "No single setting repairs it.")),
      h("p", prose(about), " ", live && svgs.length && link("run", { file: data.file, check, set: settings, property }, "Explore this run")),
      picture(svgs),
    ]).scrollIntoView({ block: "nearest" });
  };
  if (location.hash) onhashchange();
}

function showIndex() {
  const entry = ({ file, about, checks, matrix }) =>
    h("article", h("h2", link("run", { file }, file)), h("p", prose(about)),
      h("nav", matrix && h("b", link("matrix", { file }, "matrix")), checks.map(([check, expects]) =>
        h("span", link("run", { file, check }, check, `expects: ${expects}`), expects === "holds" && h("span.soft", " ✓")))));
  fill(one("main"), h("h1", data.title),
    h("p.soft", "Choose a check to run it. ✓ marks those that are expected to hold."), data.files.map(entry));
}

const showRefusal = () => fill(one("main"), header(), controls(), h("pre", { id: "refusal" }, data.text));

({ run: showRun, matrix: showMatrix, index: showIndex, refusal: showRefusal })[data.kind]();
if (live?.stamp !== undefined) follow();
