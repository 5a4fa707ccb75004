import { spawnSync } from 'node:child_process';
import { expect, it } from '@jest/globals';

const tunerUrl = new URL('../../runtime/collector-tuner.js', import.meta.url);

// The flags change every few milliseconds, so they also change in the middle of collections. V8
// reports a flag that it does not know on stderr.
const program = `
  import { constants, PerformanceObserver } from 'node:perf_hooks';
  import { setImmediate } from 'node:timers/promises';
  import v8 from 'node:v8';
  import { CollectorTuner } from '${tunerUrl.href}';

  let collections = 0;
  new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries())
      if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) collections++;
  }).observe({ entryTypes: ['gc'] });

  const deps = { setFlagsFromString: v8.setFlagsFromString, lowerV8ThreadPriority() {} };
  const tuner = new CollectorTuner(deps, '', process.versions.v8);
  const batches = [];
  for (let index = 0; collections < 12; index++) {
    tuner.update(index % 8 < 6 ? 2 ** 30 : 0);
    batches[index % 100] = Array.from({ length: 5000 }, (_, at) => ({ name: 'pod-' + at }));
    await setImmediate();
  }
  console.log('finished');
`;

it('this version of Node.js accepts its flags, and survives collections while they change', () => {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['--max-semi-space-size=2', '--input-type=module', '--eval', program],
    { encoding: 'utf8' },
  );
  expect({ status, stdout, stderr }).toEqual({ status: 0, stdout: 'finished\n', stderr: '' });
});
