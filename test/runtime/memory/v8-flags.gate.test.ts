import { spawnSync } from 'node:child_process';
import { testServerFlags } from '../../../runtime/memory/v8-flags.ts';

const moduleUrl = new URL('../../../runtime/memory/v8-flags.ts', import.meta.url);

// The flags change every few milliseconds, so they also change in the middle of collections. V8
// reports a flag that it does not know on stderr.
const program = `
  import { constants, PerformanceObserver } from 'node:perf_hooks';
  import { setImmediate } from 'node:timers/promises';
  import v8 from 'node:v8';
  import { exposeCollector, tuneV8 } from '${moduleUrl.href}';

  let collections = 0;
  new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries())
      if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) collections++;
  }).observe({ entryTypes: ['gc'] });

  const flagsHash = v8.cachedDataVersionTag();
  process.on('exit', () => console.log('restored:', v8.cachedDataVersionTag() === flagsHash));
  for (const purpose of ['many buffers', 'heap near its limit', 'streaming', 'short check'])
    tuneV8(purpose);
  exposeCollector()();
  let restore;
  const batches = [];
  for (let index = 0; collections < 12; index++) {
    if (index % 8 === 0) restore = tuneV8('large heap');
    if (index % 8 === 6) restore();
    batches[index % 100] = Array.from({ length: 5000 }, (_, at) => ({ name: 'pod-' + at }));
    await setImmediate();
  }
`;

it('this version of Node.js accepts the flags, survives while they change, and has its defaults on exit', () => {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['--max-semi-space-size=2', '--input-type=module', '--eval', program],
    { encoding: 'utf8' },
  );
  expect({ status, stdout, stderr }).toEqual({ status: 0, stdout: 'restored: true\n', stderr: '' });
});

it('this version of Node.js accepts the flags of a test server', () => {
  const { status, stderr } = spawnSync(process.execPath, [...testServerFlags, '--eval', '']);
  expect([status, String(stderr)]).toEqual([0, '']);
});
