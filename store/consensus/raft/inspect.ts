// Reads the Raft core for the console's diagram. Nothing here changes it.
import type { Core } from './core.ts';
import type { ReplicatedLog } from './log.ts';
import { noMember, type Entry, type MemberId, type Message, type Role } from './message.ts';
import type { MessageFields, RaftState, TermRun, Verdict } from './report.ts';
import { hasVoteFor, isUnderLease, isVoteRequest } from './votes.ts';

/** The diagram shows fewer entries than this, so it needs no more terms. */
const maxRuns = 12;

export const describeState = (
  core: Core,
  role: Role,
  progress: RaftState<MemberId>['progress'],
): RaftState<MemberId> => ({
  role,
  term: core.term,
  vote: core.vote === noMember ? undefined : core.vote,
  leader: core.leader === noMember ? undefined : core.leader,
  commit: core.log.commit,
  log: lastRunsOf(core.log),
  progress,
});

function lastRunsOf(log: ReplicatedLog): TermRun[] {
  const runs: TermRun[] = [];
  // The term of the last compacted entry is still known.
  const oldest = Math.max(1, log.firstIndex - 1);
  for (let last = log.lastIndex; last >= oldest && runs.length < maxRuns;) {
    const term = log.term(last) ?? 0;
    const first = (log.findLastWithTermAtMost(term - 1, oldest, last) ?? oldest - 1) + 1;
    runs.unshift({ first, last, term });
    last = first - 1;
  }
  return runs;
}

/** Returns what stepping the message will do. The checks are in the order of `Raft.step`. */
export function judge(core: Core, message: Message): Verdict {
  const { log } = core;
  if (message.term < core.term) return 'stale-term';
  if (isVoteRequest(message)) {
    if (isUnderLease(core, message)) return 'leader-active';
    if (!hasVoteFor(core, message)) return 'already-voted';
    return log.isUpToDate(message.lastIndex, message.lastTerm) ? 'accepted' : 'log-behind';
  }
  if (message.type !== 'append') return 'accepted';
  const { prevIndex, prevTerm } = message;
  if (prevIndex <= log.commit || log.matches(prevIndex, prevTerm)) return 'accepted';
  return prevIndex > log.lastIndex ? 'missing-entry' : 'conflicting-entry';
}

function toRuns(entries: readonly Entry[]): TermRun[] {
  const runs: TermRun[] = [];
  for (const { index, term } of entries) {
    const run = runs.at(-1);
    if (run?.term === term) runs[runs.length - 1] = { ...run, last: index };
    else runs.push({ first: index, last: index, term });
  }
  return runs;
}

/** Returns undefined for a message that takes no part in replication or in an election. */
export function fieldsOf(message: Message): MessageFields | undefined {
  const { term } = message;
  switch (message.type) {
    case 'append': {
      const { type, prevIndex, prevTerm, entries, commit } = message;
      return { type, term, prevIndex, prevTerm, entries: toRuns(entries), commit };
    }
    case 'append-reply': {
      const { type, index, rejected, hintIndex, hintTerm } = message;
      return { type, term, index, rejected, hintIndex, hintTerm };
    }
    case 'heartbeat':
      return { type: message.type, term, commit: message.commit };
    case 'vote':
    case 'pre-vote':
      return { type: message.type, term, lastIndex: message.lastIndex, lastTerm: message.lastTerm };
    case 'vote-reply':
    case 'pre-vote-reply':
      return { type: message.type, term, granted: message.granted };
    case 'snapshot': {
      const { index: lastIndex, term: lastTerm } = message.snapshot;
      return { type: message.type, term, lastIndex, lastTerm };
    }
    case 'heartbeat-reply':
    case 'timeout-now':
      return { type: message.type, term };
    case 'read-index':
    case 'read-index-reply':
    case 'transfer-leader':
      return undefined;
  }
}
