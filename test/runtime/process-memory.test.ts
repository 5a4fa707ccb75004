import { expect, it } from '@jest/globals';
import { oldSpaceLimitBytes } from '../../runtime/process-memory.js';

it.each([
  ['', 950],
  ['--max-old-space-size=0', 950],
  ['--max-old-space-size=100 --max_old_space_size=800', 800],
])('the limit of the old generation with the flags "%s" is %d MiB of 1000', (flags, limitMiB) => {
  expect(oldSpaceLimitBytes(flags, 1000 * 2 ** 20)).toBe(limitMiB * 2 ** 20);
});
