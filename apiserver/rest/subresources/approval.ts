// certificatesigningrequests/approval: only the conditions change here.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import {
  populateConditionTimestamps,
  validateApproval,
} from '../../kinds/certificates/certificate-signing-request.js';
import type { UpdateRules } from '../update-pipeline.js';
import { resetAllExcept } from './status.js';

export const approvalRules: UpdateRules = {
  isolate: (next, old) => {
    resetAllExcept(next, old, ['status']);
    // Safe because the object was checked against its schema.
    const status = next['status'] as JsonObject | undefined;
    // Safe because the object was checked against its schema.
    const before = old['status'] as JsonObject | undefined;
    const conditions = status?.['conditions'];
    next['status'] = { ...before };
    if (conditions === undefined) Reflect.deleteProperty(next['status'], 'conditions');
    else next['status']['conditions'] = conditions;
  },
  prepare: ({ now }, next, old) => {
    populateConditionTimestamps(next, old, now);
  },
  validate: (_write, next, old) => validateApproval(next, old),
  isMain: false,
  ownership: 'record',
};
