// RUNS sets the number of random lists of commands.
import assert from 'node:assert/strict';
import { election } from '../../../console/lab/experiments/experiment.ts';
import { findLeaderOf } from '../../../console/lab/lab-state.ts';
import type { Lab } from '../../../console/lab/lab.ts';
import { describeContent, narrate } from '../../../console/ui/lab/narration.ts';
import { labAt, playAtRandom } from './positions.ts';
import { createSafetyCheck } from './safety-check.ts';

const seeds = Array.from({ length: Number(process.env['RUNS'] ?? 50) }, (_, n) => n + 1);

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

it('a partition loses the messages between its sides, until the member rejoins', () => {
  const commands = ['separate 1', 'separate 2', 'timeout 1', 'stabilize'];
  const termsAfter = (...more: string[]): number[] =>
    labAt('5', 0, ...commands, ...more)
      .listMembers()
      .map(({ term }) => term);
  expect(termsAfter()).toEqual([1, 1, 0, 0, 0]);
  expect(termsAfter('timeout 3', 'stabilize', 'timeout 4', 'stabilize')).toEqual([1, 1, 2, 2, 2]);
  expect(termsAfter('rejoin 1', 'timeout 1', 'stabilize')).toEqual([2, 1, 2, 2, 2]);
  expect(termsAfter('heal', 'timeout 1', 'stabilize')).toEqual([2, 2, 2, 2, 2]);
});

it('with two leaders, findLeaderOf returns the leader of the follower’s own term', () => {
  const members = labAt('partition', 2).listMembers();
  expect(members.map((it) => findLeaderOf(it, members).name)).toEqual([
    'S1',
    'S2',
    'S2',
    'S2',
    'S1',
  ]);
});

it('a member stops when a leader would replace an entry that it knows to be committed', () => {
  const commands = ['drop', 'restart 5', ...election(5), ...election(5), 'stabilize'];
  const lab = labAt('figure-8', 12, ...commands);
  expect(lab.events).toContainEqual({ type: 'stopped', name: 'S1' });
  expect(lab.allows('restart 1')).toBe(true);
  expect(lab.findViolation()).toMatch('S1 committed entry 2 of term 2 (x=1)');
});
