// Renders the timeline as SVG. Columns are log entries, and rows are watchers, keys and Raft logs.
// It has no animations of its own: every frame is drawn from the view model and the layout.
import type { Desk } from '../../state/app-state.js';
import { bottomOf, conflictOf, drawn, labelEvery, type Drawn } from './context.js';
import { Keys } from './keys.js';
import { Log } from './raft-log.js';
import { Bead, Request } from './request.js';
import { Watchers } from './watchers.js';
import type { ColumnNow } from '../../view-model/types.js';

export function Score({ desk }: { readonly desk: Desk }) {
  const all = drawn(desk);
  const { layout, picture } = all;
  const { width, height, now, places, watchers, ruler, pad } = layout;
  const top = (watchers[0] ?? ruler) - 14;
  return (
    <svg
      id="score"
      viewBox={`0 0 ${width} ${height}`}
      role="group"
      aria-label={`Registry at revision ${picture.revision}`}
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
      <Watchers {...all} />
      <Keys {...all} />
      <Log {...all} />
      <Request {...all} />
      <Numbers {...all} />
      <Bead {...all} />
    </svg>
  );
}

function Columns(all: Drawn) {
  const { desk, layout, picture, x, fade } = all;
  const { ruler, left, log, pad, text, small, isNarrow, members } = layout;
  return (
    <g>
      {!isNarrow && (
        <>
          {desk.filter.value === undefined && (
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
                log
              </text>
              <text class="muted" x={left - 14} y={log} font-size={small} text-anchor="end">
                entry
              </text>
            </>
          )}
        </>
      )}
      {picture.columns.map((shown) => {
        const { column, isNew, isApplied } = shown;
        if (isNew && picture.thread && picture.thread.presence > 0.05 && !isApplied) return null;
        return (
          <line
            key={column.place}
            class="past"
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
function Numbers(all: Drawn) {
  const { step, columns } = all.picture;
  const every = labelEvery(all);
  const hasLabel = ({ column: { place }, isNew }: ColumnNow): boolean =>
    isNew || (step > 1 ? (place + 1) % every < step : place % every === 0);
  return (
    <g>
      {columns.filter(hasLabel).map((shown) => (
        <Ruler key={shown.column.place} {...all} shown={shown} />
      ))}
    </g>
  );
}

/** Labels a column with its revision above the keys and its log index above the logs. */
function Ruler({ desk, layout, picture, x, fade, shown }: Drawn & { readonly shown: ColumnNow }) {
  const { column, isNew, isApplied, beginsTerm } = shown;
  const { ruler, log, text, small } = layout;
  const at = x(column.place);
  const isPast = picture.real === 0;
  const isLast = isPast && column.revision === picture.revision;
  const isConflict = picture.thread?.isRefused === true && column.revision === conflictOf(picture);
  const tone = isConflict ? 'no' : isNew && isApplied ? 'go' : '';
  const choose = (): void => {
    desk.choose({ type: 'column', place: column.place });
  };
  const { revision, firstRevision = revision } = column;
  const isShared = firstRevision !== revision && picture.density === 1;
  const label = isShared
    ? `${firstRevision ?? ''}–${revision ?? ''}`
    : (revision ?? (beginsTerm ? `term ${column.term}` : ''));
  return (
    <g class="pick" opacity={fade(column.place)} onClick={choose} text-anchor="middle">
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
        <text class={`halo ${isNew ? 'wide go' : 'muted'}`} x={at} y={log} font-size={small}>
          {column.index}
        </text>
      )}
    </g>
  );
}
