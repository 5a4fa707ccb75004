// Tests how the garbage collector classifies the owners of an object.
import { expect, it } from '@jest/globals';
import {
  classifyOwners,
  type Owner,
} from '../../../controllers/garbage-collector/classify-owners.js';

const existingOwners = new Map<string, Owner | 'unknown'>([
  ['stays', { uid: 'stays', isDeletingDependents: false }],
  ['goes', { uid: 'goes', isDeletingDependents: true }],
  ['anew', { uid: 'another', isDeletingDependents: false }],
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
      apiVersion: 'v1',
      kind: 'Secret',
      name,
      uid: name,
    }));
    const classified = await classifyOwners(references, ({ name }) => {
      read.push(name);
      return Promise.resolve(existingOwners.get(name));
    });
    expect(classified.stale.map(({ name }) => name)).toEqual([...useless, ...useless]);
    expect(classified.hasWaitingOwner).toBe(isAwaited);
    expect(read).toEqual(names);
  },
);

it('keeps a reference whose UID matches a live owner, even if its name differs', async () => {
  const references = ['stays', 'none'].map((name) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    name,
    uid: 'stays',
  }));
  const classified = await classifyOwners(references, ({ name }) =>
    Promise.resolve(existingOwners.get(name)),
  );
  expect(classified.stale).toEqual([]);
});
