// The built-in kinds that controllers look up by name. To use another kind, add it to the table.
import assert from 'node:assert/strict';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { ControllerApi, Lister } from './controller-api.ts';

/** The API group of each kind. All are read in version v1. */
const groups = {
  APIService: 'apiregistration.k8s.io',
  CertificateSigningRequest: 'certificates.k8s.io',
  ClusterRole: 'rbac.authorization.k8s.io',
  ClusterRoleBinding: 'rbac.authorization.k8s.io',
  ClusterTrustBundle: 'certificates.k8s.io',
  ConfigMap: '',
  CustomResourceDefinition: 'apiextensions.k8s.io',
  Event: '',
  FlowSchema: 'flowcontrol.apiserver.k8s.io',
  IPAddress: 'networking.k8s.io',
  Namespace: '',
  Node: '',
  PersistentVolume: '',
  PersistentVolumeClaim: '',
  Pod: '',
  PodCertificateRequest: 'certificates.k8s.io',
  PriorityLevelConfiguration: 'flowcontrol.apiserver.k8s.io',
  ResourceQuota: '',
  Secret: '',
  Service: '',
  ServiceAccount: '',
  ServiceCIDR: 'networking.k8s.io',
  ValidatingAdmissionPolicy: 'admissionregistration.k8s.io',
  VolumeAttributesClass: 'storage.k8s.io',
} as const;

export type ListedKind = keyof typeof groups;

export function resourceFor(
  { resources }: Pick<ControllerApi, 'resources'>,
  kind: ListedKind,
): Resource {
  const resource = resources.findKind(groups[kind], 'v1', kind);
  assert(resource !== undefined, `${kind} is not served`);
  return resource;
}

export const listerFor = (api: ControllerApi, kind: ListedKind): Lister =>
  api.lister(resourceFor(api, kind));
