// The timeline's key rows, with one dot per change. All other keys share one row, which opens the
// key browser.
import type { AppState } from '../../state/app-state.tsx';
import type { KeyState } from '../../state/records.ts';
import type { Dot, TimelineRow } from '../../view-model/key-rows.ts';
import { shortKey } from '../../captions/format.ts';
import { keyOfRequest } from '../../captions/requests.ts';
import { userOf, writerOf } from '../../view-model/writers.ts';
import { conflictingRevision, type TimelineContext } from '../context.tsx';
import type { Layout } from '../../view-model/timeline-layout.ts';
import { KeyLabel, Label, truncateToWidth, widthOf } from '../labels.tsx';
import { easedProgress, lerp } from '../../playback/animation.ts';

/** Returns a row's y coordinate by summing the rows above it, whose heights are animated. */
export function rowY({ layout, frame }: TimelineContext, key: string | undefined): number {
  let y = layout.keysY;
  for (const row of frame.rows) {
    if (row.key === key) return y;
    y += layout.keyHeight * row.size;
  }
  return y;
}

/** The text to the right of a row. A phone has no room for it. */
function RowNote({ layout, y, text }: { layout: Layout; y: number; text: string }) {
  const { right, width, pad, fontSize, isNarrow } = layout;
  if (isNarrow || text === '') return null;
  return <Label text={text} x={right} y={y} width={width - right - pad} size={fontSize} />;
}

export function TimelineKeys(context: TimelineContext) {
  const { frame } = context;
  return (
    <g>
      {frame.rows.map((row) => (
        <KeyRow key={row.key} {...context} row={row} y={rowY(context, row.key)} />
      ))}
      {context.app.keyFilter.value === undefined && (
        <OtherKeys {...context} y={rowY(context, undefined)} />
      )}
    </g>
  );
}

type RowProps = TimelineContext & { readonly row: TimelineRow; readonly y: number };

/** Returns true if the caption describes a list whose key range contains this row. */
function isListed({ app, frame: { cue }, row }: RowProps): boolean {
  const request = app.scheduler.eventStore.requests.get(cue?.request ?? '');
  if (cue?.scene !== 'read' || request?.verb !== 'list' || row.state === undefined) return false;
  return row.key.startsWith(keyOfRequest(request));
}

function KeyRow(context: RowProps) {
  const { app, layout, frame, x, row, y } = context;
  const { left, nowX, pad, fontSize, isNarrow, width } = layout;
  const { key, state, spans, size } = row;
  const compactedColumn =
    row.dots.findLast(({ revision }) => revision <= frame.compacted)?.columnNumber ?? -Infinity;
  const isHighlighted = app.keyBrowser.highlightedKey.value === key;
  const label = isNarrow
    ? { y: y - 15, width: width - 80, size: fontSize - 1 }
    : { y, width: left - pad - 14, size: fontSize };
  return (
    <g opacity={size}>
      {isListed(context) && (
        <rect class="key-range" x={pad - 6} y={y - 13} width={nowX - pad + 6} height={26} rx={5} />
      )}
      <line class="rail" x1={left} x2={nowX} y1={y} y2={y} />
      {spans.map(([from, to]) => (
        <line
          key={from}
          class={to <= compactedColumn ? 'key compacted' : 'key'}
          x1={Math.max(left, x(from))}
          x2={Math.min(nowX, Math.max(left, x(to)))}
          y1={y}
          y2={y}
        />
      ))}
      <g class={state ? '' : 'faint'}>
        <KeyLabel {...label} app={app} text={key} x={pad} tone={isHighlighted ? 'active' : ''} />
      </g>
      <Dots {...context} />
      {state && <RowNote layout={layout} y={y} text={describeValue(app, state)} />}
      {!state && app.keyFilter.value !== undefined && (
        <RowNote layout={layout} y={y} text="deleted" />
      )}
    </g>
  );
}

/** Returns the value's summary, after its writer unless that is the viewer's own client. */
function describeValue(
  { scheduler, keyFilter }: AppState,
  { revision, summary }: KeyState,
): string {
  const writer =
    keyFilter.value === undefined ? writerOf(scheduler.eventStore, revision) : undefined;
  return [writer === 'kubectl' || writer === 'frontdesk' ? '' : writer, summary]
    .filter(Boolean)
    .join(' · ');
}

const freshSeconds = 2.5;

/** Returns true if the change is recent enough to be highlighted. */
function isFresh(
  { scheduler: { eventStore, schedule }, playbackTime }: AppState,
  columnNumber: number,
): boolean {
  if (columnNumber < eventStore.nextColumnNumber - 200) return false;
  const at = eventStore.column(columnNumber)?.appliedAt;
  const since =
    at === undefined || at === 0 ? Infinity : playbackTime.value - schedule.playbackTimeAt(at);
  return since >= 0 && since < freshSeconds;
}

function Dots({ app, layout, frame, x, fade, row, y }: RowProps) {
  const { key, dots } = row;
  const conflict = frame.narrated?.isRejected === true ? conflictingRevision(frame) : undefined;
  const narratedColumn = frame.narrated?.request.columnNumber;
  const selection = app.selection.value;
  const isSelected = (revision: number): boolean =>
    selection?.type === 'change' && selection.key === key && selection.revision === revision;
  // A compaction keeps the value that the key had at the compacted revision.
  const retained = dots.findLast(({ revision }) => revision <= frame.compacted);
  const toneOf = ({ columnNumber, revision, isDeletion }: Dot): string => {
    if (revision < (retained?.revision ?? 0) || (isDeletion && revision <= frame.compacted))
      return isDeletion ? 'deletion compacted' : 'compacted';
    if (isDeletion) return 'deletion';
    if (revision === conflict) return 'fill-error';
    return columnNumber === narratedColumn || isFresh(app, columnNumber)
      ? 'fill-active'
      : 'fill-ink';
  };
  return (
    <>
      {dots.map((dot) => (
        <circle
          key={dot.revision}
          class={`dot ${toneOf(dot)} ${isSelected(dot.revision) ? 'selected' : ''}`}
          cx={x(dot.columnNumber)}
          cy={y}
          r={dot.columnNumber === narratedColumn ? layout.dotRadius + 1 : layout.dotRadius}
          opacity={fade(dot.columnNumber)}
          onClick={app.keyOpener(key, dot.revision)}
        >
          <title>{`revision ${dot.revision}${dot.isDeletion ? ', deleted' : ''}, by ${userOf(app.scheduler.eventStore, dot.revision) ?? 'an unknown user'}`}</title>
        </circle>
      ))}
    </>
  );
}

function OtherKeys({ app, layout, frame, x, fade, y }: TimelineContext & { y: number }) {
  const { left, nowX, pad, fontSize, isNarrow } = layout;
  const { count, dots, last } = frame.others;
  const open = (): void => {
    app.openKeyBrowser('');
  };
  return (
    <g>
      <line class="key" x1={left} x2={nowX} y1={y} y2={y} />
      {dots.map(({ columnNumber, revision, changes }) => (
        <circle
          key={columnNumber}
          class={`dot ${isFresh(app, columnNumber) ? 'fill-active' : 'fill-ink'}`}
          cx={x(columnNumber)}
          cy={y}
          r={layout.dotRadius * Math.min(1, 3 / frame.density)}
          opacity={fade(columnNumber)}
          onClick={app.selector({ type: 'column', columnNumber })}
        >
          <title>{`revision ${revision}: ${changes} of these keys`}</title>
        </circle>
      ))}
      <text
        class={`clickable strong ${isNarrow ? 'halo' : ''}`}
        x={pad}
        y={isNarrow ? y - 15 : y}
        font-size={isNarrow ? fontSize - 1 : fontSize}
        onClick={open}
      >
        {`${count.toLocaleString('en')} ${frame.rows.length > 0 ? 'other ' : ''}${count === 1 ? 'key' : 'keys'}`}
      </text>
      <RowNote layout={layout} y={y} text={last && `last: ${shortKey(last)}`} />
    </g>
  );
}

export const deliverySeconds = 0.7;

/** The watcher rows, with one dot for each delivered change. */
export function TimelineWatchers(context: TimelineContext) {
  const { layout, frame, x, fade, app } = context;
  const { left, nowX, pad, fontSize, watcherYs: ys, isNarrow } = layout;
  const { schedule } = app.scheduler;
  const narratedKey = frame.narrated?.request.txn?.key;
  const maxWidth = isNarrow ? nowX - pad : left - pad - 22;
  return (
    <g>
      {frame.watchers.map(({ id, name, description, delivered, lastEvent }, n) => {
        const y = ys[n];
        if (y === undefined) return null;
        const isDelivering = delivered.some(
          ({ at }) => frame.playbackTime < schedule.playbackTimeAt(at) + deliverySeconds,
        );
        const shortName = truncateToWidth(name, maxWidth * 0.62, fontSize, 600);
        const rest = maxWidth - widthOf(shortName, fontSize);
        return (
          <g key={id}>
            <line class="rail" x1={left} x2={nowX} y1={y} y2={y} />
            <text x={pad} y={isNarrow ? y - 12 : y} font-size={isNarrow ? fontSize - 1 : fontSize}>
              <tspan class="strong">{shortName}</tspan>
              <tspan class="muted">{`\u2002${truncateToWidth(description, rest, fontSize)}`}</tspan>
            </text>
            {delivered.map(({ columnNumber, at }) => {
              const start = schedule.playbackTimeAt(at);
              const progress = easedProgress(frame.playbackTime, start, start + deliverySeconds);
              const isNarrated = columnNumber === frame.narrated?.request.columnNumber;
              const from = narratedKey === undefined ? y : rowY(context, narratedKey);
              return (
                <circle
                  key={columnNumber}
                  class={isNarrated ? 'fill-active' : 'fill-ink'}
                  cx={x(columnNumber)}
                  cy={lerp(from, y, progress)}
                  r={4.5}
                  opacity={fade(columnNumber)}
                />
              );
            })}
            {!isDelivering && <RowNote layout={layout} y={y} text={lastEvent} />}
          </g>
        );
      })}
    </g>
  );
}
