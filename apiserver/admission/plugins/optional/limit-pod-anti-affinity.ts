// The LimitPodHardAntiAffinityTopology plugin. Required Pod anti-affinity may use only the hostname
// topology key, so that a Pod cannot exclude others from a whole zone.
import { children, text } from '../../../kinds/validation/field-accessors.js';
import type { AdmissionPlugin } from '../../chain.js';
import { objectOf } from '../../new-object.js';
import { refusal } from '../../refusal.js';

const allowed = 'kubernetes.io/hostname';
const terms = ['podAntiAffinity', 'requiredDuringSchedulingIgnoredDuringExecution'];

export const limitPodAntiAffinity = (): AdmissionPlugin => ({
  name: 'LimitPodHardAntiAffinityTopology',
  validate: (request) => {
    const pod = objectOf(request, '', 'pods', ['CREATE', 'UPDATE']);
    for (const term of children(pod, 'spec', 'affinity', ...terms)) {
      const key = text(term, 'topologyKey');
      if (key === allowed) continue;
      const why = `affinity.PodAntiAffinity.RequiredDuringScheduling has TopologyKey ${key} but only key ${allowed} is allowed`;
      throw refusal(request, why);
    }
  },
});
