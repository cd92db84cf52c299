"use strict";
// Keeps a run: as a page that needs no server, or as a scenario. Both work after the server has stopped.

/** The text of a page that shows the present document without a server, as `trace --html` writes one. */
function savedPage() {
  const saved = { ...data, live: undefined, index: undefined, ...messages() };
  const root = document.documentElement.cloneNode(true);
  root.querySelector("main").replaceWith(h("main", h("noscript", "This page needs JavaScript.")));
  root.querySelector("dialog")?.remove();
  root.querySelector("#data").textContent = JSON.stringify(saved).replaceAll("<", "\\u003c"); // nothing ends the element
  const policy = root.querySelector("meta[http-equiv]");
  policy.content = policy.content.replace("connect-src 'self'", "connect-src 'none'");
  return `<!doctype html>\n${root.outerHTML}`;
}

function save() {
  const stem = data.file.split(/[\\/]/).at(-1).replace(/\.model$/, "");
  const href = URL.createObjectURL(new Blob([savedPage()], { type: "text/html" }));
  h("a", { href, download: `${stem}-${data.check}.html` }).click();
}

const WHEN_IT_FAILS = "It fails if a step violates a safety property, has a runtime error, or can no longer be taken. "
  + "It does not test for deadlock or liveness.";

async function copyScenario() {
  const said = h("p", { role: "status" });
  openDialog("scenario", "This run as a scenario", [said, h("pre", data.scenario.text), h("p.soft", WHEN_IT_FAILS)]);
  const where = ["at the end of ", h("code", data.file), "."];
  try {
    await navigator.clipboard.writeText(data.scenario.text);
    fill(said, "Copied. Paste it ", where);
  } catch { // the browser may refuse, and has no clipboard for a page that came by plain HTTP
    getSelection().selectAllChildren(one("#scenario pre"));
    fill(said, "Copy it, and paste it ", where);
  }
}

const sharingButtons = () => [
  data.scenario && h("button", { id: "copy", onclick: copyScenario, title: "Copy this run, to paste it into the model" }, "Copy as scenario"),
  live && h("button", { id: "save", onclick: save, title: "Save this page as one file that needs no server" }, "Save"),
];
