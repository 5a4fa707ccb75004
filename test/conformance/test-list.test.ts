import { readFileSync } from 'node:fs';
import {
  findFailures,
  findMismatches,
  isExcused,
  isExcusedOnRealNodes,
  parseTestList,
  readTestList,
} from './test-list.ts';

it.each([
  ['flaky a', 'unknown outcome: flaky a'],
  ['passes a\nneeds-logs a', 'listed twice: a'],
])('parseTestList rejects %j', (text, message) => {
  expect(() => parseTestList(text)).toThrow(message);
});

it('findMismatches names the tests that only one side has', () => {
  const list = parseTestList('passes      a b\nneeds-logs  c\n');
  expect(findMismatches(list, ['a b', 'c'])).toEqual([]);
  expect(findMismatches(list, ['a b', 'd'])).toEqual([
    'not in tests.txt: d',
    'not in the suite: c',
  ]);
});

it('findFailures accepts only a test that has run and passed', () => {
  const results = new Map([
    ['a', { state: 'passed', message: '' }],
    ['b', { state: 'failed', message: 'wrong\nmore' }],
    ['c', { state: 'skipped', message: 'needs two nodes' }],
  ]);
  expect(findFailures(['a', 'b', 'c', 'd'], results)).toEqual([
    'failed: b\n  wrong',
    'skipped: c\n  needs two nodes',
    'no result: d\n  ',
  ]);
});

it('the documents give the counts of the list', () => {
  const outcomes = [...readTestList().values()];
  const read = (path) => readFileSync(new URL(path, import.meta.url), 'utf8').replace(/\s+/g, ' ');
  const groups = Map.groupBy(outcomes, (outcome) => outcome);
  for (const [outcome, { length }] of groups)
    expect(read('README.md')).toContain(`| \`${outcome}\` | ${length} |`);
  const runCount = outcomes.filter((outcome) => !isExcusedOnRealNodes(outcome)).length;
  expect(read('../../README.md')).toContain(`${runCount} of the ${outcomes.length} `);
  const manual = read('../../docs/internals/verification.md');
  for (const count of [runCount, groups.get('passes').length])
    expect(manual).toContain(`| ${count} | 0 | ${outcomes.length - count} |`);
  expect(manual).toContain(`${outcomes.filter(isExcused).length} need `);
});
