// `frontdesk test-controller` starts its own clusters, so this case does not use the case's server.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { scenarioFromSamples } from '../../../checkers/test-controller/input/read-scenario.ts';
import { readSample } from '../../../checkers/test-controller/input/samples.ts';
import { Run } from '../../../checkers/test-controller/run/run.ts';
import { loadSources } from '../../../cluster/server/initial-objects/manifests.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { exampleOperatorArguments } from '../../checkers/test-controller/example-operator.ts';
import { root, sweepReport } from '../../checkers/test-controller/sweep.ts';
import { median, type Case } from '../case.ts';

/** Times what a run does besides waiting for the controller: set-up, steps, snapshots and shutdown. */
async function measureOverheadMs(directory: string, count: number): Promise<number> {
  const example = join(root, 'docs/examples/operator');
  const settings = {
    command: ['true'],
    setup: await loadSources([join(example, 'config')]),
    scenario: scenarioFromSamples([await readSample(join(example, 'samples/small.yaml'))]),
    namespace: 'default',
    serviceAccount: { namespace: 'default', name: 'website-operator' },
    simulatedNodes: 3,
    podBehaviorFile: undefined,
    quietMs: 0,
    timeoutMs: 60_000,
    clock: systemClock,
    directory,
    signal: new AbortController().signal,
  };
  const times: number[] = [];
  while (times.length < count) {
    const startMs = performance.now();
    await Run.with(settings, async (run) => {
      for (const step of settings.scenario.steps) {
        await run.perform(step);
        await run.snapshot();
      }
    });
    times.push(performance.now() - startMs);
  }
  return median(times);
}

export const testController: Case = {
  name: 'test-controller',
  isOptional: true,
  targets: ['frontdesk'],
  needsCurrentBuild: true,
  defaultRounds: 1,
  prepare: (_server, scale) =>
    Promise.resolve(async () => {
      const directory = mkdtempSync(join(tmpdir(), 'frontdesk-bench-'));
      try {
        const overheadMs = await measureOverheadMs(directory, scale(20));
        const report = await sweepReport(await exampleOperatorArguments(directory));
        if (report.result !== 'passed') throw new Error(JSON.stringify(report));
        return [
          { label: 'test-controller: overhead of a run', value: overheadMs, unit: 'ms' },
          {
            label: 'test-controller: example operator',
            value: report.durationMs / 1000,
            unit: 's',
          },
        ];
      } finally {
        rmSync(directory, { recursive: true });
      }
    }),
};
