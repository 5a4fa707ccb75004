import {
  formatSubject,
  RbacIndex,
} from '../../../../../apiserver/auth/authorization/rbac/rbac-index.ts';
import { userOf } from '../../attributes.ts';

const anna = userOf('anna', ['dev', 'system:authenticated']);
const robot = userOf('system:serviceaccount:shop:robot');
const binding = (name, subject = { kind: 'User', name: 'anna' }, kind = 'ClusterRole') => ({
  roleRef: { kind, name },
  subjects: [subject],
});

describe('RbacIndex', () => {
  it.each([
    [{ kind: 'User', name: 'anna' }, ['User "anna"']],
    [{ kind: 'Group', name: 'dev' }, ['Group "dev"']],
    [{ kind: 'User', name: 'dev' }, []],
    [{ kind: 'Group', name: 'anna' }, []],
    [{ kind: 'ServiceAccount', name: 'robot' }, ['ServiceAccount "robot/shop"']],
    [{ kind: 'ServiceAccount', name: 'robot', namespace: '' }, ['ServiceAccount "robot/shop"']],
    [{ kind: 'ServiceAccount', name: 'robot', namespace: 'blog' }, []],
    [{ kind: 'Robot', name: 'robot' }, []],
  ])("matches a RoleBinding's subject %j as %j, only in its namespace", (subject, matches) => {
    const index = new RbacIndex();
    index.setBinding('shop/a', binding('view', subject));
    index.setBinding('other/a', binding('view', { kind: 'Group', name: 'system:authenticated' }));
    const match = (namespace) =>
      [anna, robot].flatMap((user) => [...index.grantsOf(user, namespace)].map(formatSubject));
    expect(['shop', 'blog', ''].map(match)).toEqual([matches, [], []]);
    expect([anna, robot].filter((user) => index.hasBindingFor(user))).toHaveLength(matches.length);
  });

  it.each([2, 12])('keeps each of %i roles until its last binding is deleted', (count) => {
    const index = new RbacIndex();
    const names = Array.from({ length: count }, (_, number) => `role-${number}`);
    for (const name of names) for (const copy of 'ab') index.setBinding(name + copy, binding(name));
    const listRoles = () => [...index.grantsOf(anna, '')].map(({ grant }) => grant.role.name);
    for (const [position, name] of names.entries()) {
      index.setBinding(`${name}a`, undefined);
      expect([listRoles(), index.isBound(anna, '', { name })]).toEqual([
        names.slice(position),
        true,
      ]);
      expect(index.isBound(anna, '', { name, namespace: 'shop' })).toBe(false);
      index.setBinding(`${name}b`, binding(name, { kind: 'User', name: 'otto' }));
      expect(index.isBound(anna, '', { name })).toBe(false);
    }
    expect([listRoles(), index.hasBindingFor(anna)]).toEqual([[], false]);
  });

  it.each([
    { subjects: binding('a').subjects },
    binding('blog/admin'),
    binding(1),
    binding('a', undefined, 'Other'),
  ])('grants nothing for the invalid stored binding %j', (invalid) => {
    const index = new RbacIndex();
    index.setBinding('shop/a', invalid);
    expect([...index.grantsOf(anna, 'shop')]).toEqual([]);
  });
});

it('RbacIndex skips invalid subjects, and reports the first of two for the same user', () => {
  const index = new RbacIndex();
  const subjects = [
    null,
    { kind: 'User', name: ['anna'] },
    { kind: 'ServiceAccount', name: 'robot' },
    { kind: 'User', name: robot.name },
  ];
  index.setBinding('shop/a', { ...binding('view'), subjects });
  expect(
    [anna, robot].flatMap((user) => [...index.grantsOf(user, 'shop')].map(formatSubject)),
  ).toEqual(['ServiceAccount "robot/shop"']);
  index.setRole('view', undefined);
  expect(index.changes).toBe(2);
});
