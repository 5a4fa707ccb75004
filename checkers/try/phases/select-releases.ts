// With --only-changed or --base, narrows the run to the change before the first phase. Each version is
// read in a cluster of its own, because a project that is a chart has objects only once it is installed.
import type { TrySettings } from '../input/options.ts';
import { findUnchangedReleases, type Survey } from '../installers/gitops/changed-releases.ts';
import type { Plan } from '../installers/plan.ts';
import type { Trial } from '../trial/trial.ts';
import type { TryPhase } from '../types.ts';
import { withTrial } from './with-trial.ts';

/** A change to a running cluster neither drains nor uninstalls it. */
const phasesOfChange: readonly TryPhase[] = ['install', 'upgrade', 'restart'];

export async function selectReleases(plan: Plan, settings: TrySettings): Promise<TrySettings> {
  const { surveys } = plan;
  const { base, installsAllReleases = false, namedPhases } = settings;
  if (surveys === undefined || (installsAllReleases && base === undefined)) return settings;
  const quiet = { ...settings, log: () => undefined };
  const prepare = async (trial: Trial): Promise<void> => {
    await plan.prepare?.(trial);
  };
  const narrow = async (old: Survey, current: Survey): Promise<TrySettings> => {
    const leftOutReleases = installsAllReleases
      ? new Set<string>()
      : await findUnchangedReleases(old, current);
    const hasDeliveries = old.deliveries.length + current.deliveries.length > 0;
    if (base === undefined || !hasDeliveries || plan.installOld === undefined)
      return { ...settings, leftOutReleases };
    const phases = namedPhases === undefined ? phasesOfChange : settings.phases;
    return { ...settings, leftOutReleases, phases, assumesBaseWorks: true };
  };
  return withTrial(quiet, prepare, (oldTrial) =>
    withTrial(quiet, prepare, async (trial) =>
      narrow(await surveys.old(oldTrial), await surveys.current(trial)),
    ),
  );
}
