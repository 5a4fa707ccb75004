// Compares the responses to about ten thousand invalid objects with those recorded from
// kube-apiserver.
import { expect, it } from '@jest/globals';
import { findDifferences, hasDifferentCode, readKnownMessageDifferences } from './compare.js';
import { knownCodeDifferences } from './known-code-differences.js';

it('responses to invalid objects match those of kube-apiserver', async () => {
  const found = await findDifferences();
  const byCode = found.filter(hasDifferentCode);
  const findReason = (name: string): string | undefined =>
    knownCodeDifferences.find(({ cases }) => cases.test(name))?.why;
  expect(byCode.filter(({ name }) => findReason(name) === undefined)).toEqual([]);
  // Entries that no longer differ must be removed from the list.
  const used = new Set(byCode.map(({ name }) => findReason(name)));
  expect(knownCodeDifferences.map(({ why }) => why).filter((why) => !used.has(why))).toEqual([]);

  const known = readKnownMessageDifferences();
  const byMessage = found.filter((difference) => !hasDifferentCode(difference));
  expect(byMessage.filter(({ name }) => !known.has(name))).toEqual([]);
  // If a listed case no longer differs, run compare.ts to regenerate the list.
  const now = new Set(byMessage.map(({ name }) => name));
  expect([...known].filter((name) => !now.has(name))).toEqual([]);
}, 120_000);
