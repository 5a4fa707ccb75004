// Attempts every challenge in `frontdesk learn`, with the real kubectl.
import { readdir } from 'node:fs/promises';
import { challenges } from '../../../console/lessons/challenges/challenges.ts';
import { LearnProcess } from '../../support/servers/learn-process.ts';
import { wrongAttempts } from './attempts.ts';

const timeoutMs = 180_000;

let memberCount = 3;
let learn: LearnProcess;
beforeAll(async () => {
  learn = await LearnProcess.start();
}, timeoutMs);
afterAll(() => learn.stop(), timeoutMs);

const check = () => learn.run('frontdesk learn check; echo "code=$?"');

it(
  'rejects an unknown challenge, and a check before any setup',
  async () => {
    expect(await learn.run('frontdesk learn challenge 9')).toContain('a challenge from 1 to 8');
    expect(await learn.run('frontdesk learn challenge 7')).toContain('five members');
    expect(await check()).toMatch(/no challenge is set up.*\ncode=1/);
  },
  timeoutMs,
);

it(
  'sets nothing up unless the cluster has three members',
  async () => {
    const single = await LearnProcess.start(['--members=1']);
    try {
      expect(await single.run('frontdesk learn challenge 5')).toContain('three members');
    } finally {
      await single.stop();
    }
  },
  timeoutMs,
);

it(
  'rejects the solution of challenge 3 if the other client was stopped',
  async () => {
    // The setup command ends when head has closed the pipe.
    await learn.run('frontdesk learn challenge 3 | head -n 1');
    await learn.run(challenges[2].solution[0]);
    expect(await check()).toContain('not solved yet. The other client has stopped.');
    await learn.run(challenges[2].cleanup);
  },
  timeoutMs,
);

it.each(challenges.map((challenge, index) => [index + 1, challenge] as const))(
  'challenge %i rejects a mistake, and accepts its solution after a reset',
  async (number, { solution, cleanup, counter, members = 3 }) => {
    if (members !== memberCount) {
      memberCount = members;
      await learn.stop();
      learn = await LearnProcess.start([`--members=${members}`]);
    }
    const setUp = async () => {
      const command = `frontdesk learn challenge ${number}`;
      if (counter === undefined) return learn.run(command);
      learn.interrupt();
      await learn.run(': > ~/output');
      void learn.run(`${command} >> ~/output 2>&1`);
      return learn.run('until [ -s ~/output ]; do sleep 0.1; done; cat ~/output');
    };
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
