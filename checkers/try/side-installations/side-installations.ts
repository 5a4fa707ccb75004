// Runs up to two more installations beside the main run, and adds the problems that only they have.
import type { TrySettings } from '../input/options.ts';
import type { Plan } from '../installers/plan.ts';
import { addResults } from '../phases/phase.ts';
import type { RunResults } from '../phases/run-phases.ts';
import type { Trial } from '../trial/trial.ts';
import { compareWithFresh, startFreshInstallation } from './fresh-installation.ts';
import {
  compareWithSecond,
  describeSecond,
  startSecondInstallation,
} from './second-installation.ts';

export interface ComparedResults extends RunResults {
  /** The trials of the side installations that were compared. */
  readonly sideTrials: readonly Trial[];
  /** Whether the new version was also installed from scratch, with the main run's release name. */
  readonly hasFreshInstallation: boolean;
  /** Why that installation was started, and gave no result. */
  readonly freshFailure?: string;
}

export async function withSideInstallations(
  plan: Plan,
  settings: TrySettings,
  runMain: () => Promise<RunResults>,
): Promise<ComparedResults> {
  const isWanted =
    settings.assumesBaseWorks !== true || settings.namedPhases?.includes('install') === true;
  const second = isWanted ? startSecondInstallation(plan, settings) : undefined;
  const fresh = isWanted ? startFreshInstallation(plan, settings) : undefined;
  try {
    let results: ComparedResults = {
      ...(await runMain()),
      sideTrials: [],
      hasFreshInstallation: false,
    };
    const { currentVersion } = results;
    // There is nothing to compare with if the main run could not install the project.
    if (currentVersion === undefined) return results;

    const freshResult = await fresh?.result;
    settings.signal?.throwIfAborted();
    // A fresh installation that could not be completed does not count against the project.
    if (freshResult?.type === 'inconclusive')
      results = { ...results, freshFailure: freshResult.reason };
    if (freshResult?.type === 'installed') {
      const added = compareWithFresh(results, freshResult);
      results = {
        ...addResults(results, added),
        sideTrials: [freshResult.trial],
        hasFreshInstallation: true,
      };
      // The second installation would only repeat the error.
      if (added.problems.some(({ severity }) => severity === 'error')) return results;
    }

    if (second === undefined) return results;
    const secondResult = await second.installation.result;
    settings.signal?.throwIfAborted();
    if (secondResult.type === 'inconclusive') {
      const line = `a second installation ${describeSecond(second.renaming)}: ${secondResult.reason}`;
      return addResults(results, { notChecked: [line] });
    }
    const added = compareWithSecond({ ...results, currentVersion }, secondResult, second.renaming);
    return {
      ...addResults(results, added),
      sideTrials: [...results.sideTrials, secondResult.trial],
    };
  } finally {
    await Promise.all([second?.installation.stop(), fresh?.stop()]);
  }
}
