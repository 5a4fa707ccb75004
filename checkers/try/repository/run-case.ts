// Runs one case, which is a project with one values file. With `--upgrade-from-ref main`, it upgrades
// from the copy that old-version.ts has made, or else adds to the report why it could not. A `Trial`
// is the cluster of the run, with what the run has found so far.
import { sep } from 'node:path';
import { describeFailure } from '../../../cluster/describe-failure.js';
import { isRecord, isString } from '../../../runtime/fields.js';
import type { TrySettings } from '../options.js';
import { mainFileOf } from '../origins.js';
import { isInside } from '../repository-root.js';
import { runTry, type TryHooks } from '../run.js';
import type { Trial } from '../trial.js';
import type { TryReport } from '../types.js';
import type { OldVersion } from './old-version.js';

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
    trial.notChecked.push(`the upgrade from ${old.ref}, because ${old.reason}`);
    return;
  }
  const reason = `${old.ref} has no ${old.missing}`;
  // The summary of several cases only counts notes, and a project that was moved must not look as
  // if its upgrade had been checked.
  trial.notChecked.push(`the upgrade from ${old.ref}, because ${reason}`);
  const message = `${reason}, so there is no old version to upgrade from`;
  trial.report([{ rule: 'no-old-version', message, cause: { type: 'no-old-version' } }]);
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
  const progress = { hasCluster: false };
  let failure: string;
  try {
    const report = await runTry(
      { ...settings, upgradeFrom: old.path, oldValues: old.values, checksFreshInstallation: true },
      {
        ...hooks,
        onStart: async (trial) => {
          progress.hasCluster = true;
          await hooks.onStart?.(trial);
        },
        onReport: async (result, trial) => {
          if (hasReachedUpgrade(result))
            await hooks.onReport?.(withGitPaths(result, old, settings), trial);
        },
      },
    );
    if (hasReachedUpgrade(report)) return withGitPaths(report, old, settings);
    const finding = report.findings.find(({ severity }) => severity === 'error');
    failure = report.errors[0] ?? finding?.message ?? 'its installation failed';
  } catch (error) {
    // An input could not be read. If that is one of the new version, the next run fails too.
    if (progress.hasCluster || settings.signal?.aborted === true) throw error;
    failure = describeFailure(error).line;
  }
  const [firstLine = ''] = toGitPaths(failure, old).split('\n');
  const reason = `that version cannot be installed: ${firstLine}`;
  return runCase(settings, { ref: old.ref, type: 'unavailable', reason }, hooks);
}

const hasReachedUpgrade = ({ phases }: TryReport): boolean =>
  phases.some(({ name, result }) => name === 'upgrade' && result !== 'skipped');

/** Names each temporary file as git does, such as `origin/main:charts/web`. */
const toGitPaths = (text: string, { root, ref }: FoundVersion): string =>
  text.split(`${root}${sep}`).join(`${ref}:`).split(root).join(ref);

/** Removes the paths of the old version's temporary files, which are gone when a user reads them. */
function withGitPaths(report: TryReport, old: FoundVersion, settings: TrySettings): TryReport {
  // A directory of manifests has no main file, and any one of its files would mislead.
  const mainFile = mainFileOf(settings.path ?? settings.kustomize);
  const convert = (_: string, value: unknown): unknown => {
    if (isString(value)) return toGitPaths(value, old);
    const isOldSource =
      isRecord(value) && isString(value['file']) && isInside(old.root, value['file']);
    // An object that only the old version has belongs to the project as a whole.
    return isOldSource ? mainFile : value;
  };
  // Safe because each value is replaced with one of its own type.
  return JSON.parse(JSON.stringify(report, convert)) as TryReport;
}
