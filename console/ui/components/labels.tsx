// Labels that are truncated to a width, using measured glyph widths.
import type { Point } from '../view-model/flow-layout.ts';
import type { AppState } from '../state/app-state.tsx';
import { shortKey } from '../captions/format.ts';

const context = document.createElement('canvas').getContext('2d');
const widths = new Map<string, number>();
const maxCachedWidths = 5000;
let fontFamily = '';

export function widthOf(text: string, size: number, weight = 600): number {
  fontFamily ||= getComputedStyle(document.body).fontFamily;
  const font = `${weight} ${size}px ${fontFamily}`;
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

export function truncateToWidth(text: string, width: number, size: number, weight = 400): string {
  const fullWidth = widthOf(text, size, weight);
  if (fullWidth <= width) return text;
  let length = Math.max(1, Math.floor((text.length * width) / fullWidth));
  while (length > 1 && widthOf(`${text.slice(0, length)}…`, size, weight) > width) length--;
  return `${text.slice(0, length)}…`;
}

interface LabelProps extends Point {
  readonly text: string;
  readonly width: number;
  readonly size: number;
  readonly tone?: string;
}

/** A line of text that ends in an ellipsis if it is too wide. */
export const Label = ({ text, x, y, width, size, tone = 'muted' }: LabelProps) => (
  <text class={tone} x={x} y={y} font-size={size}>
    {truncateToWidth(text, width, size, tone.includes('strong') ? 600 : 400)}
  </text>
);

/** A key as a prefix and a name, which opens it on a click. The prefix is shortened first. */
export function KeyLabel({
  app,
  text,
  x,
  y,
  width,
  size,
  tone = '',
}: LabelProps & { app: AppState }) {
  const key = shortKey(text);
  // The name of a key prefix includes its trailing slash.
  const nameStart = key.lastIndexOf('/', key.length - 2) + 1;
  const prefix = key.slice(0, nameStart);
  const name = truncateToWidth(key.slice(nameStart), width, size, 600);
  // The resource matters more than the namespace, and than the API group of a custom resource.
  const resource = prefix.split('/').find((part) => part !== '' && !part.includes('.')) ?? '';
  const fitting = [prefix, `${resource}/…/`, `${resource.slice(0, 6)}…/`, '…/'].find(
    (each) => widthOf(each, size, 400) <= width - widthOf(name, size),
  );
  return (
    <text class="clickable key-label" x={x} y={y} font-size={size} onClick={app.keyOpener(text)}>
      {app.keyBrowser.highlightedKey.value === text && <tspan class="active">{'› '}</tspan>}
      <tspan class="muted">{fitting}</tspan>
      <tspan class={`strong ${tone}`}>{name}</tspan>
    </text>
  );
}
