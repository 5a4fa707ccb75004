// Draws the narrated request on the timeline as a marker that moves down through the stages to the
// log and back up, labeled with the elapsed real time.
import { requestStages, type RequestStage } from '../../../events.js';
import { truncateToWidth } from '../truncate-text.js';
import { clamp, easedProgress, lerp } from '../../playback/animation.js';
import { formatDuration } from '../../captions/format.js';
import type { MarkerLocation } from '../../playback/schedule.js';
import type { TimelineContext } from './context.js';
import { rowY } from './keys.js';
import { stageNote, stageTitle } from '../../captions/stage-labels.js';
import { ThroughputIndicator, TimelineBreakpoints } from './breakpoints.js';
import type { RequestPosition } from '../../view-model/request-position.js';

export function TimelineRequest(all: TimelineContext) {
  const { active } = all.frame;
  return (
    <g>
      <ThroughputIndicator {...all} />
      {active && <RequestPath {...all} active={active} />}
      {requestStages.map((stage) => (
        <StageLabel key={stage} {...all} stage={stage} />
      ))}
      <TimelineBreakpoints {...all} />
    </g>
  );
}

function placeY(all: TimelineContext, place: MarkerLocation): number {
  const { layout, frame } = all;
  if (place === 'key') return rowY(all, keyOf(all));
  if (place !== 'log') return layout.markerYs[place];
  const leader = frame.members.findIndex(({ role }) => role === 'leader');
  return layout.memberYs[Math.max(0, leader)] ?? layout.logY;
}

function keyOf({ frame }: TimelineContext): string | undefined {
  const request = frame.active?.request;
  if (request === undefined) return undefined;
  if (request.txn) return request.txn.key;
  const { plural, name } = request;
  return frame.rows.find(({ key }) => key.includes(`/${plural}/`) && key.endsWith(`/${name}`))?.key;
}

const markerY = (all: TimelineContext, { from, to, progress }: RequestPosition): number =>
  lerp(placeY(all, from), placeY(all, to), progress);

function RequestPath(all: TimelineContext & { active: RequestPosition }) {
  const { layout, frame, active, x } = all;
  const { nowX, markerYs, left } = layout;
  const y = markerY(all, active);
  const deepest = Math.max(y, ...[...active.visited].map((place) => placeY(all, place)));
  const tone = active.isRejected ? 'error' : 'active';
  const isBack = deepest > y + 1;
  const key = keyOf(all);
  const keyAt = rowY(all, key);
  const compares = active.comparesFor;
  // The revision comparison is drawn as a beam that reaches back to the key's previous change.
  const previousChange = frame.rows
    .find((row) => row.key === key)
    ?.dots.findLast(({ place }) => place !== active.request.place);
  const beamEndX = previousChange
    ? Math.max(left, x(previousChange.place) + layout.dotRadius)
    : left;
  // The beam fades as the marker leaves the key.
  const beamOpacity = active.to === 'key' ? 1 : active.from === 'key' ? 1 - active.progress : 0;
  const isComparing =
    compares !== undefined &&
    (active.isRejected
      ? active.request.response?.code === 409
      : beamOpacity > 0 && !isApplied(all));
  const isTentative =
    compares !== undefined &&
    active.to !== 'key' &&
    !active.isRejected &&
    !active.hasResponse &&
    !isApplied(all);
  return (
    <g opacity={active.opacity}>
      {isComparing && (
        <line
          class={`beam ${tone}`}
          x1={lerp(nowX, beamEndX, easedProgress(compares, 0, 0.8))}
          x2={nowX}
          y1={keyAt}
          y2={keyAt}
          opacity={active.isRejected ? 1 : beamOpacity}
        />
      )}
      <line class={`request-path ${tone}`} x1={nowX} x2={nowX} y1={markerYs.client} y2={y} />
      {isBack && (
        <line
          class={`request-path thin ${active.isRejected ? 'error' : 'ink'}`}
          x1={nowX}
          x2={nowX}
          y1={y}
          y2={deepest}
        />
      )}
      {isTentative && <circle class="tentative" cx={nowX} cy={keyAt} r={layout.dotRadius + 1} />}
    </g>
  );
}

const isApplied = ({ frame }: TimelineContext): boolean =>
  frame.columns.some(({ isNew, isApplied: counts }) => isNew && counts);

export function RequestMarker(all: TimelineContext) {
  const { layout, frame } = all;
  const { active } = frame;
  if (active === undefined) return null;
  const y = markerY(all, active);
  const tone = active.isRejected ? 'error' : 'active';
  const { nowX, fontSize, isNarrow, watcherYs, rulerY } = layout;
  const isWaiting = active.breakpoint !== undefined || active.to === 'before:disk';
  // Hide the elapsed time among the rows, where it would cover earlier changes.
  const labelOpacity = clamp(((watcherYs[0] ?? rulerY) - 18 - y) / 10);
  return (
    <g opacity={active.opacity} class="marker">
      <circle class={`fill-${tone}`} cx={nowX} cy={y} r={layout.dotRadius + 1} />
      {!isNarrow && (
        <text
          class={`halo strong ${tone}`}
          x={nowX - 20}
          y={y}
          font-size={fontSize}
          text-anchor="end"
          opacity={isWaiting ? 1 : labelOpacity}
        >
          {formatDuration(active.ms)}
        </text>
      )}
      {!isNarrow && <QuorumCount {...all} memberCount={frame.members.length} />}
    </g>
  );
}

/** Shows how many members have persisted the narrated request's entry. */
function QuorumCount({ layout, frame, memberCount }: TimelineContext & { memberCount: number }) {
  const column = frame.columns.find(({ isNew }) => isNew);
  if (column === undefined || memberCount < 2) return null;
  const disks = column.squares.filter((square) => square !== undefined && square !== 'sent').length;
  if (disks === 0) return null;
  const hasQuorum = column.squares.includes('committed');
  return (
    <text
      class={hasQuorum ? 'active strong' : 'muted'}
      x={layout.right}
      y={layout.logY}
      font-size={layout.fontSize}
    >
      {`${disks} of ${memberCount}${hasQuorum ? ': committed' : ' on disk'}`}
    </text>
  );
}

function StageLabel(all: TimelineContext & { stage: RequestStage }) {
  const { layout, frame, stage, app } = all;
  const { nowX, right, isNarrow, fontSize, smallFontSize, pad, width, markerYs } = layout;
  const { active } = frame;
  const y = markerYs[stage];
  const isReached = active?.visited.has(stage) === true && active.opacity > 0.3;
  const tone =
    active?.isRejected === true ? 'error' : active?.hasResponse === true ? 'ink' : 'active';
  const isResponse = stage === 'client' && active?.hasResponse === true;
  const title = active && isReached ? stageTitle(stage, active) : stageTitle(stage);
  // In projector mode, only one note fits at a time.
  const showsNote = !app.isProjector.value || active?.to === stage || isResponse;
  const median = frame.stream?.medians[stage === 'client' ? 'answer' : stage];
  const medianNote = median === undefined ? '' : `median ${formatDuration(median)}`;
  const note = active && isReached ? (showsNote ? stageNote(stage, active) : '') : medianNote;
  const noteTone = isResponse ? (active.isRejected ? 'error strong' : 'active strong') : 'muted';
  const select = (): void => {
    if (!active) return;
    app.isFlowView.value = true;
  };
  if (app.filter.value !== undefined) return null;
  return (
    <g class={active ? 'clickable' : ''} onClick={select}>
      <circle class={isReached ? `fill-${tone}` : 'stop'} cx={nowX} cy={y} r={4} />
      {isNarrow ? (
        <text
          class={isReached ? 'strong' : 'muted'}
          x={nowX - 18}
          y={y}
          font-size={fontSize}
          text-anchor="end"
        >
          {stage === 'client' && note !== ''
            ? truncateToWidth(note, nowX - 40, fontSize, 600)
            : title}
        </text>
      ) : (
        <>
          <text
            class={isReached ? 'strong' : 'muted'}
            x={right}
            y={note === '' ? y : y - 10}
            font-size={fontSize}
          >
            {truncateToWidth(title, width - right - pad, fontSize, isReached ? 600 : 400)}
          </text>
          {note !== '' && (
            <text class={noteTone} x={right} y={y + 10} font-size={smallFontSize}>
              {truncateToWidth(note, width - right - pad, smallFontSize, 500)}
            </text>
          )}
        </>
      )}
    </g>
  );
}
