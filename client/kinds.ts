// The typed kinds of `frontdesk/client`.
import { assertKindRef } from '../apiserver/object-client/target.ts';
import { aString, checkOptionTypes } from '../runtime/options/option-validation.ts';
import type {
  AdmissionregistrationV1,
  ApiextensionsV1,
  ApiregistrationV1,
  AppsV1,
  AuthenticationV1,
  AuthorizationV1,
  AutoscalingV1,
  AutoscalingV2,
  BatchV1,
  CertificatesV1,
  CoordinationV1,
  CoreV1,
  DiscoveryV1,
  FlowcontrolV1,
  NetworkingV1,
  NodeV1,
  PolicyV1,
  RbacV1,
  ResourceV1,
  SchedulingV1,
  StorageV1,
  StoragemigrationV1,
} from '../schemas/built-in-types.js';
import type { Kind } from './typed-client.ts';

/**
 * Returns a kind whose objects have the type `T`. `T` need not declare apiVersion, kind or metadata.
 * Nothing checks it against the CRD.
 *
 * @example
 *   const Website = defineKind<{ spec: { html: string } }>({ apiVersion: 'example.com/v1', kind: 'Website' });
 *   const { spec } = await client.get({ ...Website, name: 'blog' });
 */
export function defineKind<T>(ref: {
  readonly apiVersion: string;
  readonly kind: string;
}): Kind<T> {
  assertKindRef(ref);
  checkOptionTypes(ref, { apiVersion: aString, kind: aString });
  // Safe because the other properties of a Kind exist only for the compiler.
  return { apiVersion: ref.apiVersion, kind: ref.kind } as Kind<T>;
}

const builtIn = <T>(apiVersion: string, kind: string): Kind<T> => defineKind({ apiVersion, kind });

/**
 * The built-in kinds, each in its latest stable version. `Event` is that of the core group.
 *
 * @example
 *   const { items } = await client.list(kinds.Pod);
 */
export const kinds = {
  APIService: builtIn<ApiregistrationV1.APIService>('apiregistration.k8s.io/v1', 'APIService'),
  Binding: builtIn<CoreV1.Binding>('v1', 'Binding'),
  CSIDriver: builtIn<StorageV1.CSIDriver>('storage.k8s.io/v1', 'CSIDriver'),
  CSINode: builtIn<StorageV1.CSINode>('storage.k8s.io/v1', 'CSINode'),
  CSIStorageCapacity: builtIn<StorageV1.CSIStorageCapacity>(
    'storage.k8s.io/v1',
    'CSIStorageCapacity',
  ),
  CertificateSigningRequest: builtIn<CertificatesV1.CertificateSigningRequest>(
    'certificates.k8s.io/v1',
    'CertificateSigningRequest',
  ),
  ClusterRole: builtIn<RbacV1.ClusterRole>('rbac.authorization.k8s.io/v1', 'ClusterRole'),
  ClusterRoleBinding: builtIn<RbacV1.ClusterRoleBinding>(
    'rbac.authorization.k8s.io/v1',
    'ClusterRoleBinding',
  ),
  ClusterTrustBundle: builtIn<CertificatesV1.ClusterTrustBundle>(
    'certificates.k8s.io/v1',
    'ClusterTrustBundle',
  ),
  ComponentStatus: builtIn<CoreV1.ComponentStatus>('v1', 'ComponentStatus'),
  ConfigMap: builtIn<CoreV1.ConfigMap>('v1', 'ConfigMap'),
  ControllerRevision: builtIn<AppsV1.ControllerRevision>('apps/v1', 'ControllerRevision'),
  CronJob: builtIn<BatchV1.CronJob>('batch/v1', 'CronJob'),
  CustomResourceDefinition: builtIn<ApiextensionsV1.CustomResourceDefinition>(
    'apiextensions.k8s.io/v1',
    'CustomResourceDefinition',
  ),
  DaemonSet: builtIn<AppsV1.DaemonSet>('apps/v1', 'DaemonSet'),
  Deployment: builtIn<AppsV1.Deployment>('apps/v1', 'Deployment'),
  DeviceClass: builtIn<ResourceV1.DeviceClass>('resource.k8s.io/v1', 'DeviceClass'),
  DeviceTaintRule: builtIn<ResourceV1.DeviceTaintRule>('resource.k8s.io/v1', 'DeviceTaintRule'),
  EndpointSlice: builtIn<DiscoveryV1.EndpointSlice>('discovery.k8s.io/v1', 'EndpointSlice'),
  Endpoints: builtIn<CoreV1.Endpoints>('v1', 'Endpoints'),
  Event: builtIn<CoreV1.Event>('v1', 'Event'),
  Eviction: builtIn<PolicyV1.Eviction>('policy/v1', 'Eviction'),
  FlowSchema: builtIn<FlowcontrolV1.FlowSchema>('flowcontrol.apiserver.k8s.io/v1', 'FlowSchema'),
  HorizontalPodAutoscaler: builtIn<AutoscalingV2.HorizontalPodAutoscaler>(
    'autoscaling/v2',
    'HorizontalPodAutoscaler',
  ),
  IPAddress: builtIn<NetworkingV1.IPAddress>('networking.k8s.io/v1', 'IPAddress'),
  Ingress: builtIn<NetworkingV1.Ingress>('networking.k8s.io/v1', 'Ingress'),
  IngressClass: builtIn<NetworkingV1.IngressClass>('networking.k8s.io/v1', 'IngressClass'),
  Job: builtIn<BatchV1.Job>('batch/v1', 'Job'),
  Lease: builtIn<CoordinationV1.Lease>('coordination.k8s.io/v1', 'Lease'),
  LimitRange: builtIn<CoreV1.LimitRange>('v1', 'LimitRange'),
  LocalSubjectAccessReview: builtIn<AuthorizationV1.LocalSubjectAccessReview>(
    'authorization.k8s.io/v1',
    'LocalSubjectAccessReview',
  ),
  MutatingAdmissionPolicy: builtIn<AdmissionregistrationV1.MutatingAdmissionPolicy>(
    'admissionregistration.k8s.io/v1',
    'MutatingAdmissionPolicy',
  ),
  MutatingAdmissionPolicyBinding: builtIn<AdmissionregistrationV1.MutatingAdmissionPolicyBinding>(
    'admissionregistration.k8s.io/v1',
    'MutatingAdmissionPolicyBinding',
  ),
  MutatingWebhookConfiguration: builtIn<AdmissionregistrationV1.MutatingWebhookConfiguration>(
    'admissionregistration.k8s.io/v1',
    'MutatingWebhookConfiguration',
  ),
  Namespace: builtIn<CoreV1.Namespace>('v1', 'Namespace'),
  NetworkPolicy: builtIn<NetworkingV1.NetworkPolicy>('networking.k8s.io/v1', 'NetworkPolicy'),
  Node: builtIn<CoreV1.Node>('v1', 'Node'),
  PersistentVolume: builtIn<CoreV1.PersistentVolume>('v1', 'PersistentVolume'),
  PersistentVolumeClaim: builtIn<CoreV1.PersistentVolumeClaim>('v1', 'PersistentVolumeClaim'),
  Pod: builtIn<CoreV1.Pod>('v1', 'Pod'),
  PodCertificateRequest: builtIn<CertificatesV1.PodCertificateRequest>(
    'certificates.k8s.io/v1',
    'PodCertificateRequest',
  ),
  PodDisruptionBudget: builtIn<PolicyV1.PodDisruptionBudget>('policy/v1', 'PodDisruptionBudget'),
  PodTemplate: builtIn<CoreV1.PodTemplate>('v1', 'PodTemplate'),
  PriorityClass: builtIn<SchedulingV1.PriorityClass>('scheduling.k8s.io/v1', 'PriorityClass'),
  PriorityLevelConfiguration: builtIn<FlowcontrolV1.PriorityLevelConfiguration>(
    'flowcontrol.apiserver.k8s.io/v1',
    'PriorityLevelConfiguration',
  ),
  ReplicaSet: builtIn<AppsV1.ReplicaSet>('apps/v1', 'ReplicaSet'),
  ReplicationController: builtIn<CoreV1.ReplicationController>('v1', 'ReplicationController'),
  ResourceClaim: builtIn<ResourceV1.ResourceClaim>('resource.k8s.io/v1', 'ResourceClaim'),
  ResourceClaimTemplate: builtIn<ResourceV1.ResourceClaimTemplate>(
    'resource.k8s.io/v1',
    'ResourceClaimTemplate',
  ),
  ResourceQuota: builtIn<CoreV1.ResourceQuota>('v1', 'ResourceQuota'),
  ResourceSlice: builtIn<ResourceV1.ResourceSlice>('resource.k8s.io/v1', 'ResourceSlice'),
  Role: builtIn<RbacV1.Role>('rbac.authorization.k8s.io/v1', 'Role'),
  RoleBinding: builtIn<RbacV1.RoleBinding>('rbac.authorization.k8s.io/v1', 'RoleBinding'),
  RuntimeClass: builtIn<NodeV1.RuntimeClass>('node.k8s.io/v1', 'RuntimeClass'),
  Scale: builtIn<AutoscalingV1.Scale>('autoscaling/v1', 'Scale'),
  Secret: builtIn<CoreV1.Secret>('v1', 'Secret'),
  SelfSubjectAccessReview: builtIn<AuthorizationV1.SelfSubjectAccessReview>(
    'authorization.k8s.io/v1',
    'SelfSubjectAccessReview',
  ),
  SelfSubjectReview: builtIn<AuthenticationV1.SelfSubjectReview>(
    'authentication.k8s.io/v1',
    'SelfSubjectReview',
  ),
  SelfSubjectRulesReview: builtIn<AuthorizationV1.SelfSubjectRulesReview>(
    'authorization.k8s.io/v1',
    'SelfSubjectRulesReview',
  ),
  Service: builtIn<CoreV1.Service>('v1', 'Service'),
  ServiceAccount: builtIn<CoreV1.ServiceAccount>('v1', 'ServiceAccount'),
  ServiceCIDR: builtIn<NetworkingV1.ServiceCIDR>('networking.k8s.io/v1', 'ServiceCIDR'),
  StatefulSet: builtIn<AppsV1.StatefulSet>('apps/v1', 'StatefulSet'),
  StorageClass: builtIn<StorageV1.StorageClass>('storage.k8s.io/v1', 'StorageClass'),
  StorageVersionMigration: builtIn<StoragemigrationV1.StorageVersionMigration>(
    'storagemigration.k8s.io/v1',
    'StorageVersionMigration',
  ),
  SubjectAccessReview: builtIn<AuthorizationV1.SubjectAccessReview>(
    'authorization.k8s.io/v1',
    'SubjectAccessReview',
  ),
  TokenRequest: builtIn<AuthenticationV1.TokenRequest>('authentication.k8s.io/v1', 'TokenRequest'),
  TokenReview: builtIn<AuthenticationV1.TokenReview>('authentication.k8s.io/v1', 'TokenReview'),
  ValidatingAdmissionPolicy: builtIn<AdmissionregistrationV1.ValidatingAdmissionPolicy>(
    'admissionregistration.k8s.io/v1',
    'ValidatingAdmissionPolicy',
  ),
  ValidatingAdmissionPolicyBinding:
    builtIn<AdmissionregistrationV1.ValidatingAdmissionPolicyBinding>(
      'admissionregistration.k8s.io/v1',
      'ValidatingAdmissionPolicyBinding',
    ),
  ValidatingWebhookConfiguration: builtIn<AdmissionregistrationV1.ValidatingWebhookConfiguration>(
    'admissionregistration.k8s.io/v1',
    'ValidatingWebhookConfiguration',
  ),
  VolumeAttachment: builtIn<StorageV1.VolumeAttachment>('storage.k8s.io/v1', 'VolumeAttachment'),
  VolumeAttributesClass: builtIn<StorageV1.VolumeAttributesClass>(
    'storage.k8s.io/v1',
    'VolumeAttributesClass',
  ),
} as const;
