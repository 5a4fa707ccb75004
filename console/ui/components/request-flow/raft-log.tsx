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
  const { layout, line, frame } = all;
  if (layout.members.length === 0) return null;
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
      <line class="path" x1={line.quorum} x2={line.revision} y1={line.y} y2={line.y} />
      {hasQuorum && (
        <line
          class="path active"
          x1={line.quorum}
          x2={line.revision}
          y1={line.y}
          y2={line.y}
          opacity={opacity}
        />
      )}
      <rect
        class="quorum"
        x={line.quorum - 12}
        y={line.y - half}
        width={24}
        height={2 * half}
        rx={12}
      />
      {frame.members.map(({ name }, n) => (
        <circle
          key={name}
          class={n < saved && opacity > 0.2 ? 'fill-active' : 'acknowledgment'}
          cx={line.quorum}
          cy={line.y + (n - (frame.members.length - 1) / 2) * 18}
          r={5}
        />
      ))}
      {own && opacity > 0.2 && (
        <text
          class={hasQuorum ? 'active strong' : 'muted'}
          x={line.quorum - 12}
          y={line.y + half + 18}
          font-size={line.small}
        >
          {`${saved} of ${frame.members.length}`}
        </text>
      )}
    </g>
  );
}

type TrackProps = FlowContext & { member: MemberView; n: number; own: ColumnView | undefined };

function Track(all: TrackProps) {
  const { line, frame, member, n, own } = all;
  const y = line.members[n] ?? line.y;
  const [status, tone] = memberStatusLabel(member);
  const isDead = tone === 'error';
  const square = own?.squares[n];
  const isAcknowledged = frame.active?.breakpoint !== 'followers' || member.role === 'leader';
  const isCounted = isAcknowledged && (square === 'committed' || square === 'on disk');
  const end = `M${line.logTo} ${y}C${line.logTo + 34} ${y} ${line.quorum - 30} ${line.y} ${line.quorum} ${line.y}`;
  const size = line.cell;
  return (
    <g>
      <line
        class={`path ${isDead ? 'dead' : ''}`}
        x1={line.logFrom}
        x2={line.logTo}
        y1={y}
        y2={y}
      />
      <path class={`path ${isDead ? 'dead' : ''}`} d={end} />
      {isCounted && <path class="path active" d={end} opacity={frame.active?.opacity ?? 0} />}
      <text
        class="clickable"
        x={line.logFrom + 6}
        y={y - size / 2 - 17}
        font-size={line.text}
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
          x={line.next - size / 2}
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
function Cells({ line, frame, n, y }: TrackProps & { readonly y: number }) {
  const size = line.cell;
  const shift = frame.position;
  return (
    <>
      {frame.columns.map(({ column, squares, isNew }) => {
        const square = squares[n];
        const x = line.next - (shift - column.place) * line.apart;
        if (square === undefined || x < line.logFrom) return null;
        const isFresh = isNew && (frame.active?.opacity ?? 0) > 0.2;
        const look = isFresh || square !== 'committed' ? cellTones[square] : '';
        return (
          <g key={column.place} opacity={easedProgress(x, line.logFrom, line.logFrom + size)}>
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
              font-size={String(column.index ?? '').length > 3 ? line.small - 3 : line.text}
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
