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
const link = (route, keys, text) => h("a", { href: `${route}?${new URLSearchParams({ ...keys, index: asked.get("index") ?? "" })}` }, text);

/** Show something over the page, until it is closed. */
function openDialog(id, title, content) {
  const close = h("button", { onclick: () => dialog.close() }, "Close");
  const dialog = h("dialog", { id, onclose: () => dialog.remove(), onclick: ({ target }) => target === dialog && dialog.close() },
    h("nav", h("h2", title), close),
    h("div", { tabIndex: 0, autofocus: true }, content));
  document.body.appendChild(dialog).showModal();
}

const TONES = {
  failed: "bad", error: "bad", violation: "bad", "not inductive": "bad", outdated: "fault", undecided: "fault", "still open": "fault", warning: "fault",
  passed: "good", sampled: "accent", "expected failure": "accent",
};
const badge = (status) => h(`span.badge.${TONES[status] ?? "soft"}`, status);

function header(...tools) {
  return h("header",
    data.index && h("a", { href: asked.get("index") ? `${data.index}#${asked.get("index")}` : data.index, id: "back" }, "← Index"),
    h("span", { id: "where" }, data.file && h("span.soft", breakable(data.file)), " ", data.check && (data.is_proof
      ? [h("span.soft", "· "), proofLink("", h("b", data.check))]
      : [h("span.soft", "· check "), h("b", data.check)])),
    data.status && badge(data.status),
    ["run", "result", "induction"].includes(data.kind) && instance(),
    h("span", { id: "progress", role: "status" }),
    h("nav", !live?.checks && warningsButton(), tools),
    live && fileBar());
}

/** The author's own words: the comment of the check, or else of the file. */
const description = () => data.about && h("p", { id: "about", dir: "auto" }, prose(data.about));
const instance = () => data.settings && h("p.soft", { id: "instance" }, live?.has_settings && h("b", "With your settings: "), data.settings);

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

/** Select a step from the summary. In a narrow window, the picture may be far below that. */
function jumpTo(index) {
  move(index);
  one("#trace").scrollIntoView({ block: "nearest" });
}

function stepLink(number) {
  const index = indexOf(number);
  return index >= 0 && h("button.plain.accent", { onclick: () => jumpTo(index) }, number ? `step ${number}` : "initial state");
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

/** What qualifies the run that is shown. A saved page has the server's part too. */
const messages = () => ({
  verdict: live?.verdict ?? data.verdict,
  alerts: live?.warnings ?? data.alerts ?? [],
  diagnostics: live?.diagnostics ?? data.diagnostics ?? [],
});

/** A button that shows the warnings about the file. */
function warningsButton() {
  const { diagnostics } = messages();
  const onclick = () => openDialog("warnings", "Warnings", diagnostics.map(({ text }) => h("pre.paragraph", text)));
  const title = diagnostics.map(({ headline }) => headline).join("\n");
  return diagnostics.length && h("button.chip.fault", { id: "warned", title, onclick }, `${diagnostics.length} warning${diagnostics.length > 1 ? "s" : ""}`);
}

const NO_VERDICT = "This run is no verdict on the check. Only invariants, step properties and runtime errors are tested along it.";

function whatFailed() {
  const { violated, message, notes = [], lines: [line] = [] } = data.finding ?? {};
  const { verdict, alerts } = messages();
  const isUndecided = data.status === "undecided";
  const remarks = remarksIn(verdict);
  const explained = data.finding && !isExplainedInPanel() && explanation(data.finding);
  const heading = isUndecided ? "Undecided: what was found " : "What failed ";
  const subtitle = message && h("p.soft", prose(titleWithCode()));
  const noted = notes.map((note) => h("p.note", prose(note)));
  // The notes may say why this run does not decide the check, which matters more than the source.
  const notesComeFirst = isUndecided || !explained;
  return h(`section.card.${violated ? (isUndecided ? "undecided" : "violated") : ""}`, { id: "failure" },
    violated && h("h2", heading, stepLink(data.violated_at), line && sourceLink(line.file, line.line)),
    h("h1", { dir: "auto" }, headingText(message || titleWithCode())),
    notesComeFirst ? [h("div.subtitle", subtitle, noted), explained] : [subtitle, explained, noted],
    data.excerpt && h("pre", data.excerpt),
    violated && !data.deciding && data.remarks.slice(0, 2).map(([, text]) => h("p.stale", prose(text))),
    violated && !data.deciding && faults(),
    remarks.length && h("div", { id: "status" }, remarks.map(noteBlock)),
    alerts.map((text) => h("p.alert.bad", prose(text))),
    data.status === "by hand" && !data.beyond && h("p.remark.soft", NO_VERDICT),
    data.warnings?.map((text) => h("p.remark.soft", prose(text))),
    h("button.plain.accent", { id: "all-notes", onclick: showAllNotes, hidden: true }),
    !hasAdvice() && h("div", { id: "ways" }, variantButtons(), !data.deciding && whyStuckButton()));
}

/** Buttons alone get no card, which would take height from the panel. */
const hasAdvice = () => Boolean(helpIn(messages().verdict).length || live?.more_seconds);

/** True for a run on whose last state the reader can ask why it does not go on to its goal. */
const isHang = () => Boolean(data.offers && data.finding?.violated) && (data.property === "deadlock" || data.loop !== null || data.finding.blocked_at !== null);

function showDisabledSteps() {
  opened.add("disabled");
  if (!exploring) explore();
  move(last());
  one("#disabled")?.scrollIntoView({ block: "start" });
}

const whyStuckButton = () => isHang() && h("button", { id: "why-stuck", onclick: showDisabledSteps }, "See which steps are disabled, and why");

const adviceCard = () => nextStepCard(
  goOnButton(),
  variantButtons(),
  h("nav",
    whyStuckButton(),
    live && data.status === "undecided" && !live.settings && h("button", { onclick: editSettings }, "Try other sizes and limits")),
  helpIn(messages().verdict).map(noteBlock));

/** The faults of the trace, which the first screen of the picture may not show. */
function faults() {
  const steps = data.steps.filter((step) => step.fault);
  const chip = (step) => h("button.chip.fault", { onclick: () => jumpTo(indexOf(step.number)) }, `step ${step.number}: ${step.text}`);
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
  const place = file && fileAndLine(file, line);
  const title = step !== null ? "Deciding step" : steps.length ? `Differs from ${BASELINES[kind]}` : "Missing after";
  const links = (steps.length ? steps.slice(0, 8) : [missing_after]).flatMap((number) => [" ", stepLink(number)]);
  return h(stepsOnlyDiffer() ? "section.card.differing" : "section.card.violated", { id: "deciding" },
    h("h2", title, links, place && sourceLink(file, line)),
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
    h("button", { id: "enlarge", onclick: () => showSource(...(action ?? [data.file])) }, "Read the source at full size"),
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
  const { number: taken } = data.steps[at];
  // A loop that counts upwards comes back to its first step, but not to its first state.
  const leadsToNext = at < last() ? followsPrevious(next()) : data.returns && next() !== at;
  const onTrace = leadsToNext && data.steps[next()].name === offer.text;
  const repeatsLoop = !onTrace && at === last() && stepOfLoop(taken + 1) === offer.text;
  const onclick = ({ currentTarget, detail: clicks }) => {
    // The second click of a double click would hit the button of another step.
    if (clicks > 1 || loading) return;
    lastTaken = { text: offer.text, position };
    onTrace ? move(next()) : leaveTrace([offer.text], currentTarget);
  };
  const tag = onTrace ? "in the trace" : repeatsLoop && "repeats the loop";
  return h(tag ? "button.offer.on" : "button.offer", { onclick, value: offer.text },
    h("kbd", position < 9 && `${position + 1}`), stepText(offer), tag && h("span.tag", tag));
}

/** The last run with a loop that was shown: the names of the steps `before` the loop, and of those `within` it. */
let lasso;

/** The name that a step would have if the loop went on; undefined if the run so far has left the loop. */
function stepOfLoop(number) {
  if (lasso?.check !== data.check || !lasso.within.length) return undefined;
  const nameAt = (n) => lasso.before[n - 1] ?? lasso.within[(n - 1 - lasso.before.length) % lasso.within.length];
  return data.steps.slice(1).every((step) => step.name === nameAt(step.number)) ? nameAt(number) : undefined;
}

function rememberLoop() {
  if (asked.has("then")) return;
  const names = data.steps.slice(1).map((step) => step.name);
  lasso = data.loop === null ? undefined : { check: data.check, before: names.slice(0, data.loop), within: names.slice(data.loop) };
}

const howToGoOn = () => [
  data.needs_scenario && "copy it as a scenario into the model, and ", "run ", h("code", `${data.command} --at ${data.steps[at].number}`),
];

/** Continue by hand from the selected step. A saved page can only show the command for that. */
function leaveTrace(steps, button) {
  if (live && data.steps[at].number === at) return visit(byHand(at, steps));
  const message = data.steps[at].number === at
    ? ["This page holds one run. To take other steps, ", howToGoOn()]
    : "This trace is too long to be continued by hand.";
  one("#command")?.remove();
  button.after(h("p", { id: "command" }, message));
  one("#command").scrollIntoView({ block: "nearest" });
}

function nextSteps() {
  if (!data.offers) return h("p", { id: "command" }, "To take other steps, ", howToGoOn());
  const { possible, disabled, more, more_disabled, standstill } = data.steps[at];
  const showAll = { onclick: (event) => leaveTrace([], event.currentTarget) };
  const none = standstill ?? "The trace ends with a runtime error.";
  const rest = (are) => (at < last() ? h("button", showAll, "Show more steps") : h("p.soft", `More steps ${are} than can be listed.`));
  const reasons = () => [disabled.map((number) => h("div.offer", stepText(data.offers[number]))), more_disabled && rest("may be disabled")];
  return [
    possible?.length ? possible.map(stepButton) : h("p.soft", prose(none)),
    more && rest("are enabled"),
    disabled?.length && fold("disabled", `Disabled steps (${disabled.length}${more_disabled ? "+" : ""})`, reasons),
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

const isNarrow = () => matchMedia("(max-width: 800px)").matches; // as in page.css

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
  bringRowOnScreen();
  if (!keepsFocus) focusSteps();
}

/** Show or hide the parts that the buttons of the header stand for. */
function arrange() {
  one("#next").hidden = !exploring;
  one("#explore").ariaPressed = `${exploring}`;
  fill(one("#keys"), keyList());
  arrangeSettings();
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

function showRun({ isRefresh }) {
  const scrolled = one("#trace")?.scrollTop ?? 0;
  rememberLoop();
  exploring ||= Boolean(live) && !(isRefresh && one("#trace")) && asked.has("then");
  // On a phone, the next steps would hide what a search has found.
  exploring &&= isRefresh || asked.has("then") || !isNarrow();
  // The instance of a proof is that of no check, so the server cannot take other steps in it.
  exploring &&= !data.is_proof;
  const hasSettings = live && !data.is_proof;
  fill(one("main"),
    header(h("button", { id: "explore", onclick: explore, hidden: Boolean(data.is_proof) }, "Explore"),
      hasSettings && settingsButton(), sharingButtons()),
    hasSettings && controls(),
    h("div", { id: "summary" }, description(), whatFailed(), data.deciding && decidingCard(data.deciding), hasAdvice() && adviceCard(), suggestedCard()),
    h("div", { id: "picture" }, h("div", { id: "trace" }, h(stepsOnlyDiffer() ? "div.run.differing" : "div.run", { id: "run" })), h("footer", { id: "legend" })),
    h("aside",
      removedRule(),
      holdingCheck(),
      h("section", { id: "next" },
        h("nav", h("h2", "Next steps ", h("span.soft", { id: "count" })),
          live && h("button", { id: "undo", onclick: undo, disabled: !canUndo(), title: "Take back the last step (u)" }, "Undo")),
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
    const isByHand = asked.has("then") || data.needs_scenario;
    const wanted = [parseInt(location.hash.slice(1)), !isByHand && namedStep()].map(indexOf);
    select(wanted.find((index) => index >= 0) ?? last());
    isByHand ? revealRow() : revealFirst();
    // Unless the address names a step, a page opens at its headline.
    if (location.hash) bringRowOnScreen();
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
    exploring && live && entry(["u"], "undo"),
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
    u: undo,
    Home: () => move(0),
    End: () => move(last()),
  }[key];
}

onkeydown = (event) => {
  if (data.kind !== "run" || event.metaKey || event.ctrlKey || event.altKey || event.target.closest?.("form, select, dialog")) return;
  // On any other button or link, Enter keeps its usual meaning.
  if (event.key === "Enter" && !event.target.matches?.("#steps, button.offer")) return;
  const action = keyAction(event.key);
  if (!action) return;
  event.preventDefault();
  if (!loading) action();
  else if (!event.repeat) typedAhead.push(event.key);
};

// --- an error, and the start ---

const showError = () =>
  fill(one("main"), header(), h("h1", data.title), live?.file && controls(), h("pre", { id: "error" }, data.text));

/** Show the document that an HTML page carries: this page, or one that `load` has fetched. */
function show(page, { isRefresh = false } = {}) {
  data = JSON.parse(page.getElementById("data").textContent);
  asked = new URLSearchParams(location.search);
  // A report in one file carries all its pages, and the address chooses one.
  const bundled = Object.entries(data.bundled ?? {}).find(([name]) => name === (asked.get("page") ?? data.opening))?.[1];
  data = bundled ?? data;
  live = data.live;
  document.title = bundled?.title ?? page.title;
  one("main").className = `${data.kind}-page`;
  onhashchange = null;
  ({ run: showRun, result: showResult, induction: showInduction, matrix: showMatrix, proof: showProof, index: showIndex, error: showError })[data.kind]({ isRefresh });
}

show(document);
if (live?.stamp !== undefined) follow();
