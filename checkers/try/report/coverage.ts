// Builds the "Checked" and "Not checked" sections of the report, so that a user knows what a
// passing run does not prove. For example, a project with a Role gets a line that RBAC verbs were
// not checked. The phases have already added their own lines to the `Trial`, which is the current
// run.
import type { Coverage } from '../../report.js';
import { allPhases } from '../input/options.js';
import type { Plan } from '../installers/plan.js';
import { isWebhookConfiguration } from '../rules/installation/webhooks.js';
import type { Entry, Snapshot } from '../snapshot/snapshot.js';
import type { Trial } from '../trial/trial.js';
import type { TryPhaseResult } from '../types.js';
import { describeBlindSpots } from './blind-spots.js';

/** `snapshot` is the snapshot of the cluster after the installation or the upgrade. */
export function describeCoverage(
  trial: Trial,
  plan: Plan,
  results: readonly TryPhaseResult[],
  snapshot: Snapshot | undefined,
): Coverage {
  const { kubernetesVersion } = trial.settings;
  const checked = [...trial.checked, ...trial.gitOps.coverage.checked];
  if (kubernetesVersion !== undefined)
    checked.push(
      `the kinds, fields, values and CEL that Kubernetes ${kubernetesVersion} rejects or drops, in the objects that were sent`,
    );
  const notChecked = [
    ...trial.gitOps.coverage.notChecked,
    ...describeOtherScenarios(trial, plan, results),
    ...trial.notChecked,
    'images, what containers do, and optional references',
    'references in annotations, arguments and configuration files',
  ];
  if (snapshot !== undefined)
    notChecked.push(...describeKinds(snapshot.installed), ...describeBlindSpots(snapshot));
  return { checked, notChecked };
}

/** Lists the phases that did not run, and the variants of a phase that the run did not take. */
function describeOtherScenarios(
  { settings: { upgradeFrom }, hasCheckedFreshInstallation }: Trial,
  { project, installOld }: Plan,
  results: readonly TryPhaseResult[],
): string[] {
  const phasesThatRan = results
    .filter(({ result }) => result !== 'skipped')
    .map(({ name }) => name);
  const omittedPhases = allPhases.filter((name) => !phasesThatRan.includes(name));
  const isChart = project.releaseName !== undefined;
  const lines: string[] = [];
  if (omittedPhases.length > 0) lines.push(omittedPhases.join(', '));
  const hasOldVersion = installOld !== undefined;
  if (hasOldVersion && !hasCheckedFreshInstallation)
    lines.push('a fresh installation of the new version');
  if (!hasOldVersion && phasesThatRan.includes('upgrade'))
    lines.push('an upgrade from an earlier release');
  // These are the APIs that a chart's templates ask about, and that the cluster does not serve.
  const absentApis = project.listAbsentApis?.() ?? [];
  if (absentApis.length > 0)
    lines.push(
      `what the templates do in a cluster with further APIs; pass --api-versions ${absentApis.join()}`,
    );
  if (isChart) lines.push('other values, helm test and helm rollback');
  else if (upgradeFrom !== undefined)
    lines.push('pruning of the objects that the new version lacks');
  if (phasesThatRan.includes('drain'))
    lines.push('whether an evicted Pod can start on another Node');
  return lines;
}

/** Lists what is never checked about the kinds that the project has installed. */
function describeKinds(installed: readonly Entry[]): string[] {
  const has = (...types: string[]): boolean => installed.some(({ type }) => types.includes(type));
  const customKinds = installed.flatMap(({ resource }) =>
    resource?.isCustom ? resource.kind : [],
  );
  const lines = [];
  if (has('Role', 'ClusterRole', 'RoleBinding', 'ClusterRoleBinding'))
    lines.push('RBAC verbs, subresources and unknown resources, and User and Group subjects');
  if (installed.some(isWebhookConfiguration))
    lines.push(
      'what the webhooks in simulated Pods would change or reject',
      'whether those webhooks are ready for updates and deletions',
    );
  if (has('CustomResourceDefinition'))
    lines.push('the cost of CEL rules in older Kubernetes releases');
  if (customKinds.length > 0)
    lines.push(`what operators do with ${[...new Set(customKinds)].sort().join(', ')}`);
  return lines;
}
