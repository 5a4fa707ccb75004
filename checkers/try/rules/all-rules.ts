// The list of all rules. At each moment, their checks run in this order, and the reference has it
// too.
import { claimNotMountedRule } from './installation/claim-not-mounted.js';
import { kubernetesVersionRule, unknownKindRule } from './installation/cluster-apis.js';
import { containerAlwaysFailsRule } from './installation/container-always-fails.js';
import {
  containerCannotStartRule,
  invalidCommandRule,
  unsafeSysctlRule,
} from './installation/containers.js';
import { customReferenceRule } from './installation/custom-reference.js';
import {
  deliveryFailedRule,
  impossibleOrderRule,
  misspelledFieldRule,
} from './installation/deliveries.js';
import { hookFailedRule } from './installation/hook-failed.js';
import { imageNotMatchedRule } from './installation/image-not-matched.js';
import {
  duplicateObjectRule,
  missingPathRule,
  nothingCreatedRule,
  skippedDirectoryRule,
  tooLargeForApplyRule,
} from './installation/inputs.js';
import { invalidIgnoreRule } from './installation/invalid-ignore.js';
import { labelInPeerSelectorRule } from './installation/label-in-peer-selector.js';
import { missingKeyRule } from './installation/missing-key.js';
import {
  missingClaimRule,
  missingClassRule,
  missingConfigMapRule,
  missingNamespaceRule,
  missingPolicyRule,
  missingRoleRule,
  missingSecretRule,
  missingServiceAccountRule,
  missingServiceRule,
  missingVolumeRule,
} from './installation/missing-objects.js';
import { missingPortRule } from './installation/missing-port.js';
import { missingScaleTargetRule } from './installation/missing-scale-target.js';
import { needsPostInstallHookRule } from './installation/needs-post-install-hook.js';
import { noMatchingNodeRule } from './installation/no-matching-node.js';
import { podRejectedRule } from './installation/pod-rejected.js';
import { policyBlocksServiceRule } from './installation/policy-blocks-service.js';
import { releaseOwnsNamespaceRule } from './installation/release-owns-namespace.js';
import { ruleGrantsNothingRule } from './installation/rule-grants-nothing.js';
import { secondReleaseConflictsRule } from './installation/second-release-conflicts.js';
import { selectorMatchesNothingRule } from './installation/selector-matches-nothing.js';
import { serverWarningRule } from './installation/server-warning.js';
import { serviceSelectsTooMuchRule, undeclaredPortRule } from './installation/service-ports.js';
import {
  freshInstallationFailsRule,
  secondInstallationFailsRule,
} from './installation/side-installation-fails.js';
import {
  chartNotRefreshedRule,
  sourceNotRenderedRule,
} from './installation/source-not-rendered.js';
import {
  crdNotEstablishedRule,
  deletedWorkloadFailedRule,
  workloadNotReadyRule,
} from './installation/statuses.js';
import { unusedBehaviorRule } from './installation/unused-behavior-rule.js';
import { variableNotExpandedRule } from './installation/variable-not-expanded.js';
import { volumeMultiAttachRule } from './installation/volume-multi-attach.js';
import { warningEventRule } from './installation/warning-event.js';
import {
  webhookBlocksOwnPodsRule,
  webhookNotCalledRule,
  webhookNotReadyRule,
} from './installation/webhooks.js';
import { secretReplacedRule, staleConfigRule } from './later-phases/config-changes.js';
import { crdNotUpgradedRule } from './later-phases/crd-not-upgraded.js';
import { dataLostRule } from './later-phases/data-lost.js';
import { deletionHangsRule } from './later-phases/deletion-hangs.js';
import { drainBlockedRule } from './later-phases/drain-blocked.js';
import { namespaceDeletedRule } from './later-phases/namespace-deleted.js';
import { noOldVersionRule } from './later-phases/no-old-version.js';
import { objectDeletedRule } from './later-phases/object-deleted.js';
import {
  fieldConflictRule,
  immutableFieldRule,
  objectRejectedRule,
} from './later-phases/rejections.js';
import { reuseValuesFailsRule } from './later-phases/reuse-values-fails.js';
import { notRolledBackRule, usesHookConfigRule } from './later-phases/rollbacks.js';
import { rolloutStuckRule } from './later-phases/rollout-stuck.js';
import { serviceOutageRule } from './later-phases/service-outage.js';
import { upgradeNotCheckedRule } from './later-phases/upgrade-not-checked.js';
import type { IgnorableNames } from './moments.js';
import type { AnyRule } from './rule.js';
import { unknownValueIsValid } from './shared/hidden-values.js';

export const installationRules: readonly AnyRule[] = [
  workloadNotReadyRule,
  deletedWorkloadFailedRule,
  containerAlwaysFailsRule,
  hookFailedRule,
  secondInstallationFailsRule,
  freshInstallationFailsRule,
  crdNotEstablishedRule,
  unknownKindRule,
  kubernetesVersionRule,
  nothingCreatedRule,
  duplicateObjectRule,
  tooLargeForApplyRule,
  skippedDirectoryRule,
  missingPathRule,
  sourceNotRenderedRule,
  chartNotRefreshedRule,
  imageNotMatchedRule,
  labelInPeerSelectorRule,
  misspelledFieldRule,
  impossibleOrderRule,
  deliveryFailedRule,
  missingRoleRule,
  missingSecretRule,
  missingConfigMapRule,
  missingKeyRule,
  missingClaimRule,
  missingServiceAccountRule,
  missingClassRule,
  missingVolumeRule,
  missingPortRule,
  missingServiceRule,
  missingPolicyRule,
  missingNamespaceRule,
  missingScaleTargetRule,
  selectorMatchesNothingRule,
  noMatchingNodeRule,
  containerCannotStartRule,
  invalidCommandRule,
  volumeMultiAttachRule,
  claimNotMountedRule,
  needsPostInstallHookRule,
  releaseOwnsNamespaceRule,
  secondReleaseConflictsRule,
  serviceSelectsTooMuchRule,
  undeclaredPortRule,
  policyBlocksServiceRule,
  customReferenceRule,
  variableNotExpandedRule,
  invalidIgnoreRule,
  unsafeSysctlRule,
  webhookBlocksOwnPodsRule,
  webhookNotReadyRule,
  ruleGrantsNothingRule,
  serverWarningRule,
  webhookNotCalledRule,
  podRejectedRule,
  warningEventRule,
  unusedBehaviorRule,
];

export const laterPhaseRules: readonly AnyRule[] = [
  immutableFieldRule,
  fieldConflictRule,
  objectRejectedRule,
  rolloutStuckRule,
  serviceOutageRule,
  noOldVersionRule,
  upgradeNotCheckedRule,
  namespaceDeletedRule,
  crdNotUpgradedRule,
  dataLostRule,
  reuseValuesFailsRule,
  objectDeletedRule,
  secretReplacedRule,
  staleConfigRule,
  drainBlockedRule,
  usesHookConfigRule,
  notRolledBackRule,
  deletionHangsRule,
];

export const allRules = [...installationRules, ...laterPhaseRules];

const allAssumptions = [
  ...allRules.flatMap(({ assumptions = [] }) => assumptions),
  unknownValueIsValid,
];

/** Maps the name of each assumption to the summaries of all rules that have it. */
export const assumptionSummaries: ReadonlyMap<string, string> = new Map(
  allAssumptions.map(({ name }) => {
    const summaries = allAssumptions.filter((it) => it.name === name).map((it) => it.summary);
    return [name, [...new Set(summaries)].join(' ')];
  }),
);

export const ignorableNames: IgnorableNames = {
  rules: allRules.map(({ name }) => name),
  assumptions: [...assumptionSummaries.keys()],
};
