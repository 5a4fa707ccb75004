// What a real kube-apiserver says to some ten thousand faulty objects, this one says, too.
import { expect, it } from '@jest/globals';
import { differences, isOfCode, otherWords } from './compare.js';
import { otherCodes } from './other-codes.js';

it('faulty objects are answered as by a real API server', async () => {
  const found = await differences();
  const byCode = found.filter(isOfCode);
  const whyOf = (name: string): string | undefined =>
    otherCodes.find(({ cases }) => cases.test(name))?.why;
  expect(byCode.filter(({ name }) => whyOf(name) === undefined)).toEqual([]);
  // What does not differ any more does not stay in the list.
  const used = new Set(byCode.map(({ name }) => whyOf(name)));
  expect(otherCodes.map(({ why }) => why).filter((why) => !used.has(why))).toEqual([]);

  const known = otherWords();
  const words = found.filter((difference) => !isOfCode(difference));
  expect(words.filter(({ name }) => !known.has(name))).toEqual([]);
  // Fewer than the list says is good news: compare.ts writes it anew.
  const now = new Set(words.map(({ name }) => name));
  expect([...known].filter((name) => !now.has(name))).toEqual([]);
}, 120_000);
