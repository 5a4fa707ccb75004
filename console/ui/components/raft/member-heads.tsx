// The heads of the Raft view's columns: each member's role, term and log, and a menu of experiments.
import type { ComponentChildren } from 'preact';
import { peersIn, type ControlCommand } from '../../../events.ts';
import { clientName } from '../../playback/raft-steps.ts';
import type { AppState } from '../../state/app-state.tsx';
import { describeMembership, isResponsive, membersAt } from '../../view-model/members.ts';
import { maxCells, type RaftMember } from '../../view-model/raft-members.ts';
import { FaultButtons } from '../fault-buttons.tsx';
import { widthOf } from '../labels.tsx';
import { inPixels } from '../shapes.tsx';
import type { Columns } from './columns.ts';

interface HeadsProps {
  readonly app: AppState;
  readonly columns: Columns;
  readonly showsLogs: boolean;
  readonly showsDiskTimes: boolean;
}

export function MemberHeads({
  members,
  ...props
}: HeadsProps & { members: readonly RaftMember[] }) {
  const { app, columns } = props;
  return (
    <div class="heads">
      <div class="client" style={inPixels({ width: columns.clientWidth })}>
        <Menu app={app} title="All" label="Experiments with all members">
          <Command app={app} command={{ type: 'time-out', members: ['followers'] }}>
            time out all followers at once
          </Command>
          <Command app={app} command={{ type: 'heal', member: 'all' }}>
            heal all members and links
          </Command>
        </Menu>
        <b>{clientName}</b>
      </div>
      {members.map((member) => (
        <MemberHead key={member.name} member={member} {...props} />
      ))}
    </div>
  );
}

function MemberHead({
  app,
  columns,
  member,
  showsLogs,
  showsDiskTimes,
}: HeadsProps & { member: RaftMember }) {
  const { name, role, term, silenceMs, electionTimeoutMs, cutPeers } = member;
  const state = member.state === 'cut off' && app.hidesPartitions.value ? 'running' : member.state;
  const isUp = isResponsive({ state });
  const isStopped = !isUp && state !== 'cut off';
  const cutNote =
    cutPeers.length > 0 && `no link to ${cutPeers.join(', ').replaceAll('member-', '')}`;
  const fault = state === 'running' ? cutNote : !isStopped && state;
  return (
    <section
      class={`member ${isUp ? (role ?? '') : 'failed'}`}
      data-member={name}
      aria-label={name}
      style={inPixels({ width: columns.memberWidth - 6 })}
    >
      <header>
        <button type="button" onClick={app.selector({ type: 'member', name })}>
          {name}
        </button>
        <Menu app={app} title="Try" label={`Experiments with ${name}`}>
          <MemberCommands app={app} name={name} />
        </Menu>
      </header>
      <p class="role">
        <b>{describeMembership(member) ?? (isStopped ? state : role)}</b>
        {term > 0 && ` term\u00a0${term}`}
      </p>
      {showsLogs && <MemberLog member={member} columns={columns} />}
      <p class="status">
        {fault && <span class="fault">{fault}</span>}
        <span>{showsDiskTimes ? member.diskTime : member.note}</span>
      </p>
      {isUp && role !== 'leader' && silenceMs > 0 && (
        <progress
          value={Math.min(silenceMs, electionTimeoutMs)}
          max={electionTimeoutMs}
          aria-label={`Election timer of ${name}`}
        />
      )}
    </section>
  );
}

function MemberLog({ member, columns }: { member: RaftMember; columns: Columns }) {
  const { name, cells } = member;
  const { fontSize, memberWidth } = columns;
  const cellWidth = Math.max(2 * fontSize, widthOf(String(member.highestIndex), fontSize) + 8);
  const slotCount = Math.min(maxCells, Math.floor((memberWidth - 18) / (cellWidth + 2)));
  // An index has the same slot in each log. A member that is far behind still shows its last entry.
  const behind = member.highestIndex - (cells.at(-1)?.index ?? 0);
  const shownCells = cells.slice(-Math.max(slotCount - behind, 1));
  return (
    <ol class="log" aria-label={`Log of ${name}`}>
      {shownCells.map((cell) => (
        <li key={cell.index} class={`cell ${cell.state}`} style={inPixels({ width: cellWidth })}>
          <b>{cell.index}</b>t{cell.term}
        </li>
      ))}
    </ol>
  );
}

/** A command acts on the cluster as it is now, wherever playback is. */
function MemberCommands({ app, name }: { readonly app: AppState; readonly name: string }) {
  const { eventStore } = app.scheduler;
  const members = membersAt(eventStore, Infinity);
  const member = members.find((each) => each.name === name);
  if (member === undefined) return null;
  const cutPeers = peersIn(eventStore.links.at(-1)?.cut ?? [], name);
  return (
    <>
      {member.role !== 'leader' && isResponsive(member) && (
        <Command app={app} command={{ type: 'time-out', members: [name] }}>
          time out
        </Command>
      )}
      <FaultButtons app={app} member={member} isIntroduced />
      {members
        .filter((other) => other !== member)
        .map(({ name: peer }) => {
          const action = cutPeers.includes(peer) ? 'heal' : 'cut';
          return (
            <Command
              key={peer}
              app={app}
              command={{ type: `${action}-link`, members: [name, peer] }}
            >
              {action} link to {peer}
            </Command>
          );
        })}
    </>
  );
}

interface ParentProps {
  readonly app: AppState;
  readonly children: ComponentChildren;
}

const Command = ({ app, command, children }: ParentProps & { command: ControlCommand }) => (
  <button type="button" onClick={() => void app.sendCommand(command)}>
    {children}
  </button>
);

/** A choice closes the menu, which covers the messages that the choice causes. */
function closeMenu({ currentTarget }: { readonly currentTarget: HTMLElement }): void {
  const menu = currentTarget.closest('details');
  menu?.removeAttribute('open');
  menu?.querySelector('summary')?.focus();
}

function Menu({ app, title, label, children }: ParentProps & { title: string; label: string }) {
  if (app.hello.value?.mayControl !== true) return null;
  return (
    <details class="menu" name="experiments">
      <summary aria-label={`${title}: ${label}`} title={label}>
        {title} ▾
      </summary>
      <div onClick={closeMenu}>{children}</div>
    </details>
  );
}
