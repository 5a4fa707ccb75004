import {
  estimateUsedBytes,
  readAnonymousBytes,
  readCgroupLimitBytes,
} from '../../../runtime/memory/container-memory.ts';

const v1 = '4:memory:/docker/a\n0::/\n';
const v2 = '0::/pod/a\n';

it.each([
  ['no cgroups', '', {}, 0, Infinity],
  ['no limit', v2, { 'pod/a/memory.max': 'max' }, 0, Infinity],
  ['a cgroup namespace', '0::/\n', { 'memory.max': 500 }, 0, 500],
  ["a parent's limit", v2, { 'pod/a/memory.max': 'max', 'pod/memory.max': 500 }, 0, 500],
  ['swap', v2, { 'pod/a/memory.max': 500, 'pod/a/memory.swap.max': 'max' }, 1, 1524],
  ['forbidden swap', v2, { 'pod/a/memory.max': 500, 'pod/a/memory.swap.max': 0 }, 1, 500],
  ['a container of v1', v1, { 'memory/memory.limit_in_bytes': 500 }, 0, 500],
  ['only a soft limit', v1, { 'memory/memory.soft_limit_in_bytes': 500 }, 0, Infinity],
])(
  'readCgroupLimitBytes with %s returns what the kernel enforces',
  (_, groups, limits, swapKiB, expected) => {
    const files = { '/proc/self/cgroup': groups, '/proc/meminfo': `SwapTotal:   ${swapKiB} kB\n` };
    for (const [name, value] of Object.entries(limits))
      files[`/sys/fs/cgroup/${name}`] = `${value}\n`;
    expect(readCgroupLimitBytes((path) => files[path] ?? '')).toBe(expected);
  },
);

it.each([
  [400, 450, 400],
  [400, 368, 400],
  [400, 68, 250],
])('estimateUsedBytes of %d MiB, with %d allocated, is %d', (anonymous, allocated, used) => {
  expect(estimateUsedBytes(anonymous * 2 ** 20, allocated * 2 ** 20)).toBe(used * 2 ** 20);
});

it('readAnonymousBytes adds resident and swapped memory, but no mapped files', () => {
  const status = ['VmRSS:\t4300 kB', 'RssAnon:\t300 kB', 'RssFile:\t4000 kB', 'VmSwap:\t20 kB'];
  const files = { '/proc/self/status': status.join('\n') };
  expect(readAnonymousBytes((path) => files[path])).toBe(320 * 1024);
});
