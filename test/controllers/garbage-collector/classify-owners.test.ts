// Tests how the garbage collector classifies the owners of an object.
import { classifyOwners } from '../../../controllers/garbage-collector/classify-owners.ts';
import { absent, present, unknown } from '../../../controllers/framework/lookup.ts';

const inForeground = {
  deletionTimestamp: '2026-01-01T00:00:00Z',
  finalizers: ['foregroundDeletion'],
};
const existingOwners = new Map([
  ['stays', present({ metadata: { uid: 'stays' } })],
  ['goes', present({ metadata: { uid: 'goes', ...inForeground } })],
  ['recreated', present({ metadata: { uid: 'another' } })],
  ['foreign', unknown('its kind is not served')],
  ['none', absent],
]);

it.each([
  [['stays'], [], [], true],
  [['stays', 'none', 'goes', 'recreated'], ['none', 'recreated'], ['goes'], true],
  [['none', 'recreated'], ['none', 'recreated'], [], false],
  [['goes', 'none'], ['none'], ['goes'], false],
  [['foreign', 'none'], ['none'], [], true],
])(
  'among the owners %j, classifies %j as absent and %j as waiting',
  async (names, absentUids, waitingUids, hasLiveOwner) => {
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
    expect(classified).toEqual({ absentUids, waitingUids, hasLiveOwner });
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
  expect(classified.absentUids).toEqual([]);
});

it('keeps an unknown owner whose predecessor of the same name was absent', async () => {
  const references = ['old', 'new'].map((uid) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    name: 'a',
    uid,
  }));
  const classified = await classifyOwners(references, async () => unknown('no key'), ['old']);
  expect(classified).toEqual({ absentUids: ['old'], waitingUids: [], hasLiveOwner: true });
});

it('does not count an owner as waiting if another reference with its UID is unknown', async () => {
  const references = ['goes', 'foreign'].map((name) => ({ name, uid: 'goes' }));
  const classified = await classifyOwners(references, async ({ name }) => existingOwners.get(name));
  expect(classified).toEqual({ absentUids: [], waitingUids: [], hasLiveOwner: true });
});

it('keeps an owner that was absent and has been restored', async () => {
  const classified = await classifyOwners(
    [{ uid: 'stays' }],
    async () => existingOwners.get('stays'),
    ['stays'],
  );
  expect(classified.hasLiveOwner).toBe(true);
});

it.each([{ apiVersion: 'serving.knative.dev/v1' }, { kind: 'Secret' }, { name: 'b' }])(
  'keeps a live owner that differs from an absent one only in %j',
  async (difference) => {
    const gone = { apiVersion: 'v1', kind: 'Service', name: 'a', uid: 'none' };
    const references = [gone, { ...gone, ...difference, uid: 'stays' }];
    const classified = await classifyOwners(references, ({ uid }) =>
      Promise.resolve(existingOwners.get(uid)),
    );
    expect(classified).toEqual({ absentUids: ['none'], waitingUids: [], hasLiveOwner: true });
  },
);

it.each([
  [{ finalizers: ['foregroundDeletion'] }, 'live'],
  [{ finalizers: ['orphan'] }, 'live'],
  [{ ...inForeground, finalizers: undefined }, 'live'],
  [{ ...inForeground, finalizers: ['orphan'] }, 'live'],
  [{ ...inForeground, finalizers: ['example.com/stays'] }, 'live'],
  [{ ...inForeground, finalizers: ['example.com/stays', 'foregroundDeletion'] }, 'waiting'],
])('classifies an owner with %j as %s', async (metadata, state) => {
  const owner = present({ metadata: { uid: 'a', ...metadata } });
  expect(await classifyOwners([{ uid: 'a' }], async () => owner)).toEqual({
    hasLiveOwner: state === 'live',
    absentUids: [],
    waitingUids: state === 'waiting' ? ['a'] : [],
  });
});
