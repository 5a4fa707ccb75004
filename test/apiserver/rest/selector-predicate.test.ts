import { Release } from '../../../apiserver/releases/release.ts';
import { selectionOf } from '../../../apiserver/rest/selector-predicate.ts';
import { fieldAttribute, labelAttribute } from '../../../apiserver/storage/cache/attribute.ts';
import { range } from '../patch/sizes.ts';

const select = ({ scope = 'Namespaced', namespace, labels = '', fields = '', minor = 36 }) =>
  selectionOf(
    { scope, selectableFields: { x: () => '' } },
    namespace,
    { labelSelector: labels, fieldSelector: fields },
    new Release({ minor }),
  );
const label = (key, ...values) => ({ attribute: { id: labelAttribute(key).id }, values });
const field = (path, value) => ({ attribute: { id: fieldAttribute(path).id }, values: [value] });

it.each([
  [{ scope: 'Cluster', namespace: 'n' }, {}],
  [{ scope: 'Cluster', fields: 'metadata.name=a' }, { name: 'a' }],
  [{ fields: 'metadata.name=a,metadata.namespace=n' }, { name: 'a', namespace: 'n' }],
  [
    { namespace: 'n', fields: 'metadata.name=a' },
    { name: 'a', namespace: 'n' },
  ],
])('%j is a lookup of %j without a predicate', (request, key) => {
  expect(select(request)).toEqual({ ...key, isEmpty: false });
});

it.each([
  [{ fields: 'metadata.name=a' }, [field('metadata.name', 'a')]],
  [{ scope: 'Cluster', fields: 'metadata.namespace=n' }, [field('metadata.namespace', 'n')]],
  [{ namespace: 'n', fields: 'metadata.name=a,x=1,x!=2' }, [field('x', '1')]],
  [{ labels: 'a=1,b in (1,2,2),c!=1,d' }, [label('a', '1'), label('b', '1', '2')]],
  [{ labels: 'a=1,b=1,c=1,d=1,e=1' }, [...'abcd'].map((key) => label(key, '1'))],
  [
    { labels: `a in (${range(16)}),b in (${range(17)})` },
    [{ attribute: { id: labelAttribute('a').id } }],
  ],
])('%j can use the indexes %j', (request, equalities) => {
  expect(select(request)).toMatchObject({ equalities, namespace: request.namespace });
});

it('a label selector reads no fields, and a field selector no labels', () => {
  const only = (name, value) =>
    new Proxy({}, { get: (_, key) => (key === name ? value : expect(key).toBe(name)) });
  expect(select({ labels: 'x=1' }).selects(only('labels', { x: '1' }))).toBe(true);
  expect(select({ fields: 'x=1' }).selects(only('field', () => '1'))).toBe(true);
});

it('two commas before a closing parenthesis are accepted from 1.35 on', () => {
  expect(select({ labels: 'a in (b,,)', minor: 35 }).isEmpty).toBe(false);
  expect(() => select({ labels: 'a in (b,,)', minor: 34 })).toThrow('expected');
});
