import {
  getObjects,
  getStringMap,
  getStrings,
  listOrNull,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import {
  formatBadValue,
  withSortedKeys,
} from '../../../../apiserver/apimachinery/validation/field-error.ts';

it.each([
  ['an unset list', getObjects({}, 'versions'), 'null'],
  ['a copy of an unset list', listOrNull(getStrings({}, 'cidrs')), 'null'],
  ['an unset map', getStringMap({}, 'labels'), 'null'],
  ['an empty list', getObjects({ versions: [] }, 'versions'), '[]'],
  ['labels', { zone: 'x', app: 'web' }, '{"app":"web","zone":"x"}'],
  [
    'a selector',
    { matchLabels: { b: '', a: '' }, matchExpressions: [] },
    '{"matchLabels":{"a":"","b":""},"matchExpressions":[]}',
  ],
  [
    "a custom resource's value",
    withSortedKeys([{ port: 80, host: { b: 1, a: 2 } }]),
    '[{"host":{"a":2,"b":1},"port":80}]',
  ],
])('formatBadValue prints %s as Go does', (_case, value, text) => {
  expect(formatBadValue(value)).toBe(text);
});
