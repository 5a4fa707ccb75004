// The timeline's Raft logs, with one row per member and one square per entry. A square is dashed
// when received, outlined when persisted and filled when committed.
import { fitted } from '../truncate-text.js';
import type { MemberNow } from '../../view-model/members.js';
import type { Square } from '../../view-model/types.js';
import type { Drawn } from './context.js';

const squareMax = 15;
const looks: Readonly<Record<Square, string>> = {
  sent: 'sent',
  'on disk': 'disk',
  committed: 'won',
};

export function Log(all: Drawn) {
  const { layout, picture, x } = all;
  return (
    <g>
      {picture.members.map((member, n) => (
        <Member key={member.name} {...all} member={member} n={n} />
      ))}
      {picture.deaths.map(({ member, place }) => (
        <path
          key={`${member} ${place}`}
          class="cross"
          d="M-5-5 5 5M5-5-5 5"
          transform={`translate(${x(place)} ${layout.members[member] ?? 0})`}
        />
      ))}
    </g>
  );
}

function Member({
  desk,
  layout,
  picture,
  x,
  fade,
  member,
  n,
}: Drawn & { member: MemberNow; n: number }) {
  const { left, now, pad, text, isNarrow } = layout;
  const y = layout.members[n];
  if (y === undefined) return null;
  const size = Math.min(
    isNarrow ? squareMax - 3 : squareMax,
    ((layout.column * picture.step) / picture.density) * 0.7,
  );
  const [does, tone] = stateOf(member);
  const room = left - pad - 14 - does.length * text * 0.56;
  return (
    <g>
      <line class="rail" x1={left} x2={now} y1={y} y2={y} />
      <text
        class="pick"
        x={pad}
        y={isNarrow ? y - 16 : y}
        font-size={isNarrow ? text - 1 : text}
        onClick={() => {
          desk.choose({ type: 'member', name: member.name });
        }}
      >
        <tspan class="strong">
          {isNarrow ? member.name : fitted(member.name, room, text, 600)}
        </tspan>
        <tspan class={tone}>{`\u2002${does}`}</tspan>
      </text>
      {picture.columns.map(({ column, squares, isNew }) => {
        const square = squares[n];
        if (square === undefined) return null;
        const isFresh = isNew && (picture.thread?.presence ?? 0) > 0.2;
        return (
          <rect
            key={column.place}
            class={`cell ${isFresh || square !== 'committed' ? looks[square] : ''}`}
            x={x(column.place) - size / 2}
            y={y - size / 2}
            width={size}
            height={size}
            rx={Math.min(3, size / 4)}
            opacity={fade(column.place)}
          />
        );
      })}
    </g>
  );
}

export function stateOf({ state, role }: MemberNow): readonly [string, string] {
  if (state !== 'runs' && state !== 'slow disk') return [state, 'no'];
  const does = role === 'asks' ? 'asks for votes' : (role ?? '');
  return [
    state === 'slow disk' ? `${does}, slow disk` : does,
    role === 'leads' ? 'strong' : 'muted',
  ];
}
