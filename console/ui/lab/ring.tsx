// The picture: the members in a ring, their timers as arcs, and the pending messages between them.
// It draws the lab's state and holds none of it. ring.css moves things from one state to the next.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { pluralize } from '../../../runtime/text/pluralize.ts';
import type { LabMember, PendingMessage } from '../../lab/lab-state.ts';
import { defaultSettings } from '../../lab/member.ts';
import { messageCaption } from '../captions/raft-messages.ts';
import { ActionMenu } from './action-menu.tsx';
import { canArrive, labelOf } from './message-dot.ts';
import type { PlayerProps } from './player.ts';
import { center, RingLayout, type Point, type Route } from './ring-layout.ts';

/** A full circle is longer than any timeout, so that the arcs show how the timeouts differ. */
const ticksPerCircle = 2 * defaultSettings.electionTicks;

const toTranslation = ({ x, y }: Point): string => `${x}cqw ${y}cqw`;
const toPath = (...points: Point[]): string => `M${points.map(({ x, y }) => `${x} ${y}`).join()}`;

export function Ring({ controls, player }: PlayerProps) {
  const lab = controls.lab.value;
  const members = lab.listMembers();
  const messages = lab.listMessages();
  const layout = new RingLayout(members.map(({ name }) => name));
  const isBlocked = (message: PendingMessage) => !canArrive(message, members);
  const routed = messages.map((message) => ({
    message,
    route: layout.routeOf(message, messages, isBlocked(message)),
  }));
  const { selected, select, deselect } = useSelection({ controls, player });

  const [verb = '', ...selectors] = player.upcoming.value?.split(' ') ?? [];
  const moving = ['deliver', 'drop'].includes(verb) ? lab.listMessages(selectors) : [];
  function fateOf(message: PendingMessage): Fate {
    if (!moving.some(({ id }) => id === message.id)) return 'waits';
    return verb === 'drop' || isBlocked(message) ? 'lost' : 'arrives';
  }

  return (
    <section
      class="lab-ring"
      aria-label="Members"
      style={{ '--radius': `${layout.memberRadius}cqw` }}
    >
      <svg viewBox="0 0 100 100" aria-hidden="true">
        <Arrowhead />
        <Partition members={members} layout={layout} />
        {routed.map(({ message, route }) => (
          <RouteLine key={message.id} route={route} isBlocked={isBlocked(message)} />
        ))}
      </svg>
      {members.map((member, n) => (
        <MemberDisc
          key={member.name}
          member={member}
          at={layout.pointAt(n)}
          isSelected={selected === member.name}
          onSelect={select}
        />
      ))}
      {routed.map(({ message, route }) => (
        <MessageDot
          key={message.id}
          message={message}
          route={route}
          fate={fateOf(message)}
          isSelected={selected === message.id}
          onSelect={select}
        />
      ))}
      <small>Select a member or a message to see its actions.</small>
      {selected !== undefined && (
        <ActionMenu key={selected} controls={controls} subject={selected} onClose={deselect} />
      )}
    </section>
  );
}

/** The selection is a member's name or a message's ID. A play waits while its menu is open. */
function useSelection({ controls, player }: PlayerProps) {
  const [selected, setSelected] = useState<string>();
  const wasPlaying = useRef(false);
  const isPlaying = player.isPlaying.value;
  // Undo, a link or a play may remove what was selected.
  useLayoutEffect(() => {
    setSelected(undefined);
  }, [controls.position.value]);
  useLayoutEffect(() => {
    if (isPlaying) setSelected(undefined);
  }, [isPlaying]);
  function deselect(): void {
    setSelected(undefined);
    if (wasPlaying.current) player.play();
  }
  function select(subject: string): void {
    if (subject === selected) {
      deselect();
      return;
    }
    if (selected === undefined) wasPlaying.current = isPlaying;
    player.pause();
    setSelected(subject);
  }
  return { selected, select, deselect };
}

const Arrowhead = () => (
  <marker id="lab-arrow" viewBox="0 -3 6 6" refX="6" orient="auto" markerWidth="7" markerHeight="7">
    <path d="M0-3 6 0 0 3z" />
  </marker>
);

/** A message that cannot arrive gets no arrow to its receiver. */
const RouteLine = ({
  route,
  isBlocked,
}: {
  readonly route: Route;
  readonly isBlocked: boolean;
}) => (
  <path
    class="lab-route"
    data-blocked={isBlocked}
    d={toPath(route.from, isBlocked ? route.rest : route.to)}
  />
);

interface PartitionProps {
  readonly members: readonly LabMember[];
  readonly layout: RingLayout;
}

/** Shades the sector of each member that is cut off, and draws a border where the sides meet. */
function Partition({ members, layout }: PartitionProps) {
  const edgeAt = (place: number): Point => layout.pointAt(place, 100);
  const sectors = members.flatMap(({ isCutOff }, n) =>
    isCutOff ? [toPath(center, edgeAt(n - 0.5), edgeAt(n), edgeAt(n + 0.5))] : [],
  );
  const borders = members.flatMap(({ isCutOff }, n) =>
    isCutOff === members.at(n - 1)?.isCutOff ? [] : [toPath(center, edgeAt(n - 0.5))],
  );
  return (
    <>
      <path class="lab-cut-off" d={sectors.join('')} />
      <path class="lab-border" d={borders.join('')} />
    </>
  );
}

interface Selectable {
  readonly isSelected: boolean;
  readonly onSelect: (subject: string) => void;
}

interface MemberDiscProps extends Selectable {
  readonly member: LabMember;
  readonly at: Point;
}

function describeVote({ isRunning, role, vote, voteCount, leader }: LabMember): string {
  if (!isRunning) return '';
  if (role === 'candidate') return pluralize(voteCount, 'vote');
  // A vote matters only until the member knows who has won.
  return role === 'follower' && leader === undefined && vote !== undefined ? `voted ${vote}` : '';
}

function MemberDisc({ member, at, isSelected, onSelect }: MemberDiscProps) {
  const { name, term, isRunning, isCutOff, ticksUntilTimeout } = member;
  const role = isRunning ? member.role : 'down';
  const hasTimer = isRunning && role !== 'leader';
  const note = [describeVote(member), isCutOff ? 'cut off' : ''].filter(Boolean).join(', ');
  return (
    <button
      type="button"
      class="lab-member"
      data-role={role}
      data-term={term}
      aria-haspopup="true"
      aria-expanded={isSelected}
      style={{ translate: toTranslation(at), '--term': String(term) }}
      onClick={onSelect.bind(null, name)}
    >
      <svg viewBox="-12 -12 24 24" aria-hidden="true">
        <circle class="lab-disc" r="9.6" />
        {hasTimer && <circle class="lab-track" r="11" />}
        {role === 'leader' && (
          <path class="lab-crown" d="M-3.4-8.6l-1-4.2 2.6 1.7L0-13.9l1.8 2.8 2.6-1.7-1 4.2z" />
        )}
        {hasTimer && (
          <circle
            class="lab-timer"
            r="11"
            pathLength={ticksPerCircle}
            style={{ strokeDasharray: `${ticksUntilTimeout} ${ticksPerCircle}` }}
          />
        )}
      </svg>
      <b>{name}</b> <span>{role}</span> <span>term {term}</span> {note && <i>{note}</i>}
    </button>
  );
}

/** The effect of the upcoming command on a message. */
type Fate = 'waits' | 'arrives' | 'lost';

interface MessageDotProps extends Selectable {
  readonly message: PendingMessage;
  readonly route: Route;
  readonly fate: Fate;
}

/** The keyboard reaches the same actions in the list of pending messages. */
function MessageDot({ message, route, fate, isSelected, onSelect }: MessageDotProps) {
  return (
    <button
      type="button"
      class="lab-dot"
      tabIndex={-1}
      data-type={message.entry ? 'entry' : message.message.type}
      data-fate={fate}
      aria-label={messageCaption(message).headline}
      aria-haspopup="true"
      aria-expanded={isSelected}
      style={{
        '--from': toTranslation(route.from),
        '--rest': toTranslation(route.rest),
        '--to': toTranslation(route.to),
        '--term': String(message.entry?.term ?? message.message.term),
      }}
      onClick={onSelect.bind(null, message.id)}
    >
      {labelOf(message)}
    </button>
  );
}
