// Tests the lazy parsing of role rules and the size limit of their cache.
import { expect, it } from '@jest/globals';
import { ReadRoles, wordsOf } from '../../../apiserver/auth/authorization/rbac/role-rule-cache.js';
import { RoleBook } from '../../../apiserver/auth/authorization/rbac/rbac-index.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { SteppedClock } from '../../support/stepped-clock.js';

const clock = new SteppedClock(0);
const apiVersion = 'rbac.authorization.k8s.io/v1';

/** A stored Role that counts how often it is read. */
class Stored {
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
  const [first, second, third] = [new Stored('get'), new Stored('list'), new Stored('watch')];
  const roles = new ReadRoles(clock, 20);
  roles.set('first', first);
  roles.set('second', second);
  for (let round = 0; round < 3; round++)
    expect(roles.get('first')).toMatchObject([{ verbs: ['get'] }]);
  expect(wordsOf(roles.get('second') ?? [])).toBe(9);
  expect([first.reads, second.reads]).toEqual([1, 1]);

  roles.set('third', third);
  expect(roles.get('third')).toMatchObject([{ verbs: ['watch'] }]);
  roles.get('second');
  roles.get('first');
  expect([first.reads, second.reads, third.reads]).toEqual([2, 1, 1]);

  roles.set('third', new Stored('delete'));
  expect(roles.get('third')).toMatchObject([{ verbs: ['delete'] }]);
  roles.set('third', undefined);
  expect(roles.get('third')).toBeUndefined();
});

it('parses a role that exceeds the cache size, and treats an unreadable role as empty', () => {
  const roles = new ReadRoles(clock, 5);
  roles.set('large', new Stored('get', 'list', 'watch'));
  expect(roles.get('large')).toHaveLength(1);
  const read = (): never => {
    throw new Error('no object');
  };
  roles.set('broken', { sizeBytes: 100, read });
  expect(roles.get('broken')).toEqual([]);
});

it('accounts for the byte size of a role as well as its number of strings', () => {
  const roles = new ReadRoles(clock, 20);
  const [first, second] = [new Stored('get'), new Stored('list')];
  first.sizeBytes = second.sizeBytes = 600;
  roles.set('first', first);
  roles.set('second', second);
  for (const path of ['first', 'second', 'first']) roles.get(path);
  expect([first.reads, second.reads]).toEqual([2, 1]);
});

it('parses large roles one at a time, with a pause, and once for all waiters', async () => {
  class Large extends Stored {
    override sizeBytes = 1_000_000;
    override read(): KubeObject {
      clock.advance(100);
      return super.read();
    }
  }
  const [first, second] = [new Large('get'), new Large('list')];
  const roles = new ReadRoles(clock, 10);
  roles.set('first', first);
  roles.set('second', second);
  const waiting = ['first', 'second', 'first', 'second'].map((path) => roles.turnFor(path));
  for (const turn of [waiting[0], waiting[2]]) await turn;
  expect(roles.turnFor('first')).toBeUndefined();
  clock.advance(399);
  for (let turns = 0; turns < 20; turns++) await new Promise(setImmediate);
  expect([first.reads, second.reads]).toEqual([1, 0]);
  clock.advance(1);
  for (const turn of waiting) await turn;
  expect([first.reads, second.reads]).toEqual([1, 1]);
});

it('detects that a binding was revoked while a decision waited for its role', () => {
  const book = new RoleBook(clock);
  const roleRef = { kind: 'Role', name: 'a' };
  const binding = (name: string): KubeObject => ({
    ...{ apiVersion, kind: 'RoleBinding', metadata: { name: 'b' }, roleRef },
    subjects: [{ kind: 'User', name }],
  });
  const anna = { name: 'anna', uid: '', groups: [], extra: {} };
  book.setBinding('team/b', binding('anna'));
  const [held] = book.grantsOf(anna, 'team');
  const isGiven = () => held && book.gives(anna, 'team', held.grant.role);
  book.setBinding('team/b', binding('anna'));
  expect(isGiven()).toBe(true);
  book.setBinding('team/b', binding('otto'));
  expect(isGiven()).toBe(false);
  const otto = { ...anna, name: 'otto' };
  expect([anna, otto].map((user) => book.names(user))).toEqual([false, true]);
  book.setBinding('team/b', undefined);
  expect(book.names(otto)).toBe(false);
});
