// Tests RBAC changes that occur while a decision waits for a large role to be parsed.
import { expect, it } from '@jest/globals';
import {
  RbacAuthorizer,
  type AuthorizerInformerDeps,
} from '../../../apiserver/auth/authorization/rbac/rbac-authorizer.js';
import type { InformerEvent } from '../../../apiserver/storage/informer.js';
import { SteppedClock } from '../../support/stepped-clock.js';

const clock = new SteppedClock(0);
const anna = { name: 'anna', uid: '', groups: [], extra: {} };
const about = { group: '', version: 'v1', plural: 'secrets', subresource: '', name: 'a' };
const attributes = { user: anna, verb: 'get', resource: { ...about, namespace: 'team' }, path: '' };

const role = (verbs: readonly string[]) => ({
  rules: [{ verbs, apiGroups: [''], resources: ['secrets'] }],
});
const binding = (kind: string, name: string) => ({
  roleRef: { kind, name },
  subjects: [{ kind: 'User', name: 'anna' }],
});

type EmitChange = (plural: string, path: string, before?: object, after?: object) => void;

/** Starts an RBAC authorizer on fake watch caches. */
async function start(): Promise<{ rbac: RbacAuthorizer; tell: EmitChange }> {
  const listeners = new Map<string, (change: InformerEvent) => void>();
  const cacheOf = (plural: string) => ({
    follow: ({ changed }: { changed: (change: InformerEvent) => void }) => {
      listeners.set(plural, changed);
      return Promise.resolve({ entries: [], stop: () => undefined });
    },
  });
  const rbac = new RbacAuthorizer();
  rbac.start({
    catalog: { find: (_group: string, _version: string, plural: string) => plural },
    caches: { clock, for: cacheOf },
    signal: new AbortController().signal,
  } as unknown as AuthorizerInformerDeps); // Safe because the authorizer uses only these members.
  await rbac.filterUnprivileged([]);
  const entryOf = (object: object | undefined, sizeBytes: number) =>
    object && { sizeBytes, read: () => object };
  const tell: EmitChange = (plural, path, before, after) => {
    const sizeBytes = path.endsWith('large') ? 100_000 : 100;
    const change = { path, before: entryOf(before, sizeBytes), after: entryOf(after, sizeBytes) };
    // Safe because the authorizer reads only these fields.
    listeners.get(plural)?.(change as unknown as InformerEvent);
  };
  return { rbac, tell };
}

it('keeps allowing a request if a new binding is created before the old one is deleted', async () => {
  const { rbac, tell } = await start();
  tell('roles', 'team/large', undefined, role(['watch']));
  for (const name of ['reader', 'other']) tell('clusterroles', name, undefined, role(['get']));
  tell('rolebindings', 'team/a', undefined, binding('Role', 'large'));
  tell('rolebindings', 'team/b', undefined, binding('ClusterRole', 'reader'));
  const decision = rbac.authorize(attributes);
  expect(decision).toBeInstanceOf(Promise);
  tell('clusterrolebindings', 'all', undefined, binding('ClusterRole', 'other'));
  tell('rolebindings', 'team/b', binding('ClusterRole', 'reader'));
  expect(await decision).toMatchObject({ allowed: true });
  tell('clusterrolebindings', 'all', binding('ClusterRole', 'other'));
  expect(await rbac.authorize(attributes)).toMatchObject({ allowed: false });
});

it('does not evict a large ClusterRole when Roles fill their cache', async () => {
  const { rbac, tell } = await start();
  tell('clusterroles', 'large', undefined, role(['get']));
  tell('clusterrolebindings', 'all', undefined, binding('ClusterRole', 'large'));
  expect(await rbac.authorize(attributes)).toMatchObject({ allowed: true });
  const manyVerbs = Array.from({ length: 300_000 }, (_, at) => `${at}`);
  for (const name of ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']) {
    tell('roles', `team/${name}`, undefined, role(manyVerbs));
    await rbac.rulesOfRole({ kind: 'Role', name, namespace: 'team' });
  }
  expect(rbac.authorize(attributes)).toMatchObject({ allowed: true });
});
