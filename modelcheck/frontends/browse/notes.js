"use strict";
// The notes of a report on a page: as paragraphs, apart from its advice, and no more of them than fit.

/**
 * Split the lines below a result into notes. Each has a `text`, the indented `lines` that belong to it,
 * such as a check to paste, and `isHelp` if it says what to do.
 */
function notesIn(text = "") {
  const notes = [];
  for (const line of text.split("\n").filter((line) => line.trim())) {
    const [, indent, label, rest] = line.match(/^( *)(?:(help|note): )?(.*)$/s);
    const previous = notes.at(-1);
    if (indent && label === "help" && previous) previous.isHelp = true; // that advice is about this note
    if (indent && !label && previous) previous.lines.push(line.slice(2));
    else notes.push({ text: rest, lines: [], isHelp: label === "help" || Boolean(previous?.isHelp && rest.startsWith("or ")) });
  }
  return notes;
}

const helpIn = (text) => notesIn(text).filter((note) => note.isHelp);
const remarksIn = (text) => notesIn(text).filter((note) => !note.isHelp);

const noteBlock = ({ text, lines }) => h("div.said", h("p", prose(text)), lines.length && h("pre", lines.join("\n")));

/** The runs that the check has with other settings. They are shorter, or have another cause. */
const variantButtons = () => live?.variants?.length && h("nav", { id: "variants" },
  live.variants.map(([title, keys]) => h("button.bad", { onclick: () => visit({ ...SEARCH, check: data.check, ...keys }) }, prose(title))));

/** The button of a page that has run out of time. */
const goOnButton = () => live?.more_seconds && h("button.primary",
  { id: "go-on", onclick: () => visit({ seconds: `${live.more_seconds}` }), title: "What has not finished starts again" },
  `Go on, for up to ${live.more_seconds} seconds`);

const nextStepCard = (...content) => h("section.card", { id: "advice" }, h("h2", "What to do next"), content);

/** The notes of the card of a failure, in the order in which they give way. */
function dispensableNotes() {
  const notes = all("#failure .note");
  const [result, ...qualifiers] = all("#status > *");
  // A hang has the same note for each member: `win(n1)`, `win(n2)`, and so on.
  const actionOf = (note) => note?.textContent.match(/^([\w.]+)\(/)?.[1];
  const repeats = notes.filter((note, i) => actionOf(note) && actionOf(note) === actionOf(notes[i - 1]));
  // The first note is the nearest cause, and the last is often the remedy.
  const middle = notes.slice(1, -1);
  return [...repeats.reverse(), ...qualifiers.reverse(), ...all("#failure .remark").reverse(), ...middle.reverse(), result, ...notes.reverse()].filter(Boolean);
}

/** Hide notes until the card of the failure fits its height, so that no line is cut off. A button shows them all. */
function fitNotes() {
  const [card, button, notes] = [one("#failure"), one("#all-notes"), dispensableNotes()];
  const overflows = () => card.scrollHeight > card.clientHeight;
  for (const note of notes) note.hidden = false;
  button.hidden = true;
  card.classList.remove("long");
  card.classList.toggle("long", overflows());
  for (const note of notes) {
    if (!overflows()) break;
    note.hidden = true;
    button.hidden = false;
  }
  const count = all("#failure [hidden]").length;
  button.textContent = `${count} more note${count > 1 ? "s" : ""}`;
}

function showAllNotes() {
  const copies = all("#failure :is(.note, .said, .remark)").map((note) => Object.assign(note.cloneNode(true), { hidden: false }));
  openDialog("notes", "Notes", copies);
}
