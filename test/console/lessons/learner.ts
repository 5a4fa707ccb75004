// A learner in the simulated playground. The page's part follows console/ui/state/lessons.tsx.
import { ClusterState } from '../../../console/lessons/cluster-state.ts';
import { fillVariables, type Lesson, type LessonEvent } from '../../../console/lessons/lesson.ts';
import { numberOf } from '../../../console/lessons/lessons.ts';
import { LessonProgress } from '../../../console/lessons/progress.ts';
import { startUpSeconds, type ShellCommand } from '../../../console/lessons/set-up.ts';
import { isSameCommand } from '../../../console/lessons/typed-commands.ts';
import type { Session } from '../../../playground/shell/types.ts';
import { claims, readWorld } from './claims.ts';
import { SimulatedPlayground } from './simulated-playground.ts';

/** The learner presses Ctrl-C after this time. */
const commandTimeoutMs = 40_000;
const resultTimeoutMs = 15_000;
const eventsDelayMs = 700;

export class Learner {
  /** The commands and their output, for the report of a failure. */
  transcript = '';
  /** The numbers of the steps whose explanation the page has shown. */
  explained: number[] = [];
  progress: LessonProgress;
  readonly #playground = new SimulatedPlayground();
  readonly #terminals: readonly Session[];
  /** The output of each terminal since the learner entered the latest command. */
  readonly #outputs = ['', ''];
  #cluster = new ClusterState();
  #unchecked: number[] = [];

  private constructor() {
    this.#terminals = [0, 1].map((n) =>
      this.#playground.shell.openSession({
        columns: 200,
        write: () => undefined,
        onTranscript: (text) => {
          if (!text.startsWith('$ ')) this.#outputs[n] += text;
          this.transcript += text.slice(0, 300);
        },
        onCommandEnd: (line, exitCode) => {
          if (isSameCommand(line, this.progress.step?.command ?? ''))
            this.#advance({ type: 'typed', hasFailed: exitCode !== 0 });
        },
      }),
    );
  }

  /** Runs the function with a learner who has a new cluster. */
  static async use(run: (learner: Learner) => Promise<void>): Promise<void> {
    const learner = new Learner();
    const playground = learner.#playground;
    try {
      await playground.finish(playground.supervisor.start());
      learner.#followEvents().catch(() => undefined);
      await playground.wait(1000);
      await run(learner);
    } catch (cause) {
      throw new Error(`${cause.message}\n\n${learner.transcript}`, { cause });
    } finally {
      playground.stop();
    }
  }

  open(lesson: Lesson): void {
    this.#terminals[1].interrupt();
    const since = this.#playground.clock.now();
    this.progress = new LessonProgress(lesson, { step: 0, skipped: [], since });
    this.progress.check(this.#cluster);
    this.explained = [];
    this.transcript = '';
  }

  /** Enters a command, and then checks each explanation that has appeared. */
  async type({ command, keepsRunning }: ShellCommand): Promise<void> {
    const { progress } = this;
    const line = fillVariables(progress.lesson, command, this.#cluster);
    await this.#enter({ command: line, keepsRunning });
    await this.#playground.wait(eventsDelayMs);
    await this.#playground.clock.runUntil(() => !progress.isUnderway, resultTimeoutMs);
    // The claims are about the command's output, even if it went to a file.
    const outputFile = / > (\S+\.yaml)$/.exec(line)?.[1];
    if (outputFile !== undefined) await this.#enter({ command: `cat ${outputFile}` });
    for (const number of this.#unchecked.splice(0)) {
      const [output, secondOutput] = this.#outputs;
      const world = await this.#playground.finish(readWorld(this.#playground.supervisor.members));
      const claim = claims[numberOf(progress.lesson)][number - 1];
      const isTrue =
        claim instanceof RegExp ? claim.test(output) : claim({ ...world, output, secondOutput });
      if (!isTrue) throw new Error(`false explanation of step ${number}`);
    }
  }

  async setUp(): Promise<void> {
    this.progress.beginSetUp();
    await this.#runSetUp();
  }

  async skip(): Promise<void> {
    this.progress.skip();
    await this.#runSetUp();
  }

  /**
   * Does what the page offers, and resolves to what that took. After a set-up, the command must work.
   * @param command The step's command in another form.
   */
  async finishStep(command = this.progress.step.command): Promise<'command' | 'set-up'> {
    const { progress } = this;
    const { step } = progress;
    if (progress.differences.length === 0) await this.type({ ...step, command });
    if (progress.step !== step) return 'command';
    await this.setUp();
    const { differences } = progress;
    await this.type({ ...step, command });
    if (progress.step === step || differences.length > 0)
      throw new Error(
        `stranded at step ${progress.lesson.steps.indexOf(step) + 1}. ${differences.join(' ')}`,
      );
    return 'set-up';
  }

  async #runSetUp(): Promise<void> {
    const { position, setUpCommands, differences } = this.progress;
    this.transcript += `[set-up of step ${position.step + 1}. ${differences.join(' ')}]\n`;
    if (position.setUp === 'all steps') this.#terminals[1].interrupt();
    for (const command of setUpCommands) await this.#enter(command);
    await this.#playground.wait(1000);
    this.progress.finishSetUp(this.#playground.clock.now(), this.#cluster);
    // A result of the last command, such as a rollout, can still be on its way.
    await this.#playground.clock.runUntil(() => this.progress.differences.length === 0, 5000);
    this.transcript += '[end of set-up]\n';
  }

  async #enter({ command, keepsRunning }: ShellCommand): Promise<void> {
    const { clock } = this.#playground;
    const terminal = this.#terminals[keepsRunning ? 1 : 0];
    terminal.interrupt();
    await this.#playground.wait(10);
    this.#outputs.fill('');
    void terminal.run(command);
    if (keepsRunning) await this.#playground.wait(startUpSeconds * 1000);
    else if (!(await clock.runUntil(() => !terminal.isBusy, commandTimeoutMs)))
      terminal.interrupt();
  }

  #advance(event: LessonEvent): void {
    const before = this.progress?.position;
    this.progress?.handleEvent(event, this.#cluster);
    if (this.progress?.position === before) return;
    this.transcript += `[explains step ${before.step + 1}]\n`;
    this.explained.push(before.step + 1);
    this.#unchecked.push(before.step + 1);
  }

  async #followEvents(): Promise<void> {
    for await (const chunk of this.#playground.readConsole('/events')) {
      const [, type, data] = /^event: (\w+)\ndata: (.*)$/s.exec(chunk);
      if (type === 'hello') {
        this.#cluster = new ClusterState(this.#cluster.settings);
        this.progress?.check(this.#cluster);
      }
      for (const event of type === 'events' ? JSON.parse(data) : []) {
        this.#cluster.handleEvent(event);
        this.#advance(event);
      }
      if (type !== 'now') continue;
      let text = '';
      for await (const part of this.#playground.readConsole('/keys')) text += part;
      this.#cluster.addListedKeys(JSON.parse(text).keys?.flat() ?? []);
      this.#advance({ type: 'keys-listed' });
    }
  }
}
