// Shortens what is too long for its place, by the real width of its letters.
const context = document.createElement('canvas').getContext('2d');
const widths = new Map<string, number>();
const widthsMax = 5000;

function measured(text: string, font: string): number {
  const id = `${font} ${text}`;
  let width = widths.get(id);
  if (width === undefined) {
    if (context) context.font = font;
    width = context?.measureText(text).width ?? text.length * 8;
    if (widths.size >= widthsMax) widths.clear();
    widths.set(id, width);
  }
  return width;
}

const family = (): string => getComputedStyle(document.body).fontFamily;
let sans = '';

/** The end goes. `size`: of the sans font; a mono one is a little wider. */
export function fitted(text: string, width: number, size: number, weight = 400): string {
  sans ||= family();
  const font = `${weight} ${size}px ${sans}`;
  if (measured(text, font) <= width) return text;
  let length = Math.max(1, Math.floor((text.length * width) / measured(text, font)));
  while (length > 1 && measured(`${text.slice(0, length)}…`, font) > width) length--;
  return `${text.slice(0, length)}…`;
}

/** A key's folders and its own name: the folders are shortened first, from their beginning. */
export function fittedKey(key: string, width: number, size: number): readonly [string, string] {
  sans ||= family();
  // A folder's own name ends with a slash.
  const at = key.lastIndexOf('/', key.length - 2) + 1;
  const [folders, name] = [key.slice(0, at), fitted(key.slice(at), width, size, 600)];
  const room = width - measured(name, `600 ${size}px ${sans}`);
  const font = `400 ${size}px ${sans}`;
  if (measured(folders, font) <= room) return [folders, name];
  // `deployments/default/` -> `deployments/…/`: the kind says more than the place.
  const [kind = ''] = folders.split('/');
  for (const shorter of [`${kind}/…/`, `${kind.slice(0, 6)}…/`, '…/']) {
    if (measured(shorter, font) <= room) return [shorter, name];
  }
  return ['', name];
}

/** Of a name that was fitted into `max`. */
export function widthOf(name: string, max: number, size: number): number {
  sans ||= family();
  return Math.min(max, measured(name, `600 ${size}px ${sans}`));
}
