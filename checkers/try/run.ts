// The engine of `try`: it installs a project in a temporary cluster with simulated nodes, and reports
// what would break in a real one.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import { asClusterError } from '../../cluster/cluster-error.js';
import { KubeconfigFile } from '../../cluster/server/certs/kubeconfig-file.js';
import { append } from '../append.js';
import { startCheckedCluster } from '../checked-cluster.js';
import { describeObject } from '../report.js';
import { describeCoverage } from './coverage.js';
import { nameOf } from './history.js';
import { allPhases, resolveOptions, type TrySettings } from './options.js';
import { mainFileOf } from './origins.js';
import { Phases } from './phases.js';
import { providePlaceholders } from './placeholders.js';
import { redactReport } from './redact.js';
import { loadPlan, type Plan } from './steps/plan.js';
import { Trial } from './trial.js';
import type { TryOptions, TryReport } from './types.js';
import { reportedRelease } from './versions/version-check.js';

const note = 'No container ran: the Pods were simulated.';

/** The steps that the command line adds to a run. */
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
    return await runTry(resolveOptions(options, (option) => option));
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

async function runPlan(plan: Plan, settings: TrySettings, hooks: TryHooks): Promise<TryReport> {
  const { simulatedNodes, simulationStrict, podBehaviorFile, namespace } = settings;
  const cluster = await startCheckedCluster(
    {
      simulatedNodes,
      simulationStrict,
      podBehaviorFile,
      // Pods that start at once would hide outages.
      simulationTiming: settings.hasPhases ? 'realistic' : 'instant',
      // The server's default range holds only 253 Services.
      serviceClusterIpRange: ['10.0.0.0/16'],
    },
    {
      reportedRelease: reportedRelease(settings.kubernetesVersion),
      skipsWebhooks: settings.hasPath,
    },
  );
  const kubeconfig = new KubeconfigFile(() => cluster.kubeconfigs.forAdmin(namespace));
  try {
    const trial = new Trial(cluster, settings, kubeconfig.path);
    await hooks.onStart?.(trial);
    if (simulationStrict === true) providePlaceholders(trial);
    if (namespace !== undefined) await ensureNamespace(trial, namespace);
    const phases = new Phases(trial, plan);
    await phases.run(hooks.keepsFailure ?? false);
    const report = redactReport(buildReport(trial, plan, phases), trial);
    await hooks.onReport?.(report, trial);
    return report;
  } finally {
    await cluster.stop();
    kubeconfig.remove();
  }
}

function buildReport(trial: Trial, plan: Plan, phases: Phases): TryReport {
  const { errors, settings, command } = trial;
  const { history, readiness } = phases.installed ?? {};
  const { ok, findings, notes, unusedPatterns } = trial.judge();
  for (const { text } of unusedPatterns)
    settings.log(`frontdesk: --ignore ${text} matches no finding`);
  const warnings = new Map<string, string[]>();
  for (const { severity, ignored, object, message } of findings)
    if (severity === 'warning' && !ignored) append(warnings, describeObject(object), message);
  const installed = history?.installed ?? [];
  const workloads = installed.flatMap((entry) => {
    const name = nameOf(entry);
    const state = readiness?.get(entry.object.metadata.uid);
    if (state === undefined) return [];
    return { ...name, ...state, warnings: warnings.get(describeObject(name)) ?? [] };
  });
  const errorSources = errors.map((message) => trial.origins.ofErrors.get(message) ?? null);
  const source = mainFileOf(settings.path ?? settings.kustomize) ?? plan.project.firstFile;
  return {
    ok: ok && phases.results.every(({ result }) => result !== 'failed'),
    note,
    phases: phases.results,
    upgrade: phases.changes,
    command,
    errors,
    ...(errors.length > 0 && { errorSources }),
    ...(source && { source }),
    objects: installed.map(nameOf),
    workloads,
    findings,
    notes,
    coverage: describeCoverage(trial, plan, phases.results, history),
    lowestRelease:
      settings.kubernetesVersion === undefined ? trial.versions.lowestRelease : undefined,
  };
}

/** Returns the report of a run that could not start or go on, as when its input cannot be read. */
export function reportOfRefusal(error: string, path?: string): TryReport {
  const source = mainFileOf(path);
  return {
    ok: false,
    note,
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

async function ensureNamespace({ cluster }: Trial, name: string): Promise<void> {
  try {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
    await cluster.adminClient('frontdesk').create(namespace);
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 409) throw error;
  }
}
