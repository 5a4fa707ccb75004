// The members' Raft logs in the request flow view: one cell per entry, the next free slot, and the
// quorum indicator.
import { leaderOf, countVoters, quorumSize, type MemberView } from '../../view-model/members.ts';
import { easedProgress } from '../../playback/animation.ts';
import { countSaved, memberStatusLabel } from '../timeline/raft-log.tsx';
import type { ColumnView } from '../../view-model/frame.ts';
import { cellStateOf, type FlowContext } from '../context.tsx';
import { followsHiddenEntries } from '../../state/records.ts';
import { Cell, HiddenEntries } from '../shapes.tsx';

type LogProps = FlowContext & { narratedColumn: ColumnView | undefined };
type MemberLogProps = LogProps & { member: MemberView; memberIndex: number };

export function FlowRaftLogs(context: FlowContext) {
  const { layout, flow, frame } = context;
  if (layout.memberYs.length === 0) return null;
  const narratedColumn = frame.columns.find(({ isNarrated }) => isNarrated);
  const entryStates = narratedColumn?.entryStates ?? [];
  // A breakpoint is withholding the followers' acknowledgments from the leader.
  const areRepliesParked = frame.narrated?.breakpoint === 'followers';
  const acknowledged = frame.members.map(
    ({ role, membership }, n) =>
      membership === 'voter' &&
      countSaved([entryStates[n]]) > 0 &&
      (!areRepliesParked || role === 'leader'),
  );
  const acknowledgedCount = acknowledged.filter(Boolean).length;
  const hasQuorum =
    acknowledgedCount >= quorumSize(countVoters(frame.members)) &&
    entryStates.includes('committed');
  const opacity = frame.narrated?.opacity ?? 0;
  const quorumHalfHeight = 12 + 9 * frame.members.length;
  const toRevision = `M${flow.quorumX} ${flow.y}H${flow.revisionX}`;
  const logProps = { ...context, narratedColumn };
  return (
    <g>
      <PathsToLogs {...logProps} />
      {frame.members.map((member, memberIndex) => (
        <MemberLog key={member.name} {...logProps} member={member} memberIndex={memberIndex} />
      ))}
      <path class="path" d={toRevision} />
      {hasQuorum && <path class="path active" d={toRevision} opacity={opacity} />}
      <rect
        class="quorum"
        x={flow.quorumX - 12}
        y={flow.y - quorumHalfHeight}
        width={24}
        height={2 * quorumHalfHeight}
        rx={12}
      />
      {frame.members.map(({ name }, n) => (
        <circle
          key={name}
          class={acknowledged[n] === true && opacity > 0.2 ? 'fill-active' : 'acknowledgment'}
          cx={flow.quorumX}
          cy={flow.y + (n - (frame.members.length - 1) / 2) * 18}
          r={5}
        />
      ))}
      {narratedColumn && opacity > 0.2 && (
        <text
          class={hasQuorum ? 'active strong' : 'muted'}
          x={flow.quorumX - 12}
          y={flow.y + quorumHalfHeight + 18}
          font-size={flow.smallFontSize}
        >
          {`${acknowledgedCount} of ${countVoters(frame.members)}`}
        </text>
      )}
    </g>
  );
}

/** A write enters only the leader's log. From there, its entry is copied to each follower. */
function PathsToLogs({ flow, frame, narratedColumn }: LogProps) {
  const leader = leaderOf(frame.members);
  if (leader === undefined) return null;
  const leaderY = flow.memberYs[frame.members.indexOf(leader)] ?? flow.y;
  const [forkX, x] = [flow.stops['before:disk'], flow.nextEntryX];
  const isWritten = narratedColumn !== undefined && (frame.narrated?.opacity ?? 0) > 0.2;
  return (
    <g>
      <path
        class={`path to-leader ${isWritten ? 'active' : ''}`}
        d={`M${forkX} ${flow.y}V${leaderY}H${flow.logFrom}`}
      />
      {flow.memberYs.map((y, n) => {
        if (!isWritten || y === leaderY || narratedColumn.entryStates[n] === undefined) return null;
        const [edge, bendX] = [x + flow.entrySize / 2, x + 22 + Math.abs(y - leaderY) / 4];
        const path = `M${edge} ${leaderY}C${bendX} ${leaderY} ${bendX} ${y} ${edge} ${y + Math.sign(leaderY - y) * 12}`;
        return <path key={y} class="replication" d={path} />;
      })}
    </g>
  );
}

function MemberLog(context: MemberLogProps) {
  const { app, flow, frame, member, memberIndex, narratedColumn } = context;
  const y = flow.memberYs[memberIndex] ?? flow.y;
  const [status, tone] = memberStatusLabel(member);
  const isDead = tone === 'error';
  const entryState = narratedColumn?.entryStates[memberIndex];
  const isAcknowledged = frame.narrated?.breakpoint !== 'followers' || member.role === 'leader';
  const isCounted = isAcknowledged && (entryState === 'committed' || entryState === 'disk');
  const pathToQuorum = `M${flow.logTo} ${y}C${flow.logTo + 34} ${y} ${flow.quorumX - 30} ${flow.y} ${flow.quorumX} ${flow.y}`;
  const pathClass = isDead ? 'path dead' : 'path';
  const size = flow.entrySize;
  return (
    <g>
      <path class={pathClass} d={pathToQuorum} />
      <line class={pathClass} x1={flow.logFrom} x2={flow.logTo} y1={y} y2={y} />
      {isCounted && (
        <path class="path active" d={pathToQuorum} opacity={frame.narrated?.opacity ?? 0} />
      )}
      <text
        class="clickable"
        x={flow.logFrom + 6}
        y={y - size / 2 - 17}
        onClick={app.selector({ type: 'member', name: member.name })}
      >
        <tspan class="strong">{member.name}</tspan>
        <tspan class={tone}>{` ${status}`}</tspan>
        {member.term > 0 && !isDead && <tspan class="muted">{`, term ${member.term}`}</tspan>}
      </text>
      {cellsOf(context, y)}
      {entryState === undefined && !isDead && (
        <Cell x={flow.nextEntryX} y={y} size={size} state="free" />
      )}
    </g>
  );
}

/** Renders one log's entries, which scroll left with the timeline position. */
const cellsOf = ({ flow, frame, memberIndex }: MemberLogProps, y: number) =>
  frame.columns.map((view, n) => {
    const { columnNumber, index } = view.column;
    const state = view.entryStates[memberIndex];
    const x = flow.nextEntryX - (frame.position - columnNumber) * flow.entrySpacing;
    if (state === undefined || x < flow.logFrom) return null;
    const size = flow.entrySize;
    return (
      <g key={columnNumber} opacity={easedProgress(x, flow.logFrom, flow.logFrom + size)}>
        {followsHiddenEntries(view.column, frame.columns[n - 1]?.column) && (
          <HiddenEntries x={x - flow.entrySpacing / 2} y={y} width={flow.entrySpacing - size} />
        )}
        <Cell x={x} y={y} size={size} index={index} state={cellStateOf(frame, view, state)} />
      </g>
    );
  });
