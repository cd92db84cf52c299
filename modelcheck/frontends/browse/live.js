"use strict";
// What a page can do with a server: load other runs, run checks, and follow the files on disk.

let loading = null; // the AbortController of the request whose answer is awaited
const SERVER_STOPPED = "The server has stopped.";

/** Fetch from the server. If it gives no answer, say so and return undefined. */
async function request(address, signal) {
  let problem = data.kind === "run" ? `${SERVER_STOPPED} Save still keeps this run.` : SERVER_STOPPED;
  try {
    const answer = await fetch(address, { signal });
    if (answer.ok) return await answer.text();
    if (answer.status === 404) problem = "The file of this page no longer exists.";
  } catch {
    if (signal?.aborted || leaving) return undefined;
  }
  fill(one("#progress"), h("span.bad", problem));
  return undefined;
}

let leaving = false; // true while the browser loads another page, which may cancel our requests
onbeforeunload = () => {
  leaving = true;
  if (!loading) return;
  // The browser would keep the request until the next page has come, which the server makes only after this one.
  loading.abort();
  live.stamp = ""; // if the user stays or comes back, `follow` asks again
};
// No event tells that the user has cancelled the loading. But to edit the file, they must leave the window.
onblur = onpageshow = () => void (leaving = false);

/** Call `draw`, and then restore what the user had scrolled to, typed and focused. */
function keepingView(draw) {
  const panes = all("#summary, .card, #trace, #steps, #details, #file .source").map((pane) => [selectorOf(pane), pane.scrollTop]);
  const typed = all("form input").map((input) => input.value);
  const [y, focused] = [scrollY, document.activeElement.id];
  draw();
  for (const [selector, top] of panes) one(selector)?.scrollTo({ top });
  if (all("form input").length === typed.length) all("form input").forEach((input, i) => (input.value = typed[i]));
  if (data.kind === "run") revealRow(); // the run may be another one now
  scrollTo(0, y);
  document.getElementById(focused)?.focus({ preventScroll: true });
}

const selectorOf = (pane) => (pane.id ? `#${pane.id}` : "#file .source");

/**
 * Show the document of the current address without a page load, which would lose the focus and key presses.
 * `isRefresh` is true if the address is the same as before, and only the files have changed.
 */
async function load({ isRefresh = false } = {}) {
  loading?.abort();
  const mine = (loading = new AbortController());
  one("main").ariaBusy = "true";
  fill(one("#progress"), h("span.working", isRefresh ? "Reading the saved file…" : "Working…"));
  // The statuses are those of the old file, and the search may take long. `show` removes the class.
  if (isRefresh) one("main").classList.add("outdated");
  const text = await request(location.href, mine.signal);
  if (mine !== loading) return;
  loading = null;
  one("main").ariaBusy = "false";
  if (text) {
    const page = new DOMParser().parseFromString(text, "text/html");
    const menu = document.activeElement.closest("header select");
    if (isRefresh) keepingView(() => show(page, { isRefresh }));
    else {
      show(page);
      if (!location.hash) scrollTo(0, 0);
    }
    if (menu) document.getElementById(menu.id)?.focus();
  }
  if (!text || data.kind !== "run") typedAhead.length = 0;
  while (typedAhead.length && !loading) keyAction(typedAhead.shift())();
}

/** Go to this address with some keys changed. A list repeats its key, so [] removes it. */
function visit(changes, route = location.pathname) {
  const keys = new URLSearchParams(asked);
  for (const [key, values] of Object.entries(changes)) {
    keys.delete(key);
    for (const value of [values].flat()) keys.append(key, value);
  }
  history.pushState(null, "", `${route}?${keys}`);
  load();
}

// The browser's back and forward buttons. A change of the fragment alone is left to `onhashchange`.
onpopstate = () => {
  if (live && data.kind !== "index" && (loading || `${new URLSearchParams(location.search)}` !== `${asked}`)) load();
};

const byHand = (until, more = []) => ({
  ...live.settings,
  ...(data.raised && { set: data.raised }),
  check: data.check,
  then: [...data.steps.slice(1, until + 1).map((step) => step.name), ...more].join("|"),
  start: live.start.map((choice) => choice.chosen).join("."),
  beyond: data.beyond ?? [],
});

const canUndo = () => Boolean(live) && asked.has("then") && last() > 0 && data.steps[last()].number === last();

/** Take back the last step of a run that was taken by hand. */
function undo() {
  if (canUndo() && !loading) visit(byHand(last() - 1));
}

/** The keys of the address that a new search leaves out. */
const SEARCH = { record: [], then: [], start: [], beyond: [], property: [] };

/** Run a check as the file has it. The settings that were made for another check do not apply to it. */
const openCheck = (check) => visit({ ...SEARCH, set: [], faults: [], show: [], seconds: [], file: live.file, check }, "run");

const checkLabel = ({ name, status }) => (status === "not run" ? name : `${name}: ${status}`);

/** The name of the default proof, or of that of a pipeline. These can take long, and so run only on request. */
function proofOnRequest() {
  if (!data.check || data.is_proof || live.has_blocks) return undefined;
  // A pipeline has a proof for some of its checks. The default proof chooses its check itself.
  return live.provable?.length ? live.provable.find((name) => name === data.check) : "default";
}

/** The menus of the checks and of the traces, and the results of the file's checks. */
function fileBar() {
  const menu = (label, entries, chosen, choose) =>
    h("select", { id: `menu-${label}`, ariaLabel: label, title: label, onchange: ({ target }) => choose(target.value) },
      !entries.some(([value]) => value === chosen) && h("option", { disabled: true, selected: true }, `${label}…`),
      entries.map(([value, text]) => h("option", { value, selected: value === chosen }, text)));
  const checks = live.checks?.map((check) => [check.name, checkLabel(check)]);
  // The menu has the result of a check as the file has it, which is not that of a page with other settings.
  const shown = live.has_settings ? null : data.check ?? asked.get("check");
  const others = live.traces?.some(([name]) => name !== data.property);
  const proof = proofOnRequest();
  return checks && h("div", { id: "bar" },
    menu("Check", checks, shown, openCheck),
    others && menu("Traces", live.traces, live.trace ?? data.property, (property) => visit({ property })),
    proof && h("button", { id: "prove", onclick: () => openCheck(`proof ${proof}`) }, "Prove"),
    h("span", { id: "results", role: "status" }, results()));
}

const NAMED = { // the words for a status, and for one that the last save has brought
  failed: ["fails", "now fails"],
  error: ["has an error", "now has an error"],
  undecided: ["is undecided", "is now undecided"],
};

// After a repair, a red "fails" would read as if the bug were still there.
const resultChip = ({ name, status, summary, is_new, is_repaired }) =>
  h(`button.chip.${is_repaired ? "fault" : TONES[status]}`, { title: summary, onclick: () => openCheck(name) },
    h("b", name), is_repaired ? " holds, but expects a failure" : ` ${NAMED[status][is_new ? 1 : 0]}`);

/** How the file's checks have come out. Those that need attention are named, and lead to their pages. */
function results() {
  const having = (status) => live.checks.filter((check) => check.status === status);
  const counted = [["passed", "passed"], ["sampled", "sampled"], ["expected failure", "failed as expected"], ["waiting", "still to run"], ["not run", "not run"]]
    .filter(([status]) => having(status).length)
    .map(([status, words]) => `${having(status).length} ${words}`);
  return [
    Object.keys(NAMED).flatMap(having).map(resultChip),
    warningsButton(),
    h("span.soft", counted.join(", ")),
    h("span.soft", { id: "read" }, `File read at ${live.read_at}`),
  ];
}

function toggleSettings() {
  if (!opened.delete("settings")) opened.add("settings");
  arrangeSettings();
}

function editSettings() {
  if (!opened.has("settings")) toggleSettings();
  one("form input").focus();
}

const settingsButton = () => h("button", { id: "settings", onclick: toggleSettings }, "Settings");

function arrangeSettings() {
  if (!one("#settings")) return;
  one("form").hidden = !opened.has("settings");
  one("#settings").ariaPressed = `${opened.has("settings")}`;
}

function controls() {
  const hints = live.hints ?? {};
  const field = (label, name, value = live.settings?.[name] ?? asked.get(name) ?? "") =>
    h("label", label, h("input", { name, placeholder: hints[name] ? `e.g. ${hints[name]}` : "", value, spellcheck: false }));
  const menu = (label, name, values, chosen) =>
    h("label", label, h("select", { name }, values.map((value, i) => h("option", { selected: i === chosen }, value))));
  const submit = (more) => {
    const entered = new FormData(one("form"));
    const keys = ["set", "faults", "show"].map((key) => [key, entered.getAll(key).filter(Boolean)]);
    visit({ file: live.file, check: data.check ?? asked.get("check") ?? [], ...Object.fromEntries(keys), ...more }, "run");
  };
  const start = () => all("[name=start]").map((choice) => choice.selectedIndex).join(".");
  const otherStart = () => (live.start && start() !== byHand(0).start ? { then: "", start: start(), beyond: [] } : {});
  const button = (text, more) => h("button", { type: "button", onclick: () => submit(more()) }, text);
  return h("form", { onsubmit: (event) => (event.preventDefault(), submit(otherStart())) },
    field("Sizes and parameters", "set"),
    (hints.faults !== "" || asked.get("faults")) && field("Fault budgets", "faults"),
    [...asked.getAll("show"), ""].map((expression) => field("Expression to show", "show", expression)),
    live.start?.map((choice) => menu(`Initial ${choice.name}`, "start", choice.values, choice.chosen)),
    h("nav",
      h("button", "Apply"),
      button("Run the check", () => SEARCH),
      button("Step from the start", () => ({ then: "", start: start(), beyond: [] }))));
}

// --- following the disk ---

const BETWEEN_LOOKS = 400; // milliseconds

/** Have the server run one more check, or compare more records, and show what has come of it. */
async function advance() {
  const shown = data;
  const text = await request(data.kind === "index" ? "results" : `results?${new URLSearchParams({ file: live.file })}`);
  // A piece of work that has crashed gives the page of an error, and the next answer has its status.
  if (!text?.startsWith("{") || shown !== data || loading) return;
  const news = JSON.parse(text);
  if (data.kind === "index") {
    updateIndex(news);
    return;
  }
  Object.assign(live, news);
  // The menu itself stays, because it may be open.
  for (const option of all("#menu-Check option:enabled")) {
    const check = live.checks.find(({ name }) => name === option.value);
    if (check) option.text = checkLabel(check);
  }
  fill(one("#results"), results());
  if (one("#unproved")) fill(one("#unproved"), unprovedNotice());
}

const isPending = () => Boolean(data.kind === "index" ? data.pending : live.pending);

/** For as long as the page is open: load it again when a file has been saved, and fetch pending results. */
async function follow() {
  for (;;) {
    const shown = data;
    const stamp = loading || leaving ? live.stamp : await request(`stamp?${live.watched}`);
    if (stamp === undefined && !leaving) return;
    const isIdle = stamp !== undefined && shown === data && !loading && !leaving;
    if (isIdle && stamp !== live.stamp) {
      live.stamp = stamp; // or a page whose file is gone would be asked for again and again
      await load({ isRefresh: true });
    } else if (isIdle && isPending()) await advance();
    else await new Promise((resolve) => setTimeout(resolve, BETWEEN_LOOKS));
  }
}
