// The timeline's key rows, with one dot per change. All other keys share one row, which opens the
// key browser.
import type { AppState } from '../../state/app-state.js';
import type { Dot, TimelineRow } from '../../view-model/key-rows.js';
import { truncateToWidth, truncateKey } from '../truncate-text.js';
import { shortKey } from '../../captions/format.js';
import { conflictingRevision, type TimelineContext } from './context.js';

/** Returns a row's y coordinate by summing the rows above it, whose heights are animated. */
export function rowY({ layout, frame }: TimelineContext, key: string | undefined): number {
  let y = layout.keys;
  for (const row of frame.rows) {
    if (row.key === key) return y;
    y += layout.keyHeight * row.size;
  }
  return y;
}

export function TimelineKeys(all: TimelineContext) {
  const { frame } = all;
  return (
    <g>
      {frame.rows.map((row) => (
        <KeyRow key={row.key} {...all} row={row} y={rowY(all, row.key)} />
      ))}
      {all.app.filter.value === undefined && <OtherKeys {...all} y={rowY(all, undefined)} />}
    </g>
  );
}

type RowProps = TimelineContext & { readonly row: TimelineRow; readonly y: number };

function KeyRow(all: RowProps) {
  const { app, layout, x, row, y } = all;
  const { left, now, right, pad, text, isNarrow, width } = layout;
  const { key, state, spans, size } = row;
  const isMarked = app.registry.marked.value === key;
  const [prefix, name] = truncateKey(shortKey(key), isNarrow ? width - 80 : left - pad - 14, text);
  return (
    <g opacity={size}>
      <line class="rail" x1={left} x2={now} y1={y} y2={y} />
      {spans.map(([from, to]) => (
        <line
          key={from}
          class="key"
          x1={Math.max(left, x(from))}
          x2={Math.min(now, Math.max(left, x(to)))}
          y1={y}
          y2={y}
        />
      ))}
      <text
        class={`clickable ${state === undefined ? 'faint' : ''}`}
        x={pad}
        y={isNarrow ? y - 15 : y}
        font-size={isNarrow ? text - 1 : text}
        onClick={() => {
          app.openKey(key);
        }}
      >
        {isMarked && <tspan class="active">{'› '}</tspan>}
        <tspan class="muted">{prefix}</tspan>
        <tspan class={isMarked ? 'strong active' : 'strong'}>{name}</tspan>
      </text>
      <Dots {...all} />
      {!isNarrow && state !== undefined && (
        <text class="muted" x={right} y={y} font-size={text}>
          {truncateToWidth(state.summary, width - right - pad, text)}
        </text>
      )}
    </g>
  );
}

const freshSeconds = 2.5;

/** Returns true if the change is recent enough to be highlighted. */
function isFresh({ scheduler: { eventStore, schedule }, shown }: AppState, place: number): boolean {
  if (place < eventStore.nextPlace - 200) return false;
  const at = eventStore.column(place)?.appliedAt;
  const since = at === undefined || at === 0 ? Infinity : shown.value - schedule.shownAt(at);
  return since >= 0 && since < freshSeconds;
}

function Dots({ app, layout, frame, x, fade, row, y }: RowProps) {
  const { key, dots } = row;
  const conflict = frame.active?.isRejected === true ? conflictingRevision(frame) : undefined;
  const own = frame.active?.request.place;
  const selection = app.selection.value;
  const isSelected = (revision: number): boolean =>
    selection?.type === 'change' && selection.key === key && selection.revision === revision;
  const toneOf = ({ place, revision, isDeletion }: Dot): string => {
    if (isDeletion) return 'deletion';
    if (revision === conflict) return 'fill-error';
    return place === own || isFresh(app, place) ? 'fill-active' : 'fill-ink';
  };
  return (
    <>
      {dots.map((dot) => (
        <circle
          key={dot.revision}
          class={`dot ${toneOf(dot)} ${isSelected(dot.revision) ? 'selected' : ''}`}
          cx={x(dot.place)}
          cy={y}
          r={dot.place === own ? layout.dot + 1 : layout.dot}
          opacity={fade(dot.place)}
          onClick={() => {
            app.openKey(key, dot.revision);
          }}
        >
          <title>{`revision ${dot.revision}${dot.isDeletion ? ', deleted' : ''}`}</title>
        </circle>
      ))}
    </>
  );
}

const radiusOf = (changes: number, max: number): number =>
  4.5 + Math.min(max - 4.5, Math.log2(changes) * 1.1);

function OtherKeys({ app, layout, frame, x, fade, y }: TimelineContext & { y: number }) {
  const { left, now, pad, text, isNarrow, right, width } = layout;
  const { count, dots, last } = frame.others;
  const open = (): void => {
    app.open('');
  };
  return (
    <g>
      <line class="key" x1={left} x2={now} y1={y} y2={y} />
      {dots.map(({ place, revision, changes }) => (
        <circle
          key={place}
          class={`dot ${isFresh(app, place) ? 'fill-active' : 'fill-ink'}`}
          cx={x(place)}
          cy={y}
          r={radiusOf(changes, isNarrow ? 7 : 12.5)}
          opacity={fade(place)}
          onClick={() => {
            app.select({ type: 'column', place });
          }}
        >
          <title>{`revision ${revision}: ${changes} of these keys`}</title>
        </circle>
      ))}
      <text
        class={`clickable strong ${isNarrow ? 'halo' : ''}`}
        x={pad}
        y={isNarrow ? y - 15 : y}
        font-size={isNarrow ? text - 1 : text}
        onClick={open}
      >
        {`${count.toLocaleString('en')} ${frame.rows.length > 0 ? 'other ' : ''}${count === 1 ? 'key' : 'keys'}`}
      </text>
      {!isNarrow && (
        <text class="muted" x={right} y={y} font-size={text}>
          {truncateToWidth(shortKey(last), width - right - pad, text)}
        </text>
      )}
    </g>
  );
}
