// The child process that runs cases for worker-pool.ts, one at a time. The process cleans up and
// exits when the pool disconnects, which also happens if the pool's process is killed.
import { describeFailure } from '../../../client/describe-failure.ts';
import { ignoreDebugSignal } from '../../../runtime/process/ignore-debug-signal.ts';
import { resolveOptions } from '../input/options.ts';
import type { Reading } from '../../repository/files/readings.ts';
import { reportOfRefusal } from '../report/build-report.ts';
import { runCase } from './run-case.ts';
import type { CaseRequest, CaseResult } from './worker-pool.ts';

ignoreDebugSignal();
// Users cannot act on the deprecation warnings of dependencies.
process.noDeprecation = true;

const stopping = new AbortController();

/** An error message names an option as the library does, and not by its flag. */
const nameOfOption = (option: string): string => option;

/**
 * Runs one case. If that throws, as for an invalid option, the report holds the error's message.
 */
async function serve({
  options,
  old: oldVersion,
  settings: caseSettings,
  startedAtMs,
}: CaseRequest): Promise<CaseResult> {
  // These are the --ignore patterns that have matched a problem of this case.
  let matchedPatterns: string[] = [];
  try {
    const settings = resolveOptions({ ...options, signal: stopping.signal }, nameOfOption);
    const readings = new Map<string, Reading>();
    const onRead = (it: Reading): void => void readings.set(`${it.type} ${it.path}`, it);
    const report = await runCase(
      { ...settings, ...caseSettings, startedAtMs, onRead },
      oldVersion,
      {
        onReport: (_report, _trial, { unusedPatterns }) => {
          const matched = settings.patterns.filter((pattern) => !unusedPatterns.includes(pattern));
          matchedPatterns = matched.map(({ text }) => text);
          return Promise.resolve();
        },
      },
    );
    return { report, matchedPatterns, readings: [...readings.values()] };
  } catch (error) {
    return { report: reportOfRefusal(describeFailure(error).line, options.path), matchedPatterns };
  }
}

function stop(): void {
  stopping.abort();
  if (process.connected) process.disconnect?.();
}

process.on('message', (request: CaseRequest) => {
  void serve(request).then((result) => {
    // Sending fails if the pool has just disconnected.
    const ignoreError = (): void => undefined;
    if (!stopping.signal.aborted) process.send?.(result, ignoreError);
  });
});
process.on('disconnect', stop);
// The terminal sends Ctrl-C to the whole process group.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT']) process.on(signal, stop);
