// The child process that runs cases for worker-pool.ts, one at a time. A case is one run of
// `frontdesk try` on a project with one values file. The process cleans up and exits when the pool
// disconnects, which also happens if the pool's process is killed.
import { describeFailure } from '../../../cluster/describe-failure.js';
import { resolveOptions } from '../options.js';
import { reportOfRefusal } from '../run.js';
import { runCase } from './run-case.js';
import type { CaseRequest, CaseResult } from './worker-pool.js';

// Users cannot act on the deprecation warnings of dependencies.
process.noDeprecation = true;

const stopping = new AbortController();

async function serve({ options, old }: CaseRequest): Promise<CaseResult> {
  let matchedPatterns: string[] = [];
  try {
    const settings = resolveOptions({ ...options, signal: stopping.signal }, (option) => option);
    const report = await runCase(settings, old, {
      onReport: (_, trial) => {
        const { unusedPatterns } = trial.judge();
        const matched = settings.patterns.filter((pattern) => !unusedPatterns.includes(pattern));
        matchedPatterns = matched.map(({ text }) => text);
        return Promise.resolve();
      },
    });
    return { report, matchedPatterns };
  } catch (error) {
    return { report: reportOfRefusal(describeFailure(error).line, options.path), matchedPatterns };
  }
}

function stop(): void {
  stopping.abort();
  if (process.connected) process.disconnect();
}

process.on('message', (request: CaseRequest) => {
  void serve(request).then((result) => {
    // The callback receives the error if the pool has just disconnected.
    if (!stopping.signal.aborted) process.send?.(result, () => undefined);
  });
});
process.on('disconnect', stop);
// The terminal sends Ctrl-C to the whole process group.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT']) process.on(signal, stop);
