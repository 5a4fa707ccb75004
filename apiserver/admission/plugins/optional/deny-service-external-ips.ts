// The DenyServiceExternalIPs plugin. Rejects new externalIPs, with which a user who can write
// Services could intercept traffic (CVE-2020-8554). Existing addresses may stay.
import { getStrings } from '../../../apimachinery/field-accessors.ts';
import type { AdmissionPlugin } from '../../chain.ts';
import { matchObject, admissionForbidden } from '../../plugin-helpers.ts';

export const denyServiceExternalIps = (): AdmissionPlugin => ({
  name: 'DenyServiceExternalIPs',
  validate: (request) => {
    const service = matchObject(request, '', 'services', ['CREATE', 'UPDATE']);
    const existing = new Set(getStrings(request.oldObject, 'spec', 'externalIPs'));
    if (getStrings(service, 'spec', 'externalIPs').every((address) => existing.has(address)))
      return;
    throw admissionForbidden(request, 'Use of external IPs is denied by admission control');
  },
});
