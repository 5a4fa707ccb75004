// The end of the request flow view: the current revision, the notified watchers and the affected
// keys.
import { easedProgress, lerp } from '../../playback/animation.ts';
import type { FlowContext } from '../context.tsx';
import { deliverySeconds } from '../timeline/keys.tsx';
import { KeyLabel, Label } from '../labels.tsx';
import { formatBytes } from '../../../../runtime/text/format-bytes.ts';

const maxDigits = 7;

/** After a restore, revisions have 15 digits, and their circle would cover the logs. */
function shortenRevision(revision: number): string {
  const digits = String(revision);
  return digits.length <= maxDigits ? digits : `…${digits.slice(1 - maxDigits)}`;
}

export function FlowResult(context: FlowContext) {
  const { flow, frame } = context;
  const hasNewRevision = frame.columns.some((each) => each.isNarrated && each.isApplied);
  const isShown = hasNewRevision && (frame.narrated?.opacity ?? 0) > 0.2;
  const label = shortenRevision(isShown ? frame.revision : frame.storeRevision);
  const digits = label.length;
  const radius = Math.max(26, digits * flow.fontSize * 0.36 + 8);
  return (
    <g>
      {frame.watchers.map((_, n) => (
        <path key={n} class="path" d={pathToWatcher(context, n)} />
      ))}
      <circle
        class={`revision ${isShown ? 'active' : ''}`}
        cx={flow.revisionX}
        cy={flow.y}
        r={radius}
      />
      <text class="muted" x={flow.revisionX} y={flow.y - radius - 16} text-anchor="middle">
        revision
      </text>
      <text
        class={`strong ${isShown ? 'active' : ''}`}
        x={flow.revisionX}
        y={flow.y}
        font-size={flow.fontSize + (digits > 3 ? 0 : 5)}
        text-anchor="middle"
      >
        {label}
      </text>
      <Watchers {...context} />
      <FlowKeyTable {...context} />
    </g>
  );
}

const pathToWatcher = ({ flow }: FlowContext, n: number): string => {
  const [x, y] = [flow.watchersX - 14, flow.watcherYs[n] ?? flow.y];
  return `M${flow.revisionX} ${flow.y}C${flow.revisionX + 44} ${flow.y} ${x - 46} ${y} ${x} ${y}`;
};

function Watchers({ app, layout, flow, frame }: FlowContext) {
  const { schedule } = app.scheduler;
  const label = {
    x: flow.watchersX,
    width: flow.width - flow.pad - flow.watchersX,
    size: layout.fontSize,
  };
  return (
    <>
      {frame.watchers.map(({ id, name, description, delivered, lastEvent }, n) => {
        const y = flow.watcherYs[n] ?? flow.y;
        const newest = delivered.at(-1);
        const from = newest ? schedule.playbackTimeAt(newest.at) : Infinity;
        const progress = newest
          ? easedProgress(frame.playbackTime, from, from + deliverySeconds)
          : 0;
        const isFresh =
          newest !== undefined && newest.columnNumber === frame.narrated?.request.columnNumber;
        return (
          <g key={id}>
            {isFresh && progress > 0 && (
              <circle
                class="fill-active"
                cx={lerp(flow.revisionX, flow.watchersX - 14, progress)}
                cy={lerp(flow.y, y, progress)}
                r={8}
                opacity={frame.narrated.opacity}
              />
            )}
            <Label {...label} text={name} tone="strong" y={y - 10} size={layout.fontSize + 1} />
            {isFresh && progress === 1 ? (
              <Label {...label} text={lastEvent} tone="active" y={y + 11} />
            ) : (
              <Label {...label} text={description} y={y + 11} />
            )}
          </g>
        );
      })}
    </>
  );
}

const rowHeight = 26;
const titles = ['revision', 'version', 'size'] as const;
/** The column spacing, in multiples of the font size. */
const columnSpacing = 6.4;

/** Lists the affected keys with their revision, version and size. */
function FlowKeyTable({ app, flow, frame, layout }: FlowContext) {
  const { table, fontSize } = flow;
  if (layout.isNarrow || table.rows < 2) return null;
  const { narrated, revision } = frame;
  const xOf = (column: number) => flow.width - flow.pad - (2 - column) * columnSpacing * fontSize;
  const cells = (texts: readonly (string | number)[], y: number, tone: string) =>
    texts.map((text, n) => (
      <text key={n} class={tone} x={xOf(n)} y={y} text-anchor="end">
        {text}
      </text>
    ));
  const label = { app, x: table.x + 6, width: xOf(-0.7) - table.x, size: fontSize };
  return (
    <g>
      <g font-size={flow.smallFontSize}>{cells(titles, table.y, 'muted')}</g>
      {frame.rows.slice(0, table.rows - 1).map(({ key, state }, n) => {
        const y = table.y + rowHeight * (n + 1);
        const isNarrated = key === narrated?.request.txn?.key && narrated.visited.has('log');
        const tone = isNarrated && state?.revision === revision ? 'active' : '';
        return (
          <g key={key} class={state ? 'clickable' : 'faint'} onClick={app.keyOpener(key)}>
            <KeyLabel {...label} text={key} y={y} tone={tone} />
            {state && cells([state.revision, state.version, formatBytes(state.bytes)], y, tone)}
          </g>
        );
      })}
    </g>
  );
}
