"use strict";
// The page shows a document (see documents.py and static_report.py).
// Text becomes text nodes. Only `drawing` and `showMatrix` parse markup, and only what Python has escaped.
// page.py joins this file with the other scripts of this folder. It comes last, because it starts the page.

let data; // the document that is shown
let live; // its additions by the server; undefined in a saved page
let asked; // the query that it answers
const one = (selector) => document.querySelector(selector);
const all = (selector) => [...document.querySelectorAll(selector)];

/** An element: h("p.soft", {title: "..."}, children...). Children that are false are left out. */
function h(name, ...inside) {
  const [tag, ...classes] = name.split(".");
  const element = document.createElement(tag);
  element.className = classes.filter(Boolean).join(" ");
  if (inside[0]?.constructor === Object) Object.assign(element, inside.shift());
  return inside.length ? fill(element, inside) : element;
}

function fill(element, ...children) {
  element.replaceChildren(...children.flat(Infinity).filter(Boolean));
  return element;
}

/** Text in which `this` is code. */
const prose = (text) => text.split("`").map((part, i) => (i % 2 ? h("code", part) : part));
/** A value or a call. A line may break at a blank or after an opening parenthesis, but not inside a name. */
const breakable = (text) => text.split(/(?<=\()(?!\))/).map((part, i) => [i > 0 && h("wbr"), part]);
/** Prose for a heading. A line breaks around code if it can, and never before the punctuation that follows it. */
const headingText = (text) => text.split(/(`[^`]*`[.,]?)/).map((part, i) => (i % 2 ? h("span.item", prose(part)) : part));
const capitalised = (text) => text[0].toUpperCase() + text.slice(1);
const link = (route, keys, text) => h("a", { href: `${route}?${new URLSearchParams(keys)}` }, text);

const TONES = {
  failed: "bad", error: "bad", violation: "bad", outdated: "fault", undecided: "fault", warning: "fault",
  passed: "good", "expected to hold": "good", "expected failure": "accent",
};
const badge = (status) => h(`span.badge.${TONES[status] ?? "soft"}`, status);

function header(...tools) {
  return h("header",
    data.index && h("a", { href: data.index, id: "back" }, "← Index"),
    h("span", { id: "where" }, data.file && h("span.soft", breakable(data.file)), " ", data.check && [h("span.soft", "· check "), h("b", data.check)]),
    data.status && badge(data.status),
    data.kind === "run" && instance(),
    h("span", { id: "progress", role: "status" }),
    h("nav", tools));
}

/** The author's own words: the comment of the check, or else of the file. */
const description = () => data.about && h("p", { id: "about", dir: "auto" }, prose(data.about));
const instance = () => data.settings && h("p.soft", { id: "instance" }, data.settings);

// --- a trace: what is selected and what is hidden ---

let at = 0; // index of the selected step
let exploring = false; // whether the next steps are shown
const opened = new Set(["source", "state"]); // the sections that are expanded; they stay so from step to step
const HIDDEN_AT_FIRST = ["proof variables", "private variables", "other variables"];
/** The names of the hidden lanes, variables, and sets of them. */
const hidden = new Set(HIDDEN_AT_FIRST);

const last = () => data.steps.length - 1;
const indexOf = (number) => data.steps.findIndex((step) => step.number === number);
/** False for the initial state, and after the steps that a long trace leaves out. */
const followsPrevious = (index) => data.steps[index - 1]?.number === data.steps[index].number - 1;
const isShown = (variable) => ![variable.hidden, variable.lane, variable.id].some((name) => hidden.has(name));
const isDeciding = (step) => data.deciding?.steps.includes(step.number);

/** After the last step of a loop comes its first. */
function next() {
  const first = data.loop === null ? -1 : indexOf(data.loop + 1);
  return at < last() ? at + 1 : first < 0 ? at : first;
}

function toggle(name) {
  if (!hidden.delete(name)) hidden.add(name);
  drawPicture();
  select(at);
  revealRow();
}

const hider = (name, text = name) => h("button.plain", { title: `Hide ${name}`, onclick: () => toggle(name) }, text);

// --- the summary: what failed, and the deciding step ---

function violatedLines({ lines }) {
  const piece = ([text, value]) => (value === null ? text : h("span.part", h("span", text), h("span.bad", value)));
  return lines.map((line) => h("pre", { title: `${line.file}:${line.line}` }, line.pieces.map(piece)));
}

function stepLink(number) {
  const index = indexOf(number);
  return index >= 0 && h("button.plain.accent", { onclick: () => move(index) }, number ? `step ${number}` : "initial state");
}

/** A property's comment says what should be true. Without the first words, it would deny the verdict above it. */
const requirement = ({ doc, violated }) => doc && h("p", { dir: "auto" }, violated && h("span.soft", "Must hold: "), prose(doc));

/** The property's comment, and its violated source lines. */
const explanation = (finding) => h("div.finding", requirement(finding), violatedLines(finding));

/** A message says enough, so the explanation is left to the panel of the last step, unless a goal is missed. */
const isExplainedInPanel = () => Boolean(data.finding?.message) && data.finding.blocked_at === null && data.loop === null;

/** The title, with the property's name as code. In plain type, "Finishes blocks" is no sentence. */
function titleWithCode() {
  const { title, property } = data;
  return property && title.startsWith(`${property} `) ? `\`${property}\`${title.slice(property.length)}` : title;
}

function whatFailed() {
  const { violated, message, notes = [] } = data.finding ?? {};
  const remarks = [...(live?.warnings ?? []), ...(data.warnings ?? [])];
  const isUndecided = data.status === "undecided";
  const explained = data.finding && !isExplainedInPanel() && explanation(data.finding);
  const subtitle = message && h("p.soft", prose(titleWithCode()));
  const noted = notes.map((note) => h("p.note", prose(note)));
  // The notes may say why this run does not decide the check, which matters more than the source.
  const notesComeFirst = isUndecided || !explained;
  return h(`section.card.${violated ? (isUndecided ? "undecided" : "violated") : ""}`, { id: "failure" },
    violated && h("h2", isUndecided ? "Undecided: what was found " : "What failed ", stepLink(data.violated_at)),
    h("h1", { dir: "auto" }, headingText(message || titleWithCode())),
    notesComeFirst ? [h("div.subtitle", subtitle, noted), explained] : [subtitle, explained, noted],
    violated && !data.deciding && data.remarks.slice(0, 2).map(([, text]) => h("p.stale", prose(text))),
    violated && !data.deciding && faults(),
    live?.verdict && h("p", { id: "status" }, live.verdict),
    remarks.map((text) => h("p.remark.soft", prose(text))));
}

/** The faults of the trace, which the first screen of the picture may not show. */
function faults() {
  const steps = data.steps.filter((step) => step.fault);
  const chip = (step) => h("button.chip.fault", { onclick: () => move(indexOf(step.number)) }, `step ${step.number}: ${step.text}`);
  return steps.length && h("nav.faults", h("span.soft", "Faults"), steps.slice(0, 6).map(chip), steps.length > 6 && `and ${steps.length - 6} more`);
}

/** The design with which the trace is compared, by the kind of the difference. */
const BASELINES = {
  rule: "the design that has the rule",
  edit: "the design before your edit",
  faults: "a design with other fault budgets",
  parameter: "a design with another value",
  setting: "a design with another setting",
};

/** True if steps are marked, but none of them is known to cause the violation. */
const stepsOnlyDiffer = () => data.deciding?.step === null && data.deciding.steps.length > 0;

function decidingCard({ step, steps, kind, missing_after, headline, detail, file, line }) {
  const place = file && `${file.split(/[\\/]/).at(-1)}:${line}`;
  const title = step !== null ? "Deciding step" : steps.length ? `Differs from ${BASELINES[kind]}` : "Missing after";
  const links = (steps.length ? steps.slice(0, 8) : [missing_after]).flatMap((number) => [" ", stepLink(number)]);
  return h(stepsOnlyDiffer() ? "section.card.differing" : "section.card.violated", { id: "deciding" },
    h("h2", title, links, place && h("span", place)),
    h("p.lead", headingText(headline.replace(` (${place})`, ""))),
    h("p", prose(detail)),
    faults());
}

// --- the panel of the selected step ---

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

/** The text of a source line, with the rules that the check removes struck out. */
function sourceText(file, number, text) {
  const rules = data.removed.filter((removed) => removed.file === file && removed.from[0] <= number && number <= removed.to[0]);
  const pieces = [];
  let done = 0;
  for (const { name, from, to } of rules) {
    const start = Math.max(done, from[0] === number ? from[1] - 1 : text.search(/\S|$/));
    const end = Math.max(start, to[0] === number ? to[1] - 1 : text.length);
    pieces.push(text.slice(done, start), h("del", { title: `This check runs without ${name}` }, text.slice(start, end)));
    done = end;
  }
  const note = ({ name, becomes }) => h("span.values.bad", `↳ this check removes ${name}${becomes === "nothing" ? "" : `, so this is ${becomes}`}`);
  const rest = text.slice(done);
  return [pieces, rest.trimStart().startsWith("#") ? h("bdi.soft", rest) : rest, rules.filter((removed) => removed.to[0] === number).map(note)];
}

function source([file, first, end], values = {}, [markedFile, from, to] = []) {
  const lines = data.sources[file].slice(first - 1, end);
  // The doc comment of a declaration reads better as a paragraph. The whole file stays as it is.
  const comment = lines.splice(0, first > 1 ? lines.findIndex((text) => !/^\s*##/.test(text)) : 0);
  const line = (text, i) => {
    const number = first + comment.length + i;
    return h(file === markedFile && from <= number && number <= to ? "div.on" : "div",
      h("span.soft", `${number}`.padStart(4) + " "), sourceText(file, number, text),
      values[number] && h("span.values", `↳ ${values[number]}`));
  };
  return [
    file !== data.file && h("div.soft.file", file),
    comment.length && h("p.doc", { dir: "auto" }, prose(comment.map((text) => text.replace(/^\s*##/, "")).join(""))),
    h("pre.source", lines.map(line)),
  ];
}

/** The action's source; for the deciding step also the removed rule, if it stands elsewhere. */
function sourceOfStep(step) {
  const [action, ...used] = data.actions[step.action] ?? [];
  const contains = ([file, first, end], rule) => file === rule.file && first <= rule.from[0] && rule.from[0] <= end;
  const rules = isDeciding(step) ? data.removed.filter((removed) => removed.name === data.deciding.setting) : [];
  const rule = rules.find((removed) => removed.from[0] === data.deciding.line) ?? rules[0];
  const isElsewhere = rule && !(action && contains(action, rule));
  return [
    isElsewhere && source(used.find((span) => contains(span, rule)) ?? [rule.file, rule.from[0], rule.to[0]]),
    action && source(action, step.guards),
  ];
}

/** A button that is pressed by a key, so with no count of clicks, keeps the focus. It can then be pressed again. */
const moveByButton = (index, click) => move(index, { keepsFocus: click.detail === 0 });

/** The heading of the panel. Its buttons are not replaced from step to step, so they keep the focus. */
const stepHeading = () => h("nav",
  h("h2"),
  h("button", { id: "previous", onclick: (click) => moveByButton(at - 1, click), ariaLabel: "Previous step", title: "Previous step (←)" }, "←"),
  h("button", { id: "following", onclick: (click) => moveByButton(next(), click), ariaLabel: "Next step", title: "Next step (→)" }, "→"));

function updateStepHeading() {
  const { number, fault, label } = data.steps[at];
  fill(one("#details h2"), number ? [`Step ${number} `, h(fault ? "code.fault" : "code", breakable(label))] : "Initial state");
  // A button that is really disabled would lose the focus.
  one("#previous").ariaDisabled = `${at === 0}`;
  one("#following").ariaDisabled = `${next() === at}`;
}

function details() {
  const step = data.steps[at];
  const [action, ...used] = data.actions[step.action] ?? [];
  const lines = sourceOfStep(step);
  return [
    at > 0 && h("div.run", { id: "did" }, facts(at), otherReads(at)),
    at === last() && isExplainedInPanel() && explanation(data.finding),
    data.remarks.filter(([steps]) => steps.includes(step.number)).map(([, text]) => h("p.remark.soft", prose(text))),
    fold("state", step.taken ? "State after this step" : "State before this step, which has a runtime error", () => h("div", { id: "tables" }, stateTables())),
    lines.some(Boolean) && fold("source", "Source", () => lines),
    used.length && fold("used", "Definitions that the action uses", () => used.map((span) => source(span))),
    fold("file", "Whole file", () => source([data.file, 1, data.sources[data.file].length], {}, action)),
  ];
}

// --- exploring: the steps that are possible from the selected one ---

/** The text of an enabled step or of a disabled action, with its effect or the reason. */
function stepText({ text, fault, detail, violates }) {
  return h("span.step",
    h(fault ? "b.fault" : "b", fault ? `! ${text}` : text),
    violates?.length && h("span.bad", ` violates ${violates.join(", ")}`),
    h("span.soft.detail", detail.replaceAll("`", "")));
}

function stepButton(number, position) {
  const offer = data.offers[number];
  const onTrace = next() !== at && followsPrevious(next()) && data.steps[next()].name === offer.text;
  const onclick = ({ currentTarget }) => {
    lastTaken = { text: offer.text, position };
    onTrace ? move(next()) : leaveTrace([offer.text], currentTarget);
  };
  return h(onTrace ? "button.offer.on" : "button.offer", { onclick, value: offer.text },
    h("kbd", position < 9 && `${position + 1}`), stepText(offer), onTrace && h("span.tag", "in the trace"));
}

const browseCommand = () => h("code", `${data.command} --at ${data.steps[at].number}`);

/** Continue by hand from the selected step. A saved page can only show the command for that. */
function leaveTrace(steps, button) {
  if (live && data.steps[at].number === at) return visit(byHand(at, steps));
  const message = data.steps[at].number === at
    ? ["This page holds one recorded trace. To take other steps, run ", browseCommand()]
    : "This trace is too long to be continued by hand.";
  one("#command")?.remove();
  button.after(h("p", { id: "command" }, message));
  one("#command").scrollIntoView({ block: "nearest" });
}

function nextSteps() {
  if (!data.offers) return h("p", { id: "command" }, "To take other steps, run ", browseCommand());
  const { possible, disabled, more } = data.steps[at];
  const showAll = { onclick: (event) => leaveTrace([], event.currentTarget) };
  const none = possible ? "No step is enabled in this state." : "The trace ends with a runtime error.";
  const reasons = () => disabled.map((number) => h("div.offer", stepText(data.offers[number])));
  return [
    possible?.length ? possible.map(stepButton) : h("p.soft", none),
    more && (at < last() ? h("button", showAll, "Show more steps") : h("p.soft", "More steps are enabled than can be listed.")),
    disabled?.length && fold("disabled", `Disabled actions (${disabled.length})`, reasons),
  ];
}

/** The step that the user took last, and its position in the list. */
let lastTaken = { text: null, position: 0 };

/** Focus the step that Enter should take: the trace's next, else the last one again, else its neighbour. */
function focusSteps() {
  if (!exploring) return;
  const buttons = all("#steps button.offer");
  const target = one("#steps .offer.on")
    ?? buttons.find((button) => button.value === lastTaken.text)
    ?? buttons[Math.min(lastTaken.position, buttons.length - 1)];
  (target ?? one("#steps")).focus({ preventScroll: true });
  target?.scrollIntoView({ block: "nearest" });
}

function explore() {
  exploring = !exploring;
  arrange();
  select(at);
  revealRow();
  focusSteps();
}

// --- the page of a trace ---

function select(index) {
  at = Math.max(0, Math.min(last(), index));
  const { possible, more } = data.steps[at];
  fill(one("#count"), possible && `${possible.length}${more ? "+" : ""} enabled`);
  fill(one("#steps"), exploring && nextSteps());
  updateStepHeading();
  fill(one("#selected"), details());
  markSelected();
  const action = one("#file .on");
  if (action) action.parentNode.scrollTop = action.offsetTop - 40;
}

function move(index, { keepsFocus = false } = {}) {
  if (loading) return; // the address already belongs to the document that is being loaded
  select(index);
  history.replaceState(null, "", `#${data.steps[at].number}`);
  revealRow();
  if (!keepsFocus) focusSteps();
}

/** Show or hide the parts that the buttons of the header stand for. */
function arrange() {
  one("#next").hidden = !exploring;
  one("#explore").ariaPressed = `${exploring}`;
  fill(one("#keys"), keyList());
  if (!live) return;
  one("form").hidden = !opened.has("settings");
  one("#settings").ariaPressed = `${opened.has("settings")}`;
}

/** Fit the picture and the state to their panes again, if those have changed their size. */
function refit() {
  if (data.kind !== "run" || isFitted()) return;
  fitRows();
  revealRow();
  if (one("#tables")) fill(one("#tables"), stateTables());
}

// In a narrow window, fitting the rows resizes the pane. An observer may not do that to what it observes.
const paneObserver = new ResizeObserver(() => requestAnimationFrame(refit));

/** The first step that differs, or else the violation. */
const namedStep = () => data.deciding?.steps[0] ?? data.violated_at;

function showRun() {
  const scrolled = one("#trace")?.scrollTop ?? 0;
  // Without a trace to read, taking steps is all that one can do.
  exploring ||= Boolean(live) && (asked.has("then") || !data.finding);
  const settings = () => (opened.delete("settings") || opened.add("settings"), arrange());
  fill(one("main"),
    header(live && menus(), h("button", { id: "explore", onclick: explore }, "Explore"),
      live && h("button", { id: "settings", onclick: settings }, "Settings")),
    live && controls(),
    h("div", { id: "summary" }, description(), whatFailed(), data.deciding && decidingCard(data.deciding)),
    h("div", { id: "picture" }, h("div", { id: "trace" }, h(stepsOnlyDiffer() ? "div.run.differing" : "div.run", { id: "run" })), h("footer", { id: "legend" })),
    h("aside",
      h("section", { id: "next" },
        h("h2", "Next steps ", h("span.soft", { id: "count" })),
        h("div", { id: "steps", tabIndex: -1, role: "group", ariaLabel: "Next steps" })),
      h("div", { id: "details" }, stepHeading(), h("div", { id: "selected" })),
      h("footer", { id: "keys" })));
  arrange();
  at = 0;
  drawPicture();
  one("#trace").scrollTop = scrolled;
  paneObserver.disconnect();
  paneObserver.observe(one("#trace"), { box: "border-box" });
  onhashchange = () => {
    if (loading) return;
    const isByHand = asked.has("then");
    const wanted = [parseInt(location.hash.slice(1)), !isByHand && namedStep()].map(indexOf);
    select(wanted.find((index) => index >= 0) ?? last());
    isByHand ? revealRow() : revealFirst();
    focusSteps();
  };
  onhashchange();
}

// --- the keyboard ---

/** The keys that were pressed while a step was loading. They are handled afterwards, in order. */
const typedAhead = [];

/** The keys of `keyAction`, for the foot of the panel. */
function keyList() {
  const entry = (keys, effect) => h("span", keys.map((key) => [h("kbd", key), " "]), effect);
  return [
    entry(exploring ? ["←", "k"] : ["↑", "←", "k"], "back"),
    entry(exploring ? ["→", "j"] : ["↓", "→", "j"], "forward"),
    entry(["Home", "End"], "jump"),
    exploring && [entry(["↑", "↓"], "choose a next step"), entry(["Enter", "1–9"], "take it")],
  ];
}

/** Return the function that a key stands for, or undefined. */
function keyAction(key) {
  const buttons = all("#steps button.offer");
  const focused = buttons.indexOf(document.activeElement);
  const choose = (offset) => {
    if (!buttons.length) return move(at + offset);
    if (focused < 0) return focusSteps();
    (buttons[focused + offset] ?? buttons[focused]).focus();
  };
  if (/^[1-9]$/.test(key)) return () => buttons[key - 1]?.click();
  const back = () => move(at - 1);
  const forward = () => move(next());
  return {
    Enter: () => buttons[focused]?.click(),
    ArrowUp: () => choose(-1),
    ArrowDown: () => choose(1),
    ArrowLeft: back,
    ArrowRight: forward,
    k: back,
    j: forward,
    Home: () => move(0),
    End: () => move(last()),
  }[key];
}

onkeydown = (event) => {
  if (data.kind !== "run" || event.metaKey || event.ctrlKey || event.altKey || event.target.closest?.("form, select")) return;
  // On any other button or link, Enter keeps its usual meaning.
  if (event.key === "Enter" && !event.target.matches?.("#steps, button.offer")) return;
  const action = keyAction(event.key);
  if (!action) return;
  event.preventDefault();
  if (!loading) action();
  else if (!event.repeat) typedAhead.push(event.key);
};

// --- live ---

let loading = null; // the AbortController of the request whose answer is awaited
const SERVER_STOPPED = "The server has stopped.";

/** Show the document of the current address without a page load, which would lose the focus and key presses. */
async function load() {
  loading?.abort();
  const request = (loading = new AbortController());
  one("main").ariaBusy = "true";
  fill(one("#progress"), h("span.working", "Working…"));
  let page;
  try {
    const answer = await fetch(location.href, { signal: request.signal });
    if (!answer.ok) throw answer;
    page = new DOMParser().parseFromString(await answer.text(), "text/html");
  } catch {
    if (request === loading) fill(one("#progress"), h("span.bad", SERVER_STOPPED));
  }
  if (request !== loading) return;
  loading = null;
  one("main").ariaBusy = "false";
  if (page) show(page);
  if (!page || data.kind !== "run") typedAhead.length = 0;
  while (typedAhead.length && !loading) keyAction(typedAhead.shift())();
}

/** Go to this address with some keys changed. A list repeats its key, so [] removes it. */
function visit(changes) {
  const keys = new URLSearchParams(asked);
  for (const [key, values] of Object.entries(changes)) {
    keys.delete(key);
    for (const value of [values].flat()) keys.append(key, value);
  }
  history.pushState(null, "", `run?${keys}`);
  load();
}

// The browser's back and forward buttons. A change of the fragment alone is left to `onhashchange`.
onpopstate = () => {
  if (live && (loading || `${new URLSearchParams(location.search)}` !== `${asked}`)) load();
};

const byHand = (until, more = []) => ({
  check: data.check,
  then: [...data.steps.slice(1, until + 1).map((step) => step.name), ...more].join("|"),
  start: live.start.map((choice) => choice.chosen).join("."),
});

/** The menus of the checks and of the traces. Choosing a check runs it. */
function menus() {
  const menu = (label, entries, chosen, keys) =>
    h("select", { ariaLabel: label, title: label, onchange: ({ target }) => visit(keys(target.value)) },
      !entries.some(([value]) => value === chosen) && h("option", { disabled: true, selected: true }, `${label}…`),
      entries.map(([value, text]) => h("option", { value, selected: value === chosen }, text)));
  const checks = live.checks?.map((name) => [name, name]);
  const others = live.traces?.some(([name]) => name !== data.property);
  return [
    checks && menu("Check", checks, data.check ?? asked.get("check"), (check) => ({ ...SEARCH, file: live.file, check })),
    others && menu("Traces", live.traces, live.trace ?? data.property, (property) => ({ property })),
  ];
}

/** The keys of the address that a new search leaves out. */
const SEARCH = { record: [], then: [], start: [], property: [] };

function controls() {
  const hints = live.hints ?? {};
  const field = (label, name, value = asked.get(name) ?? "") =>
    h("label", label, h("input", { name, placeholder: hints[name] ? `e.g. ${hints[name]}` : "", value, spellcheck: false }));
  const menu = (label, name, values, chosen) =>
    h("label", label, h("select", { name }, values.map((value, i) => h("option", { selected: i === chosen }, value))));
  const submit = (more) => {
    const entered = new FormData(one("form"));
    const keys = ["set", "faults", "show"].map((key) => [key, entered.getAll(key).filter(Boolean)]);
    visit({ file: live.file, check: data.check ?? asked.get("check") ?? [], ...Object.fromEntries(keys), ...more });
  };
  const start = () => all("[name=start]").map((choice) => choice.selectedIndex).join(".");
  const otherStart = () => (live.start && start() !== byHand(0).start ? { then: "", start: start() } : {});
  const button = (text, more) => h("button", { type: "button", onclick: () => submit(more()) }, text);
  return h("form", { onsubmit: (event) => (event.preventDefault(), submit(otherStart())) },
    field("Sizes and parameters", "set"),
    (hints.faults !== "" || asked.get("faults")) && field("Fault budgets", "faults"),
    [...asked.getAll("show"), ""].map((expression) => field("Expression to show", "show", expression)),
    live.start?.map((choice) => menu(`Initial ${choice.name}`, "start", choice.values, choice.chosen)),
    h("nav",
      h("button", "Apply"),
      button("Run the check", () => SEARCH),
      button("Step from the start", () => ({ then: "", start: start() }))));
}

/** Reload the page when its file has been saved. */
async function follow() {
  try {
    const answer = await fetch(`stamp?${new URLSearchParams({ file: live.file })}`);
    if (!answer.ok) throw answer;
    const stamp = await answer.text();
    if (!leaving && !loading && live.stamp !== undefined && stamp !== live.stamp) return location.reload();
  } catch {
    if (!leaving) return fill(one("#progress"), h("span.bad", SERVER_STOPPED));
  }
  setTimeout(follow, 400);
}

let leaving = false; // true while the browser loads another page, which a reload would cancel
onbeforeunload = () => void (leaving = true);
// No event tells that the user has cancelled the loading. But to edit the file, they must leave the window.
onblur = onpageshow = () => void (leaving = false);

// --- a matrix, the index, an error ---

function showMatrix() {
  const across = data.axes.at(-1);
  const rows = new Map(data.cells.map(({ place }) => [`${place.slice(0, -1)}`, place.slice(0, -1)]));
  const cells = new Map(data.cells.map((cell) => [`${cell.place}`, cell]));
  const entry = (id, cell = cells.get(id)) =>
    h("td", cell?.repairs ? h("button", { value: id, onclick: () => (location.hash = id) }, cell.verdict) : cell?.verdict ?? "not run");
  fill(one("main"), header(), h("h1", data.title), description(), instance(),
    h("p.soft", "Each number is the length of the shortest counterexample. Click a red cell to see its trace."),
    h("div.scrolls", h("table.matrix",
      h("tr", data.axes.slice(0, -1).map((axis) => h("th", axis.name)), across.values.map((v) => h("th", `${across.name} = ${v}`))),
      [...rows.values()].map((row) => h("tr", row.map((v) => h("th", v)), across.values.map((v) => entry(`${[...row, v]}`)))))),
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
      h("p", h("b", repairs.length ? `It holds with ${repairs.join(", or with ")}.` : noRepair)),
      h("p", prose(about), " ", live && svgs.length && link("run", { file: data.file, check, set: settings, property }, "Explore this trace")),
      svgs.map((svg) => h("div.scrolls", { innerHTML: svg })),
    ]).scrollIntoView({ block: "nearest" });
  };
  if (location.hash) onhashchange();
}

/** The entries that have all words of the filter, and the chosen status. The address keeps both. */
function showIndex() {
  const keys = new URLSearchParams(location.hash.slice(1));
  let status = keys.get("status");
  const hasStatus = data.entries.some((entry) => entry.status !== "recorded");
  const heading = ({ title, name, links }) => h("h3",
    links.length ? h("a", { href: links[0][1] }, title || name) : title || name, title && [" ", h("span.soft", name)]);
  const row = (entry) => h("li",
    hasStatus && badge(entry.status),
    h("div",
      heading(entry),
      entry.summary && h("p", prose(entry.summary)),
      entry.about && h("p.soft", { dir: "auto" }, prose(entry.about)),
      entry.links.length && h("nav", entry.links.map(([text, href]) => h("a.chip", { href }, text))),
      entry.text && h("details", h("summary", "Output"), h("pre.scrolls", entry.text))));
  const articles = [];
  const rows = data.entries.map((entry, i) => {
    const { file, name, title, status, summary, about, links } = entry;
    const described = data.files?.[file] ?? "";
    if (file !== data.entries[i - 1]?.file) {
      articles.push(h("article", h("h2", file || "The whole run"), described && h("p.soft", prose(described)), h("ul")));
    }
    const element = articles.at(-1).lastChild.appendChild(row(entry));
    return { element, status, text: [file, described, name, title, status, summary, about, links.map(([text]) => text)].join(" ").toLowerCase() };
  });
  const filter = () => {
    const words = input.value.toLowerCase().split(/\s+/);
    for (const row of rows) row.element.hidden = !words.every((word) => row.text.includes(word)) || Boolean(status && status !== row.status);
    for (const article of articles) article.hidden = !article.querySelector("li:not([hidden])");
    for (const tab of tabs) tab.ariaPressed = `${tab.value === (status ?? "")}`;
    one("#nothing").hidden = articles.some((article) => !article.hidden);
    const chosen = new URLSearchParams(Object.entries({ q: input.value, status }).filter(([, value]) => value));
    history.replaceState(null, "", `#${chosen}`);
  };
  const input = h("input", { type: "search", placeholder: "Filter by file, check, property or comment", ariaLabel: "Filter", value: keys.get("q") ?? "", oninput: filter });
  const tab = (value) => h("button", { value, onclick: () => ((status = value), filter()) },
    capitalised(value || "all"), " ", h(`b.${TONES[value] ?? "soft"}`, `${rows.filter((row) => !value || row.status === value).length}`));
  const tabs = ["", ...new Set(rows.map((row) => row.status))].map(tab);
  fill(one("main"), h("h1", data.title), h("div", { id: "filter" }, input, hasStatus && h("nav", tabs)), articles, h("p.soft", { id: "nothing" }, "Nothing matches."));
  filter();
}

const showError = () =>
  fill(one("main"), header(live && menus()), h("h1", data.title), live?.file && controls(), h("pre", { id: "error" }, data.text));

/** Show the document that an HTML page carries: this page, or one that `load` has fetched. */
function show(page) {
  data = JSON.parse(page.getElementById("data").textContent);
  live = data.live;
  asked = new URLSearchParams(location.search);
  document.title = page.title;
  one("main").className = `${data.kind}-page`;
  onhashchange = null;
  ({ run: showRun, matrix: showMatrix, index: showIndex, error: showError })[data.kind]();
}

show(document);
if (live?.stamp !== undefined) follow();
