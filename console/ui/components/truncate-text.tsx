// Truncates text to a width, using measured glyph widths.
const context = document.createElement('canvas').getContext('2d');
const widths = new Map<string, number>();
const maxCachedWidths = 5000;

function measureText(text: string, font: string): number {
  const id = `${font} ${text}`;
  let width = widths.get(id);
  if (width === undefined) {
    if (context) context.font = font;
    width = context?.measureText(text).width ?? text.length * 8;
    if (widths.size >= maxCachedWidths) widths.clear();
    widths.set(id, width);
  }
  return width;
}

const readFontFamily = (): string => getComputedStyle(document.body).fontFamily;
let fontFamily = '';

/**
 * Truncates the end with an ellipsis. `size` is for the sans-serif font; monospace text is slightly
 * wider.
 */
export function truncateToWidth(text: string, width: number, size: number, weight = 400): string {
  fontFamily ||= readFontFamily();
  const font = `${weight} ${size}px ${fontFamily}`;
  if (measureText(text, font) <= width) return text;
  let length = Math.max(1, Math.floor((text.length * width) / measureText(text, font)));
  while (length > 1 && measureText(`${text.slice(0, length)}…`, font) > width) length--;
  return `${text.slice(0, length)}…`;
}

/** Fits a key as a prefix and a name. The prefix is shortened first. */
export function truncateKey(key: string, width: number, size: number): readonly [string, string] {
  fontFamily ||= readFontFamily();
  // The name of a key prefix includes its trailing slash.
  const nameStart = key.lastIndexOf('/', key.length - 2) + 1;
  const [prefix, name] = [
    key.slice(0, nameStart),
    truncateToWidth(key.slice(nameStart), width, size, 600),
  ];
  const remainingWidth = width - measureText(name, `600 ${size}px ${fontFamily}`);
  const font = `400 ${size}px ${fontFamily}`;
  if (measureText(prefix, font) <= remainingWidth) return [prefix, name];
  // Shorten `deployments/default/` to `deployments/…/`, because the resource matters more than the
  // namespace.
  // A custom resource's key starts with its API group, which is skipped.
  const resource =
    prefix.split('/').find((segment) => segment !== '' && !segment.includes('.')) ?? '';
  for (const shorter of [`${resource}/…/`, `${resource.slice(0, 6)}…/`, '…/']) {
    if (measureText(shorter, font) <= remainingWidth) return [shorter, name];
  }
  return ['', name];
}

/** Returns the width of a name that was truncated to `max`. */
export function widthOf(name: string, max: number, size: number): number {
  fontFamily ||= readFontFamily();
  return Math.min(max, measureText(name, `600 ${size}px ${fontFamily}`));
}
