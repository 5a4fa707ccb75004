// Attempts every challenge in `frontdesk learn`, with the real kubectl.
import { readdir } from 'node:fs/promises';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { challenges } from '../../../console/lessons/challenges/challenges.js';
import { LearnProcess } from '../../support/learn-process.js';
import { wrongAttempts } from './attempts.js';

const timeoutMs = 180_000;

let learn: LearnProcess;
beforeAll(async () => {
  learn = await LearnProcess.start();
}, timeoutMs);
afterAll(() => learn.stop(), timeoutMs);

const check = () => learn.run('frontdesk learn check; echo "code=$?"');

it(
  'rejects an unknown challenge, and a check before any setup',
  async () => {
    expect(await learn.run('frontdesk learn challenge 7')).toContain('a challenge from 1 to 6');
    expect(await check()).toMatch(/no challenge is set up.*\ncode=1/);
  },
  timeoutMs,
);

it.each(challenges.map((challenge, index) => [index + 1, challenge] as const))(
  'challenge %i rejects a mistake, and accepts its solution after a reset',
  async (number, { solution, cleanup }) => {
    // A setup that keeps running ends when grep has closed the pipe.
    const setUp = () => learn.run(`frontdesk learn challenge ${number} | grep -m 1 'is set up'`);
    const [[mistake, unmet]] = wrongAttempts[number];
    expect(await setUp()).toContain('is set up');
    await learn.run(mistake);
    expect(await check()).toMatch(new RegExp(`not solved yet.*${unmet}.*\ncode=1`));
    expect(await setUp()).toContain('is set up');
    const output = await learn.run(solution.join('\n'));
    expect(output + (await check())).toMatch(/Solved\.\ncode=0\n$/);
    await learn.run(cleanup);
    expect(await readdir(learn.workDir)).toEqual([]);
  },
  timeoutMs,
);
