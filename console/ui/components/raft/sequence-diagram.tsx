// The messages of the Raft view, with time running down. Each label is a button above its arrow, in
// a space between two columns that no other arrow of its row uses.
import type { TargetedKeyboardEvent } from 'preact';
import { pluralize } from '../../captions/format.ts';
import { labelsOf } from '../../captions/raft-messages.ts';
import { clamp } from '../../playback/animation.ts';
import { isRefusal, type Flight } from '../../playback/raft-steps.ts';
import type { AppState } from '../../state/app-state.tsx';
import { spokeOf, type Arrow, type Fate, type Row } from '../../view-model/raft-rows.ts';
import { widthOf } from '../labels.tsx';
import { inPixels } from '../shapes.tsx';
import type { Columns } from './columns.ts';

/** Earlier rows are reached with the time slider. */
const maxRows = 150;
/** The distance between the arrows of one row. */
const arrowGap = 6;
/** A message that was not delivered ends this far before its receiver. */
const shortfall = 16;

interface DiagramProps {
  readonly app: AppState;
  readonly columns: Columns;
}

const times = (count: number): string => (count > 1 ? ` ×${count}` : '');

/** Up and Down move between the messages, so that Tab needs only one stop for all of them. */
function moveFocus(event: TargetedKeyboardEvent<HTMLElement>): void {
  const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
  if (step === undefined) return;
  event.preventDefault();
  event.stopPropagation();
  const buttons = [...event.currentTarget.querySelectorAll('button')];
  const current = buttons.findIndex((button) => button === event.target);
  buttons[current < 0 ? buttons.length - 1 : current + step]?.focus();
}

export function SequenceDiagram({ app, columns, rows }: DiagramProps & { rows: readonly Row[] }) {
  const first = Math.max(0, rows.length - maxRows);
  return (
    <div
      class="history"
      role="group"
      aria-label="Messages. Up and Down choose one, and Enter shows its fields."
      tabIndex={0}
      onKeyDown={moveFocus}
    >
      <div class="sequence">
        {columns.names.map((name) => (
          <i key={name} class="lifeline" style={inPixels({ left: columns.xOf(name) })} />
        ))}
        {rows.slice(first).map((row, n) => (
          <DiagramRow key={first + n} app={app} row={row} columns={columns} />
        ))}
      </div>
    </div>
  );
}

function DiagramRow({ app, row, columns }: DiagramProps & { row: Row }) {
  if (row.type === 'note') return <NoteRow row={row} columns={columns} />;
  if (row.type === 'arrows') return <ArrowRow app={app} row={row} columns={columns} />;
  return (
    <p
      class="fold"
      style={inPixels({
        marginLeft: columns.clientWidth,
        width: columns.width - columns.clientWidth,
      })}
    >
      {pluralize(row.count, 'message')}{' '}
      {row.isStartup ? 'from the startup' : 'for background writes'}
    </p>
  );
}

function NoteRow({ row, columns }: { row: Row & { type: 'note' }; columns: Columns }) {
  const { kind, member } = row.note;
  // A wide note spans several columns, so it names its member.
  const isWide =
    member !== undefined && widthOf(row.text, columns.fontSize) > 1.6 * columns.memberWidth;
  const label = (isWide ? `${member}: ` : '') + row.text + times(row.count);
  const width = Math.min(columns.width, widthOf(label, columns.fontSize) + 18);
  const center = member === undefined ? columns.width / 2 : columns.xOf(member);
  const marginLeft = clamp(center - width / 2, 0, columns.width - width);
  return (
    <p class={`note ${kind}`} data-of={member} style={inPixels({ marginLeft, width })}>
      {!isWide && <span class="unseen">{member} </span>}
      {label}
    </p>
  );
}

function ArrowRow({ app, row, columns }: DiagramProps & { row: Row & { type: 'arrows' } }) {
  const hubX = columns.xOf(row.hub);
  const offsets = row.arrows.map(({ flight }) => columns.xOf(spokeOf(flight)) - hubX);
  // A longer arrow passes below the shorter ones on its side, and has its label beyond their ends.
  const placed = row.arrows.map((arrow, n) => {
    const offset = offsets[n] ?? 0;
    const shorter = offsets.filter((other) => other / offset > 0 && other / offset < 1);
    const inner = Math.sign(offset) * Math.max(0, ...shorter.map(Math.abs));
    const top = Math.round(columns.fontSize * 1.3) + shorter.length * arrowGap;
    return { arrow, top, labelSpan: [hubX + inner, hubX + offset] as const };
  });
  const height = Math.max(...placed.map(({ top }) => top)) + arrowGap;
  return (
    <div class="arrows" style={inPixels({ height })}>
      {placed.map((each) => (
        <Message key={spokeOf(each.arrow.flight)} app={app} columns={columns} {...each} />
      ))}
    </div>
  );
}

interface MessageProps extends DiagramProps {
  readonly arrow: Arrow;
  readonly top: number;
  readonly labelSpan: readonly [number, number];
}

/** Returns the word that follows a label, unless the message simply arrives. */
function remarkOn({ receipt, isLateArrival }: Flight, fate: Fate): string | undefined {
  if (fate !== 'delivered' && fate !== 'on its way') return fate;
  if (fate === 'delivered' && receipt?.outcome === 'leader-active') return 'ignored';
  return isLateArrival ? 'arrives now' : undefined;
}

function Message({ app, columns, arrow, top, labelSpan }: MessageProps) {
  const { flight, fate, progress, count } = arrow;
  const { sender, to, message, isLateArrival } = flight;
  const [startX, endX] = [columns.xOf(sender), columns.xOf(to)];
  const length = (Math.abs(endX - startX) - (fate === 'delivered' ? 1 : shortfall)) * progress;
  const state = progress < 1 ? 'on its way' : fate;
  const remark = remarkOn(flight, state);
  const width = Math.abs(labelSpan[1] - labelSpan[0]) - 8;
  const labels = labelsOf(flight);
  // The cross at its end also marks a lost message, so a lack of space drops that word first.
  const candidates = labels.flatMap((label) => [
    (remark ? `${label}, ${remark}` : label) + times(count),
    ...(state === 'lost' ? [label + times(count)] : []),
  ]);
  const selection = app.selection.value;
  const classes = [
    'message',
    message.type,
    endX < startX ? 'leftward' : 'rightward',
    isRefusal(message) ? 'refusal' : '',
    isLateArrival ? 'late-arrival' : '',
  ];
  return (
    <div class={classes.join(' ')} data-state={state}>
      <i style={inPixels({ top, left: endX < startX ? startX - length : startX, width: length })} />
      <button
        type="button"
        tabIndex={-1}
        title={`${labels[0] ?? ''} from ${sender} to ${to}${isLateArrival ? ', sent earlier' : ''}: ${state}`}
        aria-pressed={selection?.type === 'message' && selection.flight === flight}
        style={inPixels({ top, left: Math.min(...labelSpan) + 4, width })}
        onClick={app.selector(
          'id' in message ? { type: 'request', id: message.id } : { type: 'message', flight },
        )}
      >
        <span>
          {candidates.find((text) => widthOf(text, columns.fontSize, 400) <= width) ??
            (remark === 'ignored' ? remark : labels.at(-1))}
        </span>
      </button>
    </div>
  );
}
