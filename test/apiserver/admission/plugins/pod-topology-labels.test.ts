// The cases follow KEP-4742.
import { podTopologyLabels } from '../../../../apiserver/admission/plugins/pod-topology-labels.ts';
import { Release } from '../../../../apiserver/releases/release.ts';
import { admit, lookupsOf, runAdmission } from './admit.ts';

const topology = { 'topology.kubernetes.io/zone': 'a', 'topology.kubernetes.io/region': 'b' };
const { getEntry } = lookupsOf({
  'nodes/a': { metadata: { labels: { ...topology, other: 'c' } } },
});
const spec = { nodeName: 'a' };

it.each([
  [
    'CREATE pods',
    { spec, metadata: { labels: { app: 'a', 'topology.kubernetes.io/zone': 'forged' } } },
    { app: 'a', ...topology },
  ],
  ['CREATE pods', { spec: { nodeName: 'gone' } }, undefined],
  ['CREATE pods/binding', { target: { kind: 'Node', name: 'a' } }, topology],
])('%s with %j gets the labels %j', async (line, fields, labels) => {
  const { object } = await runAdmission(podTopologyLabels(getEntry), line, {
    object: structuredClone(fields),
  });
  expect(object.metadata.labels).toEqual(labels);
});

it.each([
  ['UPDATE pods', { spec }, 36],
  ['CREATE pods', {}, 36],
  ['CREATE pods/binding', { target: { name: 'a' } }, 36],
  ['CREATE pods', { spec }, 34],
])('%s with %j reads no Node in 1.%i', async (line, object, minor) => {
  const lookup = jest.fn();
  await admit(podTopologyLabels(lookup, new Release({ minor })), line, { object });
  expect(lookup).not.toHaveBeenCalled();
});
