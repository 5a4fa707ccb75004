// Builds the "Checked" and "Not checked" sections of the report, so that a user knows what a
// passing run does not prove. For example, a project with a Role gets a line that RBAC verbs were
// not checked.
import type { Coverage } from '../../report.ts';
import { defaultPhases } from '../input/option-table.ts';
import type { Plan } from '../installers/plan.ts';
import { isWebhookConfiguration } from '../rules/installation/webhooks.ts';
import type { ComparedResults } from '../side-installations/side-installations.ts';
import type { Entry } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';
import { describeBlindSpots } from './blind-spots.ts';

export function describeCoverage(trial: Trial, plan: Plan, results: ComparedResults): Coverage {
  const snapshot = results.installed?.snapshot;
  const { kubernetesVersion } = trial.settings;
  const checked = [...results.checked, ...trial.gitOps.coverage.checked];
  for (const description of trial.pulledDependencies) checked.push(`the dependency ${description}`);
  if (kubernetesVersion !== undefined)
    checked.push(
      `the kinds, fields, values and CEL that Kubernetes ${kubernetesVersion} rejects or drops, in the objects that were sent`,
    );
  const notChecked = [
    ...trial.gitOps.coverage.notChecked,
    ...describeOtherScenarios(trial, plan, results),
    ...new Set(results.notChecked),
    ...[...trial.settings.partialSchemas].map(
      (chart) => `the values of ${chart} for which its schema refers to a URL; pass --download`,
    ),
    'images, what containers do, and optional references',
    'references in annotations, arguments and configuration files',
  ];
  if (snapshot !== undefined)
    notChecked.push(...describeKinds(snapshot.installed), ...describeBlindSpots(snapshot));
  return { checked, notChecked };
}

/** Lists the phases that did not run, and the variants of a phase that the run did not take. */
function describeOtherScenarios(
  { settings: { upgradeFrom, assumesBaseWorks }, gitOps }: Trial,
  { project, installOld }: Plan,
  { phases, hasFreshInstallation, freshFailure }: ComparedResults,
): string[] {
  const phasesThatRan = phases.filter(({ end }) => end !== 'skipped').map(({ name }) => name);
  const omittedPhases = defaultPhases.filter((name) => !phasesThatRan.includes(name));
  const isChart = project.releaseName !== undefined;
  const lines: string[] = [];
  if (omittedPhases.length > 0) lines.push(omittedPhases.join(', '));
  const hasOldVersion = installOld !== undefined;
  if (hasOldVersion && !hasFreshInstallation)
    lines.push(`a fresh installation of the new version${freshFailure ? `: ${freshFailure}` : ''}`);
  if (!hasOldVersion && phasesThatRan.includes('upgrade'))
    lines.push('an upgrade from an earlier release');
  // These are the APIs that a chart's templates ask about, and that the cluster does not serve.
  const absentApis = project.listAbsentApis?.() ?? [];
  if (absentApis.length > 0)
    lines.push(
      `what the templates do in a cluster with further APIs; pass --api-versions ${absentApis.join()}`,
    );
  if (phasesThatRan.includes('rollback')) lines.push('other values and helm test');
  else if (isChart) lines.push('other values, helm test and helm rollback');
  else if (upgradeFrom !== undefined && assumesBaseWorks !== true)
    lines.push(
      `pruning of the objects that the new version lacks${gitOps.hasDeliveries ? ', outside Kustomizations, releases and Applications' : ''}`,
    );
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
