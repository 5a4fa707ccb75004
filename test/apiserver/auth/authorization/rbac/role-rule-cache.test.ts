// Tests the lazy parsing of role rules and the size limit of their cache.
import {
  RoleRuleCache,
  estimateRulesSize,
} from '../../../../../apiserver/auth/authorization/rbac/role-rule-cache.ts';
import { RbacIndex } from '../../../../../apiserver/auth/authorization/rbac/rbac-index.ts';
import type { KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { emptyRule } from '../../../../../apiserver/auth/authorization/authorizer.ts';

const apiVersion = 'rbac.authorization.k8s.io/v1';

/** A stored Role that counts how often it is read. */
class StoredRole {
  reads = 0;
  sizeBytes = 100;
  readonly #verbs: readonly string[];

  constructor(...verbs: string[]) {
    this.#verbs = verbs;
  }

  read(): KubeObject {
    this.reads++;
    const rules = [{ apiGroups: [''], resources: ['pods'], verbs: [...this.#verbs] }];
    return { apiVersion, kind: 'Role', metadata: { name: 'a' }, rules };
  }
}

it('parses a role once, and again only after eviction or an update', () => {
  const [first, second, third] = [
    new StoredRole('get'),
    new StoredRole('list'),
    new StoredRole('watch'),
  ];
  const roles = new RoleRuleCache(20);
  roles.set('first', first);
  roles.set('second', second);
  for (let round = 0; round < 3; round++)
    expect(roles.get('first')).toMatchObject([{ verbs: ['get'] }]);
  expect(estimateRulesSize(roles.get('second') ?? [])).toBe(9);
  expect([first.reads, second.reads]).toEqual([1, 1]);

  roles.set('third', third);
  expect(roles.get('third')).toMatchObject([{ verbs: ['watch'] }]);
  roles.get('second');
  roles.get('first');
  expect([first.reads, second.reads, third.reads]).toEqual([2, 1, 1]);

  roles.set('third', new StoredRole('delete'));
  expect(roles.get('third')).toMatchObject([{ verbs: ['delete'] }]);
  roles.set('third', undefined);
  expect(roles.get('third')).toBeUndefined();
});

it('parses a role that exceeds the cache size, and treats an unreadable role as empty', () => {
  const roles = new RoleRuleCache(5);
  roles.set('large', new StoredRole('get', 'list', 'watch'));
  expect(roles.get('large')).toHaveLength(1);
  const read = (): never => {
    throw new Error('no object');
  };
  roles.set('broken', { sizeBytes: 100, read });
  expect(roles.get('broken')).toEqual([]);
});

it('accounts for the byte size of a role as well as its number of strings', () => {
  const roles = new RoleRuleCache(20);
  const [first, second] = [new StoredRole('get'), new StoredRole('list')];
  first.sizeBytes = second.sizeBytes = 600;
  roles.set('first', first);
  roles.set('second', second);
  for (const path of ['first', 'second', 'first']) roles.get(path);
  expect([first.reads, second.reads]).toEqual([2, 1]);
});

it('parses large roles one at a time, and once for all waiters', async () => {
  class Large extends StoredRole {
    override sizeBytes = 1_000_000;
  }
  const [first, second] = [new Large('get'), new Large('list')];
  const roles = new RoleRuleCache(10);
  roles.set('first', first);
  roles.set('second', second);
  const waiting = ['first', 'second', 'first', 'second'].map((path) => roles.prepare(path));
  for (const turn of [waiting[0], waiting[2]]) await turn;
  expect(roles.prepare('first')).toBeUndefined();
  expect([first.reads, second.reads]).toEqual([1, 0]);
  for (const turn of waiting) await turn;
  expect([first.reads, second.reads]).toEqual([1, 1]);
});

it('detects that a binding was revoked while a decision waited for its role', () => {
  const index = new RbacIndex();
  const roleRef = { kind: 'Role', name: 'a' };
  const binding = (name: string): KubeObject => ({
    apiVersion,
    kind: 'RoleBinding',
    metadata: { name: 'b' },
    roleRef,
    subjects: [{ kind: 'User', name }],
  });
  const anna = { name: 'anna', uid: '', groups: [], extra: {} };
  index.setBinding('team/b', binding('anna'));
  const [held] = index.grantsOf(anna, 'team');
  const isGranted = () => held && index.isBound(anna, 'team', held.grant.role);
  index.setBinding('team/b', binding('anna'));
  expect(isGranted()).toBe(true);
  index.setBinding('team/b', binding('otto'));
  expect(isGranted()).toBe(false);
  const otto = { ...anna, name: 'otto' };
  expect([anna, otto].map((user) => index.hasBindingFor(user))).toEqual([false, true]);
  index.setBinding('team/b', undefined);
  expect(index.hasBindingFor(otto)).toBe(false);
});

it('counts names and paths, and keeps roles that fill the cache exactly', () => {
  expect(
    estimateRulesSize([{ ...emptyRule, resourceNames: ['a', 'b'], nonResourceURLs: ['c'] }]) -
      estimateRulesSize([emptyRule]),
  ).toBe(3);
  const [roles, role] = [new RoleRuleCache(18), new StoredRole('get')];
  for (const path of 'ab') roles.set(path, role);
  for (const path of 'abab') roles.get(path);
  expect(role.reads).toBe(2);
});
