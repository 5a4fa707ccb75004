// The table below the request flow view, which lists the affected keys with their revision, version
// and size.
import type { Row } from '../../view-model/key-rows.js';
import type { OnRail } from './context.js';
import { fittedKey } from '../truncate-text.js';
import { shortKey, size } from '../../captions/format.js';

const rowHeight = 26;
const titles = ['revision', 'changes', 'size'] as const;
/** The column spacing, in multiples of the font size. */
const apart = 6.2;

export function Keys(all: OnRail) {
  const { line, picture, layout } = all;
  const { x, y, rows } = line.table;
  if (layout.isNarrow || rows < 2) return null;
  const right = line.width - line.pad;
  const count = picture.others.count + picture.rows.length;
  return (
    <g>
      <text class="strong" x={x} y={y} font-size={line.text}>
        Registry
        <tspan class="muted plain">{`\u2002${count.toLocaleString('en')} keys`}</tspan>
      </text>
      {titles.map((title, n) => (
        <text
          key={title}
          class="muted"
          x={right - (2 - n) * apart * line.text}
          y={y}
          font-size={line.small}
          text-anchor="end"
        >
          {title}
        </text>
      ))}
      {picture.rows.slice(0, rows - 1).map((row, n) => (
        <KeyLine key={row.key} {...all} row={row} y={y + rowHeight * (n + 1)} />
      ))}
    </g>
  );
}

function KeyLine({ desk, line, picture, row, y }: OnRail & { readonly row: Row; y: number }) {
  const { key, state } = row;
  const { text, width, pad, table } = line;
  const right = width - pad;
  const { thread, revision } = picture;
  const isOwn = key === thread?.request.asks?.key && thread.been.has('log');
  const tone = isOwn && state?.revision === revision ? 'go' : '';
  const [folders, name] = fittedKey(shortKey(key), right - 3.2 * apart * text - table.x, text);
  const cells = state ? [String(state.revision), String(state.version), size(state.bytes)] : [];
  return (
    <g
      class={`pick ${state ? '' : 'faint'}`}
      onClick={() => {
        desk.choose({ type: 'key', key });
      }}
    >
      <text x={table.x} y={y} font-size={text}>
        <tspan class="muted">{folders}</tspan>
        <tspan class={`strong ${tone}`}>{name}</tspan>
      </text>
      {cells.map((cell, n) => (
        <text
          key={n}
          class={tone}
          x={right - (2 - n) * apart * text}
          y={y}
          font-size={text}
          text-anchor="end"
        >
          {cell}
        </text>
      ))}
    </g>
  );
}
