// Draws a snapshot on the timeline. A restore starts a new timeline, so the changes that it
// discarded are drawn in a diagram of their own.
import { nameInKey } from '../../captions/format.ts';
import type { TimelineContext } from '../context.tsx';
import { truncateToWidth } from '../labels.tsx';

/** The diagram of a restore is shown for this long, or until a client writes. */
const restoreShownMs = 60_000;

export function BackupMarks(context: TimelineContext) {
  const { app, layout, frame, x } = context;
  const { eventStore, schedule } = app.scheduler;
  const cue = schedule.cues.findLast(
    ({ scene, from }) =>
      (scene === 'snapshot' || scene === 'restored') && from <= frame.playbackTime,
  );
  if (cue === undefined || cue.at < app.chartSince.value || app.keyFilter.value !== undefined)
    return null;
  if (cue.restore) {
    const hasLaterWrite = frame.columns.some(
      ({ column }) => column.request !== undefined && column.at > cue.at,
    );
    const isOutdated = hasLaterWrite || frame.realTime > cue.at + restoreShownMs;
    return isOutdated ? null : <Restore {...context} restore={cue.restore} />;
  }
  const column = frame.columns.findLast(
    ({ column: { revision = Infinity } }) => revision <= (cue.revision ?? 0),
  )?.column.columnNumber;
  if (column === undefined || eventStore.column(column) === undefined) return null;
  const [lineX, bottom] = [x(column + 0.5), layout.markerYs['before:disk'] - 11];
  return (
    <g font-size={layout.smallFontSize}>
      <path class="snapshot-line" d={`M${lineX} ${layout.rulerY - 40}V${bottom}`} />
      <text class="strong" x={lineX - 8} y={layout.rulerY - 33} text-anchor="end">
        {`snapshot of revision ${cue.revision ?? 0}`}
      </text>
    </g>
  );
}

type RestoreProps = TimelineContext & {
  readonly restore: NonNullable<NonNullable<TimelineContext['frame']['cue']>['restore']>;
};

function Restore({ layout, frame, restore }: RestoreProps) {
  // The diagram uses the space of the watchers.
  if (frame.watchers.length > 0 || layout.isNarrow) return null;
  const { snapshotRevision, revision, discarded } = restore;
  const [left, right, y] = [layout.pad + 50, layout.nowX - 120, layout.rulerY - 68];
  const step = (right - left) / (discarded.length + 1);
  const point = (x: number, tone: string, title: string, text: string) => (
    <g key={x} transform={`translate(${x} ${y})`}>
      <circle class={`dot ${tone}`} r={8} />
      <text class="strong" y={20}>
        {title}
      </text>
      <text class="muted" y={36}>
        {truncateToWidth(text, step - 8, 14)}
      </text>
    </g>
  );
  return (
    <g role="group" aria-label="Restore" text-anchor="middle" font-size={14}>
      <path class="key compacted" d={`M${left} ${y}H${right - step}`} />
      <path
        class="restore-arrow"
        d={`M${left} ${y}C${left + 40} ${y - 44} ${right - 50} ${y - 44} ${right - 8} ${y - 8}`}
      />
      {point(left, 'fill-ink', 'snapshot', `revision ${snapshotRevision}`)}
      {discarded.map(({ key, type, revision: at }, n) =>
        point(
          left + step * (n + 1),
          type === 'delete' ? 'deletion' : 'compacted',
          `${type === 'delete' ? 'deletion' : 'write'} undone`,
          `${nameInKey(key)}, revision ${at}`,
        ),
      )}
      {point(right, 'fill-active', 'restored', `revision ${revision}`)}
    </g>
  );
}
