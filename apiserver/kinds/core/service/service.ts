// Creates the Service strategy for the configured cluster IP and node port ranges.
import type { Kind } from '../../kind.ts';
import {
  createValidator,
  createUpdateValidator,
  createStatusValidator,
} from '../../validation/validators.ts';
import { allocateService, serviceAllocations, type ServiceRanges } from './allocation.ts';
import { serviceColumns } from './columns.ts';
import { checkServiceStatus, loadBalancerWarnings } from './load-balancer.ts';
import { prepareServiceCreate, prepareServiceUpdate } from './prepare.ts';
import { AddressRange, PortRange } from './allocator-ranges.ts';
import { checkServiceUpdate, service } from './validation.ts';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import { isSet, getString, getStrings } from '../../../apimachinery/field-accessors.ts';
import { isExternalName, isHeadless, getServiceSpec } from './type-predicates.ts';
import {
  defaultObject,
  defaults,
  itemDefaults,
  omitEmpty,
  defaultIf,
  whenEmpty,
} from '../../validation/defaults.ts';
import * as svc from './type-predicates.ts';
import { type Release, defaultRelease } from '../../../releases/release.ts';
import { ipWarnings, cidrWarnings } from '../../validation/address-warnings.ts';
import { sameValue, untouched } from '../../validation/ratcheting.ts';

// Defaults for Services. Values that depend on the old object are set in prepare.ts.

const affinitySeconds = 10_800;

const affinityDefaults = defaultObject({
  clientIP: defaultObject({ timeoutSeconds: affinitySeconds }),
});

const serviceDefaults = defaults({
  spec: defaultObject({
    sessionAffinity: whenEmpty('None'),
    sessionAffinityConfig: (config, { sessionAffinity }) => {
      if (sessionAffinity === 'None') return undefined;
      return sessionAffinity === 'ClientIP' ? affinityDefaults(config) : config;
    },
    type: whenEmpty('ClusterIP'),
    ports: itemDefaults({
      protocol: whenEmpty('TCP'),
      targetPort: whenEmpty(({ port }) => port ?? 0),
      nodePort: omitEmpty,
    }),
    externalTrafficPolicy: defaultIf(svc.isExternallyAccessible, whenEmpty('Cluster')),
    internalTrafficPolicy: (policy, spec) => {
      if (svc.needsClusterIp(spec)) return policy ?? 'Cluster';
      // An ExternalName Service has no policy, but validation must still see an invalid one.
      return policy === 'Cluster' || policy === 'Local' ? undefined : policy;
    },
    allocateLoadBalancerNodePorts: defaultIf(svc.isLoadBalancer, true),
  }),
  status: defaults({
    loadBalancer: defaults({
      ingress: itemDefaults({
        ipMode: defaultIf((ingress) => getString(ingress, 'ip') !== '', 'VIP'),
      }),
    }),
  }),
});

// Warns about deprecated Service fields, and about fields that are ignored for the Service's type
// or because it is headless.

const legacyHintsAnnotation = 'service.kubernetes.io/topology-aware-hints';

const addressWarnings = ipWarnings('spec.clusterIPs', 'spec.externalIPs', 'spec.loadBalancerIP');
const rangeWarnings = cidrWarnings('spec.loadBalancerSourceRanges');

function serviceWarnings(
  service: KubeObject,
  _old: KubeObject | undefined,
  release: Release = defaultRelease,
): string[] {
  const spec = getServiceSpec(service);
  const warnings = [
    ...addressWarnings(service, release),
    ...rangeWarnings(service, release),
    ...ignoredFields(spec, release),
  ];
  if (getString(spec, 'trafficDistribution') === 'PreferClose' && release.hasRule(35))
    warnings.push('spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"');
  if (isSet(service, 'metadata', 'annotations', legacyHintsAnnotation))
    warnings.unshift(
      `annotation ${legacyHintsAnnotation} is deprecated, please use service.kubernetes.io/topology-mode instead`,
    );
  return warnings;
}

function ignoredFields(spec: JsonObject, release: Release): string[] {
  const hasExternalIps = getStrings(spec, 'externalIPs').length > 0;
  if (isExternalName(spec))
    return hasExternalIps ? ['spec.externalIPs is ignored when spec.type is "ExternalName"'] : [];
  const warnings: string[] = [];
  if (hasExternalIps && !isHeadless(spec) && release.hasRule(36))
    warnings.push(
      'spec.externalIPs is deprecated and may no longer be implemented in some clusters',
    );
  if (isHeadless(spec) && release.hasRule(34)) {
    if (getString(spec, 'loadBalancerIP') !== '')
      warnings.push('spec.loadBalancerIP is ignored for headless services');
    if (hasExternalIps) warnings.push('spec.externalIPs is ignored for headless services');
    if (getString(spec, 'sessionAffinity') === 'ClientIP')
      warnings.push('spec.SessionAffinity is ignored for headless services');
  }
  if (getString(spec, 'externalName') !== '')
    warnings.push('spec.externalName is ignored when spec.type is not "ExternalName"');
  return warnings;
}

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
    validateStatusUpdate: createStatusValidator(checkServiceStatus),
    allowCreateOnUpdate: true,
    warnings: serviceWarnings,
    statusWarnings: loadBalancerWarnings,
    checksNameOn: ['create'],
    ratchets: [
      sameValue(/^spec\.(externalIPs|clusterIPs|LoadBalancerSourceRanges)\[\d+\]$/),
      untouched(
        /^(metadata\.annotations\[service\.beta\.kubernetes\.io\/load-balancer-source-ranges\])$/,
      ),
      sameValue(/^status\.loadBalancer\.ingress\[\d+\]\.ip$/),
    ],
  };
}
