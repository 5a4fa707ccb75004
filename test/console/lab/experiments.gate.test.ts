import { election } from '../../../console/lab/experiments/experiment.ts';
import { experiments } from '../../../console/lab/experiments/experiments.ts';
import type { Lab } from '../../../console/lab/lab.ts';
import { experimentNames } from '../../../console/lessons/experiment-titles.ts';
import { labAt } from './positions.ts';

/** Returns the terms of each member's entries. */
const logsOf = (lab: Lab): string =>
  lab
    .listMembers()
    .map(({ entries }) => entries.map(({ term }) => term).join(''))
    .join(' ');

const leaderOf = (lab: Lab): string =>
  lab
    .listMembers()
    .filter(({ role, isRunning }) => role === 'leader' && isRunning)
    .map(({ name, term, commit }) => `${name} term ${term} commit ${commit}`)
    .join();

const valuesOf = (lab: Lab): string =>
  lab
    .listMembers()
    .map(({ value }) => value)
    .join(' ');

const votersFor = (lab: Lab, candidate: string): string =>
  lab
    .listMembers()
    .filter(({ vote }) => vote === candidate)
    .map(({ name }) => name)
    .join(' ');

it('each experiment that a lesson can name has a prediction, and ends at a goal', () => {
  const guided = experiments.filter(
    ({ steps }) => steps.some((it) => it.prediction) && steps.at(-1).goal,
  );
  expect(guided.map(({ name }) => name)).toEqual(experimentNames);
});

describe('the first election', () => {
  it('the only member with the shortest timer wins', () => {
    const timers = labAt('election')
      .listMembers()
      .map((it) => it.ticksUntilTimeout);
    expect(timers[0]).toBeLessThan(Math.min(...timers.slice(1)));
    expect(leaderOf(labAt('election', 1))).toBe('S1 term 1 commit 0');
  });

  it('the write is committed while only three members have it', () => {
    const lab = labAt('election', 3);
    expect([leaderOf(lab), logsOf(lab)]).toEqual(['S1 term 1 commit 2', '11 11 11 1 1']);
    expect(valuesOf(labAt('election', 4))).toBe('x=1 x=1 x=1 x=1 x=1');
  });
});

describe('the partition', () => {
  it.each([
    [1, 'S1 term 1 commit 2', '111 11 11 11 111', 'x=1 x=1 x=1 x=1 x=1'],
    [2, 'S1 term 1 commit 2,S2 term 2 commit 3', '111 112 112 112 111', 'x=1 x=1 x=1 x=1 x=1'],
    [3, 'S1 term 1 commit 2,S2 term 2 commit 4', '111 1122 1122 1122 111', 'x=1 x=3 x=3 x=3 x=1'],
    [4, 'S2 term 2 commit 4', '1122 1122 1122 1122 1122', 'x=3 x=3 x=3 x=3 x=3'],
  ])('step %i has the leaders "%s", the logs %s and the values %s', (step, ...expected) => {
    const lab = labAt('partition', step);
    expect([leaderOf(lab), logsOf(lab), valuesOf(lab)]).toEqual(expected);
  });
});

describe('the split vote', () => {
  it.each([
    [3, 2],
    [4, 3],
  ])('step %i leaves two candidates of term %i with two votes each', (step, term) => {
    const lab = labAt('split-vote', step);
    const candidate = { role: 'candidate', term, voteCount: 2 };
    expect(lab.listMembers().slice(0, 2)).toMatchObject([candidate, candidate]);
    expect([leaderOf(lab), logsOf(lab), lab.listMessages()]).toEqual(['', '1 1 1 1 1', []]);
  });

  it('the member with the shortest timer times out alone, and gets every vote', () => {
    const [first] = labAt('split-vote', 4)
      .listMembers()
      .slice(0, 4)
      .sort((a, b) => a.ticksUntilTimeout - b.ticksUntilTimeout);
    const senders = labAt('split-vote', 5)
      .listMessages()
      .map(({ sender }) => sender);
    expect(senders).toEqual(Array(4).fill(first.name));
    const lab = labAt('split-vote', 6);
    expect(votersFor(lab, first.name)).toBe('S1 S2 S3 S4');
    expect([leaderOf(lab), logsOf(lab)]).toEqual([
      `${first.name} term 4 commit 2`,
      '14 14 14 14 1',
    ]);
  });
});

describe('figure 7', () => {
  it.each([
    [0, '', '1114455666 111445566 1114 11144556666 111445566677 1114444 11122233333'],
    [
      3,
      'S1 term 8 commit 0',
      '11144556668 111445566 1114 11144556666 111445566677 1114444 11122233333',
    ],
    [
      4,
      'S1 term 8 commit 0',
      '11144556668 111445566 1114 11144556668 11144556668 1114444 11122233333',
    ],
    [5, 'S1 term 8 commit 0', '11144556668 1114455666 11144 11144556668 11144556668 111445 1114'],
    [6, 'S1 term 8 commit 11', Array(7).fill('11144556668').join(' ')],
  ])('step %i has the leader "%s" and the expected logs', (step, leader, logs) => {
    const lab = labAt('figure-7', step);
    expect([leaderOf(lab), logsOf(lab)]).toEqual([leader, logs]);
  });

  it('only S1 and the followers (a), (c) and (d) can win', () => {
    const canWin = (id: number): boolean => leaderOf(labAt('figure-7', 0, ...election(id))) !== '';
    expect([1, 2, 3, 4, 5, 6, 7].filter(canWin)).toEqual([1, 2, 4, 5]);
    expect(votersFor(labAt('figure-7', 1), 'S7')).toBe('S7');
    expect(votersFor(labAt('figure-7', 2), 'S2')).toBe('S2 S3 S6 S7');
  });
});

describe('figure 8', () => {
  it.each([
    ['(a)', 1, 'S1 term 2 commit 1', '22 22 2 2 2'],
    ['(b)', 2, 'S5 term 3 commit 1', '22 22 2 2 23'],
    ['(c)', 6, 'S1 term 4 commit 1', '224 22 22 2 23'],
    ['(d)', 8, 'S5 term 5 commit 3', '235 235 235 235 235'],
    ['(e)', 10, 'S1 term 4 commit 3', '224 224 224 2 23'],
    ['(e), after S5 has campaigned,', 11, '', '224 224 224 2 23'],
    ['(c) without the rule', 12, 'S1 term 4 commit 2', '224 22 22 2 23'],
  ])(
    'stage %s has the expected leader and logs, and no violation',
    (_stage, step, leader, logs) => {
      const lab = labAt('figure-8', step);
      expect([leaderOf(lab), logsOf(lab), lab.findViolation()]).toEqual([leader, logs, undefined]);
    },
  );

  it.each([
    [2, 'S3 S4 S5'],
    [7, 'S2 S3 S4 S5'],
    [11, 'S4 S5'],
    [13, 'S2 S3 S4 S5'],
  ])('in step %i, S5 has the votes of %s', (step, voters) => {
    expect(votersFor(labAt('figure-8', step), 'S5')).toBe(voters);
  });

  it('the leader of stage (c) applies the write on a majority only without the rule', () => {
    expect(labAt('figure-8', 12).listMembers()[0]).toMatchObject({
      majorityIndex: 2,
      value: 'x=1',
    });
    expect(labAt('figure-8', 6).listMembers()[0]).toMatchObject({
      majorityIndex: 2,
      value: undefined,
    });
  });

  it('without the rule, the lab names the incomplete leader and then the lost write', () => {
    expect(labAt('figure-8', 13).findViolation()).toBe(
      'A leader lacks a committed entry. S1 committed entry 2 of term 2 (x=1), but S5 won term 5 without it.',
    );
    const lab = labAt('figure-8', 14);
    expect([leaderOf(lab), logsOf(lab)]).toEqual(['S5 term 5 commit 3', '235 235 235 235 235']);
    expect(lab.findViolation()).toMatch(
      'A committed write is lost. S1 committed entry 2 of term 2 (x=1), but S5',
    );
  });
});

describe('the empty entry', () => {
  it.each([
    [1, 'S1 term 1 commit 3', '111 111 111', { value: 'x=1' }],
    [2, 'S2 term 2 commit 2', '111 1112 111', { value: 'x=1' }],
    [3, 'S2 term 2 commit 2', '111 1112 111', { value: 'x=1', majorityIndex: 3 }],
    [4, 'S2 term 2 commit 4', '111 1112 1112', { value: 'x=2' }],
  ])('step %i has the leader "%s", the logs %s, and S2 at %j', (step, leader, logs, second) => {
    const lab = labAt('empty-entry', step);
    expect([leaderOf(lab), logsOf(lab), lab.listMembers()[1]]).toMatchObject([
      leader,
      logs,
      second,
    ]);
  });
});
