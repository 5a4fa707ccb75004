// A row for each member, with its state, its log and its buttons.
import type { LabMember } from '../../lab/lab-state.js';
import { LogRow } from '../components/raft/log-rows.js';
import { maxCells } from '../view-model/raft-members.js';
import { CommandButton } from './buttons.js';
import type { ControlsProps } from './lab-controls.js';

/** Longer logs need a smaller font to fit. */
const maxLargeCells = 8;

function listFacts(member: LabMember, members: readonly LabMember[]): string[] {
  const { name, role, vote, voteCount, commit, ticksUntilTimeout } = member;
  if (!member.isRunning) return [];
  if (role === 'leader') return [commit === 0 ? 'no commit yet' : `committed up to ${commit}`];
  const facts = [`timer ${ticksUntilTimeout}`];
  if (role === 'candidate') return [...facts, `votes: ${voteCount} of ${members.length}`];
  if (vote !== undefined) facts.push(`vote ${vote}`);
  // A deposed leader keeps its role until it learns of the later term.
  const [leader] = members
    .filter((it) => it.isRunning && it.role === 'leader')
    .sort((a, b) => b.term - a.term);
  const progress = leader?.progress.find((it) => it.member === name);
  return progress ? [...facts, `match ${progress.match}`, `next ${progress.next}`] : facts;
}

const cellsOf = ({ entries, commit }: LabMember) =>
  entries
    .slice(-maxCells)
    .map((entry) => ({ ...entry, state: entry.index <= commit ? 'committed' : 'disk' }) as const);

export function MemberRows({ controls }: ControlsProps) {
  const members = controls.lab.value.listMembers();
  const highestIndex = Math.max(...members.map(({ entries }) => entries.length));
  const firstIndex = Math.max(1, highestIndex - maxCells + 1);
  return (
    <section class="lab-members" aria-label="Members" data-large={highestIndex <= maxLargeCells}>
      {members.map((member) => {
        const { name, term, value, isRunning } = member;
        const role = isRunning ? member.role : 'down';
        return (
          <div key={name} role="group" aria-label={name} data-role={role}>
            <div>
              <p class="lab-role">
                <b>
                  {name} {role}
                </b>{' '}
                term {term} {isRunning && value !== undefined && <mark>{value}</mark>}
              </p>
              <p class="lab-facts">{listFacts(member, members).join(', ')}</p>
            </div>
            <LogRow
              name={name}
              cells={cellsOf(member)}
              firstIndex={firstIndex}
              cellWidth="3.65em"
            />
            <MemberButtons controls={controls} member={member} />
          </div>
        );
      })}
      <p class="lab-legend">
        “<b>2</b> t4” is entry 2, from term 4. <span class="cell disk">stored</span>{' '}
        <span class="cell committed">committed</span> as far as that member knows. <mark>x=…</mark>{' '}
        is the last write that it applied.
      </p>
    </section>
  );
}

function MemberButtons({ controls, member }: ControlsProps & { readonly member: LabMember }) {
  const { id, role, isRunning } = member;
  const button = (label: string, command: string) => (
    <CommandButton controls={controls} label={label} command={command} />
  );
  return (
    <div class="lab-member-buttons">
      {isRunning && role === 'leader'
        ? button('Heartbeat', `heartbeat ${id}`)
        : button('Time out', `timeout ${id}`)}
      {button('Write', `write ${id}`)}
      {button('Receive all', `deliver ->${id}`)}
      {isRunning ? button('Crash', `crash ${id}`) : button('Restart', `restart ${id}`)}
    </div>
  );
}
