// The admission plugins that are enabled by default. --disable-admission-plugins can disable those
// that also exist in kube-apiserver; flags/admission-plugin-order.ts lists them in execution order.
// Plugins that are off by default are in optional/optional-plugins.ts.
import type { AdmissionPlugin } from '../chain.ts';
import type { Authorizer } from '../../auth/authorization/authorizer.ts';
import type { Release } from '../../releases/release.ts';
import { certificateApprovalAndSigning } from './certificate-approval-signing.ts';
import { clusterTrustBundleAttest } from './certificate-signers.ts';
import { certificateSubjectRestriction } from './certificate-subject-restriction.ts';
import { defaultStorageAndIngressClass } from './default-storage-ingress-class.ts';
import { defaultTolerationSeconds, type TolerationSeconds } from './default-toleration-seconds.ts';
import type { EntryGetter, EntryLister, NamespaceIterator } from '../listers.ts';
import { nodeDeclaredFeatures } from './node-declared-features.ts';
import { podResizeValidator } from './pod-resize-validator.ts';
import { podSecurity } from './pod-security/pod-security.ts';
import type { PodSecuritySettings } from './pod-security/settings.ts';
import { podTopologyLabels } from './pod-topology-labels.ts';
import { persistentVolumeClaimResize } from './persistent-volume-claim-resize.ts';
import { priority } from './priority.ts';
import { storageObjectInUseProtection } from './storage-object-in-use-protection.ts';
import { taintNodesByCondition } from './taint-nodes-by-condition.ts';
import { limitRanger } from './limit-ranger.ts';
import { namespaceLifecycle } from './namespace-lifecycle.ts';
import { mutatingPolicies, type MutatingPolicyDeps } from '../policies/mutating-policies.ts';
import { validatingPolicies, type ValidatingPolicyDeps } from '../policies/validating-policies.ts';
import type { LimitedResource } from './resource-quota/limited-resources.ts';
import { resourceQuota } from './resource-quota/resource-quota.ts';
import { runtimeClass } from './runtime-class.ts';
import { serviceAccount, type ServiceAccountPluginDeps } from './service-account.ts';
import {
  mutatingWebhooks,
  validatingWebhooks,
  type WebhookPluginDeps,
} from '../webhooks/dispatcher.ts';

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
