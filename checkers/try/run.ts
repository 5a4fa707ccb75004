// The entry point of `frontdesk try`, as in `tryInstall({ path: 'charts/shop' })`. It installs a
// project in a temporary cluster with simulated Nodes, and reports what would break in a real one.
//
// A run reads its inputs into a `Plan`, starts a `Trial` (the cluster, and the problems found in
// it), runs the `Phases` from install to uninstall, and builds the report.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { asClusterError } from '../../cluster/cluster-error.js';
import { append } from '../append.js';
import { describeObject } from '../report.js';
import { allPhases, resolveOptions, type TrySettings } from './input/options.js';
import { loadPlan, type Plan } from './installers/plan.js';
import { Phases } from './phases/run-phases.js';
import { withTrial } from './phases/with-trial.js';
import { describeCoverage } from './report/coverage.js';
import { redactReport } from './report/redact.js';
import {
  addFreshInstallation,
  startFreshInstallation,
} from './side-installations/fresh-installation.js';
import { SecondInstallation } from './side-installations/second-installation.js';
import { nameOf } from './snapshot/snapshot.js';
import { mainFileOf } from './trial/origins.js';
import type { ClusterState, Trial } from './trial/trial.js';
import type { TryFinding, TryOptions, TryReport, TryWorkload } from './types.js';

const simulationNotice = 'No container ran: the Pods were simulated.';

/** Lets the command line, or the runner of several projects, extend a run. */
export interface TryHooks {
  /** Leaves out the uninstallation of a run that has failed, so that its cluster can be inspected. */
  readonly keepsFailure?: boolean;
  /** Runs before the first request. */
  readonly onStart?: (trial: Trial) => Promise<void>;
  /** Runs while the cluster, with its request log, is still up. */
  readonly onReport?: (report: TryReport, trial: Trial) => Promise<void>;
}

export async function tryInstall(options: TryOptions): Promise<TryReport> {
  try {
    const nameInErrors = (option: string): string => option;
    return await runTry(resolveOptions(options, nameInErrors));
  } catch (error) {
    throw asClusterError(error);
  }
}

export async function runTry(settings: TrySettings, hooks: TryHooks = {}): Promise<TryReport> {
  settings.signal?.throwIfAborted();
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-try-'));
  try {
    return await runPlan(await loadPlan(settings, directory), settings, hooks);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

function runPlan(plan: Plan, settings: TrySettings, hooks: TryHooks): Promise<TryReport> {
  const run = async (trial: Trial): Promise<TryReport> => {
    const phases = new Phases(trial, plan);
    // Up to two more installations run meanwhile, each in its own cluster. `second` uses another
    // release name and namespace, and `fresh` installs the new version without the old one.
    const second = SecondInstallation.start(plan, settings);
    const fresh = startFreshInstallation(plan, settings);
    try {
      await phases.run(hooks.keepsFailure ?? false);
      // The problems that only those two installations have are added to `trial`. The comparison
      // needs `checkedProject`, which is undefined if the project could not be installed here.
      if (phases.checkedProject !== undefined) {
        const hasFreshPassed = fresh === undefined || (await addFreshInstallation(trial, fresh));
        if (hasFreshPassed) await second?.addTo(trial, phases.checkedProject);
      }
    } finally {
      await Promise.all([second?.stop(), fresh?.stop()]);
    }
    const report = redactReport(buildReport(trial, plan, phases), trial);
    await hooks.onReport?.(report, trial);
    return report;
  };
  return withTrial(settings, run, hooks.onStart);
}

/** Returns each installed workload with its readiness and the messages of its warnings. */
function listWorkloads(
  { snapshot, readiness }: ClusterState,
  findings: readonly TryFinding[],
): TryWorkload[] {
  const warnings = new Map<string, string[]>();
  for (const { severity, ignored, object, message } of findings)
    if (severity === 'warning' && !ignored) append(warnings, describeObject(object), message);
  return snapshot.installed.flatMap((entry) => {
    const name = nameOf(entry);
    const state = readiness.get(entry.object.metadata.uid);
    if (state === undefined) return [];
    return { ...name, ...state, warnings: warnings.get(describeObject(name)) ?? [] };
  });
}

function buildReport(trial: Trial, plan: Plan, phases: Phases): TryReport {
  const { errors, settings, command } = trial;
  const snapshot = phases.installed?.snapshot;
  const { ok, findings, notes, unusedPatterns } = trial.judge();
  for (const { text } of unusedPatterns)
    settings.log(`frontdesk: --ignore ${text} matches no finding`);
  const installedEntries = snapshot?.installed ?? [];
  const errorSources = errors.map((message) => trial.origins.errorSources.get(message) ?? null);
  const source = mainFileOf(settings.path ?? settings.kustomize) ?? plan.project.firstFile;
  const notRendered = trial.gitOps.notRendered.map(({ object, reason, keepsOldVersion }) => ({
    object,
    reason,
    ...(keepsOldVersion && { keepsOldVersion }),
  }));
  return {
    ok: ok && phases.results.every(({ result }) => result !== 'failed'),
    note: simulationNotice,
    phases: phases.results,
    upgrade: phases.changes,
    ...(phases.leftovers && { uninstall: { remaining: phases.leftovers } }),
    command,
    errors,
    ...(errors.length > 0 && { errorSources }),
    ...(source && { source }),
    objects: installedEntries.map(nameOf),
    workloads: phases.installed ? listWorkloads(phases.installed, findings) : [],
    findings,
    notes,
    ...(notRendered.length > 0 && { notRendered }),
    coverage: describeCoverage(trial, plan, phases.results, snapshot),
    lowestRelease:
      settings.kubernetesVersion === undefined ? trial.versions.lowestRelease : undefined,
  };
}

/** Returns the report of a run that could not start or go on, as when its input cannot be read. */
export function reportOfRefusal(error: string, path?: string): TryReport {
  const source = mainFileOf(path);
  return {
    ok: false,
    note: simulationNotice,
    phases: [],
    upgrade: undefined,
    command: undefined,
    lowestRelease: undefined,
    errors: [error],
    errorSources: [null],
    ...(source && { source }),
    objects: [],
    workloads: [],
    findings: [],
    notes: [],
    coverage: { checked: [], notChecked: [...allPhases] },
  };
}
