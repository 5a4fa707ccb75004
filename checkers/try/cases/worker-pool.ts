// Runs cases in child processes (case-worker.ts). The cluster of a case keeps one thread busy. A
// process runs many cases, one after another, so that V8 compiles the server only once.
import { fork, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { bundlePath } from '../../../apiserver/paths.ts';
import type { CaseSettings } from '../input/options.ts';
import type { Reading } from '../../repository/files/readings.ts';
import { reportOfRefusal } from '../report/build-report.ts';
import type { TryOptions, TryReport } from '../types.ts';
import type { OldVersion } from './old-version.ts';

export interface CaseRequest {
  /** The options are sent as JSON, so they have no `signal` and no `onProgress`. */
  readonly options: TryOptions;
  /** The project's version in an earlier commit, from which the case upgrades. */
  readonly old?: OldVersion | undefined;
  readonly settings?: CaseSettings | undefined;
  /** When the run of all cases began, in Unix time. */
  readonly startedAtMs: number;
}

export interface CaseResult {
  readonly report: TryReport;
  /** The patterns of --ignore that have matched a finding or a note. */
  readonly matchedPatterns: readonly string[];
  readonly readings?: readonly Reading[];
}

class Worker {
  /** Resolves to a phrase such as `exited with code 1`. */
  readonly #ended: Promise<string>;
  readonly #child: ChildProcess;

  constructor(onErrorLine: (line: string) => void) {
    const child = fork(bundlePath('commonjs/case-worker.js'), {
      // The child must not inherit this process's Node.js flags, such as --inspect.
      execArgv: [],
      // Jest gives its tests a copy of the environment, which fork() does not use by default.
      env: process.env,
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.#child = child;
    if (child.stderr !== null) createInterface(child.stderr).on('line', onErrorLine);
    this.#ended = new Promise((resolve) => {
      child.on('error', (error) => {
        resolve(`failed: ${error.message}`);
      });
      child.once('exit', (code, signal) => {
        resolve(signal === null ? `exited with code ${code ?? 0}` : `was ended by ${signal}`);
      });
    });
  }

  get isConnected(): boolean {
    return this.#child.connected;
  }

  /** If the process ends first, for example for lack of memory, that is the error of the case. */
  run({ options, old, settings, startedAtMs }: CaseRequest): Promise<CaseResult> {
    return new Promise((resolve) => {
      this.#child.once('message', resolve);
      // The callback ignores a failure to send, because the exit of the process is reported below.
      this.#child.send({ options, old, settings, startedAtMs }, () => undefined);
      void this.#ended.then((end) => {
        const report = reportOfRefusal(`the process of this case ${end}`, options.path);
        resolve({ report, matchedPatterns: [] });
      });
    });
  }

  /** Resolves after the process has stopped its cluster, removed its files and exited. */
  async stop(): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    await this.#ended;
  }
}

export class WorkerPool {
  readonly #workers: Worker[] = [];
  readonly #idle: Worker[] = [];
  readonly #onErrorLine: (line: string) => void;

  /** `onErrorLine` receives what the processes write to stderr, such as warnings about a file. */
  constructor(onErrorLine: (line: string) => void) {
    this.#onErrorLine = onErrorLine;
  }

  /** Starts another process if none is idle. The pool has no limit, so the caller must set one. */
  async run(request: CaseRequest): Promise<CaseResult> {
    let worker = this.#idle.pop();
    if (worker?.isConnected !== true) {
      worker = new Worker(this.#onErrorLine);
      this.#workers.push(worker);
    }
    const result = await worker.run(request);
    this.#idle.push(worker);
    return result;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.stop()));
  }
}
