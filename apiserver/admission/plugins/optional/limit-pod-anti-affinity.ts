// The LimitPodHardAntiAffinityTopology plugin. Required Pod anti-affinity may use only the hostname
// topology key, so that a Pod cannot exclude others from a whole zone.
import { getObjects, getString } from '../../../apimachinery/field-accessors.ts';
import type { AdmissionPlugin } from '../../chain.ts';
import { matchObject, admissionForbidden } from '../../plugin-helpers.ts';

const allowedKey = 'kubernetes.io/hostname';
const termsPath = ['podAntiAffinity', 'requiredDuringSchedulingIgnoredDuringExecution'];

export const limitPodAntiAffinity = (): AdmissionPlugin => ({
  name: 'LimitPodHardAntiAffinityTopology',
  validate: (request) => {
    const pod = matchObject(request, '', 'pods', ['CREATE', 'UPDATE']);
    for (const term of getObjects(pod, 'spec', 'affinity', ...termsPath)) {
      const key = getString(term, 'topologyKey');
      if (key === allowedKey) continue;
      const message = `affinity.PodAntiAffinity.RequiredDuringScheduling has TopologyKey ${key} but only key ${allowedKey} is allowed`;
      throw admissionForbidden(request, message);
    }
  },
});
