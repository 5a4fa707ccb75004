// Draws the narrated request on the timeline as a marker that moves down through the stages to the
// log and back up, labeled with the elapsed real time.
import { leaderOf } from '../../view-model/members.ts';
import { requestStages, type RequestStage } from '../../../events.ts';
import { clamp, easedProgress, lerp } from '../../playback/animation.ts';
import { formatDuration, pluralize } from '../../captions/format.ts';
import type { MarkerLocation } from '../../playback/schedule.ts';
import { rowY } from './keys.tsx';
import { countSaved } from './raft-log.tsx';
import { ThroughputIndicator, TimelineBreakpoints } from './breakpoints.tsx';
import type { RequestPosition } from '../../view-model/request-position.ts';
import { formatStatusLine, requesterName } from '../../captions/requests.ts';
import type { TimelineContext } from '../context.tsx';
import { Label, truncateToWidth } from '../labels.tsx';
import { countVoters, isVoter } from '../../view-model/members.ts';

export function TimelineRequest(context: TimelineContext) {
  const { narrated } = context.frame;
  return (
    <g>
      <ThroughputIndicator {...context} />
      {narrated && <RequestPath {...context} narrated={narrated} />}
      {requestStages.map((stage) => (
        <StageLabel key={stage} {...context} stage={stage} />
      ))}
      <TimelineBreakpoints {...context} />
    </g>
  );
}

function locationY(context: TimelineContext, location: MarkerLocation): number {
  const { layout, frame } = context;
  if (location === 'key') return rowY(context, keyOf(context));
  if (location !== 'log') return layout.markerYs[location];
  const leader = frame.members.findIndex((member) => member === leaderOf(frame.members));
  return layout.memberYs[Math.max(0, leader)] ?? layout.markerYs['before:disk'];
}

function keyOf({ frame }: TimelineContext): string | undefined {
  const request = frame.narrated?.request;
  if (request === undefined) return undefined;
  if (request.txn) return request.txn.key;
  const { plural, name } = request;
  if (request.etcdCall) return name;
  return frame.rows.find(({ key }) => key.includes(`/${plural}/`) && key.endsWith(`/${name}`))?.key;
}

const markerY = (context: TimelineContext, { from, to, progress }: RequestPosition): number =>
  lerp(locationY(context, from), locationY(context, to), progress);

function RequestPath(context: TimelineContext & { narrated: RequestPosition }) {
  const { layout, frame, narrated, x } = context;
  const { nowX, markerYs, left } = layout;
  const y = markerY(context, narrated);
  const lowestY = Math.max(
    y,
    ...[...narrated.visited].map((location) => locationY(context, location)),
  );
  const tone = narrated.isRejected ? 'error' : 'active';
  const isReturning = lowestY > y + 1;
  const key = keyOf(context);
  const keyY = rowY(context, key);
  const compareSeconds = narrated.secondsSinceSubmit;
  // The revision comparison is drawn as a line that reaches back to the key's previous change.
  const previousChange = frame.rows
    .find((row) => row.key === key)
    ?.dots.findLast(({ columnNumber }) => columnNumber !== narrated.request.columnNumber);
  const comparisonEndX = previousChange
    ? Math.max(left, x(previousChange.columnNumber) + layout.dotRadius)
    : left;
  // That line fades as the marker leaves the key.
  const comparisonOpacity =
    narrated.to === 'key' ? 1 : narrated.from === 'key' ? 1 - narrated.progress : 0;
  const isComparing =
    compareSeconds !== undefined &&
    narrated.request.etcdCall === undefined &&
    (narrated.isRejected
      ? narrated.request.response?.code === 409
      : comparisonOpacity > 0 && !isApplied(context));
  // The write has been submitted but not applied, so its dot is only an outline.
  const isTentative =
    compareSeconds !== undefined &&
    narrated.to !== 'key' &&
    !narrated.isRejected &&
    !narrated.hasResponse &&
    !isApplied(context);
  return (
    <g opacity={narrated.opacity}>
      {isComparing && (
        <line
          class={`beam ${tone}`}
          x1={lerp(nowX, comparisonEndX, easedProgress(compareSeconds, 0, 0.8))}
          x2={nowX}
          y1={keyY}
          y2={keyY}
          opacity={narrated.isRejected ? 1 : comparisonOpacity}
        />
      )}
      <line class={`request-path ${tone}`} x1={nowX} x2={nowX} y1={markerYs.client} y2={y} />
      {isReturning && (
        <path
          class={`request-path thin ${narrated.isRejected ? 'error' : 'ink'}`}
          d={`M${nowX} ${y}V${lowestY}`}
        />
      )}
      {isTentative && <circle class="tentative" cx={nowX} cy={keyY} r={layout.dotRadius + 1} />}
    </g>
  );
}

const isApplied = ({ frame }: TimelineContext): boolean =>
  frame.columns.some((column) => column.isNarrated && column.isApplied);

export function RequestMarker(context: TimelineContext) {
  const { layout, frame } = context;
  const { narrated } = frame;
  if (narrated === undefined) return null;
  const y = markerY(context, narrated);
  const tone = narrated.isRejected ? 'error' : 'active';
  const { nowX, isNarrow, watcherYs, rulerY } = layout;
  const isWaiting = narrated.breakpoint !== undefined || narrated.to === 'before:disk';
  // Hide the elapsed time among the rows, where it would cover earlier changes.
  const labelOpacity = clamp(((watcherYs[0] ?? rulerY) - 18 - y) / 10);
  return (
    <g opacity={narrated.opacity} class="marker">
      <circle class={`fill-${tone}`} cx={nowX} cy={y} r={layout.dotRadius + 1} />
      {!isNarrow && (
        <text
          class={`halo strong ${tone}`}
          x={nowX - 20}
          y={y}
          text-anchor="end"
          opacity={isWaiting ? 1 : labelOpacity}
        >
          {formatDuration(narrated.ms)}
        </text>
      )}
      {!isNarrow && <QuorumCount {...context} />}
    </g>
  );
}

/** Shows how many members have persisted the narrated request's entry. */
function QuorumCount({ layout, frame }: TimelineContext) {
  const memberCount = countVoters(frame.members);
  const column = frame.columns.find(({ isNarrated }) => isNarrated);
  if (column === undefined || layout.memberYs.length < 2) return null;
  const savedCount = countSaved(column.entryStates.filter((_, n) => isVoter(frame.members[n])));
  if (savedCount === 0) return null;
  const hasQuorum = column.entryStates.includes('committed');
  const termLabelWidth = 5 * layout.fontSize;
  return (
    <text
      class={hasQuorum ? 'active strong' : 'muted'}
      x={layout.right + termLabelWidth}
      y={layout.logY}
    >
      {`${savedCount} of ${memberCount}${hasQuorum ? ': committed' : ' on disk'}`}
    </text>
  );
}

function StageLabel(context: TimelineContext & { stage: RequestStage }) {
  const { layout, frame, stage, app } = context;
  const { nowX, right, isNarrow, fontSize, smallFontSize, pad, width, markerYs } = layout;
  const { narrated } = frame;
  const y = markerYs[stage];
  const isReached = narrated?.visited.has(stage) === true && narrated.opacity > 0.3;
  const hasFailed = narrated?.isRejected === true && narrated.request.passed[stage] === undefined;
  const tone = hasFailed ? 'error' : narrated?.hasResponse === true ? 'ink' : 'active';
  const isResponse = stage === 'client' && narrated?.hasResponse === true;
  const title = narrated && isReached ? stageTitle(stage, narrated) : stageTitle(stage);
  // In projector mode, only one note fits at a time.
  const showsNote = !app.isProjector.value || narrated?.to === stage || isResponse;
  const median = frame.throughput?.medians[stage];
  const medianNote = median === undefined ? '' : `median ${formatDuration(median)}`;
  const note = narrated && isReached ? (showsNote ? stageNote(stage, narrated) : '') : medianNote;
  const noteTone = isResponse ? (narrated.isRejected ? 'error strong' : 'active strong') : 'muted';
  const titleTone = isReached ? 'strong' : 'muted';
  const label = { x: right, width: width - right - pad, size: fontSize };
  const openFlowView = narrated && (() => (app.isFlowView.value = true));
  if (app.keyFilter.value !== undefined) return null;
  return (
    <g class={narrated ? 'clickable' : ''} onClick={openFlowView}>
      <circle class={isReached ? `fill-${tone}` : 'stop'} cx={nowX} cy={y} r={4} />
      {isNarrow ? (
        <text class={titleTone} x={nowX - 18} y={y} text-anchor="end">
          {stage === 'client' && note !== ''
            ? truncateToWidth(note, nowX - 40, fontSize, 600)
            : title}
        </text>
      ) : (
        <>
          <Label {...label} text={title} tone={titleTone} y={note === '' ? y : y - 10} />
          <Label {...label} text={note} tone={noteTone} y={y + 10} size={smallFontSize} />
        </>
      )}
    </g>
  );
}

const stageTitles: Readonly<Record<RequestStage, string>> = {
  client: 'Client',
  auth: 'Authentication, authorization',
  admission: 'Defaults and admission',
  validation: 'Validation',
  transaction: 'Store transaction',
};

const stageTitle = (stage: RequestStage, narrated?: RequestPosition): string =>
  stage === 'client' && narrated ? requesterName(narrated.request) : stageTitles[stage];

function stageNote(
  stage: RequestStage,
  { request, hasResponse, isRejected, to }: RequestPosition,
): string {
  const { txn, response, defaulted = [], verb, plural, passed } = request;
  const code = response?.code ?? 0;
  const isRejectedHere = isRejected && passed[stage] === undefined;
  // Other codes, such as those of a conflict or a lost quorum, are not decisions of authorization,
  // admission or validation, so those stages show no note.
  const isCheck = stage !== 'client' && stage !== 'transaction';
  if (isCheck && isRejectedHere && ![400, 401, 403, 422].includes(code)) return '';
  switch (stage) {
    case 'client':
      return hasResponse ? formatStatusLine(request) : `${verb} ${plural}`;
    case 'auth':
      if (isRejectedHere && code === 401) return 'unknown user';
      if (isRejectedHere) return `denied: ${verb} ${plural}`;
      return to === 'auth' ? `checking ${requesterName(request)}` : `allowed: ${verb} ${plural}`;
    case 'admission':
      if (isRejectedHere) return 'rejected';
      return defaulted.length === 0 ? 'passed' : `${pluralize(defaulted.length, 'field')} set`;
    case 'validation':
      return isRejectedHere ? 'failed' : to === 'validation' ? 'checking' : 'passed';
    case 'transaction':
      if (request.etcdCall) return '';
      if (txn === undefined)
        return response?.expected ? `not at revision ${response.expected}` : '';
      return `${txn.expected === 0 ? 'if the key is absent' : `if at revision ${txn.expected}`}: ${txn.deletes ? 'delete' : 'put'}`;
  }
}
