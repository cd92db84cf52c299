"use strict";
// The page of an index. Its address keeps the filter and the tab, and its links take them along to "← Index".

const spaced = (text) => text.toLowerCase().replace(/[-_]/g, " ");
const joined = (text) => text.toLowerCase().replace(/[-_]/g, "");

/** A word, and what may be its singular. A short word such as "dns" has none. */
const forms = (word) => [word, ...[[/s$/i, ""], [/(?<=[hsx])es$/i, ""], [/ies$/i, "y"]].map(([plural, end]) => (word.length > 3 ? word.replace(plural, end) : word))];

/** The words that only make a phrase of the others: "a sink that duplicates a row". */
const FILLER = /^(an?|the|that|which|who|its?|their|is|are|of|to|in|on|by|and)$/i;

/** True if a text has each word of the filter. "exactly-once" matches "exactly once", and "timeouts" matches "time-out". */
const matches = (text, filter) =>
  filter.split(/\s+/).every((word) => FILLER.test(word) || forms(word).some((form) => spaced(text).includes(spaced(form)) || joined(text).includes(joined(form))));

const searchedText = ({ file, name, title, status, summary, about, headlines, links }) =>
  [file, data.files?.[file], name, title, status, summary, about, headlines, links.map(([text]) => text)].flat().join(" ");

let chosenStatus = ""; // of the tab; "" for all

/** The filter and the tab, and any further keys, as the fragment of an address. */
function indexView(more = {}) {
  const keys = Object.entries({ q: one("#filter input").value, status: chosenStatus, ...more });
  return `${new URLSearchParams(keys.filter(([, value]) => value))}`;
}

/** A link that tells its page the view to which "← Index" leads back. */
function entryLink(name, href, text) {
  const onclick = ({ currentTarget }) => {
    const view = indexView({ y: Math.round(scrollY) });
    const address = new URL(href, location.href);
    if (view) address.searchParams.set("index", view);
    currentTarget.href = address;
  };
  // With an id, it gets the focus back when the entries are drawn again.
  return h(name, { href, onclick, id: `${name}:${href}` }, text);
}

function indexRow({ title, name, status, summary, about, links, text, notes }, hasStatus) {
  return h("li",
    hasStatus && badge(status),
    h("div",
      h("h3", links.length ? entryLink("a", links[0][1], title || name) : title || name, title && [" ", h("span.soft", name)]),
      // A record's headline comes later. Its line is kept free, so that the rows below do not move.
      data.is_gallery ? h("p.headline", { title: summary }, prose(summary)) : summary && h("p", prose(summary)),
      notes?.length && h("p.notes", prose(notes.join("\n"))),
      about && h("p.soft", { dir: "auto" }, prose(about)),
      links.length && h("nav", links.map(([words, href]) => entryLink("a.chip", href, words))),
      text && h("details", h("summary", "Output"), h("pre.scrolls", text))));
}

function filterEntries() {
  const filter = one("#filter input").value;
  all("#entries li").forEach((row, i) => {
    const entry = data.entries[i];
    row.hidden = !matches(searchedText(entry), filter) || ![entry.status, ""].includes(chosenStatus);
  });
  for (const article of all("article")) article.hidden = !article.querySelector("li:not([hidden])");
  for (const tab of all("#filter button")) tab.ariaPressed = `${tab.value === chosenStatus}`;
  one("#nothing").hidden = Boolean(one("article:not([hidden])"));
  history.replaceState(null, "", `#${indexView()}`);
}

/** Draw all but the field of the filter, in which the user may be typing while results arrive. */
function drawEntries() {
  const { entries } = data;
  const hasStatus = entries.some((entry) => entry.status !== "recorded");
  const articles = [];
  entries.forEach((entry, i) => {
    const described = data.files?.[entry.file];
    if (entry.file !== entries[i - 1]?.file) {
      articles.push(h("article", h("h2", entry.file || "The whole run"), described && h("p.soft", prose(described)), h("ul")));
    }
    articles.at(-1).lastChild.append(indexRow(entry, hasStatus));
  });
  const tab = (value) => h("button", { value, id: `tab-${value}`, onclick: () => ((chosenStatus = value), filterEntries()) },
    capitalised(value || "all"), " ", h(`b.${TONES[value] ?? "soft"}`, `${entries.filter((entry) => !value || entry.status === value).length}`));
  // The chosen tab stays when a repair has emptied it.
  const statuses = new Set(["", ...entries.map((entry) => entry.status), chosenStatus]);
  fill(one("#filter nav"), (hasStatus || chosenStatus) && [...statuses].map(tab));
  fill(one("#entries"), articles);
  fill(one("#progress"), data.pending && h("span.soft", `${data.pending}…`));
  filterEntries();
}

/** Show further results. The records of a gallery keep their order until the page is loaded again. */
function updateIndex(news) {
  const keyOf = ({ file, name, links }) => `${file} ${name} ${links[0]?.[1]}`;
  const order = new Map(data.entries.map((entry, position) => [keyOf(entry), position]));
  if (data.is_gallery) news.entries.sort((a, b) => (order.get(keyOf(a)) ?? order.size) - (order.get(keyOf(b)) ?? order.size));
  // The first status brings tabs and badges, which may take room above the row that is being read.
  const anchor = all("#entries h3 a").find((link) => link.getBoundingClientRect().top > 0);
  const top = anchor?.getBoundingClientRect().top;
  Object.assign(data, news);
  keepingView(drawEntries);
  const moved = anchor && document.getElementById(anchor.id);
  if (moved && data.is_gallery) scrollBy(0, moved.getBoundingClientRect().top - top);
}

function showIndex() {
  const keys = new URLSearchParams(location.hash.slice(1));
  chosenStatus = keys.get("status") ?? "";
  const placeholder = "Filter by file, check, property, headline or comment";
  fill(one("main"),
    h("header", h("h1", data.title), h("span", { id: "progress", role: "status" })),
    h("div", { id: "filter" },
      h("input", { type: "search", id: "words", placeholder, ariaLabel: "Filter", value: keys.get("q") ?? "", oninput: filterEntries }),
      h("nav")),
    h("div", { id: "entries" }),
    h("p.soft", { id: "nothing" }, "Nothing matches."));
  drawEntries();
  if (keys.has("y")) scrollTo(0, Number(keys.get("y")));
}
