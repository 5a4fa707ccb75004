// The controller under test. If it exits by itself, it is restarted with back-off, as by a kubelet.
import type { Clock } from '../../../runtime/time/clock.ts';
import { Command } from '../../command.ts';
import { countFailedConnections } from './failed-connections.ts';

export interface ControllerDeps {
  readonly clock: Clock;
  /** Is called at each start, because an upgrade changes the command. */
  readonly command: () => readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** Runs before each start. */
  readonly prepare: () => Promise<void>;
}

const maxLogLines = 1000;
/** A structured log line has its error at the end, after the keys that identify the object. */
const maxLineLength = 2000;
const maxExitLines = 100;
const minBackOffMs = 200;
const maxBackOffMs = 10_000;

export interface Exit {
  /** For example `exited with code 1`. */
  readonly description: string;
  /** False if the program could not be started at all. */
  readonly hadStarted: boolean;
  /** The last output before it. */
  readonly log: readonly string[];
}

export class ControllerProcess {
  /** The latest output of all starts, with a line for each kill and exit. */
  readonly log: string[] = [];
  /** Each time that the controller ended by itself or failed to start. `kill` adds nothing here. */
  readonly exits: Exit[] = [];
  readonly #deps: ControllerDeps;
  /** The running process, with its children. */
  #processGroup: Command | undefined;
  /** After an exit, the monotonic time at which the controller is due to restart. */
  #restartAtMs: number | undefined;
  #lineCount = 0;

  constructor(deps: ControllerDeps) {
    this.#deps = deps;
  }

  get isRunning(): boolean {
    return this.#processGroup !== undefined;
  }

  /** Whether the controller is computing, or waiting for a core or the disk. */
  get isRunnable(): boolean {
    return this.#processGroup?.isRunnable === true;
  }

  /** The number of the current process's attempts to reach a network outside its sandbox. */
  get failedConnectionCount(): number {
    const pid = this.#processGroup?.pid;
    return pid === undefined ? 0 : countFailedConnections(pid);
  }

  /** The number of lines so far, including those that `log` has dropped. */
  get lineCount(): number {
    return this.#lineCount;
  }

  /** Returns what has been logged since `lineCount` had the given value. */
  logSince(lineCount: number): string[] {
    const droppedCount = this.#lineCount - this.log.length;
    return this.log.slice(Math.max(0, lineCount - droppedCount));
  }

  async start(): Promise<void> {
    const { clock, command, env, prepare } = this.#deps;
    this.#restartAtMs = undefined;
    await prepare();
    const processGroup = new Command(command(), {
      env,
      output: { type: 'lines', onLine: this.#appendToLog, maxLineLength },
    });
    this.#processGroup = processGroup;
    void processGroup.ended.then(({ type, description }) => {
      // `kill` has ended this process, so it is neither recorded nor restarted.
      if (this.#processGroup !== processGroup) return;
      this.#processGroup = undefined;
      const backOffMs = Math.min(minBackOffMs * 2 ** this.exits.length, maxBackOffMs);
      this.#restartAtMs = clock.monotonic() + backOffMs;
      this.exits.push({
        description,
        hadStarted: type === 'exited',
        log: this.log.slice(-maxExitLines),
      });
      this.#appendToLog(`(the controller ${description})`);
    });
  }

  async restartIfDue(): Promise<void> {
    if (this.#restartAtMs === undefined) return;
    if (this.#deps.clock.monotonic() >= this.#restartAtMs) await this.start();
  }

  async kill(): Promise<void> {
    const processGroup = this.#processGroup;
    this.#processGroup = undefined;
    this.#restartAtMs = undefined;
    if (processGroup === undefined) return;
    await processGroup.kill();
    this.#appendToLog('(frontdesk killed the controller)');
  }

  readonly #appendToLog = (line: string): void => {
    this.#lineCount += 1;
    this.log.push(line);
    if (this.log.length > maxLogLines) this.log.shift();
  };
}
