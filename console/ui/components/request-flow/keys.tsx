// The table below the request flow view, which lists the affected keys with their revision, version
// and size.
import type { TimelineRow } from '../../view-model/key-rows.js';
import type { FlowContext } from './context.js';
import { truncateKey } from '../truncate-text.js';
import { shortKey, formatBytes } from '../../captions/format.js';

const rowHeight = 26;
const titles = ['revision', 'version', 'size'] as const;
/** The column spacing, in multiples of the font size. */
const columnSpacing = 5.4;

export function FlowKeyTable(context: FlowContext) {
  const { flow, frame, layout } = context;
  const { y, rows } = flow.table;
  if (layout.isNarrow || rows < 2) return null;
  const right = flow.width - flow.pad;

  return (
    <g>
      {titles.map((title, n) => (
        <text
          key={title}
          class="muted"
          x={right - (2 - n) * columnSpacing * flow.fontSize}
          y={y}
          font-size={flow.smallFontSize}
          text-anchor="end"
        >
          {title}
        </text>
      ))}
      {frame.rows.slice(0, rows - 1).map((row, n) => (
        <KeyTableRow key={row.key} {...context} row={row} y={y + rowHeight * (n + 1)} />
      ))}
    </g>
  );
}

function KeyTableRow({
  app,
  flow,
  frame,
  row,
  y,
}: FlowContext & { readonly row: TimelineRow; y: number }) {
  const { key, state } = row;
  const { fontSize, width, pad, table } = flow;
  const right = width - pad;
  const { narrated, revision } = frame;
  const isNarratedKey = key === narrated?.request.txn?.key && narrated.visited.has('log');
  const tone = isNarratedKey && state?.revision === revision ? 'active' : '';
  const [prefix, name] = truncateKey(
    shortKey(key),
    right - 2.7 * columnSpacing * fontSize - table.x,
    fontSize,
  );
  const cells = state
    ? [String(state.revision), String(state.version), formatBytes(state.bytes)]
    : [];
  return (
    <g
      class={`clickable ${state ? '' : 'faint'}`}
      onClick={() => {
        app.select({ type: 'key', key });
      }}
    >
      <text x={table.x + 6} y={y} font-size={fontSize}>
        <tspan class="muted">{prefix}</tspan>
        <tspan class={`strong ${tone}`}>{name}</tspan>
      </text>
      {cells.map((cell, n) => (
        <text
          key={n}
          class={tone}
          x={right - (2 - n) * columnSpacing * fontSize}
          y={y}
          font-size={fontSize}
          text-anchor="end"
        >
          {cell}
        </text>
      ))}
    </g>
  );
}
