// Reads the files that the options name, and rejects options that do not fit together.
import { availableParallelism } from 'node:os';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { allFaults } from '../faults/catalog.ts';
import { needsRecreation } from '../faults/selection.ts';
import type { Scenario } from '../model/scenario.ts';
import { hasPortPlaceholder, webhookPortPlaceholder } from '../run/placeholders.ts';
import { defaultTimeoutMs, type Inputs } from '../run/settings.ts';
import type { ResolvedOptions } from './options.ts';
import { loadScenario, scenarioFromSamples, splitPaths, withRecreation } from './read-scenario.ts';
import { findSampleConflicts, readSample, type Sample } from './samples.ts';
import { loadSetup, requireProgram } from './setup.ts';
import { inShellWithArguments, needsShell } from './shell-commands.ts';

const maxDefaultParallelism = 8;

/** @throws UsageError for an invalid file, conflicting options, or a program that cannot be run. */
export async function readInputs(options: ResolvedOptions, signal?: AbortSignal): Promise<Inputs> {
  const { command, namespace, nameOf } = options;
  if (command.length === 0 || command[0] === '')
    throw new UsageError(
      `name the controller's command after --, as in ${quoteArgument('--')} ./bin/manager`,
    );
  const { scenario, samples } = await readScenario(options, signal);
  if (options.fillVolume.length > 0 && options.asPod === false)
    throw new UsageError(`${nameOf('fillVolume')} needs ${nameOf('asPod')}`, 'fillVolume');
  requireOptionsOfFaults(options);
  const upgradeFrom = readUpgradeCommand(options);
  const { manifests, pod, notes } = await loadSetup({
    files: pathsIn(options.filename),
    kustomization: options.kustomize,
    asPod: options.asPod,
    fillVolume: options.fillVolume,
    hasWebhooks: scenario.webhooks !== undefined,
    namespace,
    command,
    signal,
  });
  requireProgram(command);
  if (scenario.podPrograms.length > 0) {
    const { requirePodPrograms } = await import('../programs/requirements.ts');
    await requirePodPrograms(scenario.podPrograms);
  }
  return {
    command,
    upgradeFrom,
    setup: manifests,
    pod,
    setupNotes: [
      ...notes,
      ...samples.flatMap((each) => each.notes),
      ...findSampleConflicts(samples, manifests, namespace),
    ],
    scenario,
    namespace,
    serviceAccount: chooseServiceAccount(options, pod, scenario),
    kubernetesVersion: options.kubernetesVersion,
    simulatedNodes: options.simulatedNodes,
    podBehaviorFile: options.podBehaviorFile,
    quietMs: options.quietPeriod,
    timeoutMs: options.timeout ?? defaultTimeoutMs,
  };
}

/** Each value of an option may be a comma-separated list. */
const pathsIn = (values: readonly string[]): string[] =>
  values.length === 0 ? [] : splitPaths(values.join(','));

/** The first exec or program rule that matches wins, so those of the options come first. */
const withRulesOf = (options: ResolvedOptions, scenario: Scenario): Scenario => ({
  ...scenario,
  ignore: [...options.ignore, ...scenario.ignore],
  exec: [...options.exec, ...scenario.exec],
  podPrograms: [...options.podProgram, ...scenario.podPrograms],
  optionalPermissions: [...options.optionalPermission, ...scenario.optionalPermissions],
});

async function readScenario(
  options: ResolvedOptions,
  signal: AbortSignal | undefined,
): Promise<{ scenario: Scenario; samples: Sample[] }> {
  const { scenario: path, nameOf } = options;
  const samplePaths = pathsIn(options.sample);
  const hasSamples = samplePaths.length > 0;
  if (hasSamples && path !== undefined)
    throw new UsageError(
      `${nameOf('sample')} and ${nameOf('scenario')} cannot be combined`,
      'sample',
    );
  if (!hasSamples && path === undefined)
    throw new UsageError(
      `name the objects to test with: ${nameOf('sample')} FILE or ${nameOf('scenario')} FILE`,
      'sample',
    );
  const samples = await Promise.all(samplePaths.map((each) => readSample(each, signal)));
  let scenario = path === undefined ? scenarioFromSamples(samples) : await loadScenario(path);
  scenario = withRulesOf(options, scenario);
  if (options.webhooks === true)
    scenario = { ...scenario, webhooks: scenario.webhooks ?? { port: undefined } };
  const nextStepNumber = scenario.steps.length;
  if (hasSamples && needsRecreation(options.selection, nextStepNumber))
    scenario = withRecreation(scenario);
  return { scenario, samples };
}

/** Returns undefined if the controller runs as an administrator. */
function chooseServiceAccount(
  options: ResolvedOptions,
  pod: Inputs['pod'],
  { optionalPermissions }: Scenario,
): Inputs['serviceAccount'] {
  const { serviceAccount: account, nameOf } = options;
  if (pod !== undefined && account !== undefined)
    throw new UsageError(
      `${nameOf('asPod')} and ${nameOf('serviceAccount')} cannot be combined`,
      'asPod',
    );
  if (pod !== undefined) return { namespace: pod.namespace, name: pod.serviceAccount };
  if (account !== undefined)
    return { namespace: account.namespace ?? options.namespace, name: account.name };
  if (optionalPermissions.length === 0) return undefined;
  // An optional permission is one that RBAC may deny, and it denies nothing to an administrator.
  const setting =
    options.optionalPermission.length > 0
      ? nameOf('optionalPermission')
      : `${options.scenario ?? ''}: optionalPermissions`;
  throw new UsageError(`${setting} needs ${nameOf('serviceAccount')}`, 'serviceAccount');
}

function requireOptionsOfFaults({
  selection: { choices, available },
  nameOf,
}: ResolvedOptions): void {
  const unavailable = allFaults.find((fault) => choices.has(fault) && !available.includes(fault));
  if (unavailable?.selectedBy === undefined) return;
  const { name, selectedBy } = unavailable;
  throw new UsageError(`the fault ${name} needs ${nameOf(selectedBy)}`, selectedBy);
}

function readUpgradeCommand(options: ResolvedOptions): string[] | undefined {
  const text = options.upgradeFrom?.trim();
  if (text === undefined) return undefined;
  // The shell must pass arguments on, because --as-pod appends those of the container.
  if (needsShell(text)) return inShellWithArguments(text);
  const words = text.split(/ +/);
  requireProgram(words);
  return words;
}

/**
 * Returns how many runs may be active at once. Concurrent controllers would compete for a fixed
 * port, so the default is 1 unless each has its own network (--as-pod or --pod-program) or the
 * command has a placeholder such as `{port}`.
 * @throws UsageError if the webhook settings conflict with the placeholders or with --parallel.
 */
export function chooseParallelism(
  { parallel, nameOf }: ResolvedOptions,
  { command, pod, scenario: { webhooks, podPrograms } }: Inputs,
): number {
  const hasPrograms = podPrograms.length > 0;
  const machineLimit = Math.min(maxDefaultParallelism, 2 * availableParallelism());
  if (pod?.sandbox.isAvailable === true)
    return parallel ?? (hasPrograms ? machineLimit : maxDefaultParallelism);
  const uses = (placeholder: string): boolean => command.some((word) => word.includes(placeholder));
  if (webhooks === undefined && uses('{cert-dir}'))
    throw new UsageError(
      `{cert-dir} needs ${nameOf('webhooks')}, or a scenario with "webhooks: {}"`,
      'webhooks',
    );
  if (webhooks?.port !== undefined && uses(webhookPortPlaceholder))
    throw new UsageError(`webhooks.port and ${webhookPortPlaceholder} cannot be combined`);
  if (hasPrograms) return parallel ?? machineLimit;

  const hasWebhooks = webhooks !== undefined || Object.keys(pod?.webhookPorts ?? {}).length > 0;
  const hasFixedWebhookPort = hasWebhooks && !uses(webhookPortPlaceholder);
  if (hasFixedWebhookPort) {
    if ((parallel ?? 1) === 1) return 1;
    throw new UsageError(
      `${nameOf('parallel')} with webhooks needs ${webhookPortPlaceholder} in the command`,
      'parallel',
    );
  }
  return parallel ?? (hasPortPlaceholder(command) ? machineLimit : 1);
}
