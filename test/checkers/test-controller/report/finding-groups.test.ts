import { expect, it } from '@jest/globals';
import { groupByBug } from '../../../../checkers/test-controller/report/finding-groups.js';

const secret = { object: 'Secret default/a' };
const key = { ...secret, field: 'data.key' };
const status = { object: 'App default/a', field: 'status.phase' };
const first = { type: 'no-recovery', fault: 'server-error', write: 'create', subjects: [secret] };

it.each([
  ['more damage', { fault: 'crash', write: 'other', subjects: [secret, status] }, 1],
  ['other damage at the same write', { fault: 'crash', subjects: [status] }, 1],
  ['the same failure at another write to the object', { write: 'update', subjects: [key] }, 1],
  ['another field under another fault', { fault: 'restart', write: undefined, subjects: [key] }, 2],
  ['another object at another write', { write: 'update', subjects: [status] }, 2],
  ['a loop', { type: 'never-at-rest' }, 2],
])('groupByBug places a finding with %s', (_, second, group) => {
  expect(groupByBug([first, { ...first, ...second }])).toEqual([1, group]);
});
