// The TaintNodesByCondition plugin. Taints new Nodes as not-ready, so that nothing is scheduled on
// them until a controller has observed that they are ready.
import { children, ensure, text } from '../../kinds/validation/field-accessors.js';
import type { AdmissionPlugin } from '../chain.js';
import { objectOf } from '../new-object.js';

const taint = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' };

export const taintNodesByCondition: AdmissionPlugin = {
  name: 'TaintNodesByCondition',
  mutate: (request) => {
    const node = objectOf(request, '', 'nodes');
    if (node === undefined) return;
    const taints = children(node, 'spec', 'taints');
    const hasIt = taints.some(
      (other) => text(other, 'key') === taint.key && text(other, 'effect') === taint.effect,
    );
    if (!hasIt) ensure(node, 'spec')['taints'] = [...taints, { ...taint }];
  },
};
