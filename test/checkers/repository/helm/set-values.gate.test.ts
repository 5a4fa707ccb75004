import { parseValuePath, withValueAt } from '../../../../checkers/repository/helm/set-values.ts';

const env = [{ name: 'A' }];

it.each([
  ['env[0].value', { env: [{ name: 'A', value: 'x' }] }],
  ['env[2]', { env: [{ name: 'A' }, null, 'x'] }],
  ['a\\.b.c', { env, 'a.b': { c: 'x' } }],
])('withValueAt sets %s and keeps the other values', (path, expected) => {
  expect(withValueAt({ env }, parseValuePath(path), 'x')).toEqual(expected);
});
