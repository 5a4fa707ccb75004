// The latest messages as a sequence diagram, with one line for each member and time running to the
// right. It keeps an election or a write readable after its messages have arrived.
import { lerp } from '../../playback/animation.js';
import { clientName } from '../../playback/schedule.js';
import type { MemberView } from '../../view-model/members.js';
import type { MessageView } from '../../view-model/raft-messages.js';
import type { Box } from '../shapes.js';

const nameWidth = 104;
const minColumnWidth = 23;

interface MessageHistoryProps {
  readonly box: Box;
  readonly members: readonly MemberView[];
  readonly messages: readonly MessageView[];
}

/** The messages of a broadcast share a column, and a repeated broadcast replaces the earlier one. */
function toColumns(messages: readonly MessageView[]): MessageView[][] {
  const columns: MessageView[][] = [];
  for (const message of messages.filter(({ isIncidental }) => !isIncidental)) {
    const column = columns.at(-1) ?? [];
    if (column[0]?.sender === message.sender && column[0].label === message.label)
      columns.splice(-1, 1, [...column.filter(({ to }) => to !== message.to), message]);
    else columns.push([message]);
  }
  return columns;
}

export function MessageHistory({ box, members, messages }: MessageHistoryProps) {
  const names = [clientName, ...members.map(({ name }) => name)];
  const [left, right] = [box.left + nameWidth, box.right - 14];
  const labelY = box.bottom - 66;
  const yOf = (name: string): number =>
    lerp(box.top + 46, labelY - 12, names.indexOf(name) / Math.max(1, names.length - 1));
  const columns = toColumns(messages).slice(-Math.floor((right - left) / minColumnWidth));
  const width = Math.min(56, (right - left) / columns.length);
  return (
    <g class="history" font-size={14}>
      {names.map((name) => (
        <g key={name} transform={`translate(0 ${yOf(name)})`}>
          <text class="strong" x={box.left + 12}>
            {name}
          </text>
          <line class="rail" x1={left} x2={right} />
        </g>
      ))}
      {columns.map((column, n) => {
        const x = left + (n + 0.15) * width;
        return (
          <g key={n}>
            {column.map((message) => (
              <Message key={message.to} message={message} x={x} width={width} yOf={yOf} />
            ))}
            <text
              transform={`translate(${x + width * 0.45} ${labelY + 2}) rotate(-50)`}
              text-anchor="end"
              font-size={13}
            >
              {column[0]?.kind === 'heartbeat' ? 'heartbeat' : column[0]?.label}
            </text>
          </g>
        );
      })}
      {causesOf(columns).map(({ n, sender, text, anchor }) => (
        <text
          key={n}
          class="cause halo strong"
          x={left + (n + 0.15) * width}
          y={yOf(sender) - 13}
          text-anchor={anchor}
          font-size={12}
        >
          {text}
        </text>
      ))}
    </g>
  );
}

interface MessageProps {
  readonly message: MessageView;
  /** The left edge and the width of the message's column. */
  readonly x: number;
  readonly width: number;
  readonly yOf: (name: string) => number;
}

function Message({ message, x, width, yOf }: MessageProps) {
  const { sender, to, label, state, kind } = message;
  if (kind === 'elected')
    return <circle class="elected" cx={x + width * 0.35} cy={yOf(to)} r={8} />;
  if (kind === 'crash')
    return (
      <path
        class="crash"
        d={`M${x + width * 0.35 - 7} ${yOf(to) - 7}l14 14m0-14-14 14`}
        aria-label={`crash of ${to}`}
      />
    );
  // Halfway is the line of another member, if there is one in between.
  const progress = state === 'lost' || state === 'held' ? 0.8 : message.progress;
  const [endX, endY] = [x + width * 0.7 * progress, lerp(yOf(sender), yOf(to), progress)];
  return (
    <g
      class={`message ${kind} ${state === 'on its way' ? '' : state}`}
      aria-label={`${label} from ${sender} to ${to}: ${state}`}
    >
      <circle cx={x} cy={yOf(sender)} r={3} />
      <path d={`M${x} ${yOf(sender)}L${endX} ${endY}`} />
      {state === 'lost' && <path class="stop" d={`M${endX - 5} ${endY - 5}l10 10m0-10-10 10`} />}
      {state === 'held' && <path class="stop" d={`M${endX - 8} ${endY}h16`} />}
    </g>
  );
}

/** Names the causes of the last election: a timeout before the pre-vote, and then a new term. */
function causesOf(columns: readonly (readonly MessageView[])[]) {
  return (['pre-vote', 'vote'] as const).flatMap((kind) => {
    const n = columns.findLastIndex(([first]) => first?.kind === kind);
    const { sender, term = 0 } = columns[n]?.[0] ?? {};
    if (sender === undefined) return [];
    // The two labels are only two columns apart.
    const anchor = kind === 'vote' ? 'middle' : 'end';
    return [{ n, sender, text: kind === 'vote' ? `term ${term}` : 'timeout', anchor }];
  });
}
