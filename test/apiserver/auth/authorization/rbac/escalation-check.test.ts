import { expect, it } from '@jest/globals';
import { missingRules } from '../../../../../apiserver/auth/authorization/rbac/escalation-check.js';
import { readRules } from '../../../../../apiserver/auth/authorization/rbac/policy-rule.js';
import { userOf } from '../../attributes.js';

function listMissing(held, requested) {
  const steps = missingRules(
    userOf('anna'),
    readRules({ rules: held }),
    readRules({ rules: requested }),
  );
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}

const resourceRule = { verbs: ['a'], apiGroups: ['a'], resources: ['a'], resourceNames: ['a'] };
const pathRule = { verbs: ['a'], nonResourceURLs: ['a'] };

it.each([
  ...Object.keys(resourceRule).map((field) => [field, resourceRule]),
  ['nonResourceURLs', pathRule],
])('missingRules finds one more entry in %s, in the same rule or another', (field, rule) => {
  const withValues = (...values) => ({ ...rule, [field]: values });
  const expected = [expect.stringMatching(new RegExp(`${field}:\\["b"\\]`, 'i'))];
  expect(listMissing([rule], [withValues('a', 'b')])).toEqual(expected);
  expect(listMissing([rule], [rule, withValues('a', 'b')])).toEqual(expected);
  expect(listMissing([withValues('a', 'c')], [withValues('a', 'c'), withValues('a', 'b')])).toEqual(
    expected,
  );
  expect(listMissing([rule, withValues('b')], [withValues('a', 'b')])).toEqual([]);
});

it('missingRules does not take a rule for resources as one for paths, and sorts its lines', () => {
  const everything = { verbs: ['*'], apiGroups: ['*'], resources: ['*'] };
  expect(listMissing([everything], [{ verbs: ['put', 'get'], nonResourceURLs: ['/a'] }])).toEqual([
    '{NonResourceURLs:["/a"], Verbs:["get"]}',
    '{NonResourceURLs:["/a"], Verbs:["put"]}',
  ]);
});
