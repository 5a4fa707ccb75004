// One run of a container, from its start to its exit. It records what the simulated kubelet needs for
// the Pod's status. A restart of the container gets a new `ContainerProcess`.
import { readFileSync } from 'node:fs';
import type { Clock } from '../../../runtime/clock.js';
import type { Run, RunEvent, TimedLine } from '../../../simulation/behaviors/container-plan.js';
import { Command, fallBackOnError } from '../../command.js';
import type { ProgramLaunch } from './launch.js';
import { runProbes, type ProbeKind, type ProberDeps } from './prober.js';

export interface ProcessDeps extends Pick<ProberDeps, 'container' | 'podIp' | 'send'> {
  readonly clock: Clock;
  /** The time of the Pod's status, which `advanceTime` moves. */
  readonly simulatedNowMs: () => number;
  readonly gracePeriodMs: number;
  /** Is called when `run` has changed. */
  readonly onChange: () => void;
}

const maxLogLines = 5000;
/** The exit code that containerd reports for a container that it could not start. */
const startErrorExitCode = 128;

/** The state of a container whose process has not been started yet. */
export const pendingRun: Run = {
  startedAfterMs: Infinity,
  readyAfterMs: Infinity,
  exitAfterMs: Infinity,
  exitCode: 0,
};

export class ContainerProcess {
  /** What the process has done so far. A time is 0 if it has happened, and Infinity otherwise. */
  run = pendingRun;
  readonly log: TimedLine[] = [];
  readonly logListeners = new Set<(line: TimedLine) => void>();
  /** Undefined until the process has been started. */
  launch: ProgramLaunch | undefined;
  /** Whether the process has been told to end, so that its exit is not a crash. */
  isStopping = false;
  readonly #deps: ProcessDeps;
  readonly #exited = new AbortController();
  #command: Command | undefined;

  constructor(deps: ProcessDeps) {
    this.#deps = deps;
  }

  get hasExited(): boolean {
    return this.#exited.signal.aborted;
  }

  get isRunnable(): boolean {
    return !this.hasExited && this.#command?.isRunnable === true;
  }

  start(launch: ProgramLaunch): void {
    this.launch = launch;
    this.#command = new Command(launch.command, {
      env: launch.env,
      output: { type: 'lines', onLine: this.#appendToLog },
    });
    void this.#command.ended.then((end) => {
      if (end.type === 'exited') this.#recordExit({ exitCode: end.exitCode });
      else this.failToStart(`the program ${end.description}`);
    });
    void runProbes({
      ...this.#deps,
      signal: this.#exited.signal,
      onSuccess: this.#onProbeSuccess,
      onFailure: this.#onProbeFailure,
    });
  }

  /** Logs why the program cannot be started yet, unless that is the last line already. */
  explainDelay(reason: string): void {
    const text = `frontdesk: the program has not started, because ${reason}`;
    if (this.log.at(-1)?.text !== text) this.#appendToLog(text);
  }

  failToStart(reason: string): void {
    this.#appendToLog(`frontdesk: ${reason}`);
    this.#recordExit({ exitCode: startErrorExitCode, reason: 'StartError' });
  }

  /** Sends SIGTERM, once. */
  terminate(): void {
    if (this.isStopping || this.hasExited) return;
    this.isStopping = true;
    const pid = findProgramPid(this.#command?.pid);
    const isSent = pid !== undefined && fallBackOnError(false, () => process.kill(pid, 'SIGTERM'));
    // The sandbox is still being set up, or the program has just exited.
    if (!isSent) void this.kill();
  }

  async kill(): Promise<void> {
    if (this.hasExited) return;
    this.isStopping = true;
    if (this.#command === undefined) this.#recordExit({ exitCode: 137 });
    else await this.#command.kill();
  }

  readonly #onProbeSuccess = (kind: ProbeKind): void => {
    if (kind === 'Startup') this.#update({ startedAfterMs: 0 });
    if (kind === 'Readiness') this.#update({ readyAfterMs: 0 });
  };

  readonly #onProbeFailure = (kind: ProbeKind, reason: string): void => {
    const message = `${kind} probe failed: ${reason}`;
    const event: RunEvent = { afterMs: 0, type: 'Warning', reason: 'Unhealthy', message };
    this.#update({ readyAfterMs: Infinity, events: [event] });
    if (kind === 'Readiness' || this.hasExited) return;
    this.terminate();
    const cancelKill = this.#deps.clock.after(this.#deps.gracePeriodMs, () => void this.kill());
    this.#exited.signal.addEventListener('abort', cancelKill);
  };

  #recordExit(exit: Pick<Run, 'exitCode' | 'reason'>): void {
    this.#update({ ...exit, exitAfterMs: 0 });
    this.#exited.abort();
  }

  /** A probe that was in flight at the exit changes nothing. */
  #update(change: Partial<Run>): void {
    if (this.hasExited) return;
    this.run = { ...this.run, ...change };
    this.#deps.onChange();
  }

  readonly #appendToLog = (text: string): void => {
    const line = { atMs: this.#deps.simulatedNowMs(), text };
    this.log.push(line);
    if (this.log.length > maxLogLines) this.log.shift();
    for (const listener of this.logListeners) listener(line);
  };
}

/**
 * bubblewrap forwards no signal, so the program must get it directly. Each of these processes is the
 * first child of the one before it: nsenter, bubblewrap, process 1 of the sandbox, the program.
 */
function findProgramPid(nsenterPid: number | undefined): number | undefined {
  return firstChildOf(firstChildOf(firstChildOf(nsenterPid)));
}

function firstChildOf(pid: number | undefined): number | undefined {
  if (pid === undefined) return undefined;
  const children = fallBackOnError('', () =>
    readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1'),
  );
  return children === '' ? undefined : parseInt(children, 10);
}
