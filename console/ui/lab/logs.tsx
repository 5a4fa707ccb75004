// The members' logs, with marks for what each leader knows about its followers.
import { findLeaderOf, type LabMember } from '../../lab/lab-state.ts';
import { LogRow } from '../components/raft/log-rows.tsx';
import { maxCells } from '../view-model/raft-members.ts';
import type { ControlsProps } from './lab-controls.ts';

/** Up to this many columns, the cells keep their width. More columns need a smaller font. */
const maxLargeColumns = 7;

const cellsOf = ({ entries, commit }: LabMember) =>
  entries
    .slice(-maxCells)
    .map((entry) => ({ ...entry, state: entry.index <= commit ? 'committed' : 'disk' }) as const);

export function Logs({ controls }: ControlsProps) {
  const members = controls.lab.value.listMembers();
  const hasMarks = controls.position.value.experiment.isIntroductory !== true;
  const highestIndex = Math.max(...members.map(({ entries }) => entries.length));
  const firstIndex = Math.max(1, highestIndex - maxCells + 1);
  // The mark for the next entry can be beyond the longest log.
  const columnCount = Math.max(maxLargeColumns, highestIndex - firstIndex + 2);
  const cellWidth = `${100 / columnCount}%`;
  return (
    <section class="lab-logs" aria-label="Logs" data-large={columnCount === maxLargeColumns}>
      <h3>Logs</h3>
      {members.map((member) => (
        <div
          key={member.name}
          role="group"
          aria-label={member.name}
          data-role={member.isRunning ? member.role : 'down'}
        >
          <p>
            <b>{member.name}</b>{' '}
            {member.isRunning && member.value !== undefined && <mark>{member.value}</mark>}
          </p>
          <LogRow
            name={member.name}
            cells={cellsOf(member)}
            firstIndex={firstIndex}
            cellWidth={cellWidth}
          />
          {hasMarks && (
            <div class="lab-marks" style={{ gridAutoColumns: cellWidth }}>
              <Marks member={member} members={members} firstIndex={firstIndex} />
            </div>
          )}
        </div>
      ))}
      {highestIndex > 0 && (
        <p class="lab-legend">
          “<b>2</b> t1” is entry 2, from term 1. It is <span class="cell disk">stored</span> or, as
          far as that member knows, <span class="cell committed">committed</span> (final).{' '}
          <mark>x=…</mark> is the member’s last committed write.{' '}
          {hasMarks &&
            'The leader of the member’s term knows that their logs match up to “match”, and sends “next” next.'}
        </p>
      )}
    </section>
  );
}

interface MarksProps {
  readonly member: LabMember;
  readonly members: readonly LabMember[];
  readonly firstIndex: number;
}

function Marks({ member, members, firstIndex }: MarksProps) {
  const progress = findLeaderOf(member, members)?.progress.find((it) => it.member === member.name);
  if (progress === undefined) return null;
  const marks = (['match', 'next'] as const).filter((mark) => progress[mark] >= firstIndex);
  return (
    <>
      {marks.map((mark) => (
        <span
          key={mark}
          role="img"
          aria-label={`${mark} ${progress[mark]}`}
          data-mark={mark}
          style={{ gridColumn: String(progress[mark] - firstIndex + 1) }}
        >
          {mark}
        </span>
      ))}
    </>
  );
}
