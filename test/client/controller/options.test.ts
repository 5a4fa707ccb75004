import {
  checkControllerDefinition,
  checkEventOptions,
  checkRunControllerOptions,
  checkRunControllersOptions,
  generationChanged,
} from '../../../client/controller/options.ts';
import { defineController, kinds } from '../../../client/index.ts';

const map = () => [];
const valid = { for: kinds.Pod, reconcile: () => undefined };

it.each([
  ['for', ['Pod', [], { kind: 'Pod' }, { apiVersion: 'v1' }], '{ apiVersion, kind }'],
  ['owns', [[kinds.Pod, null]], 'an array of { apiVersion, kind }'],
  [
    'watches',
    [{}, [{ map }], [{ ...kinds.Pod, map }, kinds.Pod]],
    'an array of { apiVersion, kind, map }',
  ],
  ['indexes', [[map], { a: map, b: 1 }], 'an object of functions'],
  ['concurrency', [1.5, -1, '1'], 'a positive integer'],
  ['backoff', [1, []], '{ initialDelayMs, maxDelayMs }'],
  ['leaderElection', ['lease', {}], '{ name }'],
  ['healthPort', [0, 1.5, 65_536], 'a port from 1 to 65535'],
])('runController rejects an invalid %s', (name, values, expected) => {
  for (const value of values)
    expect(() => checkRunControllerOptions({ ...valid, [name]: value })).toThrow(
      `for ${name}: expected ${expected}`,
    );
});

it.each([
  [{ for: { ...kinds.Pod, selector: 'a' } }, 'unknown option: selector'],
  [{ owns: [{ ...kinds.Pod, map }] }, 'unknown option: map'],
  [{ watches: [{ ...kinds.Pod, map, filter: true }] }, 'for filter: expected a function'],
  [{ backoff: { initialDelayMs: 0 } }, 'expected a positive number'],
  [{ backoff: { maxDelayMs: Infinity } }, 'expected a positive number'],
])('defineController rejects the nested option in %j', (options, message) => {
  expect(() => defineController({ ...valid, ...options })).toThrow(message);
});

it('the limits of each range are valid options', () => {
  const backoff = { initialDelayMs: 5, maxDelayMs: 5 };
  expect(() => checkControllerDefinition({ ...valid, backoff, concurrency: 1 })).not.toThrow();
  expect(() => checkRunControllerOptions({ ...valid, healthPort: 65_535 })).not.toThrow();
});

it('runControllers rejects a list in which one controller is not an object', () => {
  expect(() => checkRunControllersOptions({ controllers: [valid, map] })).toThrow(
    'expected an array of { for, reconcile }',
  );
});

it('recordEvent needs a reason, a message and one of two types', () => {
  for (const event of [null, 'Started', { reason: 'A' }, { message: 'a' }])
    expect(() => checkEventOptions(event)).toThrow('expected recordEvent(object, {');
  const check = (type) => () => checkEventOptions({ reason: 'A', message: 'a', type });
  expect(check('Error')).toThrow("expected 'Normal' or 'Warning'");
  expect(check('Normal')).not.toThrow();
  expect(check('Warning')).not.toThrow();
});

it.each([
  [{ generation: 1 }, { generation: 1 }, false],
  [{ generation: 1 }, { generation: 2 }, true],
  [{ generation: 1 }, { generation: 1, deletionTimestamp: '2026-01-01T00:00:00Z' }, true],
  [{}, {}, true],
])('generationChanged from %j to %j is %s', (before, metadata, expected) => {
  expect(generationChanged({ previous: { metadata: before }, object: { metadata } })).toBe(
    expected,
  );
});
