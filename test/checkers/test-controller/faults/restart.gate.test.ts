import { restart } from '../../../../checkers/test-controller/faults/catalog/restart.ts';
import { rate } from '../../../../checkers/test-controller/verdict/assumptions.ts';
import { expectationOf, object, snapshotOf } from '../snapshots.ts';

const times = ['2026-06-01T11:59:00Z', '2026-06-01T11:59:30Z'];

it.each([
  ['metadata.annotations.sync', times, 'warning'],
  ['metadata.annotations.sync', ['a', 'b'], 'error'],
  ['spec.template.metadata.annotations.sync', times, 'error'],
])('after a restart, a change of %s between %j is rated as %s', (field, values, severity) => {
  const expectation = expectationOf(() => []);
  const [before, state] = values.map((sync) => {
    const metadata = { name: 'demo', annotations: { sync } };
    return expectation.normalize(
      snapshotOf([object('Widget', metadata, { spec: { template: { metadata } } })]),
    );
  });
  const write = { type: 'write', object: 'Widget default/demo', field };
  expect(rate(write, restart, { expectation, before, state })).toMatchObject({ severity });
});
