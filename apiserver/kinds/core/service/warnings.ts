// Warns about deprecated Service fields, and about fields that are ignored for the Service's type
// or because it is headless.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { isSet, getString, getStrings } from '../../../apimachinery/field-accessors.js';
import { isExternalName, isHeadless, getServiceSpec } from './type-predicates.js';

const legacyHintsAnnotation = 'service.kubernetes.io/topology-aware-hints';

export function serviceWarnings(service: KubeObject): string[] {
  const spec = getServiceSpec(service);
  const warnings = ignoredFields(spec);
  if (getString(spec, 'trafficDistribution') === 'PreferClose')
    warnings.push('spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"');
  if (isSet(service, 'metadata', 'annotations', legacyHintsAnnotation))
    warnings.unshift(
      `annotation ${legacyHintsAnnotation} is deprecated, please use service.kubernetes.io/topology-mode instead`,
    );
  return warnings;
}

function ignoredFields(spec: JsonObject): string[] {
  const hasExternalIps = getStrings(spec, 'externalIPs').length > 0;
  if (isExternalName(spec))
    return hasExternalIps ? ['spec.externalIPs is ignored when spec.type is "ExternalName"'] : [];
  const warnings: string[] = [];
  if (hasExternalIps && !isHeadless(spec))
    warnings.push(
      'spec.externalIPs is deprecated and may no longer be implemented in some clusters',
    );
  if (isHeadless(spec)) {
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
