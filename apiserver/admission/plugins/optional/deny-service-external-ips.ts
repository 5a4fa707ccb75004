// The DenyServiceExternalIPs plugin. Rejects new externalIPs, with which a user who can write
// Services could intercept traffic (CVE-2020-8554). Existing addresses may stay.
import { texts } from '../../../kinds/validation/field-accessors.js';
import type { AdmissionPlugin } from '../../chain.js';
import { objectOf } from '../../new-object.js';
import { refusal } from '../../refusal.js';

export const denyServiceExternalIps = (): AdmissionPlugin => ({
  name: 'DenyServiceExternalIPs',
  validate: (request) => {
    const service = objectOf(request, '', 'services', ['CREATE', 'UPDATE']);
    const known = new Set(texts(request.oldObject, 'spec', 'externalIPs'));
    if (texts(service, 'spec', 'externalIPs').every((address) => known.has(address))) return;
    throw refusal(request, 'Use of external IPs is denied by admission control');
  },
});
