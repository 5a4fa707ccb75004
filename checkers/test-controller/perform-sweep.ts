// The entry point of test-controller, for the command and the library. A "sweep" is one whole test:
// the controller goes through the user's scenario a few times without a fault (the clean runs), and
// then once for each fault. This file reads the inputs, starts the sweep and owns its temporary
// directory.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { keepProcessAlive } from '../../cluster/keep-process-alive.js';
import { systemClock } from '../../runtime/clock.js';
import { chooseParallelism, readInputs, selectFaults } from './input/read-inputs.js';
import type { TestControllerReport } from './model/types.js';
import { formatReplayCommand, type Invocation } from './report/replay-command.js';
import type { KeptRun } from './run/run-pool.js';
import { Sweep, type SweepOptions } from './sweep.js';

export interface SweepHooks {
  /** Ends the sweep early. The report's `diagnosis` then says so. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((line: string) => void) | undefined;
  readonly onRunEnd?: SweepOptions['onRunEnd'];
  /** Receives the report as soon as it is complete, before `inspectFailedRun` is called. */
  readonly onReport?: (report: TestControllerReport) => Promise<void>;
  /** The cluster of the first failed run stays open until this resolves. */
  readonly inspectFailedRun?: ((failedRun: KeptRun) => Promise<void>) | undefined;
}

/**
 * @param invocation The options, and the arguments from which a finding's replay command is built.
 * @throws UsageError if an input is invalid.
 */
export async function performSweep(
  invocation: Invocation,
  hooks: SweepHooks,
): Promise<TestControllerReport> {
  const { options } = invocation;
  const { signal = new AbortController().signal, inspectFailedRun } = hooks;
  const inputs = await readInputs(options, signal);
  const sweepOptions: SweepOptions = {
    faults: selectFaults(options),
    accept: options.accept,
    failOnWarning: options.failOnWarning,
    failOnNote: options.failOnNote,
    replay: options.replay,
    budgetMs: options.timeBudgetMs,
    parallel: chooseParallelism(options, inputs),
    replayCommand: (id, usesDefaultTimeout) =>
      formatReplayCommand(invocation, id, usesDefaultTimeout),
    onRunEnd: hooks.onRunEnd,
    keepsFailedRun: inspectFailedRun !== undefined,
    onProgress: hooks.onProgress ?? (() => undefined),
  };
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-'));
  const removeDirectory = (): void => {
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  };
  process.on('exit', removeDirectory);
  const sweep = new Sweep({ ...inputs, clock: systemClock, directory, signal }, sweepOptions);
  try {
    const report = await keepProcessAlive(sweep.perform());
    await hooks.onReport?.(report);
    const failedRun = sweep.kept;
    if (failedRun !== undefined) await inspectFailedRun?.(failedRun);
    return report;
  } finally {
    await sweep.kept?.environment.close();
    removeDirectory();
    process.off('exit', removeDirectory);
  }
}
