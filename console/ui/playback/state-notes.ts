// Describes a change of a member's Raft state as notes for the sequence diagram.
import type { MemberRaftState } from '../../events.ts';
import { findConflict, formatEntries, lastIndexOf, termAt } from '../view-model/raft-log.ts';
import type { Note } from './raft-steps.ts';

type StateNote = Pick<Note, 'kind' | 'text' | 'entries'>;

function describeRole(
  before: MemberRaftState,
  { role, term, leader }: MemberRaftState,
): StateNote[] {
  if (role === before.role && term === before.term) return [];
  if (role === 'leader') return [{ kind: 'elected', text: `elected leader of term ${term}` }];
  if (role === 'candidate') return [{ kind: 'role', text: `candidate in term ${term}` }];
  if (role === 'pre-candidate') {
    const result = before.role === 'candidate' ? `: no majority in term ${before.term}` : '';
    return [{ kind: 'timeout', text: `election timeout${result}` }];
  }
  if (before.role === 'leader') {
    const reason = term > before.term ? `term ${term} has begun` : 'no quorum answers';
    return [{ kind: 'role', text: `steps down: ${reason}` }];
  }
  if (before.role === 'candidate' && term === before.term && leader === undefined)
    return [{ kind: 'role', text: `no majority in term ${term}` }];
  return [{ kind: 'role', text: `follower in term ${term}` }];
}

function describeLog(before: MemberRaftState, after: MemberRaftState): StateNote[] {
  const notes: StateNote[] = [];
  const [lastBefore, last] = [lastIndexOf(before.log), lastIndexOf(after.log)];
  const conflict = findConflict(before.log, after.log);
  if (conflict !== Infinity) {
    const old = `${formatEntries(conflict, lastBefore)} of term ${termAt(before.log, conflict)}`;
    const text = `replaces its ${old} with the leader’s entry of term ${termAt(after.log, conflict)}`;
    notes.push({ kind: 'discard', text });
  }
  // A follower's entries and commit index are on the arrows that bring them.
  if (after.role !== 'leader') return notes;
  if (last > lastBefore) {
    const text = `adds ${formatEntries(lastBefore + 1, last)} (term ${after.term})`;
    notes.push({ kind: 'entry', text, entries: [lastBefore + 1, last] });
  }
  if (after.commit > before.commit) {
    const entries = [before.commit + 1, after.commit] as const;
    notes.push({ kind: 'commit', text: `commits ${formatEntries(...entries)}`, entries });
  }
  return notes;
}

export const describeStateChange = (
  before: MemberRaftState,
  after: MemberRaftState,
): StateNote[] => [...describeRole(before, after), ...describeLog(before, after)];
