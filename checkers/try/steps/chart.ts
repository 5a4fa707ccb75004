// Builds the steps that install, upgrade and uninstall a Helm chart in the cluster of a `Trial`,
// which is one run of `frontdesk try`. Without an old version to upgrade from, the chart is
// upgraded to a temporary copy of itself with higher versions, such as 1.2.4 for 1.2.3. Nothing is
// written to the chart's own directory.
import { mkdtemp, readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { isRead, isUserRequest } from '../history.js';
import type { TrySettings } from '../options.js';
import type { Trial } from '../trial.js';
import { findAskedApis } from './asked-apis.js';
import {
  hasSubcharts,
  nextVersion,
  raiseSubchartVersions,
  readChartMetadata,
  unpackChart,
} from './chart-files.js';
import { HelmRelease, type Workspace } from './helm.js';
import { chartPathOf, isArchive } from './sources.js';
import type { Project, ProjectStep, StepResult } from './step.js';
import { listOf, valuesFilesOf } from './values-files.js';

/** Helm limits the name of a release to 53 characters. */
const validReleaseName = /^[a-z][a-z\d-]{0,51}[a-z\d]$/;

export async function loadChart(
  path: string,
  settings: TrySettings,
  workspace: Workspace,
): Promise<Project> {
  const source = chartPathOf(path);
  const chart = isArchive(source)
    ? await unpackChart(source, workspace.directory)
    : resolve(source);
  const { name } = await readChartMetadata(chart);
  const releaseName = settings.releaseName ?? (validReleaseName.test(name) ? name : 'release');
  const askedApis = await findAskedApis(chart, workspace.directory);
  const release = new HelmRelease(releaseName, source, workspace, askedApis);
  const values = {
    files: valuesFilesOf(settings.values),
    set: listOf(settings.set),
    setString: listOf(settings.setString),
  };
  const upgradeValues = {
    files: valuesFilesOf(settings.values, settings.upgradeValues),
    set: [...values.set, ...listOf(settings.upgradeSet)],
    setString: [...values.setString, ...listOf(settings.upgradeSetString)],
  };

  // A repeated upgrade must use the same copy as the first one.
  let newChart = chart;
  const upgrade: ProjectStep = (trial) =>
    release.deploy(trial, { verb: 'upgrade', chart: newChart, values: upgradeValues });
  const upgradeToCopy = async (trial: Trial, changes: VersionChanges): Promise<StepResult> => {
    const destination = await mkdtemp(join(workspace.directory, 'copy-'));
    const versions = [`--version=${changes.version}`, `--app-version=${changes.appVersion}`];
    const packaged = await release.run(trial, ['package', chart, ...versions, '-d', destination]);
    if (!packaged.ok) return packaged;
    const [archive = ''] = await readdir(destination);
    newChart = join(destination, archive);
    if (changes.changesSubcharts) {
      newChart = await unpackChart(newChart, workspace.directory);
      await raiseSubchartVersions(newChart);
    }
    return upgrade(trial);
  };
  return {
    releaseName,
    isRepeatable: true,
    install: (trial) => release.deploy(trial, { verb: 'install', chart, values }),
    upgrade,
    upgradeSelf: async (trial) =>
      upgradeWithFallbacks(trial, await listVersionChanges(chart), upgradeToCopy),
    installAs: (otherName) => (trial) =>
      new HelmRelease(otherName, source, workspace, askedApis).deploy(trial, {
        verb: 'install',
        chart,
        // After an old version, this version is only ever used with the values of the upgrade.
        values: settings.upgradeFrom === undefined ? values : upgradeValues,
      }),
    checkReusedValues: (trial) =>
      release.checkReusedValues(trial, { verb: 'upgrade', chart, values: upgradeValues }),
    listAbsentApis: () => release.absentApis,
    uninstall: (trial) => release.run(trial, ['uninstall', releaseName]),
  };
}

/** How the copy for an upgrade differs from the chart. */
interface VersionChanges {
  readonly version: string;
  readonly appVersion: string;
  readonly changesSubcharts: boolean;
  /** The lines of "Not checked" for what stays the same. */
  readonly notChecked: readonly string[];
}

/**
 * Returns the version changes to try, the largest first. The smaller ones are fallbacks for
 * templates that reject a version that they do not know.
 */
async function listVersionChanges(chart: string): Promise<VersionChanges[]> {
  const old = await readChartMetadata(chart);
  const all = {
    version: nextVersion(old.version),
    appVersion: nextVersion(old.appVersion),
    changesSubcharts: await hasSubcharts(chart),
    notChecked: [],
  };
  const keepAppVersion = (changes: VersionChanges): VersionChanges => ({
    ...changes,
    appVersion: old.appVersion,
    notChecked: [
      ...changes.notChecked,
      `a new appVersion, because the chart rejects ${all.appVersion}`,
    ],
  });
  const keepSubcharts = (changes: VersionChanges): VersionChanges => ({
    ...changes,
    changesSubcharts: false,
    notChecked: [
      ...changes.notChecked,
      'new versions of the subcharts, because the chart rejects them',
    ],
  });
  const choices: VersionChanges[] = [all];
  if (old.appVersion !== '') choices.push(keepAppVersion(all));
  return all.changesSubcharts ? [...choices, ...choices.map(keepSubcharts)] : choices;
}

/** Goes on to the next choice as long as an upgrade fails before it has written anything. */
async function upgradeWithFallbacks(
  trial: Trial,
  choices: readonly VersionChanges[],
  upgrade: (trial: Trial, changes: VersionChanges) => Promise<StepResult>,
): Promise<StepResult> {
  const { requests } = trial.cluster.recorder;
  const firstRequest = requests.length;
  let result: StepResult = { ok: true };
  for (const changes of choices) {
    result = await upgrade(trial, changes);
    const hasWritten = requests.slice(firstRequest).some((it) => isUserRequest(it) && !isRead(it));
    if (result.ok || hasWritten) {
      trial.notChecked.push(...changes.notChecked);
      break;
    }
  }
  return result;
}
