"use strict";
// The state after the selected step, as tables that never scroll sideways.
// A value is a text, or for a collection the list of its elements' texts (see values.py).

const LETTER = 7.25; // the width of a character in pixels, as in layout.py
const PANEL_MARGINS = 48; // pixels: the padding of the panel, and a scroll bar
const CELL_PADDING = 1.5; // characters
const NARROWEST_NAMES = 9; // characters; the tables of short names are aligned with each other
const WIDEST_NAMES = 0.65; // as a share of the table

const BRACKETS = { set: "{}", sequence: "[]", map: "{}" };

function plainText(value, collection) {
  if (!collection) return value;
  const [opening, closing] = BRACKETS[collection];
  return opening + value.join(", ") + closing;
}

/** A collection that breaks between its elements. `isNew` has a flag for each element, which makes it bold. */
function elementsText(elements, collection, isNew = []) {
  if (!elements.length) return BRACKETS[collection];
  const [opening, closing] = BRACKETS[collection];
  return elements.map((text, i) => [
    i > 0 && " ",
    h("span.item", i === 0 && opening, h(isNew[i] ? "b" : "span", breakable(text)), i < elements.length - 1 ? "," : closing),
  ]);
}

/** Which of the `elements` are new, and which `old` ones have gone. A bag may have an element twice. */
function difference(elements, old) {
  const gone = [...old];
  const isNew = elements.map((text) => {
    const position = gone.indexOf(text);
    if (position >= 0) gone.splice(position, 1);
    return position < 0;
  });
  return { isNew, gone };
}

/** A value, once. If the step has changed it, what is new is bold, and what has gone follows in words. */
function valueText({ value, old, collection }) {
  if (old === undefined) return collection ? elementsText(value, collection) : breakable(value);
  const past = (word, text) => [" ", h("span.item.soft", h("i", word), " ", breakable(text))];
  if (!collection) return [h("b", breakable(value)), past("was", old)];
  if (collection === "sequence") {
    // Positions matter, so an element is new unless the old sequence has it in the same place.
    const isNew = value.map((text, i) => text !== old[i]);
    const hasOnlyGrown = old.every((text, i) => text === value[i]);
    return [elementsText(value, collection, isNew), !hasOnlyGrown && past("was", plainText(old, collection))];
  }
  const { isNew, gone } = difference(value, old);
  return [elementsText(value, collection, isNew), gone.map((text) => past(collection === "map" ? "was" : "removed", text))];
}

/**
 * The variables that are shown, each with its `value` after the selected step, its `old` value if that
 * step has changed it, and the length of its `longest` value in the whole trace.
 */
function variablesAtStep() {
  const variables = data.variables.map((variable) => ({ ...variable, longest: 0 }));
  data.steps.forEach((step, index) => {
    for (const [position, value] of step.values) {
      const variable = variables[position];
      variable.longest = Math.max(variable.longest, plainText(value, variable.collection).length);
      if (index === at && followsPrevious(at)) variable.old = variable.value;
      if (index <= at) variable.value = value;
    }
  });
  return variables.filter(isShown);
}

/** The lists of the items that have the same key, in the order of their first items. */
function grouped(items, keyOf) {
  const groups = new Map(items.map((item) => [keyOf(item), []]));
  for (const item of items) groups.get(keyOf(item)).push(item);
  return [...groups.values()];
}

const valueCell = (variable, colSpan, prefix) =>
  h(variable.old === undefined ? "td" : "td.changed", { colSpan }, h("div.value", prefix, h("div", valueText(variable))));

/**
 * The table of `members`, each a list of the same variables, in a panel that is `width` characters wide.
 * A variable has a column for each member if all its values in the trace fit, and else a line for each.
 * The layout therefore stays the same from step to step.
 */
function stateTable(members, width) {
  const lanes = members.map(([{ lane }]) => lane);
  const rows = members[0].map((_, position) => members.map((variables) => variables[position]));
  const longestName = Math.max(NARROWEST_NAMES, ...members[0].map(({ name }) => name.length));
  const namesWidth = Math.min(longestName + CELL_PADDING, WIDEST_NAMES * width);
  const columnWidth = (width - namesWidth) / members.length - CELL_PADDING;
  const fitsColumns = (row) => row.length === 1 || row.every(({ lane, longest }) => Math.max(lane.length, longest) <= columnWidth);
  const inColumns = rows.filter(fitsColumns);
  const inLines = rows.filter((row) => !fitsColumns(row));

  const heading = members.length > 1 && inColumns.length
    ? [h("td.corner"), lanes.map((lane) => h("th", hider(lane)))]
    : h("th", { colSpan: members.length + 1 }, lanes.map((lane, i) => [i > 0 && ", ", hider(lane)]));
  const nameCell = ({ id, name }) => h("td.soft", hider(id, name));
  const memberLine = (variable, i) =>
    h("tr", i === 0 ? nameCell(variable) : h("td"), valueCell(variable, members.length, h("span.soft", variable.lane)));
  return h("table.state",
    h("colgroup", h("col", { style: `width: ${Math.ceil(namesWidth * LETTER)}px` })),
    h("tr", heading),
    inColumns.map((row) => h("tr", nameCell(row[0]), row.map((variable) => valueCell(variable, 1)))),
    inLines.map((row) => row.map(memberLine)));
}

/** The values that modules `show` in place of their variables: in a pipeline, where the events are. */
function stages() {
  const row = ({ lane, name, texts }, i) => {
    const isChanged = followsPrevious(at) && at < texts.length && texts[at] !== texts[at - 1];
    return h("tr", h("th", lane !== data.shown[i - 1]?.lane && lane), h("td.soft", name), h(isChanged ? "td.changed" : "td", texts[at] ?? texts.at(-1)));
  };
  return data.shown.length && h("table.state", { id: "stages" }, data.shown.map(row));
}

/** All tables. Lanes with the same variables, the members of a sort, share one. */
function stateTables() {
  const width = (one("aside").clientWidth - PANEL_MARGINS) / LETTER;
  const lanes = grouped(variablesAtStep(), (variable) => variable.lane);
  const sorts = grouped(lanes, (variables) => variables.map((variable) => variable.id).join());
  return [stages(), sorts.map((members) => stateTable(members, width))];
}
