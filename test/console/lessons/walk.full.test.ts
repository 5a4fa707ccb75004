// Runs every lesson with the real kubectl against a real cluster. Each command must complete its
// own step and no other, and the line that sets a step up must work in bash.
import { spawnSync } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { joinCommands, listSetUpCommands } from '../../../console/lessons/set-up.ts';
import { lessons, numberOf } from '../../../console/lessons/lessons.ts';
import { isTyped } from '../../../console/lessons/results.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import { until, untilEqual } from '../../support/until.ts';
import { LearnProcess } from '../../support/servers/learn-process.ts';
import { Viewer, type ViewerStream } from '../viewer.ts';
import { LessonFollower } from './lesson-follower.ts';
import { storageOutputs } from './storage-outputs.ts';
import { itNeeding } from '../../support/needing.ts';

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
    const completedSteps = (): number => follower.progress.position.step;
    for (const [n, { command, keepsRunning, etcdctl }] of lesson.steps.entries()) {
      expect({ command, step: completedSteps() }).toEqual({ command, step: n });
      expect({ command, differences: follower.progress.differences }).toEqual({
        command,
        differences: [],
      });
      const output = learn.run(command);
      if (!keepsRunning)
        expect(await output).toMatch(storageOutputs[`${numberOf(lesson)}.${n + 1}`] ?? '');
      if (command.includes('restore')) {
        await stream.event('restored');
        follower.addListedKeys(await viewer.json('/keys'));
      }
      if (isTyped(lesson.steps[n])) follower.confirmTyped();
      await until(() => completedSteps() > n, 60_000).catch(async () => {
        const printed = keepsRunning ? '' : await output;
        const { differences } = follower.progress;
        throw new Error(
          `${command} did not complete its step:\n${printed}${differences.join('\n')}`,
        );
      });
      if (etcdctl && hasEtcdctl)
        expect(await learn.run(`${etcdctl.command} && echo OK`)).toMatch(/\S\s+OK\n$/);
    }
    learn.interrupt();
    if (lesson.cleanup !== undefined) await learn.run(lesson.cleanup);
    expect(await readdir(learn.workDir)).toEqual([]);
  },
  timeoutMs,
);

it.each(playable.map((lesson) => [lesson.title, lesson] as const))(
  'the pasted line sets up the last step of "%s", also when it is pasted again',
  async (_, lesson) => {
    const index = lesson.steps.length - 1;
    const step = lesson.steps[index];
    for (let count = 0; count < 2; count++) {
      // A command in the background would keep the output open.
      await learn.run(`{ ${joinCommands(listSetUpCommands(lesson, index))}; } > ~/set-up.log 2>&1`);
    }
    const follower = new LessonFollower(lesson, stream.events, index);
    // As on the page, the set-up's events do not count for the step, however late they arrive.
    follower.progress.finishSetUp(systemTimeMs(), follower.cluster);
    follower.addListedKeys(await viewer.json('/keys'));
    // A member that the set-up has healed may still be starting. The page then waits for it too.
    await untilEqual(() => follower.progress.differences, []);
    await learn.run(step.command);
    if (isTyped(step)) follower.confirmTyped();
    await until(() => follower.progress.step === undefined, 60_000);
    if (lesson.cleanup !== undefined) await learn.run(lesson.cleanup);
  },
  2 * timeoutMs,
);
