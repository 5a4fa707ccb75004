// Tests how the garbage collector classifies the owners of an object.
import { expect, it } from '@jest/globals';
import {
  judgeOwners,
  type Owner,
} from '../../../apiserver/controllers/garbage-collector/classify-owners.js';

const there = new Map<string, Owner | 'unknown'>([
  ['stays', { uid: 'stays', isGoing: false }],
  ['goes', { uid: 'goes', isGoing: true }],
  ['anew', { uid: 'another', isGoing: false }],
  ['foreign', 'unknown'],
]);

it.each([
  [['stays'], [], false],
  [['stays', 'none', 'goes', 'anew'], ['none', 'goes', 'anew'], true],
  [['none', 'anew'], ['none', 'anew'], false],
  [['goes', 'none'], ['goes', 'none'], true],
  [['foreign', 'none'], ['none'], false],
])(
  'among the owners %j, classifies %j as absent or being deleted',
  async (names, useless, isAwaited) => {
    const read: string[] = [];
    const references = [...names, ...names].map((name) => ({
      ...{ apiVersion: 'v1', kind: 'Secret' },
      ...{ name, uid: name },
    }));
    const judged = await judgeOwners(references, ({ name }) => {
      read.push(name);
      return Promise.resolve(there.get(name));
    });
    expect(judged.useless.map(({ name }) => name)).toEqual([...useless, ...useless]);
    expect(judged.isAwaited).toBe(isAwaited);
    expect(read).toEqual(names);
  },
);

it('keeps a reference whose UID matches a live owner, even if its name differs', async () => {
  const references = ['stays', 'none'].map((name) => ({
    ...{ apiVersion: 'v1', kind: 'Secret' },
    ...{ name, uid: 'stays' },
  }));
  const judged = await judgeOwners(references, ({ name }) => Promise.resolve(there.get(name)));
  expect(judged.useless).toEqual([]);
});
