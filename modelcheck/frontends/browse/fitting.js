"use strict";
// Fits the rows of the picture to the window. A row wraps, and is cut only if the trace would not fit.

const LINE_HEIGHT = 16; // of a row's text, as in page.css
const CUT_THRESHOLD = 3; // if a trace cannot fit the window, unmarked rows of more lines are cut to one

const excessHeight = () => one("#run").offsetHeight - one("#trace").clientHeight;
const linesOf = (row) => Math.round(row.querySelector(".facts").offsetHeight / LINE_HEIGHT);

/** Return pairs of a row and the lines that it keeps, so that the trace fits; null if no cuts of `rows` suffice. */
function cutsThatFit(rows) {
  const isInitial = (row) => row.dataset.step === "0";
  const wrapped = rows.filter((row) => linesOf(row) > 1);
  // The initial state matters least. After it come the tallest rows, so that few are cut.
  wrapped.sort((a, b) => isInitial(b) - isInitial(a) || linesOf(b) - linesOf(a));
  let excessLines = Math.ceil(excessHeight() / LINE_HEIGHT);
  const cuts = [];
  for (const row of wrapped) {
    if (excessLines <= 0) break;
    const kept = Math.max(1, linesOf(row) - excessLines);
    cuts.push([row, kept]);
    excessLines -= linesOf(row) - kept;
  }
  return excessLines > 0 ? null : cuts;
}

/** Cut a row to at most `lines`. One line ends in an ellipsis; several end with the number of omitted facts. */
function cutRow(row, lines) {
  const facts = [...row.querySelectorAll(".fact")];
  // The last line is left free for the number.
  const isKept = (fact) => fact.offsetTop + fact.offsetHeight <= facts[0].offsetTop + (lines - 1) * LINE_HEIGHT;
  if (lines === 1 || !isKept(facts[0])) {
    row.classList.add("cut");
    return;
  }
  const omitted = facts.filter((fact) => !isKept(fact));
  for (const fact of omitted) fact.hidden = true;
  row.querySelector(".facts").append(h("span.more.soft", `+${omitted.length} more`));
}

/** Make a trace that overflows the window shorter. A marked row is never cut, nor is the last. */
function shortenRows() {
  one("#run").classList.add("tight"); // less space between the rows may be enough
  const unmarked = all("#run .row").slice(0, -1).filter((row) => !row.querySelector(".mark"));
  let cuts = cutsThatFit(unmarked);
  if (!cuts) {
    one("#trace").style.overflowY = "scroll"; // the scroll bar narrows the rows
    cuts = unmarked.filter((row) => linesOf(row) > CUT_THRESHOLD).map((row) => [row, 1]);
  }
  for (const [row, lines] of cuts) cutRow(row, lines);
}

/** Undo `shortenRows`. */
function restoreRows() {
  one("#run").classList.remove("tight");
  for (const row of all("#run .cut")) row.classList.remove("cut");
  for (const fact of all("#run .fact[hidden]")) fact.hidden = false;
  for (const number of all("#run .more")) number.remove();
}

let fittedSize; // of the pane, after the rows were last fitted
const paneSize = () => `${one("#trace").offsetWidth}x${one("#trace").offsetHeight}`;
const isFitted = () => paneSize() === fittedSize;

/** Fit the rows to the window, and the lanes to the rows. On paper, no row is cut. */
function fitRows() {
  const pane = one("#trace");
  const scrolled = pane.scrollTop;
  fitNotes();
  restoreRows();
  pane.style.overflowY = "hidden"; // rows that fit have no scroll bar beside them
  if (excessHeight() > 0 && !pane.matches(".printing")) shortenRows();
  pane.style.overflowY = "";
  pane.scrollTop = scrolled;
  drawLanes();
  markSelected();
  fittedSize = paneSize();
}

/** A script cannot measure the layout on paper. So the rows get a fixed width before they are printed. */
function setPrinting(isPrinting) {
  if (!one("#trace")) return;
  one("#trace").classList.toggle("printing", isPrinting);
  fitRows();
  if (!isPrinting) revealRow();
}

onbeforeprint = () => setPrinting(true);
onafterprint = () => setPrinting(false);
