"use strict";
// The source of the model: in the panel of a step, in the summary, and at full size.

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
  const rule = isDeciding(step) && decidingRule();
  const isElsewhere = rule && !(action && contains(action, rule));
  return [
    isElsewhere && source(used.find((span) => contains(span, rule)) ?? [rule.file, rule.from[0], rule.to[0]]),
    action && source(action, step.guards),
  ];
}

/** The removed rule on which the marked steps depend; undefined if they depend on none. */
function decidingRule() {
  const rules = data.removed.filter((removed) => removed.name === data.deciding?.setting);
  return rules.find((removed) => removed.from[0] === data.deciding.line) ?? rules[0];
}

/** The rule that the check removes, struck out. It stays at the top of the panel, where it takes no height from the trace. */
function removedRule() {
  const rule = decidingRule() ?? data.removed[0];
  if (!rule) return false;
  const { name, file, from, to } = rule;
  const lines = data.sources[file].slice(from[0] - 1, to[0]);
  const text = lines.map((line, i) => line.slice(i ? 0 : from[1] - 1, i === lines.length - 1 ? to[1] - 1 : undefined).trim()).join(" ");
  const others = new Set(data.removed.map((removed) => removed.name)).size - 1;
  const restoring = live?.restoring && Object.hasOwn(live.restoring, name) && live.restoring[name];
  return h("section", { id: "removed" },
    h("div.soft", "This check removes ", h("b", name), " ", sourceLink(file, from[0]), others > 0 && ` and ${others} more`),
    h("pre", h("del", text)),
    restoring && h("button.plain.accent", { id: "restoring", onclick: () => openCheck(restoring) }, "Run ", h("b", restoring), ", which has this rule"));
}

/** On the page of a record, the way to a check that holds. The removed rule may offer the same one already. */
function holdingCheck() {
  const { holding, file } = data;
  const { name } = decidingRule() ?? data.removed[0] ?? {};
  if (!holding || live?.restoring?.[name] === holding) return false;
  const text = [h("b", holding), ", which is expected to hold"];
  return h("section", { id: "holding" }, live
    ? h("button.plain.accent", { onclick: () => openCheck(holding) }, "Run ", text)
    : h("button.plain.accent", { onclick: () => showSource(file, data.sources[file].findIndex(declares(holding)) + 1) }, "Read ", text));
}

const declares = (check) => (line) => new RegExp(`^check\\s+${check}\\b`).test(line);

/** Open a whole file over the page, with the lines `from` to `to` marked. */
function showSource(file, from = 0, to = from) {
  openDialog("reader", file, source([file, 1, data.sources[file].length], {}, [file, from, to]));
  one("#reader .on")?.scrollIntoView({ block: "center" });
}

const fileAndLine = (path, line) => `${path.split(/[\\/]/).at(-1)}:${line}`;

/** A place as a link to its source. */
function sourceLink(path, line) {
  const file = data.called[path] ?? path;
  if (!data.sources[file]) return h("span", fileAndLine(path, line));
  return h("button.plain.accent.place", { title: "Show the source", onclick: () => showSource(file, line) }, fileAndLine(path, line));
}
