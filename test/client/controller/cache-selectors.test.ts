import {
  createMatcher,
  hasSameSelectors,
  isNarrower,
} from '../../../client/controller/cache-selectors.ts';
import { kinds } from '../../../client/index.ts';

// The fields are from "Field Selectors" in the Kubernetes documentation.
it.each([
  ['Event', 'source', { source: { component: 'kubelet' } }, 'kubelet', ''],
  ['Node', 'spec.unschedulable', { spec: { unschedulable: true } }, 'true', 'false'],
  ['Pod', 'spec.hostNetwork', { spec: { hostNetwork: true } }, 'true', 'false'],
  ['Pod', 'spec.nodeName', { spec: { nodeName: 'a' } }, 'a', ''],
  ['ReplicationController', 'status.replicas', { status: { replicas: 2 } }, '2', '0'],
  ['ReplicaSet', 'status.replicas', { status: { replicas: 2 } }, '2', '0'],
  ['Job', 'status.successful', { status: { succeeded: 2 } }, '2', '0'],
])('createMatcher selects a %s by %s, also if it is unset', (kind, field, fields, value, zero) => {
  const objects = [{ metadata: {}, ...fields }, { metadata: {} }];
  const select = (fieldSelector) => objects.map(createMatcher({ ...kinds[kind], fieldSelector }));
  expect(select(`${field}=${value}`)).toEqual([true, false]);
  expect(select(`${field}=${zero}`)).toEqual([false, true]);
  expect(select(`${field}=${value},${field}!=${value}`)).toEqual([false, false]);
});

it.each([
  ['labelSelector', 'a=1', ' ', true],
  ['labelSelector', 'a=1,b=2', 'a=1', true],
  ['labelSelector', 'a=1', 'a=1,b=2', false],
  ['labelSelector', 'a=1', '!b', false],
  ['labelSelector', 'a in (1,2)', 'a in (1,2,3)', true],
  ['labelSelector', 'a in (1,2)', 'a=1', false],
  ['labelSelector', 'a!=1', 'a!=1', true],
  ['labelSelector', 'a!=1', 'a!=2', false],
  ['labelSelector', 'a!=1', 'a=1', false],
  ['fieldSelector', 'type=a', 'type!=b', true],
  ['fieldSelector', 'type=a', 'type=b', false],
  ['fieldSelector', undefined, 'type=b', false],
])('isNarrower of the %s %j and %j is %s', (option, read, watched, expected) => {
  expect(isNarrower({ [option]: read }, { [option]: watched })).toBe(expected);
});

it.each(['labelSelector', 'fieldSelector'])(
  'hasSameSelectors takes an empty %s for none',
  (option) => {
    const values = [undefined, '', 'a=1', 'a=2'];
    for (const a of values)
      for (const b of values)
        expect(hasSameSelectors({ [option]: a }, { [option]: b })).toBe(a === b || (!a && !b));
  },
);
