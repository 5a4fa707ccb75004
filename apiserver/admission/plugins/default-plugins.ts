// The admission plugins that are enabled by default. --disable-admission-plugins can disable those
// that also exist in kube-apiserver; flags/admission-plugin-order.ts lists them in execution order.
// Plugins that are off by default are in optional/optional-plugins.ts.
import type { AdmissionPlugin } from '../chain.js';
import type { Authorizer } from '../../auth/authorization/authorizer.js';
import type { Release } from '../../releases/release.js';
import { certificateApprovalAndSigning } from './certificate-approval-signing.js';
import { clusterTrustBundleAttest } from './certificate-signers.js';
import { certificateSubjectRestriction } from './certificate-subject-restriction.js';
import { defaultStorageAndIngressClass } from './default-storage-ingress-class.js';
import { defaultTolerationSeconds, type TolerationSeconds } from './default-toleration-seconds.js';
import type { EntryGetter, EntryLister, NamespaceIterator } from '../listers.js';
import { nodeDeclaredFeatures } from './node-declared-features.js';
import { podResizeValidator } from './pod-resize-validator.js';
import { podSecurity } from './pod-security/pod-security.js';
import type { PodSecuritySettings } from './pod-security/settings.js';
import { podTopologyLabels } from './pod-topology-labels.js';
import { persistentVolumeClaimResize } from './persistent-volume-claim-resize.js';
import { priority } from './priority.js';
import { storageObjectInUseProtection } from './storage-object-in-use-protection.js';
import { taintNodesByCondition } from './taint-nodes-by-condition.js';
import { limitRanger } from './limit-ranger.js';
import { namespaceLifecycle } from './namespace-lifecycle.js';
import { mutatingPolicies, type MutatingPolicyDeps } from '../policies/mutating-policies.js';
import { validatingPolicies, type ValidatingPolicyDeps } from '../policies/validating-policies.js';
import type { LimitedResource } from './resource-quota/limited-resources.js';
import { resourceQuota } from './resource-quota/resource-quota.js';
import { runtimeClass } from './runtime-class.js';
import { serviceAccount, type ServiceAccountPluginDeps } from './service-account.js';
import {
  mutatingWebhooks,
  validatingWebhooks,
  type WebhookPluginDeps,
} from '../webhooks/dispatcher.js';

/** Dependencies of the plugins that need more than listers: a controller, CEL or webhooks. */
export interface ExtendedPluginDeps {
  readonly serviceAccounts: ServiceAccountPluginDeps;
  readonly webhooks: WebhookPluginDeps;
  readonly mutatingPolicies: MutatingPolicyDeps;
  readonly validatingPolicies: ValidatingPolicyDeps;
}

export interface PluginDeps {
  readonly getEntry: EntryGetter;
  readonly listObjects: EntryLister;
  readonly iterateNamespace: NamespaceIterator;
  readonly authorizer: Authorizer;
}

/** Settings from flags and from --admission-control-config-file. */
export interface PluginOptions {
  readonly release?: Release;
  readonly tolerationSeconds?: TolerationSeconds;
  readonly podSecurity?: PodSecuritySettings | undefined;
  /** Resources that may be consumed only under a covering quota. */
  readonly limited?: readonly LimitedResource[] | undefined;
}

export const defaultPlugins = (
  { getEntry, listObjects, iterateNamespace, authorizer }: PluginDeps,
  extended?: ExtendedPluginDeps,
  settings: PluginOptions = {},
): readonly AdmissionPlugin[] => [
  namespaceLifecycle(getEntry, settings.release),
  limitRanger(listObjects),
  ...(extended === undefined ? [] : [serviceAccount(getEntry, extended.serviceAccounts)]),
  taintNodesByCondition,
  podSecurity(getEntry, iterateNamespace, settings.podSecurity, settings.release),
  priority(getEntry, listObjects),
  defaultTolerationSeconds(settings.tolerationSeconds),
  storageObjectInUseProtection,
  persistentVolumeClaimResize(getEntry),
  runtimeClass(getEntry),
  ...certificateApprovalAndSigning(authorizer),
  clusterTrustBundleAttest(authorizer),
  certificateSubjectRestriction,
  ...defaultStorageAndIngressClass(listObjects),
  podTopologyLabels(getEntry, settings.release),
  nodeDeclaredFeatures(getEntry),
  podResizeValidator(getEntry, settings.release),
  ...(extended === undefined
    ? []
    : [
        mutatingPolicies(extended.mutatingPolicies),
        mutatingWebhooks(extended.webhooks),
        validatingPolicies(extended.validatingPolicies),
        validatingWebhooks(extended.webhooks),
      ]),
  resourceQuota(listObjects, settings.limited),
];
