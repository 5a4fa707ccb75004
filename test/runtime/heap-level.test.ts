import { expect, it } from '@jest/globals';
import { nextHeapLevel } from '../../runtime/heap-level.js';

it.each([
  ['normal', 0.74, 'normal'],
  ['normal', 0.76, 'full'],
  ['normal', 0.86, 'exhausted'],
  ['full', 0.71, 'full'],
  ['full', 0.69, 'normal'],
  ['exhausted', 0.84, 'full'],
  ['exhausted', 0.69, 'normal'],
])('a heap that was %s and has %d of its limit live is %s', (level, live, expected) => {
  expect(nextHeapLevel(level, live)).toBe(expected);
});
