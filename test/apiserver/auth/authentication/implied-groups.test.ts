// What a name says of the groups that come with it.
import { expect, it } from '@jest/globals';
import {
  authenticated,
  serviceAccountOf,
  withImpliedGroups,
} from '../../../../apiserver/auth/authentication/implied-groups.js';

it('only a name that an account can have is one: to be any other takes leave for users', () => {
  const of = (name: string) => serviceAccountOf(`system:serviceaccount:team:${name}`);
  expect(of('robot')).toEqual({ namespace: 'team', name: 'robot' });
  for (const name of ['*', '..', 'a b', 'a/token']) expect(of(name)).toBeUndefined();
});

it('who comes with credentials is authenticated, unless they name nobody', () => {
  expect(authenticated('ada', ['dev'])).toEqual(['dev', 'system:authenticated']);
  expect(authenticated('system:anonymous', [])).toEqual([]);
  expect(authenticated('ada', ['system:unauthenticated'])).toEqual(['system:unauthenticated']);
});

it('a group that is named again and again counts once', () => {
  const target = { name: 'ada', uid: '', groups: Array<string>(900).fill('dev'), extra: {} };
  expect(withImpliedGroups(target).groups).toEqual(['dev', 'system:authenticated']);
});
