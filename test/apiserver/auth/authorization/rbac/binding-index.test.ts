// Tests the index from RBAC subjects to roles. A binding can have 20,000 subjects, and a subject
// can have 10,000 bindings.
import {
  BindingIndex,
  type Grant,
} from '../../../../../apiserver/auth/authorization/rbac/binding-index.ts';

const grantOf = (name: string, binding: string): readonly [Grant] => [
  { role: { kind: 'Role', name, namespace: 'a' }, binding, subjectKind: 'User' },
];

const bindingsOf = (grants: BindingIndex, subject: string): string[] =>
  [...grants.grantsFor(subject)].map(({ binding }) => binding);

it('shares one grant among the subjects of a binding', () => {
  const grants = new BindingIndex();
  const added = grantOf('reader', 'a/first');
  for (const subject of ['eve', 'bob']) grants.add(subject, added);
  const [[ofEve], [ofBob]] = [[...grants.grantsFor('eve')], [...grants.grantsFor('bob')]];
  expect(ofEve).toBe(added[0]);
  expect(ofBob).toBe(added[0]);
  grants.remove('eve', added[0].role, 'a/first');
  expect(grants.has('eve')).toBe(false);
  expect(bindingsOf(grants, 'bob')).toEqual(['a/first']);
});

it.each([2, 8, 9, 50])(
  'lists each of two roles once across %i bindings until the bindings are removed',
  (count) => {
    const grants = new BindingIndex();
    const added = Array.from({ length: count }, (_, at) => grantOf(`role${at % 2}`, `a/${at}`));
    for (const one of added) grants.add('eve', one);
    expect(bindingsOf(grants, 'eve')).toEqual(['a/0', 'a/1']);
    const last = added.pop();
    for (const [{ role, binding }] of added) grants.remove('eve', role, binding);
    expect(bindingsOf(grants, 'eve')).toEqual([`a/${count - 1}`]);
    if (last !== undefined) grants.remove('eve', last[0].role, last[0].binding);
    expect(grants.isEmpty).toBe(true);
  },
);

it.each([0, 1, 9])('ignores the removal of an unknown binding among %i', (count) => {
  const grants = new BindingIndex();
  for (let at = 0; at < count; at++) grants.add('eve', grantOf(`role${at}`, `a/${at}`));
  grants.remove('eve', { name: 'unknown' }, 'unknown');
  expect(bindingsOf(grants, 'eve')).toHaveLength(count);
});

it('visits a subject with many bindings of one role without reading each of them', () => {
  const grants = new BindingIndex();
  const read = jest.fn(() => ({ name: 'reader' }));
  for (let at = 0; at < 9; at++)
    grants.add('eve', [Object.defineProperty({ binding: `${at}` }, 'role', { get: read })]);
  read.mockClear();
  expect([bindingsOf(grants, 'eve'), read.mock.calls]).toEqual([['0'], []]);
});
