// Compares the responses to about ten thousand invalid objects with those recorded from
// kube-apiserver.
import { expect, it } from '@jest/globals';
import { differences, isOfCode, otherWords } from './compare.js';
import { otherCodes } from './other-codes.js';

it('responses to invalid objects match those of kube-apiserver', async () => {
  const found = await differences();
  const byCode = found.filter(isOfCode);
  const whyOf = (name: string): string | undefined =>
    otherCodes.find(({ cases }) => cases.test(name))?.why;
  expect(byCode.filter(({ name }) => whyOf(name) === undefined)).toEqual([]);
  // Entries that no longer differ must be removed from the list.
  const used = new Set(byCode.map(({ name }) => whyOf(name)));
  expect(otherCodes.map(({ why }) => why).filter((why) => !used.has(why))).toEqual([]);

  const known = otherWords();
  const words = found.filter((difference) => !isOfCode(difference));
  expect(words.filter(({ name }) => !known.has(name))).toEqual([]);
  // If a listed case no longer differs, run compare.ts to regenerate the list.
  const now = new Set(words.map(({ name }) => name));
  expect([...known].filter((name) => !now.has(name))).toEqual([]);
}, 120_000);
