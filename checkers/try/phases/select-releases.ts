// With --only-changed, finds the releases to leave out before the first phase. Each version is read
// in a cluster of its own, because a project that is a chart has objects only once it is installed.
import type { TrySettings } from '../input/options.js';
import { findUnchangedReleases } from '../installers/gitops/changed-releases.js';
import type { Plan } from '../installers/plan.js';
import type { Trial } from '../trial/trial.js';
import { withTrial } from './with-trial.js';

export async function selectReleases(plan: Plan, settings: TrySettings): Promise<TrySettings> {
  const { surveys } = plan;
  if (surveys === undefined) return settings;
  const quiet = { ...settings, log: () => undefined };
  const prepare = async (trial: Trial): Promise<void> => {
    await plan.prepare?.(trial);
  };
  const leftOutReleases = await withTrial(quiet, prepare, (oldTrial) =>
    withTrial(quiet, prepare, async (trial) =>
      findUnchangedReleases(await surveys.old(oldTrial), await surveys.current(trial)),
    ),
  );
  return { ...settings, leftOutReleases };
}
