// The table of all built-in kinds, keyed by `plural` for the core group and `plural.group` for the
// others. The order of the groups determines their order in discovery and their APIService
// priority.
import {
  mutatingAdmissionPolicy,
  mutatingAdmissionPolicyBinding,
  validatingAdmissionPolicy,
  validatingAdmissionPolicyBinding,
} from './admissionregistration/admission-policy.ts';
import { apiService } from './apiregistration/api-service.ts';
import { certificateSigningRequest } from './certificates/certificate-signing-request.ts';
import { clusterTrustBundle } from './certificates/cluster-trust-bundle.ts';
import { podCertificateRequest } from './certificates/pod-certificate-request.ts';
import { componentStatus } from './core/component-status.ts';
import { configMap } from './core/config-map.ts';
import { controllerRevision } from './apps/controller-revision.ts';
import { cronJob } from './batch/cron-job/cron-job.ts';
import { csiDriver } from './storage/csi-driver.ts';
import { csiNode } from './storage/csi-node.ts';
import { csiStorageCapacity } from './storage/csi-storage-capacity.ts';
import { daemonSet } from './apps/daemon-set.ts';
import { deployment } from './apps/deployment.ts';
import { deviceClass, resourceClaim, resourceClaimTemplate } from './dra/resource-claim.ts';
import { deviceTaintRule } from './dra/device-taint-rule.ts';
import { endpointSlice } from './discovery/endpoint-slice.ts';
import { endpoints } from './core/endpoints.ts';
import { event, eventsV1Event } from './core/event/event.ts';
import { flowSchema } from './flowcontrol/flow-schema.ts';
import { horizontalPodAutoscaler } from './autoscaling/horizontal-pod-autoscaler.ts';
import { ingressClass } from './networking/ingress-class.ts';
import { ingress } from './networking/ingress.ts';
import { ipAddress } from './networking/ip-address.ts';
import { job } from './batch/job/job.ts';
import type { Kind } from './kind.ts';
import { lease } from './coordination/lease.ts';
import { limitRange } from './core/limit-range.ts';
import { namespace } from './core/namespace.ts';
import { networkPolicy } from './networking/network-policy.ts';
import { node } from './core/node.ts';
import { persistentVolumeClaim } from './core/persistent-volume-claim/persistent-volume-claim.ts';
import { persistentVolume } from './core/persistent-volume.ts';
import { podDisruptionBudget } from './policy/pod-disruption-budget.ts';
import { podTemplate } from './core/pod-template.ts';
import { pod } from './core/pod/pod.ts';
import { priorityClass } from './scheduling/priority-class.ts';
import { priorityLevel } from './flowcontrol/priority-level-configuration.ts';
import { forbidPrivileged } from './core/pod/privileged.ts';
import type { Release } from '../releases/release.ts';
import { withReleaseChanges } from './release-changes.ts';
import { replicaSet } from './apps/replica-set.ts';
import { replicationController } from './core/replication-controller.ts';
import { resourceQuota } from './core/resource-quota.ts';
import { resourceSlice } from './dra/resource-slice.ts';
import { clusterRoleBinding, roleBinding } from './rbac/role-binding.ts';
import { clusterRole, role } from './rbac/role.ts';
import { runtimeClass } from './node/runtime-class.ts';
import { secret } from './core/secret.ts';
import { serviceAccount } from './core/service-account.ts';
import { serviceCidr } from './networking/service-cidr.ts';
import { createServiceKind, type ServiceKindOptions } from './core/service/service.ts';
import { statefulSet } from './apps/stateful-set.ts';
import { storageClass } from './storage/storage-class.ts';
import { storageVersionMigration } from './storagemigration/storage-version-migration.ts';
import { volumeAttachment } from './storage/volume-attachment.ts';
import { volumeAttributesClass } from './storage/volume-attributes-class.ts';
import {
  mutatingWebhookConfiguration,
  validatingWebhookConfiguration,
} from './admissionregistration/webhook-configuration/webhook-configuration.ts';

export interface BuiltInKindsOptions extends ServiceKindOptions {
  /**
   * The CRD strategy. It is injected because it lives in crd/, which depends on this directory.
   */
  readonly customResourceDefinition: Kind;
  readonly release: Release;
  /** Whether storagemigration.k8s.io/v1beta1 is served. */
  readonly storageMigration?: boolean;
  /** Whether containers may be privileged. The default is true. */
  readonly allowPrivileged?: boolean;
}

/** Reviews are never persisted. The handlers in rest/ compute their status. */
const review: Kind = { virtual: true };

const table: Readonly<Record<string, Kind | ((config: BuiltInKindsOptions) => Kind)>> = {
  'apiservices.apiregistration.k8s.io': apiService,

  bindings: { virtual: true },
  componentstatuses: componentStatus,
  configmaps: configMap,
  endpoints,
  events: event,
  limitranges: limitRange,
  namespaces: namespace,
  nodes: node,
  persistentvolumeclaims: persistentVolumeClaim,
  persistentvolumes: persistentVolume,
  pods: ({ release }) => (release.knows({ since: 33 }) ? pod : { ...pod, hasGeneration: false }),
  podtemplates: podTemplate,
  replicationcontrollers: replicationController,
  resourcequotas: resourceQuota,
  secrets: secret,
  serviceaccounts: serviceAccount,
  services: createServiceKind,

  'controllerrevisions.apps': controllerRevision,
  'daemonsets.apps': daemonSet,
  'deployments.apps': deployment,
  'replicasets.apps': replicaSet,
  'statefulsets.apps': statefulSet,

  'events.events.k8s.io': eventsV1Event,

  'selfsubjectreviews.authentication.k8s.io': review,
  'tokenreviews.authentication.k8s.io': review,

  'localsubjectaccessreviews.authorization.k8s.io': review,
  'selfsubjectaccessreviews.authorization.k8s.io': review,
  'selfsubjectrulesreviews.authorization.k8s.io': review,
  'subjectaccessreviews.authorization.k8s.io': review,

  'horizontalpodautoscalers.autoscaling': horizontalPodAutoscaler,

  'cronjobs.batch': cronJob,
  'jobs.batch': job,

  'certificatesigningrequests.certificates.k8s.io': certificateSigningRequest,
  'clustertrustbundles.certificates.k8s.io': clusterTrustBundle,
  'podcertificaterequests.certificates.k8s.io': podCertificateRequest,

  'ingressclasses.networking.k8s.io': ingressClass,
  'ingresses.networking.k8s.io': ingress,
  'ipaddresses.networking.k8s.io': ipAddress,
  'networkpolicies.networking.k8s.io': networkPolicy,
  'servicecidrs.networking.k8s.io': serviceCidr,

  'poddisruptionbudgets.policy': podDisruptionBudget,

  'clusterrolebindings.rbac.authorization.k8s.io': clusterRoleBinding,
  'clusterroles.rbac.authorization.k8s.io': clusterRole,
  'rolebindings.rbac.authorization.k8s.io': roleBinding,
  'roles.rbac.authorization.k8s.io': role,

  'csidrivers.storage.k8s.io': csiDriver,
  'csinodes.storage.k8s.io': csiNode,
  'csistoragecapacities.storage.k8s.io': csiStorageCapacity,
  'storageclasses.storage.k8s.io': storageClass,
  'volumeattachments.storage.k8s.io': volumeAttachment,
  'volumeattributesclasses.storage.k8s.io': volumeAttributesClass,

  'mutatingadmissionpolicies.admissionregistration.k8s.io': mutatingAdmissionPolicy,
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io': mutatingAdmissionPolicyBinding,
  'mutatingwebhookconfigurations.admissionregistration.k8s.io': mutatingWebhookConfiguration,
  'validatingadmissionpolicies.admissionregistration.k8s.io': validatingAdmissionPolicy,
  'validatingadmissionpolicybindings.admissionregistration.k8s.io':
    validatingAdmissionPolicyBinding,
  'validatingwebhookconfigurations.admissionregistration.k8s.io': validatingWebhookConfiguration,

  'customresourcedefinitions.apiextensions.k8s.io': (config) => config.customResourceDefinition,

  'priorityclasses.scheduling.k8s.io': priorityClass,

  'leases.coordination.k8s.io': lease,

  'runtimeclasses.node.k8s.io': runtimeClass,

  'endpointslices.discovery.k8s.io': endpointSlice,

  'deviceclasses.resource.k8s.io': deviceClass,
  'devicetaintrules.resource.k8s.io': deviceTaintRule,
  'resourceclaims.resource.k8s.io': resourceClaim,
  'resourceclaimtemplates.resource.k8s.io': resourceClaimTemplate,
  'resourceslices.resource.k8s.io': resourceSlice,

  'flowschemas.flowcontrol.apiserver.k8s.io': flowSchema,
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io': priorityLevel,

  'storageversionmigrations.storagemigration.k8s.io': ({ storageMigration }) =>
    storageMigration === true
      ? { ...storageVersionMigration, betaVersions: ['v1beta1'] }
      : storageVersionMigration,
};

export const builtInKinds = (config: BuiltInKindsOptions): Readonly<Record<string, Kind>> =>
  Object.fromEntries(
    Object.entries(table).map(([name, entry]) => {
      const base = typeof entry === 'function' ? entry(config) : entry;
      const kind = withReleaseChanges(name, base, config.release);
      return [name, config.allowPrivileged === false ? forbidPrivileged(name, kind) : kind];
    }),
  );
