// One run of a container, from its start to its exit. It records what the simulated kubelet needs for
// the Pod's status. A restart of the container gets a new `ContainerProcess`.
import type { Clock } from '../../../runtime/time/clock.ts';
import type {
  Run as ContainerRun,
  RunEvent,
  TimedLine,
} from '../../../simulation/behaviors/container-plan.ts';
import { Command, listChildren } from '../../command.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { readNetworkCounter } from '../pod/network-counter.ts';
import type { ProgramLaunch } from './launch.ts';
import { runProbes, type ProbeKind, type ProberDeps } from './prober.ts';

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
export const pendingRun: ContainerRun = {
  startedAfterMs: Infinity,
  readyAfterMs: Infinity,
  exitAfterMs: Infinity,
  exitCode: 0,
};

const describeProbeFailure = (kind: ProbeKind, reason: string): string =>
  `${kind} probe failed: ${reason}`;

export class ContainerProcess {
  /** The state of the process. A time is 0 if it has happened, and Infinity otherwise. */
  run = pendingRun;
  readonly log: TimedLine[] = [];
  readonly logListeners = new Set<(line: TimedLine) => void>();
  /** Undefined until the process has been started. */
  launch: ProgramLaunch | undefined;
  /** Whether the process has been told to end, so that its exit is not a crash. */
  isStopping = false;
  /** It is set before the probe has failed often enough for an Event. */
  lastProbeFailure: string | undefined;
  /** The container's process before its last restart. */
  readonly previous: ContainerProcess | undefined;
  readonly #deps: ProcessDeps;
  readonly #exited = new AbortController();
  #command: Command | undefined;
  #hasAcceptedConnection = false;

  constructor(deps: ProcessDeps, previous: ContainerProcess | undefined) {
    this.#deps = deps;
    this.previous = previous;
  }

  get hasExited(): boolean {
    return this.#exited.signal.aborted;
  }

  /** Whether the process has exited by itself, with any code. */
  get hasCrashed(): boolean {
    return this.hasExited && !this.isStopping;
  }

  /** Whether a program of the Pod has accepted a TCP connection, and so has begun to listen. */
  get hasAcceptedConnection(): boolean {
    if (this.#hasAcceptedConnection || this.hasExited) return this.#hasAcceptedConnection;
    const pid = findProgramPid(this.#command?.pid);
    this.#hasAcceptedConnection =
      pid !== undefined && readNetworkCounter(pid, 'Tcp', 'PassiveOpens') > 0;
    return this.#hasAcceptedConnection;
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
      onAttemptFailure: (kind, reason) => {
        if (!this.isStopping) this.lastProbeFailure = describeProbeFailure(kind, reason);
      },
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
    const message = describeProbeFailure(kind, reason);
    const event: RunEvent = { afterMs: 0, type: 'Warning', reason: 'Unhealthy', message };
    this.#update({ readyAfterMs: Infinity, events: [event] });
    if (kind === 'Readiness' || this.hasExited) return;
    this.terminate();
    const cancelKill = this.#deps.clock.after(this.#deps.gracePeriodMs, () => void this.kill());
    this.#exited.signal.addEventListener('abort', cancelKill);
  };

  #recordExit(exit: Pick<ContainerRun, 'exitCode' | 'reason'>): void {
    this.#update({ ...exit, exitAfterMs: 0 });
    this.#exited.abort();
  }

  /** A probe that was in flight at the exit changes nothing. */
  #update(change: Partial<ContainerRun>): void {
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

const firstChildOf = (pid: number | undefined): number | undefined =>
  pid === undefined ? undefined : listChildren(pid)[0];
