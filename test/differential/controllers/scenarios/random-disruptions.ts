// The Nodes of these cases have no kubelet, so a deleted Pod stays until a controller removes it.
import { pod } from '../../../support/servers/reconcile.ts';
import { flag, oneOf, randomCases, rarely, several } from '../random-cases.ts';
import { create, patch, remove, setStatus, waitFor } from '../steps.ts';

const reserved = { key: 'reserved', effect: 'NoSchedule' };
const outOfService = { key: 'node.kubernetes.io/out-of-service', effect: 'NoSchedule' };

const node = (name, ready, ...taints) => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name },
  spec: { taints: [reserved, ...taints] },
  status: { conditions: [{ type: 'Ready', status: ready }] },
});

const hold = (isHeld) => ({ finalizers: isHeld ? ['example.com/hold'] : [] });

const cleanupCases = await randomCases({
  name: 'Pods without a working Node are cleaned up',
  namespace: 'cleanup',
  // The real controller runs every 20 seconds, and waits 40 more for a missing Node.
  isSlow: true,
  nodes: [
    node('down', 'Unknown'),
    node('out', 'False', outOfService),
    node('back', 'True', outOfService),
  ],
  count: 40,
  fields: {
    nodeName: oneOf(undefined, 'missing', 'down', 'out', 'back'),
    phase: oneOf('Pending', 'Running', 'Running', 'Succeeded', 'Failed'),
    isHeld: flag,
    isDeleted: flag,
  },
  examples: [
    { nodeName: 'missing', phase: 'Running', isHeld: true },
    { nodeName: undefined, phase: 'Pending', isHeld: true, isDeleted: true },
  ],
  stepsOf: ({ nodeName, phase, isHeld, isDeleted }, id) => [
    [
      create(
        pod(
          id,
          { nodeName, schedulerName: 'none', tolerations: [{ operator: 'Exists' }] },
          hold(isHeld),
        ),
      ),
      setStatus(`Pod/${id}`, { phase }),
      isDeleted && remove(`Pod/${id}`),
      id === 'cleanup0' && waitFor(`Pod/${id}`, ({ status }) => status.phase === 'Failed'),
    ],
  ],
});

const noExecute = (key, fields = {}) => ({ key, effect: 'NoExecute', ...fields });

/** The taints that each Node has in turn. */
const taintsByNode = {
  'tainted-1': [[noExecute('a')], [noExecute('a'), noExecute('b', { value: '1' })]],
  'tainted-2': [[noExecute('a', { value: '1', timeAdded: '2020-01-01T00:00:00Z' })], []],
  'tainted-3': [[], [noExecute('b', { value: '1' }), { key: 'a', effect: 'NoSchedule' }]],
};

const taintNodes = (turn) =>
  Object.entries(taintsByNode).map(([name, taints]) =>
    patch(`Node/${name}`, { spec: { taints: [reserved, ...taints[turn]] } }),
  );

function tolerationOf({ key, value, tolerationSeconds }) {
  const operator = key === undefined || value === undefined ? 'Exists' : 'Equal';
  const effect = tolerationSeconds === undefined ? undefined : 'NoExecute';
  return { key, operator, value: key && value, effect, tolerationSeconds };
}

const taintCases = await randomCases({
  name: 'a NoExecute taint evicts the Pods that do not tolerate it',
  namespace: 'tainting',
  nodes: Object.entries(taintsByNode).map(([name, [taints]]) => node(name, 'True', ...taints)),
  count: 40,
  fields: {
    nodeName: oneOf(...Object.keys(taintsByNode)),
    tolerations: several(0, 3, {
      key: oneOf('a', 'a', 'b', undefined),
      value: oneOf(undefined, undefined, '1', '2'),
      tolerationSeconds: oneOf(undefined, undefined, 3600, 3600, 0, -1),
    }),
    isHeld: rarely,
    isDeleted: rarely,
  },
  stepsOf: ({ nodeName, tolerations, isHeld, isDeleted }, id) => [
    create(pod(id, { nodeName, tolerations: tolerations.map(tolerationOf) }, hold(isHeld))),
    isDeleted && remove(`Pod/${id}`),
    id === 'tainting0' && taintNodes(1),
  ],
});

export const scenarios = [cleanupCases, taintCases];
