// Runs one case. With `--upgrade-from-ref main`, it upgrades from the copy that old-version.ts has
// made, or else adds to the report why it could not.
import { existsSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { describeFailure } from '../../../client/describe-failure.ts';
import { isRecord, isString } from '../../../runtime/options/fields.ts';
import { toSource } from '../../repository/model/rendering.ts';
import type { TrySettings } from '../input/options.ts';
import type { Reading } from '../../repository/files/readings.ts';
import { locationOf } from '../../repository/helm/project-inputs.ts';
import { isInside } from '../../repository/files/root.ts';
import { noOldVersionRule } from '../rules/later-phases/no-old-version.ts';
import { upgradeNotCheckedRule } from '../rules/later-phases/upgrade-not-checked.ts';
import { runTry, type TryHooks } from '../run.ts';
import { mainFileOf } from '../trial/origins.ts';
import type { Trial } from '../trial/trial.ts';
import type { TryReport } from '../types.ts';
import type { OldVersion } from './old-version.ts';

type FoundVersion = Extract<OldVersion, { type: 'found' }>;

export async function runCase(
  settings: TrySettings,
  old: OldVersion | undefined,
  hooks: TryHooks,
): Promise<TryReport> {
  if (old === undefined) return runTry(settings, hooks);
  if (old.type === 'found') return runUpgrade(settings, old, hooks);
  return runTry(settings, {
    ...hooks,
    onStart: async (trial) => {
      reportMissingVersion(trial, old);
      await hooks.onStart?.(trial);
    },
  });
}

function reportMissingVersion(trial: Trial, old: Exclude<OldVersion, FoundVersion>): void {
  if (old.type === 'unavailable') {
    trial.stepLog.notChecked.push(`the upgrade from ${old.ref}, because ${old.reason}`);
    const message = `the upgrade from ${old.ref} did not run, because ${old.reason}`;
    trial.report(upgradeNotCheckedRule, { message });
    return;
  }
  const reason = `${old.ref} has no ${old.missing}`;
  // The problem below becomes a note, and the summary of several cases shows only the number of
  // notes. Without this line, a project that was moved would look as if its upgrade had been
  // checked.
  trial.stepLog.notChecked.push(`the upgrade from ${old.ref}, because ${reason}`);
  const message = `${reason}, so there is no old version to upgrade from`;
  trial.report(noOldVersionRule, { message });
}

/**
 * Runs the case as an upgrade from the old version. If that version cannot be installed, the case
 * runs again without it, because the user's change may be the fix.
 */
async function runUpgrade(
  settings: TrySettings,
  old: FoundVersion,
  hooks: TryHooks,
): Promise<TryReport> {
  const attempt = await attemptUpgrade(settings, old, hooks);
  if (attempt.type === 'reached-upgrade') return attempt.report;
  const [firstLine = ''] = toGitPaths(attempt.error, old).split('\n');
  const reason = `that version cannot be installed: ${firstLine}`;
  return runCase(settings, { ref: old.ref, type: 'unavailable', reason }, hooks);
}

type UpgradeAttempt =
  | { readonly type: 'reached-upgrade'; readonly report: TryReport }
  | { readonly type: 'not-installed'; readonly error: string };

async function attemptUpgrade(
  settings: TrySettings,
  old: FoundVersion,
  hooks: TryHooks,
): Promise<UpgradeAttempt> {
  const upgradeSettings = {
    ...settings,
    upgradeFrom: old.path,
    oldValues: old.values,
    checksFreshInstallation: true,
    toleratesOldFailures: true,
    onRead: (reading: Reading) => {
      const isOld = isInside(old.root, reading.path);
      const path = isOld ? join(old.workTree, relative(old.root, reading.path)) : reading.path;
      // The old text of a template says nothing about its new one. It does cover a deletion.
      if (isOld && reading.type === 'template' && existsSync(path)) return;
      settings.onRead?.({ ...reading, path });
    },
  };
  const progress = { hasCluster: false };
  const upgradeHooks: TryHooks = {
    ...hooks,
    onStart: async (trial) => {
      progress.hasCluster = true;
      await hooks.onStart?.(trial);
    },
    // The caller must not see the report of a run that will be repeated without the old version.
    onReport: async (report, trial, verdict) => {
      if (hasReachedUpgrade(report))
        await hooks.onReport?.(withGitPaths(report, old, settings), trial, verdict);
    },
  };
  try {
    const report = await runTry(upgradeSettings, upgradeHooks);
    if (hasReachedUpgrade(report))
      return { type: 'reached-upgrade', report: withGitPaths(report, old, settings) };
    const finding = report.findings.find(({ severity }) => severity === 'error');
    // The finding for a missing dependency says more than the error beside it.
    const isMissingDependency = finding?.rule === 'source-not-rendered' && !finding.object;
    const error =
      (isMissingDependency ? undefined : report.errors[0]) ??
      finding?.message ??
      'its installation failed';
    return { type: 'not-installed', error };
  } catch (error) {
    if (progress.hasCluster || settings.signal?.aborted === true) throw error;
    // The run failed before it had a cluster, so an input could not be read. That is blamed on the
    // old version. If the input belongs to the new one, the run without the old version fails too.
    return { type: 'not-installed', error: describeFailure(error).line };
  }
}

const hasReachedUpgrade = ({ phases }: TryReport): boolean =>
  phases.some(({ name, result }) => name === 'upgrade' && result !== 'skipped');

/** Names each temporary file as git does, such as `origin/main:charts/web`. */
const toGitPaths = (text: string, { root, ref }: FoundVersion): string =>
  text.split(`${root}${sep}`).join(`${ref}:`).split(root).join(ref);

/**
 * Replaces the paths of the old version's temporary files, which are gone when a user reads them.
 */
function withGitPaths(report: TryReport, old: FoundVersion, settings: TrySettings): TryReport {
  // This is Chart.yaml or kustomization.yaml. It is undefined for a directory of manifests, where
  // any one file would mislead.
  const project = settings.path ?? settings.kustomize ?? '.';
  const mainFile = mainFileOf(project);
  const convert = (_: string, value: unknown): unknown => {
    if (isString(value)) return toGitPaths(value, old);
    const file = isRecord(value) ? value['file'] : undefined;
    if (!isString(file) || !isInside(old.root, file)) return value;
    // A finding's `source` cannot point to a temporary file, so it points to that file in the work
    // tree, where the line may differ, or else to the kustomization beside it or the whole project.
    const current = join(locationOf(project), relative(old.path, file));
    return toSource({ file: current }) ?? mainFileOf(dirname(current)) ?? mainFile;
  };
  // Safe because each value is replaced with one of its own type.
  return JSON.parse(JSON.stringify(report, convert)) as TryReport;
}
