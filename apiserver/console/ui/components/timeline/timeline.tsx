// Renders the timeline as SVG. Columns are log entries, and rows are watchers, keys and Raft logs.
// It has no animations of its own: every frame is drawn from the view model and the layout.
import type { AppState } from '../../state/app-state.js';
import {
  bottomOf,
  conflictingRevision,
  createTimelineContext,
  labelInterval,
  type TimelineContext,
} from './context.js';
import { TimelineKeys } from './keys.js';
import { TimelineRaftLogs } from './raft-log.js';
import { RequestMarker, TimelineRequest } from './request.js';
import { TimelineWatchers } from './watchers.js';
import type { ColumnView } from '../../view-model/types.js';

export function Timeline({ app }: { readonly app: AppState }) {
  const all = createTimelineContext(app);
  const { layout, frame } = all;
  const { width, height, now, places, watchers, ruler, pad } = layout;
  const top = (watchers[0] ?? ruler) - 14;
  return (
    <svg
      id="diagram"
      viewBox={`0 0 ${width} ${height}`}
      role="group"
      aria-label={`Store at revision ${frame.revision}`}
    >
      <rect
        class="grab"
        x={pad}
        y={top}
        width={now - pad}
        height={Math.max(0, bottomOf(layout) - top)}
      />
      <line class="rail" x1={now} x2={now} y1={places.client} y2={bottomOf(layout)} />
      <Columns {...all} />
      <TimelineWatchers {...all} />
      <TimelineKeys {...all} />
      <TimelineRaftLogs {...all} />
      <TimelineRequest {...all} />
      <ColumnLabels {...all} />
      <RequestMarker {...all} />
    </svg>
  );
}

function Columns(all: TimelineContext) {
  const { app, layout, frame, x, fade } = all;
  const { ruler, left, log, pad, text, small, isNarrow, members } = layout;
  return (
    <g>
      {!isNarrow && (
        <>
          {app.filter.value === undefined && (
            <>
              <text class="muted" x={pad} y={ruler} font-size={text}>
                /registry/
              </text>
              <text class="muted" x={left - 14} y={ruler} font-size={small} text-anchor="end">
                revision
              </text>
            </>
          )}
          {members.length > 0 && (
            <>
              <text class="muted" x={pad} y={log} font-size={text}>
                Raft log
              </text>
              <text class="muted" x={left - 14} y={log} font-size={small} text-anchor="end">
                index
              </text>
            </>
          )}
        </>
      )}
      {frame.columns.map((shown) => {
        const { column, isNew, isApplied } = shown;
        if (isNew && frame.active && frame.active.opacity > 0.05 && !isApplied) return null;
        return (
          <line
            key={column.place}
            class="column-line"
            x1={x(column.place)}
            x2={x(column.place)}
            y1={ruler + 14}
            y2={bottomOf(layout)}
            opacity={isNew ? 0 : fade(column.place)}
          />
        );
      })}
    </g>
  );
}

/** The column labels. They are drawn last, so that they cover the lines. */
function ColumnLabels(all: TimelineContext) {
  const { step, columns } = all.frame;
  const every = labelInterval(all);
  const hasLabel = ({ column: { place }, isNew }: ColumnView): boolean =>
    isNew || (step > 1 ? (place + 1) % every < step : place % every === 0);
  return (
    <g>
      {columns.filter(hasLabel).map((shown) => (
        <ColumnLabel key={shown.column.place} {...all} shown={shown} />
      ))}
    </g>
  );
}

/** Labels a column with its revision above the keys and its log index above the logs. */
function ColumnLabel({
  app,
  layout,
  frame,
  x,
  fade,
  shown,
}: TimelineContext & { readonly shown: ColumnView }) {
  const { column, isNew, isApplied, beginsTerm } = shown;
  const { ruler, log, text, small } = layout;
  const at = x(column.place);
  const isPast = frame.real === 0;
  const isLast = isPast && column.revision === frame.revision;
  const isConflict =
    frame.active?.isRejected === true && column.revision === conflictingRevision(frame);
  const tone = isConflict ? 'error' : isNew && isApplied ? 'active' : '';
  const select = (): void => {
    app.select({ type: 'column', place: column.place });
  };
  const { revision, firstRevision = revision } = column;
  const isShared = firstRevision !== revision && frame.density === 1;
  const label = isShared
    ? `${firstRevision ?? ''}–${revision ?? ''}`
    : (revision ?? (beginsTerm ? `term ${column.term}` : ''));
  return (
    <g class="clickable" opacity={fade(column.place)} onClick={select} text-anchor="middle">
      {(isApplied || isPast) && label !== '' && (
        <text
          class={`halo ${isNew ? 'wide' : ''} ${column.revision === undefined ? 'muted' : 'strong'} ${tone}`}
          x={at}
          y={ruler}
          font-size={
            column.revision === undefined
              ? small
              : (isNew && isApplied) || isLast
                ? text + 7
                : text + 1
          }
        >
          {label}
        </text>
      )}
      {column.index !== undefined && layout.members.length > 0 && (
        <text class={`halo ${isNew ? 'wide active' : 'muted'}`} x={at} y={log} font-size={small}>
          {column.index}
        </text>
      )}
    </g>
  );
}
