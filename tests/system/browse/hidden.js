// Lists what the page of a trace hides from its reader. It uses only what the browser measures.
() => {
  const all = (selector, root = document) => [...root.querySelectorAll(selector)];
  const box = (element) => element.getBoundingClientRect();
  const middle = ({ top, height }) => top + height / 2;
  const linesOf = (element) => {
    const range = new Range();
    range.selectNodeContents(element);
    return [...range.getClientRects()];
  };
  const isCut = (row) => all(".fact", row).some((fact) =>
    !fact.checkVisibility() || linesOf(fact).some((line) => line.right > box(row).right || line.bottom > box(row).bottom));

  const rows = all("#run .row");
  const levels = rows.map((row) => middle(linesOf(row.querySelector(".number"))[0]));
  const dots = all("#run .dot, #run .solid").map(box);
  // A tip ends 8 pixels before the middle of its dot, and is 9 pixels long.
  const pointsAtDot = (tip) => dots.some((dot) => Math.hypot(dot.x + dot.width / 2 - tip.x - tip.width / 2, middle(dot) - middle(tip)) < 15);
  return {
    cut: rows.filter(isCut).map((row) => Number(row.dataset.step)),
    marked: rows.filter((row) => row.querySelector(".mark")).map((row) => Number(row.dataset.step)),
    sideways: all("#trace, #details").filter((pane) => pane.scrollWidth > pane.clientWidth).map((pane) => pane.id),
    strayDots: dots.filter((dot) => !levels.some((level) => Math.abs(middle(dot) - level) < 2)).length,
    strayTips: all("#run .message .tip").map(box).filter((tip) => !pointsAtDot(tip)).length,
  };
}
