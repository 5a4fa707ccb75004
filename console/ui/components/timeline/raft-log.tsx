// The timeline's Raft logs, with one row per member and one square per entry. A square is dashed
// when received, outlined when persisted and filled when committed.
import { startsTerm } from '../../state/records.ts';
import { describeMembership, type MemberView } from '../../view-model/members.ts';
import type { EntryState } from '../../view-model/frame.ts';
import { bottomOf, cellStateOf, type TimelineContext } from '../context.tsx';
import { truncateToWidth, widthOf } from '../labels.tsx';
import { Cell } from '../shapes.tsx';

const maxSquareSize = 15;

export function TimelineRaftLogs(context: TimelineContext) {
  const { layout, frame, x } = context;
  if (layout.memberYs.length === 0) return null;
  return (
    <g>
      {frame.members.map((member, memberIndex) => (
        <Member key={member.name} {...context} member={member} memberIndex={memberIndex} />
      ))}
      {frame.members.length > 1 && !layout.isNarrow && <Terms {...context} />}
      {frame.deaths.map(({ member, columnNumber }) => (
        <path
          key={`${member} ${columnNumber}`}
          class="cross"
          d="M-5-5 5 5M5-5-5 5"
          transform={`translate(${x(columnNumber)} ${layout.memberYs[member] ?? 0})`}
        />
      ))}
    </g>
  );
}

/** Shows the current term, and marks the first entry of each new one. */
function Terms({ layout, frame, x, fade }: TimelineContext) {
  const { right, logY, smallFontSize } = layout;
  const bottom = bottomOf(layout);
  const term = Math.max(...frame.members.map((member) => member.term));
  const firstEntries = frame.columns
    .map(({ column }) => column)
    .filter((column, n, columns) => startsTerm(column, columns[n - 1]));
  // After elections in quick succession, only the last has space for its label.
  const labelWidth = widthOf(`term ${term} starts `, smallFontSize);
  const hasSpace = (columnNumber: number): boolean =>
    firstEntries.every(
      (other) =>
        other.columnNumber <= columnNumber || x(other.columnNumber) - x(columnNumber) > labelWidth,
    );
  return (
    <g font-size={smallFontSize}>
      {term > 0 && <text class="strong" x={right} y={logY}>{`term ${term}`}</text>}
      {firstEntries.map(({ columnNumber, term: next = 0 }) => (
        <g
          key={columnNumber}
          transform={`translate(${x(columnNumber - 0.5)})`}
          opacity={fade(columnNumber)}
        >
          <line class="compaction-boundary" y1={logY + 12} y2={bottom + 12} />
          <text class="halo" x={-6} y={bottom + 4} font-size={smallFontSize - 2} text-anchor="end">
            {hasSpace(columnNumber) && `term ${next} starts`}
          </text>
        </g>
      ))}
    </g>
  );
}

function Member(context: TimelineContext & { member: MemberView; memberIndex: number }) {
  const { app, layout, frame, x, fade, member, memberIndex } = context;
  const { left, nowX, pad, fontSize, isNarrow } = layout;
  const y = layout.memberYs[memberIndex];
  if (y === undefined) return null;
  const size = Math.min(
    isNarrow ? maxSquareSize - 3 : maxSquareSize,
    ((layout.columnWidth * frame.groupSize) / frame.density) * 0.7,
  );
  const [status, tone] = memberStatusLabel(member);
  const maxWidth = left - pad - 14 - status.length * fontSize * 0.56;
  return (
    <g>
      <line class="rail" x1={left} x2={nowX} y1={y} y2={y} />
      <text
        class="clickable"
        x={pad}
        y={isNarrow ? y - 16 : y}
        font-size={isNarrow ? fontSize - 1 : fontSize}
        onClick={app.selector({ type: 'member', name: member.name })}
      >
        <tspan class="strong">
          {isNarrow ? member.name : truncateToWidth(member.name, maxWidth, fontSize, 600)}
        </tspan>
        <tspan class={tone}>{`\u2002${status}`}</tspan>
      </text>
      {frame.columns.map((view) => {
        const [n, state] = [view.column.columnNumber, view.entryStates[memberIndex]];
        if (state === undefined) return null;
        return (
          <g key={n} opacity={fade(n)}>
            <Cell x={x(n)} y={y} size={size} state={cellStateOf(frame, view, state)} />
          </g>
        );
      })}
    </g>
  );
}

/** Returns the number of members that have an entry on disk. */
export const countSaved = (states: readonly (EntryState | undefined)[]): number =>
  states.filter((state) => state === 'disk' || state === 'committed').length;

export function memberStatusLabel(member: MemberView): readonly [string, string] {
  const { state, role } = member;
  const membership = describeMembership(member);
  if (membership !== undefined) return [membership, state === 'running' ? 'muted' : 'error'];
  if (state !== 'running' && state !== 'slow disk') return [state, 'error'];
  const status = role ?? '';
  return [
    state === 'slow disk' ? `${status}, slow` : status,
    role === 'leader' ? 'strong' : 'muted',
  ];
}
