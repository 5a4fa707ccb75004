// The admission plugins that are enabled by default. --disable-admission-plugins can disable those
// that also exist in kube-apiserver; flags/admission-plugin-order.ts lists them in execution order.
// Plugins that are off by default are in optional/optional-plugins.ts.
import type { AdmissionPlugin } from '../chain.js';
import type { Authorizer } from '../../auth/authorization/authorizer.js';
import { certificateRights } from './certificate-approval-signing.js';
import { certificateSubjectRestriction } from './certificate-subject-restriction.js';
import { defaultClasses } from './default-storage-ingress-class.js';
import { defaultTolerationSeconds, type TolerationSeconds } from './default-toleration-seconds.js';
import type { Lookup, LookupAll, LookupIn } from '../listers.js';
import { nodeDeclaredFeatures } from './node-declared-features.js';
import { podResizeValidator } from './pod-resize-validator.js';
import { podSecurity } from './pod-security/pod-security.js';
import type { Settings } from './pod-security/settings.js';
import { podTopologyLabels } from './pod-topology-labels.js';
import { persistentVolumeClaimResize } from './persistent-volume-claim-resize.js';
import { priority } from './priority.js';
import { storageObjectInUseProtection } from './storage-object-in-use-protection.js';
import { taintNodesByCondition } from './taint-nodes-by-condition.js';
import { limitRanger } from './limit-ranger.js';
import { namespaceLifecycle } from './namespace-lifecycle.js';
import { mutatingPolicies, type MutatingParts } from '../policies/mutating-policies.js';
import { validatingPolicies, type ValidatingParts } from '../policies/validating-policies.js';
import type { Limited } from './resource-quota/limited-resources.js';
import { resourceQuota } from './resource-quota/resource-quota.js';
import { runtimeClass } from './runtime-class.js';
import { serviceAccount, type AccountParts } from './service-account.js';
import { mutatingWebhooks, validatingWebhooks, type WebhookParts } from '../webhooks/dispatcher.js';

/** Dependencies of the plugins that need more than listers: a controller, CEL or webhooks. */
export interface AskingParts {
  readonly accounts: AccountParts;
  readonly webhooks: WebhookParts;
  readonly mutatingPolicies: MutatingParts;
  readonly validatingPolicies: ValidatingParts;
}

export interface LookingParts {
  readonly look: Lookup;
  readonly lookAll: LookupAll;
  readonly lookIn: LookupIn;
  readonly authorizer: Authorizer;
}

/** Settings from flags and from --admission-control-config-file. */
export interface PluginSettings {
  readonly tolerationSeconds?: TolerationSeconds;
  readonly podSecurity?: Settings | undefined;
  /** Resources that may be consumed only under a covering quota. */
  readonly limited?: readonly Limited[] | undefined;
}

export const admissionPlugins = (
  { look, lookAll, lookIn, authorizer }: LookingParts,
  asking?: AskingParts,
  settings: PluginSettings = {},
): readonly AdmissionPlugin[] => [
  namespaceLifecycle(look),
  limitRanger(lookAll),
  ...(asking === undefined ? [] : [serviceAccount(look, asking.accounts)]),
  taintNodesByCondition,
  podSecurity(look, lookIn, settings.podSecurity),
  priority(look, lookAll),
  defaultTolerationSeconds(settings.tolerationSeconds),
  storageObjectInUseProtection,
  persistentVolumeClaimResize(look),
  runtimeClass(look),
  ...certificateRights(authorizer),
  certificateSubjectRestriction,
  ...defaultClasses(lookAll),
  podTopologyLabels(look),
  nodeDeclaredFeatures(look),
  podResizeValidator(look),
  ...(asking === undefined
    ? []
    : [
        mutatingPolicies(asking.mutatingPolicies),
        mutatingWebhooks(asking.webhooks),
        validatingPolicies(asking.validatingPolicies),
        validatingWebhooks(asking.webhooks),
      ]),
  resourceQuota(lookAll, settings.limited),
];
