// Lists what the page of a trace hides from its reader, and which shapes are out of place.
// Positions are measured by the browser. The document only tells which step a shape belongs to.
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

  const isNear = (y, wanted, tolerance = 2) => Math.abs(y - wanted) < tolerance;

  const rows = all("#run .row");
  const levelOf = (row) => middle(linesOf(row.querySelector(".number"))[0]);
  const levelOfStep = (number) => levelOf(document.querySelector(`#run .row[data-step="${number}"]`));
  const bottom = box(rows.at(-1)).bottom;
  // layout.py draws beside rows of equal height, so its y tells the row of a shape.
  const { pitch } = data.diagram.pixels;
  const levelAt = (y) => levelOf(all("#run .rows > div")[Math.floor(y / pitch)]);

  const dots = all("#run .dot, #run .solid");
  const isBesideItsStep = (dot) => isNear(middle(box(dot)), levelAt(dot.getBBox().y + dot.getBBox().height / 2));

  // A tip ends 8 pixels before the middle of its dot, and is 9 pixels long.
  const pointsAtDot = (tip) => dots.map(box).some((dot) => Math.hypot(dot.x + dot.width / 2 - tip.x - tip.width / 2, middle(dot) - middle(tip)) < 15);

  /** The point on the screen at this share of a path's length. */
  const pointOf = (path, share) => path.getPointAtLength(share * path.getTotalLength()).matrixTransform(path.getScreenCTM());
  const touches = ({ x, y }, { left, right, top, bottom }, margin) => left - margin < x && x < right + margin && top - margin < y && y < bottom + margin;
  const isWhole = (arrow) => {
    const [shaft, label] = [arrow.querySelector(".shaft"), arrow.querySelector("text")];
    const points = Array.from({ length: 51 }, (_, i) => pointOf(shaft, i / 50));
    return isNear(points[0].y, levelOfStep(arrow.dataset.steps.split(" ")[0]), pitch / 2)
      && all(".tip, .stop, .ring, .dot", arrow).some((tip) => touches(points.at(-1), box(tip), 2))
      && (!label || points.some((point) => touches(point, box(label), 16)));
  };

  // A lane is drawn in stretches. Each ends at the step where the next begins, or below the last row.
  const endsInPlace = (lane) => {
    const { y, height } = lane.getBBox();
    const isLast = y + height > (all("#run .rows > div").length - 0.25) * pitch;
    return isNear(pointOf(lane, 1).y, isLast ? bottom : levelAt(y + height), 4);
  };

  // The bar of an operation begins 8 pixels above its call, and ends 8 below its return or with the lanes.
  const drawnBars = all(".operation", drawing(data.diagram.svgs.lanes));
  const spansItsSteps = (bar, i) => {
    const [y, height] = ["y", "height"].map((name) => Number(drawnBars[i].getAttribute(name)));
    return isNear(box(bar).top + 8, levelAt(y)) && (isNear(box(bar).bottom - 8, levelAt(y + height - 8)) || isNear(box(bar).bottom, bottom));
  };

  // A loop's arrow leaves 5 pixels below the last step, and arrives 5 above its first.
  const closesItsLoop = (loop) => {
    const [shaft, tip] = [loop.querySelector(".shaft"), loop.querySelector(".tip")];
    const arrival = levelOfStep(data.loop + 1) - 5;
    return isNear(pointOf(shaft, 0).y, levelOf(rows.at(-1)) + 5) && isNear(pointOf(shaft, 1).y, arrival) && isNear(middle(box(tip)), arrival);
  };

  const misplaced = (kind, shapes, isInPlace) => shapes.filter((shape, i) => !isInPlace(shape, i)).map(() => kind);
  return {
    cut: rows.filter(isCut).map((row) => Number(row.dataset.step)),
    marked: rows.filter((row) => row.querySelector(".mark")).map((row) => Number(row.dataset.step)),
    sideways: all("#trace, #details").filter((pane) => pane.scrollWidth > pane.clientWidth).map((pane) => pane.id),
    misplaced: [
      ...misplaced("dot", dots, isBesideItsStep),
      ...misplaced("tip", all("#run .message .tip").map(box), pointsAtDot),
      ...misplaced("arrow", all("#run .arrow"), isWhole),
      ...misplaced("lane", all("#run .rows .lane"), endsInPlace),
      ...misplaced("operation", all("#run .operation"), spansItsSteps),
      ...misplaced("loop", all("#run .loop"), closesItsLoop),
    ],
  };
}
