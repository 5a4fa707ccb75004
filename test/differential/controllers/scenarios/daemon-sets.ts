import { setTimeout as delay } from 'node:timers/promises';
import { daemonSet, podTemplate } from '../../../support/objects/workloads.ts';
import { create, failPod, patch, remove, withPod } from '../steps.ts';

const change = (spec) => patch('DaemonSet/agent', { spec });
const withImage = (image, behavior = 'ready') => ({
  template: podTemplate('agent', { image, behavior }),
});
const onNode1 = {
  template: podTemplate('agent', { nodeSelector: { 'kubernetes.io/hostname': 'node-1' } }),
};
const surging = { updateStrategy: { rollingUpdate: { maxSurge: 3, maxUnavailable: 0 } } };
const label = (node, value) => patch(`Node/${node}`, { metadata: { labels: { agent: value } } });
const reserved = { key: 'reserved', effect: 'NoSchedule' };
const taint = (...effects) =>
  patch('Node/agents', {
    spec: { taints: [reserved, ...effects.map((effect) => ({ key: 'dedicated', effect }))] },
  });

export const scenarios = [
  {
    name: 'a DaemonSet updates, rolls back and prunes its history',
    steps: [
      create(daemonSet('agent', withImage('agent:1'))),
      change(withImage('agent:2')),
      change(withImage('agent:1')),
      change({ revisionHistoryLimit: 1, ...withImage('agent:3') }),
    ],
  },
  {
    name: 'a DaemonSet keeps its old Pods during a surge',
    steps: [
      create(daemonSet('agent', surging)),
      // The status counts the oldest Pod of each Node. Within one second, the random name decides.
      () => delay(1000),
      change(withImage('agent:2', 'never-ready')),
      change(withImage('agent:3')),
    ],
  },
  {
    name: 'an OnDelete DaemonSet updates only deleted and failed Pods',
    steps: [
      create(daemonSet('agent', { ...onNode1, updateStrategy: { type: 'OnDelete' } })),
      change(withImage('agent:2')),
      withPod('app=agent', remove),
      withPod('app=agent', failPod),
    ],
  },
  {
    name: 'a DaemonSet follows the labels of Nodes',
    steps: [
      create(
        daemonSet('agent', {
          template: podTemplate('agent', { nodeSelector: { agent: 'on' }, hostNetwork: true }),
        }),
      ),
      label('node-3', 'on'),
      label('node-3', null),
    ],
  },
  {
    name: 'a DaemonSet follows the taints of Nodes',
    nodes: [
      {
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { name: 'agents', labels: { 'frontdesk.test/simulated': 'true' } },
        spec: { taints: [reserved] },
      },
    ],
    // The taint eviction controller may delete the Pod first.
    racingReasons: ['SuccessfulDelete'],
    steps: [
      create(
        daemonSet('agent', {
          template: podTemplate('agent', {
            nodeSelector: { 'frontdesk.test/simulated': 'true' },
            tolerations: [reserved],
          }),
        }),
      ),
      taint('NoExecute'),
      taint('NoSchedule'),
      taint(),
    ],
  },
];
