// Runs every lesson with the real kubectl against a real cluster. Each command must complete its
// own step and no other.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { resetCommandsOf } from '../../../console/lessons/lesson.js';
import { lessons, numberOf } from '../../../console/lessons/lessons.js';
import { LearnProcess } from '../../support/servers/learn-process.js';
import { Viewer, type ViewerStream } from '../viewer.js';
import { LessonFollower } from './lesson-follower.js';
import { storageOutputs } from './storage-outputs.js';
import { itNeeding } from '../../support/needing.js';

const timeoutMs = 120_000;
const hasEtcdctl = spawnSync('etcdctl', ['version']).status === 0;

let learn: LearnProcess;
let viewer: Viewer;
let stream: ViewerStream;
async function start() {
  learn = await LearnProcess.start();
  viewer = await Viewer.login(learn.link);
  stream = await viewer.look();
}
function stop() {
  viewer.disconnect();
  return learn.stop();
}
beforeAll(() => start(), timeoutMs);
afterAll(stop, timeoutMs);

const playable = lessons.filter(
  ({ steps }) => hasEtcdctl || !steps.some(({ command }) => command.includes('etcdctl')),
);

// Without etcdctl, the walk leaves out the commands that need it.
itNeeding('etcdctl', hasEtcdctl)('the walk covers every lesson', () => {
  expect(playable).toEqual(lessons);
});

it.each(playable.map((lesson) => [lesson.title, lesson] as const))(
  '%s',
  async (_, lesson) => {
    expect(lesson.steps.filter(({ prediction }) => prediction)).toHaveLength(1);
    const follower = new LessonFollower(lesson, stream.events);
    const completedSteps = (): number => follower.position.step;
    for (const [n, { command, keepsRunning, etcdctl }] of lesson.steps.entries()) {
      expect({ command, step: completedSteps() }).toEqual({ command, step: n });
      // The leader adds a member only when the voters have been connected for five seconds.
      if (command.includes('--learner')) await learn.run('sleep 5');
      expect({ command, remedy: follower.remedy }).toEqual({ command, remedy: undefined });
      const output = learn.run(command);
      if (!keepsRunning)
        expect(await output).toMatch(storageOutputs[`${numberOf(lesson)}.${n + 1}`] ?? '');
      follower.confirm(lesson.steps[n]);
      await stream.until(() => completedSteps() > n);
      if (etcdctl && hasEtcdctl)
        expect(await learn.run(`${etcdctl.command} && echo OK`)).toMatch(/\S\s+OK\n$/);
    }
    expect(follower.position.skipped).toEqual([]);
    learn.interrupt();
    if (lesson.cleanup !== undefined) await learn.run(lesson.cleanup);
    expect(await readdir(learn.workDir)).toEqual([]);
  },
  timeoutMs,
);

it(
  'lesson 3 can start again after it was left in the view of an old revision',
  async () => {
    const { steps } = lessons[2];
    for (const { command } of steps.slice(0, -1)) await learn.run(command);
    await learn.run(resetCommandsOf(lessons[2]).join('\n'));
    expect(await learn.run(steps[0].command)).toBe('configmap/price created\n');
  },
  timeoutMs,
);
