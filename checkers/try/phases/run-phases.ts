// Runs the phases of a trial in order, and adds up their results.
import { describeObject } from '../../report.ts';
import type { Plan } from '../installers/plan.ts';
import { applyRules } from '../rules/apply-rules.ts';
import { hookFailedRule } from '../rules/installation/hook-failed.ts';
import { sourceNotRenderedRule } from '../rules/installation/source-not-rendered.ts';
import { workloadNotReadyRule } from '../rules/installation/statuses.ts';
import { upgradeNotCheckedRule } from '../rules/later-phases/upgrade-not-checked.ts';
import type { RuleProblem } from '../rules/rule.ts';
import type { Trial } from '../trial/trial.ts';
import type { TryPhase, TryPhaseResult } from '../types.ts';
import { compareWithBase } from './compare-with-base.ts';
import { drain } from './drain.ts';
import { install } from './install.ts';
import { addResults, type PhaseResult, type Results } from './phase.ts';
import { restart } from './restart.ts';
import { rollback } from './rollback.ts';
import { uninstall } from './uninstall.ts';
import { upgrade } from './upgrade.ts';

const laterPhases = { upgrade, restart, drain, rollback, uninstall };

export interface RunResults extends Results {
  /** A phase is `partial` if some deliveries have failed, and `stopped` if no later one can run. */
  readonly phases: readonly {
    readonly name: TryPhase;
    readonly end: 'completed' | 'partial' | 'stopped' | 'skipped';
  }[];
}

/** With `keepsFailure`, a run that has failed is not uninstalled, so that it can be inspected. */
export async function runPhases(
  trial: Trial,
  plan: Plan,
  { keepsFailure = false } = {},
): Promise<RunResults> {
  const start = { phases: [], problems: [], errors: [], checked: [], notChecked: [] };
  let { results, next } = await runPhase(trial, 'install', start, () => install(trial, plan));
  // From here on, a Pod waits for a ReadWriteOnce volume that another Node holds, which can block a
  // rollout. In the installation, the rule `volume-multi-attach` reports a shared volume instead.
  if (trial.cluster.simulation) trial.cluster.simulation.settings.attachment.isExclusive = true;
  for (const name of trial.settings.phases.filter((it) => it !== 'install')) {
    const keepsInstallation =
      name === 'uninstall' &&
      keepsFailure &&
      judgePhases(trial, results).some(({ result }) => result === 'failed');
    if (next === 'stopped' || keepsInstallation) {
      results = { ...results, phases: [...results.phases, { name, end: 'skipped' }] };
      continue;
    }
    const context = { trial, plan, before: next, earlier: results };
    ({ results, next } = await runPhase(trial, name, results, () => laterPhases[name](context)));
  }
  const hasUpgraded =
    plan.installOld !== undefined &&
    results.phases.some(({ name, end }) => name === 'upgrade' && end !== 'skipped');
  // After an upgrade, the sources are those of the new version.
  const problems = applyRules('end', await trial.observe(), trial.runContext()).map((it) =>
    hasUpgraded && it.rule === sourceNotRenderedRule && it.isInOldVersion !== true
      ? { ...it, phase: 'upgrade' as const }
      : it,
  );
  const { failedObjects } = trial.gitOps;
  return addResults(results, { problems: inPhase('install', problems), failedObjects });
}

/** A problem that already has a phase keeps it. */
export const inPhase = (phase: TryPhase, problems: readonly RuleProblem[]): RuleProblem[] =>
  problems.map((problem) => ({ ...problem, phase: problem.phase ?? phase }));

/** Runs one phase, and adds its result and the log of its steps to the earlier results. */
async function runPhase(
  trial: Trial,
  name: TryPhase,
  earlier: RunResults,
  run: () => Promise<PhaseResult>,
): Promise<{ results: RunResults; next: PhaseResult['next'] }> {
  const { phases, log } = trial.settings;
  if (phases.length > 1)
    log(`frontdesk: ${name} (${earlier.phases.length + 1} of ${phases.length})`);
  const { next, problems = [], checked = [], notChecked = [], ...others } = await run();
  const steps = trial.takeStepLog();
  const isStopped = next === 'stopped' || steps.errors.some(({ isPartial }) => isPartial !== true);
  const ownEnd = steps.errors.length > 0 ? 'partial' : 'completed';
  const end = isStopped ? 'stopped' : ownEnd;
  // A problem that a step meets while it installs the old version is not new.
  const stepProblems = steps.problems.map((it) =>
    others.oldVersion !== undefined && it.rule !== upgradeNotCheckedRule
      ? { ...it, isInOldVersion: true }
      : it,
  );
  const results = addResults<RunResults>(
    { ...earlier, phases: [...earlier.phases, { name, end }] },
    {
      ...others,
      ...(steps.command && { command: steps.command }),
      problems: inPhase(
        name,
        compareWithBase(
          trial,
          withoutFailedHooks([...stepProblems, ...problems], earlier),
          earlier,
        ),
      ),
      errors: steps.errors,
      checked: checked.map((line) => `${name}: ${line}`),
      notChecked: [...steps.notChecked, ...notChecked],
    },
  );
  if (!isStopped) return { results, next };
  const failure = {
    notChecked: [`the state after ${name}, because that phase failed`],
    // The report lists what a failed installation has created.
    installed: results.installed ?? { snapshot: await trial.observe(), readiness: new Map() },
  };
  return { results: addResults(results, failure), next: 'stopped' };
}

/** The Job of a failed hook stays in the cluster, but needs no second finding. */
function withoutFailedHooks(problems: readonly RuleProblem[], earlier: Results): RuleProblem[] {
  const failedHooks = [...earlier.problems, ...problems]
    .filter(({ rule }) => rule === hookFailedRule)
    .map(({ object }) => describeObject(object));
  return problems.filter(
    ({ rule, object }) =>
      rule !== workloadNotReadyRule || !failedHooks.includes(describeObject(object)),
  );
}

/** A phase passes if it was completed, and if none of its problems fails the run. */
export function judgePhases(
  trial: Trial,
  { phases, problems }: RunResults,
  sideTrials: readonly Trial[] = [],
): TryPhaseResult[] {
  return phases.map(({ name, end }) => {
    if (end === 'skipped') return { name, result: 'skipped' };
    const { ok } = trial.judge(
      problems.filter(({ phase }) => phase === name),
      sideTrials,
    );
    return { name, result: end === 'completed' && ok ? 'passed' : 'failed' };
  });
}
