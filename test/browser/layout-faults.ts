// Finds the text in the console that leaves its box, overlaps other text or is covered by a control.

/** Runs in the page, so it can use nothing else of this file. */
function inspectConsole() {
  const tolerance = 1.5;
  const root = document.querySelector('#console') ?? document.body;
  const boxOf = (element) => element.getBoundingClientRect();
  const intersect = (a, b) => ({
    left: Math.max(a.left, b.left),
    right: Math.min(a.right, b.right),
    top: Math.max(a.top, b.top),
    bottom: Math.min(a.bottom, b.bottom),
  });
  const hasArea = (box) => box.right - box.left > tolerance && box.bottom - box.top > tolerance;
  const overlaps = (a, b) => hasArea(intersect(a, b));
  const contains = (outer, { left, right, top, bottom }) =>
    Math.max(outer.left - left, right - outer.right, outer.top - top, bottom - outer.bottom) <=
    tolerance;
  const ancestorsOf = (element) =>
    element === root ? [] : [element, ...ancestorsOf(element.parentElement)];

  /** The timeline fades its oldest columns out. */
  const isShown = (element) =>
    element.checkVisibility({ visibilityProperty: true }) &&
    !element.closest('.unseen, #lessons') &&
    ancestorsOf(element).every((each) => getComputedStyle(each).opacity > 0.3);

  /** Text may continue out of sight where it can be scrolled to, or where an ellipsis says so. */
  function mayClip(element) {
    const { overflow, textOverflow, webkitLineClamp } = getComputedStyle(element);
    return overflow.includes('auto') || textOverflow === 'ellipsis' || webkitLineClamp !== 'none';
  }

  function linesOf(node) {
    const element = node.parentElement;
    const range = document.createRange();
    range.selectNodeContents(node);
    const clips = ancestorsOf(element).filter(mayClip).map(boxOf);
    return [...range.getClientRects()]
      .map(({ left, right, top, bottom, height }) => {
        // A line's box includes the empty space above and below its letters.
        const letters = { left, right, top: top + height / 6, bottom: bottom - height / 6 };
        return { node, element, box: clips.reduce(intersect, letters) };
      })
      .filter(({ box }) => hasArea(box));
  }

  const lines = [];
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  for (let node = walker.nextNode(); node; node = walker.nextNode())
    if (node.data.trim() !== '' && isShown(node.parentElement)) lines.push(...linesOf(node));

  const controls = [...root.querySelectorAll('button, summary, input, select')].filter(isShown);
  const regions = [...root.querySelectorAll('rect.region')].map(boxOf);
  const htmlBoxes = '#caption, .flow-panel, .member, .note, .cell, button, #monitor, td, th';
  function leavesItsBox({ element, box }) {
    const own = [root, ...ancestorsOf(element).filter((each) => each.matches(htmlBoxes))];
    // In SVG, a box is the sibling before its text.
    const shape = element.previousElementSibling;
    if (shape?.matches('rect.cell, .marker rect')) own.push(shape);
    if (own.some((each) => !contains(boxOf(each), box))) return true;
    if (element.closest('.key-label'))
      return regions.length > 0 && !regions.some((it) => contains(it, box));
    // The marker of a request moves across the borders.
    if (element.closest('.marker')) return false;
    return regions.some((region) => overlaps(region, box) && !contains(region, box));
  }

  const quote = (node) => JSON.stringify(node.textContent.slice(0, 40));
  return lines.flatMap((line, n) => {
    const { node, box } = line;
    const texts = lines.slice(n + 1).filter((it) => it.node !== node && overlaps(it.box, box));
    const covering = controls.filter((control) => {
      if (control.contains(node) || !overlaps(boxOf(control), box)) return false;
      const clips = ancestorsOf(control).filter(mayClip).map(boxOf);
      return overlaps(clips.reduce(intersect, boxOf(control)), box);
    });
    return [
      ...(leavesItsBox(line) ? [`${quote(node)} leaves its box`] : []),
      ...texts.map((other) => `${quote(node)} overlaps ${quote(other.node)}`),
      ...covering.map((control) => `${quote(node)} is covered by ${quote(control)}`),
    ];
  });
}

const screenSizes = [
  { width: 1920, height: 1080 },
  { width: 1280, height: 720 },
];

/** Checks the current picture at each size, and leaves the page at the last one. */
export async function findLayoutFaults(page, sizes = screenSizes) {
  const faults = [];
  for (const size of sizes) {
    await page.setViewportSize(size);
    // The first frame reports the new size, and the second draws for it.
    await page.evaluate(
      'new Promise(requestAnimationFrame).then(() => new Promise(requestAnimationFrame))',
    );
    const found = new Set(await page.evaluate(inspectConsole));
    faults.push(...[...found].map((fault) => `${size.width}x${size.height}: ${fault}`));
  }
  return faults;
}

/** Runs in the page: returns the texts of the elements that are covered or out of view. */
export const findHidden = (elements: Element[]) =>
  elements
    .filter((it) => {
      const { x, y, width, height } = it.getBoundingClientRect();
      return !it.contains(document.elementFromPoint(x + width / 2, y + height - 8));
    })
    .map((it) => it.textContent);
