import assert from 'node:assert/strict';
import type { Lab } from '../../../console/lab/lab.ts';

/** Checks the five properties of the paper's figure 3, without the lab's own record of commits. */
export function createSafetyCheck(): (lab: Lab) => void {
  const leaders = new Map<number, { name: string; log: string }>();
  const prefixes = new Map<string, string>();
  /** Maps each committed prefix of a log to the earliest term in which a member reported it. */
  const committed = new Map<string, number>();
  return (lab) => {
    for (const { name, role, term, commit, entries } of lab.listMembers()) {
      let log = '';
      for (const entry of entries) {
        const key = `${entry.index}/${entry.term}`;
        log += `${key} ${entry.content};`;
        assert((prefixes.get(key) ?? log) === log, 'Log Matching');
        prefixes.set(key, log);
        if (entry.index !== commit) continue;
        for (const other of committed.keys())
          assert(log.startsWith(other) || other.startsWith(log), 'State Machine Safety');
        committed.set(log, Math.min(term, committed.get(log) ?? term));
      }
      if (role !== 'leader') continue;
      assert((leaders.get(term)?.name ?? name) === name, 'Election Safety');
      assert(log.startsWith(leaders.get(term)?.log ?? ''), 'Leader Append-Only');
      leaders.set(term, { name, log });
      for (const [prefix, since] of committed)
        assert(since > term || log.startsWith(prefix), 'Leader Completeness');
    }
  };
}
