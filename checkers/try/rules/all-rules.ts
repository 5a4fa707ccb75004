// The list of all rules. At each moment, their checks run in this order, and the reference has it
// too.
import { claimNotMountedRule } from './installation/claim-not-mounted.ts';
import { kubernetesVersionRule, unknownKindRule } from './installation/cluster-apis.ts';
import { containerAlwaysFailsRule } from './installation/container-always-fails.ts';
import {
  containerCannotStartRule,
  invalidCommandRule,
  unsafeSysctlRule,
} from './installation/containers.ts';
import { customReferenceRule } from './installation/custom-reference.ts';
import {
  deliveryFailedRule,
  impossibleOrderRule,
  misspelledFieldRule,
} from './installation/deliveries.ts';
import { hookFailedRule } from './installation/hook-failed.ts';
import { imageNotMatchedRule } from './installation/image-not-matched.ts';
import {
  duplicateObjectRule,
  missingPathRule,
  nothingCreatedRule,
  skippedDirectoryRule,
  tooLargeForApplyRule,
} from './installation/inputs.ts';
import { invalidIgnoreRule } from './installation/invalid-ignore.ts';
import { labelInPeerSelectorRule } from './installation/label-in-peer-selector.ts';
import { missingKeyRule } from './installation/missing-key.ts';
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
} from './installation/missing-objects.ts';
import { missingPortRule } from './installation/missing-port.ts';
import { missingScaleTargetRule } from './installation/missing-scale-target.ts';
import { needsPostInstallHookRule } from './installation/needs-post-install-hook.ts';
import { noMatchingNodeRule } from './installation/no-matching-node.ts';
import { podRejectedRule } from './installation/pod-rejected.ts';
import { policyBlocksServiceRule } from './installation/policy-blocks-service.ts';
import { releaseOwnsNamespaceRule } from './installation/release-owns-namespace.ts';
import { ruleGrantsNothingRule } from './installation/rule-grants-nothing.ts';
import { secondReleaseConflictsRule } from './installation/second-release-conflicts.ts';
import { selectorMatchesNothingRule } from './installation/selector-matches-nothing.ts';
import { serverWarningRule } from './installation/server-warning.ts';
import { serviceSelectsTooMuchRule, undeclaredPortRule } from './installation/service-ports.ts';
import {
  freshInstallationFailsRule,
  secondInstallationFailsRule,
} from './installation/side-installation-fails.ts';
import {
  chartNotRefreshedRule,
  sourceNotRenderedRule,
} from './installation/source-not-rendered.ts';
import {
  crdNotEstablishedRule,
  deletedWorkloadFailedRule,
  workloadNotReadyRule,
} from './installation/statuses.ts';
import { unusedBehaviorRule } from './installation/unused-behavior-rule.ts';
import { variableNotExpandedRule } from './installation/variable-not-expanded.ts';
import { volumeMultiAttachRule } from './installation/volume-multi-attach.ts';
import { warningEventRule } from './installation/warning-event.ts';
import {
  webhookBlocksOwnPodsRule,
  webhookNotCalledRule,
  webhookNotReadyRule,
} from './installation/webhooks.ts';
import { secretReplacedRule, staleConfigRule } from './later-phases/config-changes.ts';
import { crdNotUpgradedRule } from './later-phases/crd-not-upgraded.ts';
import { dataLostRule } from './later-phases/data-lost.ts';
import { deletionHangsRule } from './later-phases/deletion-hangs.ts';
import { drainBlockedRule } from './later-phases/drain-blocked.ts';
import { namespaceDeletedRule } from './later-phases/namespace-deleted.ts';
import { noOldVersionRule } from './later-phases/no-old-version.ts';
import { objectDeletedRule } from './later-phases/object-deleted.ts';
import {
  fieldConflictRule,
  immutableFieldRule,
  objectRejectedRule,
} from './later-phases/rejections.ts';
import { reuseValuesFailsRule } from './later-phases/reuse-values-fails.ts';
import { notRolledBackRule, usesHookConfigRule } from './later-phases/rollbacks.ts';
import { rolloutStuckRule } from './later-phases/rollout-stuck.ts';
import { serviceOutageRule } from './later-phases/service-outage.ts';
import { upgradeNotCheckedRule } from './later-phases/upgrade-not-checked.ts';
import type { IgnorableNames } from './moments.ts';
import type { AnyRule } from './rule.ts';
import { unknownValueIsValid } from './shared/hidden-values.ts';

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
