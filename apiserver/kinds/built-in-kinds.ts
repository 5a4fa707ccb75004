// The table of all built-in kinds, keyed by `plural` for the core group and `plural.group` for the
// others. The order of the groups determines their order in discovery and their APIService
// priority.
import {
  mutatingAdmissionPolicy,
  mutatingAdmissionPolicyBinding,
  validatingAdmissionPolicy,
  validatingAdmissionPolicyBinding,
} from './admissionregistration/admission-policy.js';
import { apiService } from './apiregistration/api-service.js';
import { certificateSigningRequest } from './certificates/certificate-signing-request.js';
import { clusterTrustBundle } from './certificates/cluster-trust-bundle.js';
import { podCertificateRequest } from './certificates/pod-certificate-request.js';
import { componentStatus } from './core/component-status.js';
import { configMap } from './core/config-map.js';
import { controllerRevision } from './apps/controller-revision.js';
import { cronJob } from './batch/cron-job/cron-job.js';
import { csiDriver } from './storage/csi-driver.js';
import { csiNode } from './storage/csi-node.js';
import { csiStorageCapacity } from './storage/csi-storage-capacity.js';
import { daemonSet } from './apps/daemon-set.js';
import { deployment } from './apps/deployment.js';
import { deviceClass, resourceClaim, resourceClaimTemplate } from './dra/resource-claim.js';
import { deviceTaintRule } from './dra/device-taint-rule.js';
import { endpointSlice } from './discovery/endpoint-slice.js';
import { endpoints } from './core/endpoints.js';
import { event, eventsV1Event } from './core/event/event.js';
import { flowSchema } from './flowcontrol/flow-schema.js';
import { horizontalPodAutoscaler } from './autoscaling/horizontal-pod-autoscaler.js';
import { ingressClass } from './networking/ingress-class.js';
import { ingress } from './networking/ingress.js';
import { ipAddress } from './networking/ip-address.js';
import { job } from './batch/job/job.js';
import type { Kind } from './kind.js';
import { lease } from './coordination/lease.js';
import { limitRange } from './core/limit-range.js';
import { namespace } from './core/namespace.js';
import { networkPolicy } from './networking/network-policy.js';
import { node } from './core/node.js';
import { persistentVolumeClaim } from './core/persistent-volume-claim/persistent-volume-claim.js';
import { persistentVolume } from './core/persistent-volume.js';
import { podDisruptionBudget } from './policy/pod-disruption-budget.js';
import { podTemplate } from './core/pod-template.js';
import { pod } from './core/pod/pod.js';
import { priorityClass } from './scheduling/priority-class.js';
import { priorityLevel } from './flowcontrol/priority-level-configuration.js';
import { forbidPrivileged } from './core/pod/privileged.js';
import type { Release } from '../releases/release.js';
import { withReleaseChanges } from './release-changes.js';
import { replicaSet } from './apps/replica-set.js';
import { replicationController } from './core/replication-controller.js';
import { resourceQuota } from './core/resource-quota.js';
import { resourceSlice } from './dra/resource-slice.js';
import { clusterRoleBinding, roleBinding } from './rbac/role-binding.js';
import { clusterRole, role } from './rbac/role.js';
import { runtimeClass } from './node/runtime-class.js';
import { secret } from './core/secret.js';
import { serviceAccount } from './core/service-account.js';
import { serviceCidr } from './networking/service-cidr.js';
import { createServiceKind, type ServiceKindOptions } from './core/service/service.js';
import { statefulSet } from './apps/stateful-set.js';
import { storageClass } from './storage/storage-class.js';
import { storageVersionMigration } from './storagemigration/storage-version-migration.js';
import { volumeAttachment } from './storage/volume-attachment.js';
import { volumeAttributesClass } from './storage/volume-attributes-class.js';
import {
  mutatingWebhookConfiguration,
  validatingWebhookConfiguration,
} from './admissionregistration/webhook-configuration/webhook-configuration.js';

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
