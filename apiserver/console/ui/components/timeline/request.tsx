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
  const { thread } = all.frame;
  return (
    <g>
      <ThroughputIndicator {...all} />
      {thread && <RequestPath {...all} thread={thread} />}
      {requestStages.map((station) => (
        <StageLabel key={station} {...all} station={station} />
      ))}
      <TimelineBreakpoints {...all} />
    </g>
  );
}

function placeY(all: TimelineContext, place: MarkerLocation): number {
  const { layout, frame } = all;
  if (place === 'key') return rowY(all, keyOf(all));
  if (place !== 'log') return layout.places[place];
  const leader = frame.members.findIndex(({ role }) => role === 'leads');
  return layout.members[Math.max(0, leader)] ?? layout.log;
}

function keyOf({ frame }: TimelineContext): string | undefined {
  const request = frame.thread?.request;
  if (request === undefined) return undefined;
  if (request.asks) return request.asks.key;
  const { plural, name } = request;
  return frame.rows.find(({ key }) => key.includes(`/${plural}/`) && key.endsWith(`/${name}`))?.key;
}

const markerY = (all: TimelineContext, { from, to, share }: RequestPosition): number =>
  lerp(placeY(all, from), placeY(all, to), share);

function RequestPath(all: TimelineContext & { thread: RequestPosition }) {
  const { layout, frame, thread, x } = all;
  const { now, places, left } = layout;
  const y = markerY(all, thread);
  const deepest = Math.max(y, ...[...thread.been].map((place) => placeY(all, place)));
  const tone = thread.isRefused ? 'no' : 'go';
  const isBack = deepest > y + 1;
  const key = keyOf(all);
  const keyAt = rowY(all, key);
  const compares = thread.comparesFor;
  // The revision comparison is drawn as a beam that reaches back to the key's previous change.
  const previousChange = frame.rows
    .find((row) => row.key === key)
    ?.dots.findLast(({ place }) => place !== thread.request.place);
  const beamEndX = previousChange ? Math.max(left, x(previousChange.place) + layout.dot) : left;
  // The beam fades as the marker leaves the key.
  const beamOpacity = thread.to === 'key' ? 1 : thread.from === 'key' ? 1 - thread.share : 0;
  const isComparing =
    compares !== undefined &&
    (thread.isRefused ? thread.request.answered?.code === 409 : beamOpacity > 0 && !isApplied(all));
  const isTentative =
    compares !== undefined &&
    thread.to !== 'key' &&
    !thread.isRefused &&
    !thread.isAnswered &&
    !isApplied(all);
  return (
    <g opacity={thread.presence}>
      {isComparing && (
        <line
          class={`beam ${tone}`}
          x1={lerp(now, beamEndX, easedProgress(compares, 0, 0.8))}
          x2={now}
          y1={keyAt}
          y2={keyAt}
          opacity={thread.isRefused ? 1 : beamOpacity}
        />
      )}
      <line class={`thread ${tone}`} x1={now} x2={now} y1={places.client} y2={y} />
      {isBack && (
        <line
          class={`thread thin ${thread.isRefused ? 'no' : 'ink'}`}
          x1={now}
          x2={now}
          y1={y}
          y2={deepest}
        />
      )}
      {isTentative && <circle class="pencil" cx={now} cy={keyAt} r={layout.dot + 1} />}
    </g>
  );
}

const isApplied = ({ frame }: TimelineContext): boolean =>
  frame.columns.some(({ isNew, isApplied: counts }) => isNew && counts);

export function RequestMarker(all: TimelineContext) {
  const { layout, frame } = all;
  const { thread } = frame;
  if (thread === undefined) return null;
  const y = markerY(all, thread);
  const tone = thread.isRefused ? 'no' : 'go';
  const { now, text, isNarrow, watchers, ruler } = layout;
  const isWaiting = thread.gate !== undefined || thread.to === 'gate:disk';
  // Hide the elapsed time among the rows, where it would cover earlier changes.
  const labelOpacity = clamp(((watchers[0] ?? ruler) - 18 - y) / 10);
  return (
    <g opacity={thread.presence} class="bead">
      <circle class={`fill-${tone}`} cx={now} cy={y} r={layout.dot + 1} />
      {!isNarrow && (
        <text
          class={`halo strong ${tone}`}
          x={now - 20}
          y={y}
          font-size={text}
          text-anchor="end"
          opacity={isWaiting ? 1 : labelOpacity}
        >
          {formatDuration(thread.ms)}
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
      class={hasQuorum ? 'go strong' : 'muted'}
      x={layout.right}
      y={layout.log - 2}
      font-size={layout.text + 3}
    >
      {`${disks} of ${memberCount}${hasQuorum ? ': committed' : ' on disk'}`}
    </text>
  );
}

function StageLabel(all: TimelineContext & { station: RequestStage }) {
  const { layout, frame, station, app } = all;
  const { now, right, isNarrow, text, small, pad, width, places } = layout;
  const { thread } = frame;
  const y = places[station];
  const isReached = thread?.been.has(station) === true && thread.presence > 0.3;
  const tone = thread?.isRefused === true ? 'no' : thread?.isAnswered === true ? 'ink' : 'go';
  const isResponse = station === 'client' && thread?.isAnswered === true;
  const title = thread && isReached ? stageTitle(station, thread) : stageTitle(station);
  // In projector mode, only one note fits at a time.
  const showsNote = !app.isProjector.value || thread?.to === station || isResponse;
  const median = frame.stream?.medians[station === 'client' ? 'answer' : station];
  const medianNote = median === undefined ? '' : `median ${formatDuration(median)}`;
  const note = thread && isReached ? (showsNote ? stageNote(station, thread) : '') : medianNote;
  const noteTone = isResponse ? (thread.isRefused ? 'no strong' : 'go strong') : 'muted';
  const choose = (): void => {
    if (!thread) return;
    app.isFlowView.value = true;
  };
  if (app.filter.value !== undefined) return null;
  return (
    <g class={thread ? 'pick' : ''} onClick={choose}>
      <circle class={isReached ? `fill-${tone}` : 'stop'} cx={now} cy={y} r={4} />
      {isNarrow ? (
        <text
          class={isReached ? 'strong' : 'muted'}
          x={now - 18}
          y={y}
          font-size={text}
          text-anchor="end"
        >
          {station === 'client' && note !== '' ? truncateToWidth(note, now - 40, text, 600) : title}
        </text>
      ) : (
        <>
          <text
            class={isReached ? 'strong' : 'muted'}
            x={right}
            y={note === '' ? y : y - 10}
            font-size={isReached ? text + 1 : text}
          >
            {truncateToWidth(title, width - right - pad, text + 1, 600)}
          </text>
          {note !== '' && (
            <text class={noteTone} x={right} y={y + 10} font-size={small}>
              {truncateToWidth(note, width - right - pad, small, 500)}
            </text>
          )}
        </>
      )}
    </g>
  );
}
