// The expected versions are from "Resource versions" in the page "Kubernetes API Concepts".
import { configMap } from '../../../support/objects/objects.ts';
import { openRest } from '../open-rest.ts';

const [fresh, any] = [{ type: 'fresh' }, { type: 'any' }];
const [exact, atLeast] = [
  { type: 'exact', revision: 2 },
  { type: 'at-least', revision: 2 },
];

it.each([
  ['', fresh, fresh],
  ['resourceVersion=0', any, any],
  ['resourceVersion=2', atLeast, atLeast],
  ['resourceVersion=2&limit=1', exact, atLeast],
  ['resourceVersion=2&resourceVersionMatch=Exact', exact, atLeast],
  ['resourceVersion=2&resourceVersionMatch=NotOlderThan&limit=1', atLeast, atLeast],
  ['resourceVersion=0&continue=x', fresh, any],
])('with %j, a list reads %j and a get %j', async (query, listed, got) => {
  const rest = await openRest();
  const [list, emptyList, get] = ['list', 'emptyList', 'get'].map((name) =>
    jest.spyOn(rest.storage('pods'), name),
  );
  for (const line of [
    'list pods?',
    'list pods?fieldSelector=metadata.namespace=b&',
    'get pods/a?',
    'deletecollection pods?',
  ])
    await rest.outcome(line + query);
  expect(list.mock.calls.map(([{ version }]) => version)).toEqual([listed, fresh]);
  expect([emptyList.mock.calls[0][0], get.mock.calls[0][2]]).toEqual([
    listed === exact ? fresh : listed,
    got,
  ]);
});

it('a continued list cannot have a resourceVersion', async () => {
  const rest = await openRest();
  for (const name of ['a', 'b']) await rest.send('create configmaps', configMap(name));
  const { continueToken } = await rest.send('list configmaps?limit=1');
  expect(await rest.outcome(`list configmaps?resourceVersion=2&continue=${continueToken}`)).toBe(
    '400 specifying resource version is not allowed when using continue',
  );
});

it('a list warns of an object that cannot be read', async () => {
  const rest = await openRest();
  const list = jest.spyOn(rest.storage('pods'), 'list');
  await rest.send('list pods');
  list.mock.calls[0][0].onUnreadable(new Error('why'));
  expect(rest.warnings).toEqual(['the list is incomplete: why']);
});
