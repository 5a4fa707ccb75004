// The TaintNodesByCondition plugin. Taints new Nodes as not-ready, so that nothing is scheduled on
// them until a controller has observed that they are ready.
import { getObjects, getOrCreateObject, getString } from '../../apimachinery/field-accessors.ts';
import type { AdmissionPlugin } from '../chain.ts';
import { matchObject } from '../plugin-helpers.ts';

const taint = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' };

export const taintNodesByCondition: AdmissionPlugin = {
  name: 'TaintNodesByCondition',
  resources: ['nodes'],
  mutate: (request) => {
    const node = matchObject(request, '', 'nodes');
    if (node === undefined) return;
    const taints = getObjects(node, 'spec', 'taints');
    const hasTaint = taints.some(
      (other) =>
        getString(other, 'key') === taint.key && getString(other, 'effect') === taint.effect,
    );
    if (!hasTaint) getOrCreateObject(node, 'spec')['taints'] = [...taints, { ...taint }];
  },
};
