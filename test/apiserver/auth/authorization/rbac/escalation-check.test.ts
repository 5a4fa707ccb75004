import { missingRules } from '../../../../../apiserver/auth/authorization/rbac/escalation-check.ts';
import { readRules } from '../../../../../apiserver/auth/authorization/rbac/policy-rule.ts';
import { userOf } from '../../attributes.ts';
import {
  emptyRule,
  fullAuthority,
} from '../../../../../apiserver/auth/authorization/authorizer.ts';
import { runToCompletion } from '../../../../../runtime/scheduler/incremental.ts';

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

describe('the limits of missingRules', () => {
  const numbered = (length, width = 0) =>
    Array.from({ length }, (_, index) => `${index}`.padEnd(width, '-'));
  const tooMany = ['more than can be checked one by one'];

  it.each(Object.keys(emptyRule))('reject more than 4,096 characters in %s', (field) => {
    const isRejected = (length) =>
      listMissing([], [{ ...resourceRule, [field]: ['a', 'b'.repeat(length)] }])[0] === tooMany[0];
    expect([4096, 4097].map(isRejected)).toEqual([false, true]);
  });

  it('do not apply to a rule that one held rule covers', () => {
    const rule = { ...resourceRule, resourceNames: ['a'.repeat(5000)] };
    for (const held of [rule, { ...rule, resourceNames: [] }])
      expect(listMissing([held], [rule])).toEqual([]);
  });

  it.each([
    ['1,000 lines', { resources: numbered(1100) }, 1001],
    ['128 KiB of resources', { resources: numbered(40, 4000), verbs: ['a', 'b', 'c'] }, 33],
    ['128 KiB of verbs', { resources: numbered(40), verbs: Array(3).fill('a'.repeat(4000)) }, 33],
  ])('end the report after %s', (_, fields, lineCount) => {
    expect(listMissing([], [{ ...resourceRule, ...fields }])).toHaveLength(lineCount);
  });

  // Comparing a held rule with this one counts as 2,500 comparisons, which is half a step.
  const wide = { ...emptyRule, ...resourceRule, verbs: Array(9993).fill('a') };
  const stepsAfter = (count) =>
    missingRules(userOf('anna'), [...Array(count).fill(emptyRule), ...fullAuthority], [wide]);

  it.each([
    [0, 0],
    [1, 1],
    [2, 1],
    [9, 5],
  ])('make it yield, after %i other held rules, %i times', (count, yieldCount) => {
    expect([...stepsAfter(count)]).toHaveLength(yieldCount);
  });

  it.each([
    [7999, []],
    [8000, tooMany],
  ])('allow 20 million comparisons: %i other held rules give %j', (count, expected) => {
    expect(runToCompletion(stepsAfter(count))).toEqual(expected);
  });

  it('make it yield for requested rules that the first held rule covers', () => {
    expect([...missingRules(userOf('anna'), fullAuthority, [wide, wide])]).toHaveLength(1);
  });
});

it.each([
  ['*/scale', 'jobs/scale', 0],
  ['*/scale', 'a/b/scale', 1],
  ['*/scale', 'jobs', 1],
])('holding %s, a grant of %s lacks %i permissions', (held, requested, count) => {
  expect(
    listMissing(
      [{ ...resourceRule, resources: [held] }],
      [{ ...resourceRule, resources: [requested] }],
    ),
  ).toHaveLength(count);
});

it('a stored rule with both paths and resources grants no resource', () => {
  expect(listMissing([{ ...resourceRule, ...pathRule }], [resourceRule])).toHaveLength(1);
});
