// Records each committed entry, to report one that is lost while the current-term rule is off.
import type { Entry, MemberId } from '../../store/consensus/raft/message.ts';
import type { Raft } from '../../store/consensus/raft/raft.ts';
import { nameOf, toLabEntry } from './lab-state.ts';
import type { Member } from './member.ts';

interface Commit {
  readonly entry: Entry;
  /** The member that applied the entry first, and its term at that time. */
  readonly member: MemberId;
  readonly term: number;
}

const isWrite = ({ entry }: Commit): boolean => entry.data.length > 0;

/** A client's write says more about the damage than an empty entry before it. */
const firstWriteOrEntry = (commits: readonly Commit[]): Commit | undefined =>
  commits.find(isWrite) ?? commits[0];

const describe = ({ entry, member }: Commit): string =>
  `${nameOf(member)} committed entry ${entry.index} of term ${entry.term} (${toLabEntry(entry).content})`;

export class CommitHistory {
  /** The commit of index 1 is at position 0. */
  readonly #commits: Commit[] = [];
  #loss: string | undefined;

  recordApplied({ id, term }: Raft, entry: Entry): void {
    const first = (this.#commits[entry.index - 1] ??= { entry, member: id, term });
    if (first.entry.term === entry.term || this.#loss !== undefined) return;
    // The entries after a replaced one are lost with it.
    const lost = firstWriteOrEntry(this.#commits.slice(entry.index - 1)) ?? first;
    this.#loss = `A committed ${isWrite(lost) ? 'write' : 'entry'} is lost. ${describe(lost)}, but ${nameOf(id)} has committed a log without it, whose entry ${entry.index} is of term ${entry.term}.`;
  }

  /** Describes a violation of State Machine Safety or Leader Completeness (Raft, figure 3). */
  findViolation(members: readonly Member[]): string | undefined {
    if (this.#loss !== undefined) return this.#loss;
    for (const { raft, disk } of members) {
      if (raft.role !== 'leader') continue;
      const isMissing = ({ entry, term }: Commit): boolean =>
        term < raft.term && (entry.index > disk.lastIndex || disk.term(entry.index) !== entry.term);
      const missing = firstWriteOrEntry(this.#commits.filter(isMissing));
      if (missing)
        return `A leader lacks a committed entry. ${describe(missing)}, but ${nameOf(raft.id)} won term ${raft.term} without it.`;
    }
    return undefined;
  }
}
