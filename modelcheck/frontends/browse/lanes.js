"use strict";
// Moves the lanes of the picture to the rows as the browser has laid them out.
// layout.py places all shapes beside rows of equal height, the `pitch`. A row that wraps is taller,
// and its first line stays at its top. So a shape keeps its x, and its distance from the top of its row.

const ROUNDING = 4; // pixels by which a wavy lane may miss the lower edge of its last row

/** Draw the lanes beside the present rows. */
function drawLanes() {
  const { pixels: { pitch }, svgs } = data.diagram;
  const lanes = drawing(svgs.lanes);
  one("#run .rows > svg").replaceWith(lanes);

  const rows = all("#run .rows > div"); // with the gap for steps that are left out, where no arrow ends
  const tops = [...rows.map((row) => row.offsetTop), one("#run .rows").offsetHeight];
  const positions = new Map(rows.map((row, position) => [row.dataset.step, position]));
  const grid = {
    /** The y of a step's dot in layout.py. */
    yOfStep: (number) => (positions.get(number) + 0.5) * pitch,
    /** The y on the page for a y of layout.py. */
    moved(y) {
      const position = Math.max(0, Math.floor((y + ROUNDING) / pitch));
      return y - position * pitch + tops[position];
    },
  };

  // Everything is measured before anything is changed, or the browser would lay out the page for each shape.
  const changes = [...lanes.children].flatMap((shape) => changesOf(shape, grid));
  for (const [element, attributes] of changes) {
    for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  }
}

/** Return pairs of an element and its new attributes, for a shape of diagram.py. */
function changesOf(shape, grid) {
  if (shape.matches(".arrow")) {
    const [first, last = first] = shape.dataset.steps.split(" ");
    if (first !== last) return slopingArrow(shape, grid.yOfStep(last), grid);
    return [shifted(shape, grid.yOfStep(first), grid)];
  }
  if (shape.matches(".loop")) {
    const tip = shape.querySelector(".tip");
    return [stretched(shape.querySelector(".shaft"), grid), shifted(tip, tip.getBBox().y, grid)];
  }
  if (shape.matches(".lane")) return [stretched(shape, grid)];
  const { y, height } = shape.getBBox();
  if (shape.matches(".operation")) return [[shape, { y: grid.moved(y), height: grid.moved(y + height) - grid.moved(y) }]];
  return [shifted(shape, y + height / 2, grid)];
}

/** Move a shape down with the row that has this y. */
const shifted = (shape, y, grid) => [shape, { transform: `translate(0 ${grid.moved(y) - y})` }];

/** Move each end of a vertical line down with its own row. */
function stretched(line, grid) {
  const { y, height } = line.getBBox();
  const scale = (grid.moved(y + height) - grid.moved(y)) / height;
  return [line, { transform: `translate(0 ${grid.moved(y)}) scale(1 ${scale}) translate(0 ${-y})` }];
}

/** Redraw the shaft of a message that arrives at `targetY`. Its tip and its label turn with it. */
function slopingArrow(arrow, targetY, grid) {
  const shaft = arrow.querySelector(".shaft");
  const tip = arrow.querySelector(".tip, .stop, .ring"); // an arrowhead, or the sign for a message that does not arrive
  const start = shaft.getPointAtLength(0);
  const end = shaft.getPointAtLength(shaft.getTotalLength());
  // The shaft ends a little before the dot that it points at.
  const slope = (end.y - start.y) / (end.x - start.x);
  const targetX = start.x + (targetY - start.y) / slope;

  const newStartY = grid.moved(start.y);
  const newSlope = (grid.moved(targetY) - newStartY) / (targetX - start.x);
  const degrees = ((Math.atan(newSlope) - Math.atan(slope)) * 180) / Math.PI;
  /** The motion that takes the point of the old line at this x to the new line, and turns about it. */
  const turnAt = (x) => new DOMMatrix()
    .translate(x, newStartY + newSlope * (x - start.x))
    .rotate(degrees)
    .translate(-x, -(start.y + slope * (x - start.x)));

  const newEnd = turnAt(targetX).transformPoint({ x: end.x, y: end.y });
  const changes = [
    [shaft, { d: `M${start.x},${newStartY} ${newEnd.x},${newEnd.y}` }],
    [tip, { transform: turnAt(targetX) }],
  ];

  const label = arrow.querySelector("text");
  if (!label) return changes;
  const box = label.getBBox();
  const centre = { x: box.x + box.width / 2, y: box.y + box.height / 2 };
  const ownTurn = label.getAttribute("transform");
  if (ownTurn) return [...changes, [label, { transform: `${turnAt(centre.x)} ${ownTurn}` }]];
  // A level label stands beside a steep shaft. It stays in its row, where it touches no level arrow.
  const newY = grid.moved(centre.y);
  const sideways = (newY - newStartY) / newSlope - (centre.y - start.y) / slope;
  return [...changes, [label, { transform: `translate(${sideways} ${newY - centre.y})` }]];
}
