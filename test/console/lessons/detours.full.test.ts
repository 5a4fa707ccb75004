// Takes every lesson with detours against a real cluster: each step is skipped once, and done early
// once. Apart from that, the learner runs only what the UI offers, and must reach the lesson's end.
import { describe, expect, it } from '@jest/globals';
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { isObserved, type Lesson } from '../../../console/lessons/lesson.js';
import { lessons, numberOf } from '../../../console/lessons/lessons.js';
import { LearnProcess } from '../../support/servers/learn-process.js';
import { until } from '../../support/until.js';
import { Viewer } from '../viewer.js';
import { LessonFollower } from './lesson-follower.js';

/** Says what the learner does on first reaching the step with this index. */
type Detour = (index: number, stepCount: number) => 'skip' | { readonly early: number } | 'none';

const detours: Readonly<Record<string, Detour>> = {
  'the odd steps are skipped': (index) => (index % 2 === 0 ? 'skip' : 'none'),
  'the even steps are skipped': (index) => (index % 2 === 1 ? 'skip' : 'none'),
  'all steps but the last are skipped': (index, count) => (index < count - 1 ? 'skip' : 'none'),
  'the even steps are done one step early': (index) =>
    index % 2 === 0 ? { early: index + 1 } : 'none',
  'the odd steps are done one step early': (index) =>
    index % 2 === 1 ? { early: index + 1 } : 'none',
};

const hasEtcdctl = spawnSync('etcdctl', ['version']).status === 0;
const playable = lessons.filter(
  ({ steps }) => hasEtcdctl || !steps.some(({ command }) => command.includes('etcdctl')),
);

/** The time after which a learner concludes that a command has had no effect. */
const effectTimeoutMs = 10_000;
/** The leader changes the member list only when the voters have been connected for five seconds. */
const connectedMs = 5500;

class Learner {
  /** The commands with their output, for the report of a failure. */
  readonly transcript: string[] = [];
  readonly #learn: LearnProcess;
  readonly #lesson: Lesson;
  readonly #follower: LessonFollower;

  constructor(learn: LearnProcess, lesson: Lesson, follower: LessonFollower) {
    this.#learn = learn;
    this.#lesson = lesson;
    this.#follower = follower;
  }

  /** Resolves to the number of the step at which the offered commands stopped helping, if any. */
  async take(detour: Detour): Promise<number | undefined> {
    const { steps } = this.#lesson;
    const follower = this.#follower;
    while (follower.position.step < steps.length) {
      const index = follower.position.step;
      const action = detour(index, steps.length);
      if (action === 'skip') {
        this.transcript.push(`skips step ${index + 1}`);
        follower.skip();
        continue;
      }
      if (action !== 'none' && action.early < steps.length) await this.#run(steps[action.early]);
      if (!(await this.#finishStep(index))) return index + 1;
    }
    return undefined;
  }

  /** A command may fail only if the UI then offers a remedy. */
  async #finishStep(index: number): Promise<boolean> {
    const follower = this.#follower;
    const step = this.#lesson.steps[index];
    const isDone = (): boolean => follower.position.step > index;
    for (let count = 0; count < 2 * this.#lesson.steps.length && !isDone(); count++) {
      const { remedy } = follower;
      const offered = remedy?.step ?? remedy ?? step;
      const output = await this.#run(offered);
      // The console cannot tell whether such a command has worked, but the learner can.
      const isConfirmed = 'instruction' in offered && !isObserved(offered);
      if (isConfirmed && /No such file|does not exist|NotFound/.test(output)) return false;
      if (isConfirmed) follower.confirm(offered);
      const hasHelped = (): boolean => isDone() || follower.remedy?.problem !== remedy?.problem;
      await until(hasHelped, effectTimeoutMs).catch(() => undefined);
      await this.#settle();
      if (!hasHelped()) return false;
    }
    return isDone();
  }

  async #run({ command, keepsRunning }: { command: string; keepsRunning?: true }): Promise<string> {
    const line = this.#follower.commandLine(command);
    if (/member (?:add|remove)/.test(line)) await sleep(connectedMs);
    const running = this.#learn.run(line);
    const output = await (keepsRunning ? Promise.race([running, sleep(2000, '')]) : running);
    this.transcript.push(
      `step ${this.#follower.position.step + 1}: ${line}\n${output.slice(0, 300)}`,
    );
    await this.#settle();
    return output;
  }

  /** Takes as long as a learner who reads the output, and waits for members that are starting. */
  async #settle(): Promise<void> {
    await sleep(300);
    await until(() => !this.#follower.cluster.isVoterStarting, 60_000);
  }
}

describe.each(playable.map((lesson) => [numberOf(lesson), lesson] as const))(
  'lesson %i',
  (_, lesson) => {
    it.each(Object.entries(detours))(
      'can be finished if %s',
      async (_title, detour) => {
        const learn = await LearnProcess.start();
        const viewer = await Viewer.login(learn.link);
        try {
          const stream = await viewer.look();
          await stream.event('membership');
          const learner = new Learner(learn, lesson, new LessonFollower(lesson, stream.events));
          const strandedAt = await learner.take(detour);
          expect(
            strandedAt && [`stranded at step ${strandedAt}`, ...learner.transcript].join('\n'),
          ).toBeUndefined();
        } finally {
          viewer.disconnect();
          await learn.stop();
        }
      },
      300_000,
    );
  },
);
