// Builds the steps that install, upgrade and uninstall a Helm chart. Without an old version to
// upgrade from, the chart is upgraded to a temporary copy of itself with higher versions, such as
// 1.2.4 for 1.2.3. Nothing is written to the chart's own directory.
import { existsSync } from 'node:fs';
import { mkdtemp, readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { addDependencies, MissingDependency } from '../../repository/helm/dependencies.ts';
import { describeUnsafeChart } from '../../repository/helm/prepare-release.ts';
import { ChartUnavailable } from '../../repository/helm/remote-chart.ts';
import { makeOfflineChart } from '../../repository/helm/offline-chart.ts';
import { findAskedApis } from '../../repository/helm/asked-apis.ts';
import {
  copyChart,
  readChartMetadata,
  unpackChart,
  unpackWithSubcharts,
} from '../../repository/helm/chart-files.ts';
import type { ChartValues, CompleteChart } from '../../repository/model/chart.ts';
import { toSource } from '../../repository/model/rendering.ts';
import { chartPathOf, isArchive } from '../../repository/model/project-format.ts';
import type { TrySettings } from '../input/options.ts';
import { isInside } from '../../repository/files/root.ts';
import { listOf, valuesFilesOf } from '../input/values-files.ts';
import { sourceNotRenderedRule } from '../rules/installation/source-not-rendered.ts';
import { isRead, isUserRequest } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';
import { HelmRelease, type Workspace } from './helm.ts';
import { nextVersion, raiseSubchartVersions } from './next-version.ts';
import type { Project, ProjectStep, StepResult } from './step.ts';
import { findUnappliedCrds } from './unapplied-crds.ts';

/** Helm limits the name of a release to 53 characters. */
const validReleaseName = /^[a-z][a-z\d-]{0,51}[a-z\d]$/;

export async function loadChart(
  path: string,
  settings: TrySettings,
  workspace: Workspace,
): Promise<Project> {
  const source = chartPathOf(path);
  const directory = isArchive(source)
    ? await unpackChart(source, workspace.directory)
    : resolve(source);
  const { name } = await readChartMetadata(directory);
  const releaseName = settings.releaseName ?? (validReleaseName.test(name) ? name : 'release');
  const complete = await completeChart(source, directory, workspace);
  if (complete instanceof MissingDependency) return incompleteChart(source, releaseName, complete);
  const { chart, charts, partialSchemas } = await openChart(complete.path, settings, workspace);
  // These are the APIs that the templates test for with `.Capabilities.APIVersions.Has`.
  const askedApis = findAskedApis(charts);
  const releaseWith = (helmName: string): HelmRelease =>
    new HelmRelease(helmName, source, workspace, askedApis, {
      downloads: complete,
      partialSchemas,
      isOldVersion: settings.isOldVersion === true,
    });
  const release = releaseWith(releaseName);
  const { installValues, upgradeValues } = valuesOf(settings);

  // `upgradeToCopy` points this at its copy, so that a repeated `upgrade` uses the same one.
  let upgradeChart = chart;
  const upgrade: ProjectStep = (trial) =>
    release.deploy(trial, { verb: 'upgrade', chart: upgradeChart, values: upgradeValues });
  const upgradeToCopy = async (trial: Trial, changes: VersionChanges): Promise<StepResult> => {
    const destination = await mkdtemp(join(workspace.directory, 'copy-'));
    const versions = [`--version=${changes.version}`, `--app-version=${changes.appVersion}`];
    const packaged = await release.run(trial, ['package', chart, ...versions, '-d', destination]);
    if (!packaged.ok) return packaged;
    const [archive = ''] = await readdir(destination);
    upgradeChart = join(destination, archive);
    if (changes.changesSubcharts) {
      upgradeChart = await unpackChart(upgradeChart, workspace.directory);
      await raiseSubchartVersions(upgradeChart);
    }
    return upgrade(trial);
  };
  return {
    releaseName,
    isRepeatable: true,
    install: (trial) => release.deploy(trial, { verb: 'install', chart, values: installValues }),
    upgrade: withUnappliedCrds(upgrade, release),
    rollBackTo: (revision) => (trial) =>
      release.run(trial, ['rollback', releaseName, String(revision)]),
    upgradeSelf: async (trial) =>
      upgradeWithFallbacks(trial, await listVersionChanges(charts), upgradeToCopy),
    installAs: (otherName) => (trial) =>
      releaseWith(otherName).deploy(trial, {
        verb: 'install',
        chart,
        // With --upgrade-from, the main run gives this chart only `upgradeValues`, so this does
        // too.
        values: settings.upgradeFrom === undefined ? installValues : upgradeValues,
      }),
    findReuseError: (trial) =>
      release.findReuseError(trial, { verb: 'upgrade', chart, values: upgradeValues }),
    listAbsentApis: () => release.absentApis,
    uninstall: (trial) => release.run(trial, ['uninstall', releaseName]),
  };
}

/** `directory` has the files of `source`, which may be an archive. */
function completeChart(
  source: string,
  directory: string,
  workspace: Workspace,
): Promise<CompleteChart | MissingDependency> {
  // Helm takes the dependencies of an archive only from the archive itself.
  const confine = (dependency: string): void => {
    if (isArchive(source) && !isInside(directory, dependency))
      throw new ChartUnavailable('its file:// repository leads out of the archive');
  };
  return addDependencies(directory, { ...workspace, confine }).catch((error: unknown) => {
    if (error instanceof MissingDependency) return error;
    throw error;
  });
}

/**
 * Resolves to the directory to give to Helm, and to those of the chart and of its subcharts.
 * @throws UsageError if one is unsafe.
 */
async function openChart(
  path: string,
  { confineToRepository, download }: TrySettings,
  workspace: Workspace,
): Promise<{ chart: string; charts: string[]; partialSchemas: readonly string[] }> {
  const { directory } = workspace;
  const isConfined = confineToRepository !== false;
  const unpacked = unpackWithSubcharts(path, directory);
  // Helm reports an archive that cannot be read.
  const charts = await (isConfined ? unpacked : unpacked.catch(() => [path]));
  const refusal = isConfined ? describeUnsafeChart(charts) : undefined;
  if (refusal !== undefined) throw new UsageError(refusal);
  const chart = isConfined ? await confineChart(path, workspace) : path;
  const offline = await makeOfflineChart(chart, charts, {
    directory,
    isOffline: download !== true,
  });
  return { chart: offline.path, charts, partialSchemas: offline.partialSchemas };
}

/** Resolves to the directory to give to Helm, which would otherwise let a template read `.git`. */
async function confineChart(chart: string, { directory }: Workspace): Promise<string> {
  if (!existsSync(join(chart, '.git'))) return chart;
  const copy = await mkdtemp(join(directory, 'chart-'));
  await copyChart(chart, copy);
  return copy;
}

/** Adds to the result of an upgrade what it has not applied from the chart's crds/ directory. */
function withUnappliedCrds(upgrade: ProjectStep, release: HelmRelease): ProjectStep {
  return async (trial) => {
    const result = await upgrade(trial);
    const unappliedCrds = await findUnappliedCrds(trial, release.directoryCrds);
    return { ...result, input: { unappliedCrds } };
  };
}

/** Returns a project whose steps fail, with a finding that says why the dependency is missing. */
function incompleteChart(path: string, releaseName: string, missing: MissingDependency): Project {
  const source = toSource(missing.position);
  const fail: ProjectStep = (trial) => {
    trial.report(sourceNotRenderedRule, {
      message: `${path} was not rendered, because ${missing.message}`,
      severity: 'error',
      source,
      needsDownload: true,
    });
    const message = `${path} lacks a dependency; to add it yourself, run: helm dependency build ${quoteArgument(path)}`;
    return Promise.resolve({ ok: false, errors: [{ type: 'unspecific', message, source }] });
  };
  return { releaseName, isRepeatable: true, install: fail, upgrade: fail };
}

/** An upgrade gets the values of the installation, followed by its own. */
function valuesOf(settings: TrySettings): {
  installValues: ChartValues;
  upgradeValues: ChartValues;
} {
  const installValues = {
    files: valuesFilesOf(settings.values),
    set: listOf(settings.set),
    setString: listOf(settings.setString),
  };
  const upgradeValues = {
    files: valuesFilesOf(settings.values, settings.upgradeValues),
    set: [...installValues.set, ...listOf(settings.upgradeSet)],
    setString: [...installValues.setString, ...listOf(settings.upgradeSetString)],
  };
  return { installValues, upgradeValues };
}

/** How the copy for an upgrade differs from the chart. */
interface VersionChanges {
  readonly version: string;
  readonly appVersion: string;
  readonly changesSubcharts: boolean;
  /** Lines for the report's "Not checked" section, which name the versions that stay the same. */
  readonly notChecked: readonly string[];
}

/**
 * Returns the version changes to try, the largest first. The smaller ones are fallbacks for
 * templates that reject a version that they do not know.
 */
async function listVersionChanges([chart = '', ...subcharts]: readonly string[]): Promise<
  VersionChanges[]
> {
  const old = await readChartMetadata(chart);
  const allRaised = {
    version: nextVersion(old.version),
    appVersion: nextVersion(old.appVersion),
    changesSubcharts: subcharts.length > 0,
    notChecked: [],
  };
  const keepAppVersion = (changes: VersionChanges): VersionChanges => ({
    ...changes,
    appVersion: old.appVersion,
    notChecked: [
      ...changes.notChecked,
      `a new appVersion, because the chart rejects ${allRaised.appVersion}`,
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
  const choices: VersionChanges[] = [allRaised];
  if (old.appVersion !== '') choices.push(keepAppVersion(allRaised));
  return allRaised.changesSubcharts ? [...choices, ...choices.map(keepSubcharts)] : choices;
}

/** Goes on to the next choice as long as an upgrade fails before it has written anything. */
async function upgradeWithFallbacks(
  trial: Trial,
  choices: readonly VersionChanges[],
  upgrade: (trial: Trial, changes: VersionChanges) => Promise<StepResult>,
): Promise<StepResult> {
  const { requests } = trial.cluster.recorder;
  const earlierRequestCount = requests.length;
  let result: StepResult = { ok: true };
  for (const changes of choices) {
    result = await upgrade(trial, changes);
    const hasWritten = requests
      .slice(earlierRequestCount)
      .some((it) => isUserRequest(it) && !isRead(it));
    if (result.ok || hasWritten) {
      trial.stepLog.notChecked.push(...changes.notChecked);
      break;
    }
  }
  return result;
}
