// Says what a verdict covers, and what it does not.
import { pluralize, type Coverage } from '../report.js';
import type { Entry } from './history.js';
import { allPhases } from './options.js';
import type { Plan } from './steps/plan.js';
import type { Trial } from './trial.js';
import type { TryPhase, TryPhaseResult } from './types.js';

export function describeCoverage(
  trial: Trial,
  { project }: Plan,
  results: readonly TryPhaseResult[],
  installed: readonly Entry[],
): Coverage {
  const { upgradeFrom, before, kubernetesVersion } = trial.settings;
  const old = upgradeFrom ?? (before === undefined ? undefined : 'the old version');
  const isChart = project.releaseName !== undefined;
  const objects = `the admission, references and readiness of ${pluralize(installed.length, 'object')}`;
  const sameVersion = isChart
    ? 'to a copy with raised versions'
    : 'by applying the manifests again';
  const descriptions: Record<TryPhase, string> = {
    install: old === undefined ? objects : `that ${old} installs and becomes ready`,
    upgrade: old === undefined ? sameVersion : `from ${old}, and then ${objects}`,
    restart: 'a rollout of each workload that was ready',
    drain: 'the eviction of one Pod of each workload',
    uninstall: isChart ? 'the hooks and the deletions' : 'the deletions',
  };
  const ran = results.filter(({ result }) => result !== 'skipped').map(({ name }) => name);
  const hasWebhooks = installed.some(({ type }) => type.endsWith('WebhookConfiguration'));
  const customKinds = new Set(
    installed.flatMap(({ resource }) => (resource?.isCustom === true ? resource.kind : [])),
  );
  const notChecked = [
    allPhases.filter((name) => !ran.includes(name)).join(', '),
    old === undefined
      ? ran.includes('upgrade') && 'an upgrade from an earlier release'
      : 'a fresh installation of the new version',
    upgradeFrom !== undefined && !isChart && 'pruning of the objects that the new version lacks',
    ...trial.notChecked,
    'images, what containers do, and optional references',
    hasWebhooks && 'what the webhooks in simulated Pods would change or reject',
    installed.some(({ type }) => type === 'CustomResourceDefinition') &&
      'the cost of CEL rules in older Kubernetes releases',
    customKinds.size > 0 && `what operators do with ${[...customKinds].sort().join(', ')}`,
  ];
  const checked = ran.map((name) => `${name}: ${descriptions[name]}`);
  if (kubernetesVersion !== undefined)
    checked.push(
      `the kinds, fields, values and CEL that Kubernetes ${kubernetesVersion} rejects or drops`,
    );
  return { checked, notChecked: notChecked.flatMap((line) => line || []) };
}
