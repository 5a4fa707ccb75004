// The engine of `try`: it installs a project in a temporary cluster with simulated nodes, and reports
// what would break in a real one.
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.js';
import { isolatedEnvironment } from '../../apiserver/kubeconfig/isolated-environment.js';
import { ApiClient } from '../../cluster/client/api-client.js';
import { Applier } from '../../cluster/client/applier.js';
import { loadManifests, type ManifestSet } from '../../cluster/client/manifests.js';
import { asClusterError } from '../../cluster/cluster-error.js';
import { describeFailure } from '../../cluster/describe-failure.js';
import { KubeconfigFile } from '../../cluster/server/certs/kubeconfig-file.js';
import { append } from '../append.js';
import { startCheckedCluster } from '../checked-cluster.js';
import { Command, type CommandOutput } from '../command.js';
import { describeObject, type Coverage } from '../report.js';
import { checkObjects } from './checks/check-objects.js';
import { checkExits } from './checks/exits.js';
import {
  checkBehaviorRules,
  checkManifests,
  checkSubdirectories,
  nothingCreatedProblem,
} from './checks/inputs.js';
import { checkWorkloads } from './checks/statuses.js';
import { describeCoverage } from './coverage.js';
import { nameOf } from './history.js';
import { resolveOptions, type TrySettings } from './options.js';
import { providePlaceholders } from './placeholders.js';
import { Trial, type Outcome } from './trial.js';
import type { TryCommand, TryOptions, TryReport } from './types.js';
import { reportedRelease } from './versions/version-check.js';
import { findAwaitedObjects } from './waiting-for.js';

/** What the command line adds to a run. */
export interface TryHooks {
  /** Where the user's command writes. By default, its lines go to `onProgress`. */
  readonly commandOutput?: CommandOutput;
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
  const { filename, simulatedNodes, simulationStrict, podBehaviorFile, signal } = settings;
  signal?.throwIfAborted();
  const files = filename === undefined ? undefined : await loadManifests(settings);
  const cluster = await startCheckedCluster(
    {
      simulatedNodes,
      simulationStrict,
      podBehaviorFile,
      // The server's default range holds only 253 Services.
      serviceClusterIpRange: ['10.0.0.0/16'],
    },
    { reportedRelease: reportedRelease(settings.kubernetesVersion) },
  );
  const kubeconfig = new KubeconfigFile(() => cluster.kubeconfigs.forAdmin(settings.namespace));
  try {
    const trial = new Trial(cluster, settings, kubeconfig.path);
    await hooks.onStart?.(trial);
    const report = await install(trial, files, hooks);
    await hooks.onReport?.(report, trial);
    return report;
  } finally {
    await cluster.stop();
    kubeconfig.remove();
  }
}

async function install(
  trial: Trial,
  files: ManifestSet | undefined,
  hooks: TryHooks,
): Promise<TryReport> {
  const { settings, problems, errors, cluster } = trial;
  const { namespace, filename } = settings;
  if (settings.simulationStrict === true) providePlaceholders(trial);
  if (namespace !== undefined) await ensureNamespace(trial, namespace);
  const accepted = files === undefined ? [] : await applyManifests(trial, files);
  // The command may rely on the manifests, so it starts only once all of them have taken effect.
  const skipsCommand = settings.command.length > 0 && errors.length > 0;
  if (skipsCommand) settings.log('frontdesk: skipping the command');
  const command =
    settings.command.length === 0 || skipsCommand ? undefined : await runCommand(trial, hooks);
  const outcome = await trial.waitForWorkloads();
  const { history, readiness } = outcome;
  problems.unshift(...checkManifests(accepted, history, namespace));
  if (filename !== undefined && settings.recursive !== true)
    problems.push(...(await checkSubdirectories(filename, history)));
  const behaviors = cluster.simulation?.settings.behaviors ?? { rules: [] };
  problems.push(
    ...checkWorkloads(history, readiness),
    ...checkExits(history, readiness, behaviors),
    ...(await checkObjects(history, trial)),
    ...checkBehaviorRules(behaviors.rules, history),
  );
  return buildReport(trial, outcome, command, describeCoverage(history, settings));
}

function buildReport(
  trial: Trial,
  { history, readiness }: Outcome,
  command: TryCommand | undefined,
  coverage: Coverage,
): TryReport {
  const { errors, settings } = trial;
  const { ok, findings, notes, unusedPatterns } = trial.judge();
  for (const { text } of unusedPatterns)
    settings.log(`frontdesk: --ignore ${text} matches no finding`);
  const warnings = new Map<string, string[]>();
  for (const { severity, ignored, object, message } of findings)
    if (severity === 'warning' && !ignored) append(warnings, describeObject(object), message);
  const { installed } = history;
  const workloads = installed.flatMap((entry) => {
    const [name, result] = [nameOf(entry), readiness.get(entry.object.metadata.uid)];
    return result ? { ...name, ...result, warnings: warnings.get(describeObject(name)) ?? [] } : [];
  });
  return {
    ok: ok && errors.length === 0 && (command?.exitCode ?? 0) === 0,
    note: 'No container ran: the Pods were simulated.',
    command,
    errors,
    objects: installed.map(nameOf),
    workloads,
    findings,
    notes,
    coverage,
    lowestRelease:
      settings.kubernetesVersion === undefined ? trial.versions.lowestRelease : undefined,
  };
}

async function runCommand(trial: Trial, { commandOutput }: TryHooks): Promise<TryCommand> {
  const { command: args, namespace, filename, signal, log } = trial.settings;
  if (filename !== undefined) await trial.settle();
  const startMs = performance.now();
  trial.waitTimesMs.push(startMs);
  const env = isolatedEnvironment(trial.kubeconfigPath);
  // Helm prefers this variable to the kubeconfig's namespace.
  if (namespace !== undefined) delete env['HELM_NAMESPACE'];
  const output = commandOutput ?? { type: 'lines', onLine: log };
  const end = await new Command(args, { env, output, signal }).ended;
  if (end.type === 'not-started') {
    const [program = ''] = args;
    const hint = /\s/.test(program) ? '; for a shell command, use -- sh -c "..."' : '';
    const reason = end.isMissing ? `command not found${hint}` : end.description;
    throw new Error(`cannot run ${JSON.stringify(program)}: ${reason}`);
  }
  const { exitCode } = end;
  // Work that the controllers finish at once cannot have kept the command waiting.
  if (exitCode !== 0) await trial.idle();
  const history = await trial.observe();
  if (exitCode !== 0) return { args, exitCode, waitingFor: findAwaitedObjects(history) };
  const hasCreated = history.entries.some((it) => it.isUserCreated && it.createdAtMs > startMs);
  const hasSentRequests = history.requests.some(({ startedAtMs }) => startedAtMs > startMs);
  if (filename === undefined && !hasCreated)
    trial.problems.push(nothingCreatedProblem(args, hasSentRequests));
  return { args, exitCode };
}

async function ensureNamespace({ cluster }: Trial, name: string): Promise<void> {
  try {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
    await cluster.adminClient('frontdesk').create(namespace);
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 409) throw error;
  }
}

/** Adds an error for each invalid file and each rejected object, and returns the other objects. */
async function applyManifests(trial: Trial, files: ManifestSet): Promise<SourceManifest[]> {
  const { errors, settings } = trial;
  errors.push(...files.errors.map((error) => describeFailure(error).line));
  const client = await ApiClient.open(trial.kubeconfigPath);
  const onWarning = (text: string): void => {
    settings.log(`Warning: ${text}`);
  };
  const applier = new Applier(client, { onWarning });
  const accepted: SourceManifest[] = [];
  for (const manifest of files.manifests) {
    if (settings.signal?.aborted === true) break;
    if (!trial.versions.checkKind(manifest.object)) continue;
    await applier.apply(manifest.object).then(
      () => accepted.push(manifest),
      (error: unknown) => errors.push(`${manifest.source}: ${describeFailure(error).line}`),
    );
  }
  client.close();
  return accepted;
}
