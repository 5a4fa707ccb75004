// Creates the Service strategy for the configured cluster IP and node port ranges.
import type { Kind } from '../../kind.js';
import { createValidator, createUpdateValidator } from '../../validation/validators.js';
import { allocateService, serviceAllocations, type ServiceRanges } from './allocation.js';
import { serviceColumns } from './columns.js';
import { serviceDefaults } from './defaults.js';
import { checkServiceStatus } from './load-balancer.js';
import { prepareServiceCreate, prepareServiceUpdate } from './prepare.js';
import { AddressRange, PortRange } from './allocator-ranges.js';
import { checkServiceUpdate, service } from './validation.js';
import { serviceWarnings } from './warnings.js';

export interface ServiceKindOptions {
  /** One or two CIDRs of different IP families. The first determines the default family. */
  readonly serviceIpRanges: readonly string[];
  readonly nodePortRange: readonly [first: number, last: number];
}

export function createServiceKind(config: ServiceKindOptions): Kind {
  const addresses = config.serviceIpRanges.map((range) => new AddressRange(range));
  const ranges: ServiceRanges = {
    addresses,
    families: addresses.map((range) => range.family),
    ports: new PortRange(...config.nodePortRange),
  };
  return {
    shortNames: ['svc'],
    categories: ['all'],
    kubernetesPath: 'services/specs',
    returnsDeletedObject: true,
    columns: serviceColumns,
    selectableFields: { 'spec.clusterIP': { whenUnset: '' }, 'spec.type': { whenUnset: '' } },
    nameFormat: 'dns-label',
    applyDefaults: serviceDefaults,
    prepareForCreate: prepareServiceCreate,
    prepareForUpdate: prepareServiceUpdate,
    allocate: (service, old, context) => allocateService(service, old, context, ranges),
    allocations: serviceAllocations,
    validate: createValidator(service),
    validateUpdate: createUpdateValidator(checkServiceUpdate),
    validateStatusUpdate: createValidator(checkServiceStatus),
    allowCreateOnUpdate: true,
    warnings: serviceWarnings,
  };
}
