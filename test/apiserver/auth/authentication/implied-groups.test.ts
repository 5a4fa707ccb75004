// Tests the groups that a user name implies.
import {
  withAuthenticatedGroup,
  parseServiceAccountUsername,
  withImpliedGroups,
  groupsOrDefault,
} from '../../../../apiserver/auth/authentication/implied-groups.ts';

it('parses a user name as a ServiceAccount only if the ServiceAccount name is valid', () => {
  const of = (name: string) => parseServiceAccountUsername(`system:serviceaccount:team:${name}`);
  expect(of('robot')).toEqual({ namespace: 'team', name: 'robot' });
  for (const name of ['*', '..', 'a b', 'a/token']) expect(of(name)).toBeUndefined();
});

it('adds system:authenticated unless the user is anonymous or in system:unauthenticated', () => {
  expect(withAuthenticatedGroup('ada', ['dev'])).toEqual(['dev', 'system:authenticated']);
  expect(withAuthenticatedGroup('system:anonymous', [])).toEqual([]);
  expect(withAuthenticatedGroup('ada', ['system:unauthenticated'])).toEqual([
    'system:unauthenticated',
  ]);
});

it('deduplicates repeated groups', () => {
  const target = { name: 'ada', uid: '', groups: Array<string>(900).fill('dev'), extra: {} };
  expect(withImpliedGroups(target).groups).toEqual(['dev', 'system:authenticated']);
});

it.each([
  [
    'system:serviceaccount:team:robot',
    [],
    ['system:serviceaccounts', 'system:serviceaccounts:team', 'system:authenticated'],
  ],
  ['system:serviceaccount:team:robot', ['dev'], ['dev', 'system:authenticated']],
  ['x:system:serviceaccount:team:robot', [], ['system:authenticated']],
  ['system:anonymous', [], ['system:unauthenticated']],
  ['ada', ['system:unauthenticated'], ['system:unauthenticated']],
])('gives the impersonated user %s in %j the groups %j', (name, groups, expected) => {
  expect(withImpliedGroups({ name, groups }).groups).toEqual(expected);
});

it('a name with more parts is no ServiceAccount, and has no default groups', () => {
  expect(groupsOrDefault('system:serviceaccount:team:robot:more')).toEqual([]);
});
