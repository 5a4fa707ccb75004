// The members' Raft logs in the request flow view: one cell per entry, the next free slot, and the
// quorum indicator.
import type { FlowContext } from './context.js';
import type { MemberView } from '../../view-model/members.js';
import { quorumSize } from '../../view-model/members.js';
import { easedProgress } from '../../playback/animation.js';
import { memberStatusLabel } from '../timeline/raft-log.js';
import type { ColumnView, EntryState } from '../../view-model/types.js';

const cellTones: Readonly<Record<EntryState, string>> = {
  sent: 'sent',
  'on disk': 'disk',
  committed: 'committed',
};

export function FlowRaftLogs(all: FlowContext) {
  const { layout, flow, frame } = all;
  if (layout.memberYs.length === 0) return null;
  const own = frame.columns.find(({ isNew }) => isNew);
  const squares = own?.squares ?? [];
  // A breakpoint is withholding the followers' acknowledgments from the leader.
  const areRepliesParked = frame.active?.breakpoint === 'followers';
  const disks = squares.filter((square) => square !== undefined && square !== 'sent').length;
  const saved = areRepliesParked ? Math.min(1, disks) : disks;
  const hasQuorum = saved >= quorumSize(frame.members.length) && squares.includes('committed');
  const opacity = frame.active?.opacity ?? 0;
  const half = 12 + 9 * frame.members.length;
  return (
    <g>
      {frame.members.map((member, n) => (
        <Track key={member.name} {...all} member={member} n={n} own={own} />
      ))}
      <line class="path" x1={flow.quorumX} x2={flow.revisionX} y1={flow.y} y2={flow.y} />
      {hasQuorum && (
        <line
          class="path active"
          x1={flow.quorumX}
          x2={flow.revisionX}
          y1={flow.y}
          y2={flow.y}
          opacity={opacity}
        />
      )}
      <rect
        class="quorum"
        x={flow.quorumX - 12}
        y={flow.y - half}
        width={24}
        height={2 * half}
        rx={12}
      />
      {frame.members.map(({ name }, n) => (
        <circle
          key={name}
          class={n < saved && opacity > 0.2 ? 'fill-active' : 'acknowledgment'}
          cx={flow.quorumX}
          cy={flow.y + (n - (frame.members.length - 1) / 2) * 18}
          r={5}
        />
      ))}
      {own && opacity > 0.2 && (
        <text
          class={hasQuorum ? 'active strong' : 'muted'}
          x={flow.quorumX - 12}
          y={flow.y + half + 18}
          font-size={flow.smallFontSize}
        >
          {`${saved} of ${frame.members.length}`}
        </text>
      )}
    </g>
  );
}

type TrackProps = FlowContext & { member: MemberView; n: number; own: ColumnView | undefined };

function Track(all: TrackProps) {
  const { flow, frame, member, n, own } = all;
  const y = flow.memberYs[n] ?? flow.y;
  const [status, tone] = memberStatusLabel(member);
  const isDead = tone === 'error';
  const square = own?.squares[n];
  const isAcknowledged = frame.active?.breakpoint !== 'followers' || member.role === 'leader';
  const isCounted = isAcknowledged && (square === 'committed' || square === 'on disk');
  const end = `M${flow.logTo} ${y}C${flow.logTo + 34} ${y} ${flow.quorumX - 30} ${flow.y} ${flow.quorumX} ${flow.y}`;
  const size = flow.entrySize;
  return (
    <g>
      <line
        class={`path ${isDead ? 'dead' : ''}`}
        x1={flow.logFrom}
        x2={flow.logTo}
        y1={y}
        y2={y}
      />
      <path class={`path ${isDead ? 'dead' : ''}`} d={end} />
      {isCounted && <path class="path active" d={end} opacity={frame.active?.opacity ?? 0} />}
      <text
        class="clickable"
        x={flow.logFrom + 6}
        y={y - size / 2 - 17}
        font-size={flow.fontSize}
        onClick={() => {
          all.app.select({ type: 'member', name: member.name });
        }}
      >
        <tspan class="strong">{member.name}</tspan>
        <tspan class={tone}>{` ${status}`}</tspan>
        {member.term > 0 && !isDead && <tspan class="muted">{`, term ${member.term}`}</tspan>}
      </text>
      <Cells {...all} y={y} />
      {square === undefined && !isDead && (
        <rect
          class="free"
          x={flow.nextEntryX - size / 2}
          y={y - size / 2}
          width={size}
          height={size}
          rx={4}
        />
      )}
    </g>
  );
}

/** Renders one log's entries, which scroll left with the timeline position. */
function Cells({ flow, frame, n, y }: TrackProps & { readonly y: number }) {
  const size = flow.entrySize;
  const shift = frame.position;
  return (
    <>
      {frame.columns.map(({ column, squares, isNew }) => {
        const square = squares[n];
        const x = flow.nextEntryX - (shift - column.place) * flow.entrySpacing;
        if (square === undefined || x < flow.logFrom) return null;
        const isFresh = isNew && (frame.active?.opacity ?? 0) > 0.2;
        const look = isFresh || square !== 'committed' ? cellTones[square] : '';
        return (
          <g key={column.place} opacity={easedProgress(x, flow.logFrom, flow.logFrom + size)}>
            <rect
              class={`cell ${look}`}
              x={x - size / 2}
              y={y - size / 2}
              width={size}
              height={size}
              rx={4}
            />
            <text
              class={look === 'committed' ? 'on strong' : 'strong'}
              x={x}
              y={y}
              font-size={
                String(column.index ?? '').length > 3 ? flow.smallFontSize - 3 : flow.fontSize
              }
              text-anchor="middle"
            >
              {column.index}
            </text>
          </g>
        );
      })}
    </>
  );
}
