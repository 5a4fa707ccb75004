// Runs one case, with the old version that git has of it.
import { sep } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import { describeFailure } from '../../../cluster/describe-failure.js';
import type { TrySettings } from '../options.js';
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
  const message = `${old.ref} has no ${old.missing}, so there is no old version to upgrade from`;
  trial.report([{ rule: 'no-old-version', message, cause: { type: 'no-old-version' } }]);
}

/** A change may repair a broken old version, so the case then runs again without that version. */
async function runUpgrade(
  settings: TrySettings,
  old: FoundVersion,
  hooks: TryHooks,
): Promise<TryReport> {
  const progress = { hasCluster: false };
  let failure: string;
  try {
    const report = await runTry(
      { ...settings, upgradeFrom: old.path, oldValues: old.values },
      {
        ...hooks,
        onStart: async (trial) => {
          progress.hasCluster = true;
          await hooks.onStart?.(trial);
        },
        onReport: async (result, trial) => {
          if (hasReachedUpgrade(result)) await hooks.onReport?.(withGitPaths(result, old), trial);
        },
      },
    );
    if (hasReachedUpgrade(report)) return withGitPaths(report, old);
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

const withGitPaths = (report: TryReport, old: FoundVersion): TryReport =>
  // Safe because only the contents of strings change, and an optional field.
  JSON.parse(JSON.stringify(report), (key, value: Json) => {
    // A temporary file is gone when the report is read, so it is no source.
    if (key === 'source' && isJsonObject(value))
      return isInside(old.root, getString(value, 'file')) ? undefined : value;
    return typeof value === 'string' && key !== 'file' ? toGitPaths(value, old) : value;
  }) as TryReport;
