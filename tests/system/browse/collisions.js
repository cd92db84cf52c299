// Lists the texts of an SVG picture that leave it, or touch another text, a lane, an arrow or a marker.
// It uses only what the browser measures, and none of the geometry that placed them.
(svg) => {
  const INSET = 1.5; // the box of a text includes blank space around its glyphs
  const near = (a, b) => a.left <= b.right && b.left <= a.right && a.top <= b.bottom && b.top <= a.bottom;
  const steps = (length) => Array.from({ length: Math.ceil(length / 2) + 1 }, (_, i) => Math.min(2 * i, length));

  const texts = [...svg.querySelectorAll("text")].map((element) => {
    const box = element.getBBox();
    const [x, y, width, height] = [box.x + INSET, box.y + INSET, box.width - 2 * INSET, box.height - 2 * INSET];
    const matrix = element.getScreenCTM();
    const inverse = matrix.inverse();
    return {
      name: element.textContent,
      bounds: element.getBoundingClientRect(),
      points: () => steps(width).flatMap((dx) => steps(height).map((dy) => new DOMPoint(x + dx, y + dy).matrixTransform(matrix))),
      covers(point) {
        const own = point.matrixTransform(inverse);
        return x <= own.x && own.x <= x + width && y <= own.y && own.y <= y + height;
      },
    };
  });
  const shapes = [...svg.querySelectorAll(".lane, .arrow path, .loop path, circle, .solid, .operation")].map((element) => ({
    name: `<${element.classList}>`,
    bounds: element.getBoundingClientRect(),
    points: () => steps(element.getTotalLength()).map((at) => element.getPointAtLength(at).matrixTransform(element.getScreenCTM())),
  }));

  const frame = svg.getBoundingClientRect();
  return texts.flatMap(({ name, bounds, covers }, index) => {
    const touched = [...texts.slice(index + 1), ...shapes].filter((other) => near(bounds, other.bounds) && other.points().some(covers));
    const leaves = bounds.left < frame.left || bounds.right > frame.right || bounds.top < frame.top || bounds.bottom > frame.bottom;
    return [...touched.map((other) => `${name} touches ${other.name}`), ...(leaves ? [`${name} leaves the picture`] : [])];
  });
}
