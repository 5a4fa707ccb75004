// RUNS sets the number of random lists of commands.
import assert from 'node:assert/strict';
import { expect, it } from '@jest/globals';
import { election } from '../../../console/lab/experiments/experiment.js';
import type { Lab } from '../../../console/lab/lab.js';
import { describeContent, narrate } from '../../../console/ui/lab/narration.js';
import { labAt, playAtRandom } from './positions.js';

const seeds = Array.from({ length: Number(process.env['RUNS'] ?? 50) }, (_, n) => n + 1);

/** Checks the five properties of the paper's figure 3, without the lab's own record of commits. */
function createSafetyCheck(): (lab: Lab) => void {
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

function checkTexts(lab: Lab): void {
  const lines = lab.events.flatMap(narrate).map(({ text }) => text);
  assert(lines.length > 0 || lab.events.length === 0, 'each command is narrated');
  const texts = [...lines, ...lab.listMessages().map(describeContent), lab.findViolation()];
  assert.doesNotMatch(texts.join('\n'), /undefined|NaN|Infinity|term \?|entry 0/);
}

it('the safety check fails figure 8 without the rule', () => {
  const check = createSafetyCheck();
  check(labAt('figure-8', 12));
  expect(() => check(labAt('figure-8', 13))).toThrow('Leader Completeness');
  expect(() => check(labAt('figure-8', 14))).toThrow('State Machine Safety');
});

it('random commands break no safety property, and the lab reports none as broken', () => {
  const withWrites = seeds.filter((seed) => {
    const checkSafety = createSafetyCheck();
    const onCommand = (lab: Lab): void => {
      checkSafety(lab);
      checkTexts(lab);
      assert.equal(lab.findViolation(), undefined);
    };
    const { lab } = playAtRandom(seed, { length: 60, switchesRule: false, onCommand });
    return lab.listMembers().some(({ value }) => value !== undefined);
  });
  expect(withWrites.length).toBeGreaterThan(seeds.length / 4);
});

it('random commands without the rule lose entries, but raise no error', () => {
  const options = { length: 60, switchesRule: true, onCommand: checkTexts };
  const violations = seeds.map((seed) => playAtRandom(seed, options).lab.findViolation());
  expect(violations).toContainEqual(expect.stringContaining('A committed write is lost.'));
});

it('a member stops when a leader would replace an entry that it knows to be committed', () => {
  const commands = ['drop', 'restart 5', ...election(5), ...election(5), 'stabilize'];
  const lab = labAt('figure-8', 12, ...commands);
  expect(lab.events).toContainEqual({ type: 'stopped', name: 'S1' });
  expect(lab.allows('restart 1')).toBe(true);
  expect(lab.findViolation()).toMatch('S1 committed entry 2 of term 2 (x=1)');
});
