import { execFileSync } from 'node:child_process';
import { totalmem } from 'node:os';

const moduleUrl = new URL('../../../runtime/memory/heap-limit.ts', import.meta.url);
const program = `console.log((await import('${moduleUrl.href}')).readHeapLimitBytes() / 2 ** 20)`;

function limitMibWith(flags: string, NODE_OPTIONS = ''): number {
  const args = [...flags.split(' '), '--input-type=module', '--eval', program];
  return Number(execFileSync(process.execPath, args, { env: { NODE_OPTIONS } }));
}

it.each([
  ['--max-heap-size=400', '', 352],
  ['--max-heap-size=560', '', 464],
  ['--max-heap-size=4000', '', 3904],
  ['--max-heap-size=400 --max-semi-space-size=64', '', 208],
  ['--max-heap-size=400 --max-semi-space-size=40', '', 208],
  ['--max-heap-size=400', '--max-old-space-size=100', 100],
  ['--max-heap-size=400 --max-old-space-size=0', '--max-old-space-size=100', 352],
  ['--max_old_space_size=800', '--max-old-space-size=100', 800],
  ['--max-semi-space-size=64', '--max-old-space-size="100"', 100],
])('with %s and NODE_OPTIONS=%s, the old generation has %d MiB', (flags, options, limitMib) => {
  expect(limitMibWith(flags, options)).toBe(limitMib);
});

const percentFlag = '--max-old-space-size-percentage';
it.each(['=', ' '])(`${percentFlag}%s2.5 overrides --max-old-space-size`, (separator) => {
  const machineMib = Math.min(totalmem(), process.constrainedMemory() || Infinity) / 2 ** 20;
  const limitMib = limitMibWith(`${percentFlag}${separator}2.5 --max-old-space-size=9000`);
  expect(limitMib).toBeCloseTo(0.025 * machineMib, 0);
});
