"use strict";
// The page of a check that has no run to show (see result_page.py).

/** The proofs of the file that have not passed. A check that passes may be the first page that the user sees. */
function unprovedNotice() {
  if (!live?.checks || !["passed", "sampled"].includes(data.status)) return [];
  const proofs = live.checks.filter(({ name, status }) => name.startsWith("proof ") && (status in NAMED || status === "waiting"));
  const state = (proof) => (proof.status === "waiting" ? `${proof.name} is still to run` : resultChip(proof));
  return proofs.length && h("p", "This check passes, but ", proofs.map((proof, i) => [i > 0 && ", ", state(proof)]));
}

const stepByHand = () => visit({ check: data.check, then: "" });

/** What the server can do next with this check. */
function resultActions() {
  const proof = data.status === "passed" && proofOnRequest();
  return [
    live.has_settings && h("button", { id: "own-settings", onclick: () => openCheck(data.check) }, "Run it with the file's settings"),
    proof && h("button", { onclick: () => openCheck(`proof ${proof}`) }, "Prove it for any size"),
    h("button", { onclick: editSettings }, "Try other sizes and faults"),
    h("button", { onclick: stepByHand }, "Take steps by hand"),
  ];
}

function propertyTable() {
  const row = ({ name, kind, status, phrase, about, has_trace }) => h("tr",
    h("th", { scope: "row" }, h("code", name), " ", h("span.soft", kind)),
    h(`td.${TONES[status]}`, prose(phrase), live && has_trace && [" · ", h("button.plain.accent", { onclick: () => visit({ property: name }) }, "Show the run")]),
    h("td.soft", { dir: "auto" }, prose(about)));
  return h("table", { id: "properties" }, data.properties.map(row));
}

function showResult() {
  const isOfCheck = Boolean(data.check); // or else the time has ended before there was a result
  const canAct = live && isOfCheck;
  const remarks = remarksIn(data.notes);
  const isRepaired = canAct && !live.has_settings && live.checks.some(({ name, is_repaired }) => name === data.check && is_repaired);
  const advice = [
    goOnButton(),
    isRepaired && h("p", prose("If you have repaired the design, write `expect holds` in this check.")),
    variantButtons(),
    helpIn(data.notes).map(noteBlock),
    canAct && [h("div", { id: "unproved" }, unprovedNotice()), h("nav", resultActions())],
  ].flat().filter(Boolean);
  fill(one("main"),
    header(canAct && [h("button", { id: "explore", onclick: stepByHand }, "Explore"), settingsButton(), sharingButtons()]),
    canAct && controls(),
    h("div.cards",
      h(`section.card.${TONES[data.status]}-edge`, { id: "result" },
        h("h1", headingText(data.title)),
        h("div", { id: "status" }, data.result.map((text) => h("p", prose(text)))),
        data.method?.map((text) => h("p", prose(text))),
        messages().alerts.map((text) => h("p.alert.bad", prose(text))),
        description()),
      advice.length && nextStepCard(advice)),
    remarks.length && h("section", { id: "remarks" }, h("h2", "Notes and assumptions"), remarks.map(noteBlock)),
    data.properties?.length && h("section", h("h2", "Properties"), propertyTable()),
    isOfCheck && h("section", h("button", { id: "enlarge", onclick: () => showSource(data.file) }, "Read the source")));
  arrangeSettings();
}
