// Turns the flags into the settings of a sweep, and rejects those that do not fit together.
import { availableParallelism } from 'node:os';
import { requireFlag, UsageError } from '../../runtime/flag-parser.js';
import { allFaultTypes, defaultFaultTypes, type FaultType } from './fault-types.js';
import type { SweepFlags } from './flags.js';
import { hasPortPlaceholder, webhookPortPlaceholder } from './placeholders.js';
import { loadScenario, scenarioFromSamples, splitPaths, withRecreation } from './scenario.js';
import { defaultTimeoutMs, type Inputs } from './settings.js';
import { checkProgram, loadSetup } from './setup.js';

/** client-go renews a watch within 10 minutes. */
const defaultStallTimeoutMs = 11 * 60_000;

/** @throws UsageError */
export async function readInputs(
  flags: SweepFlags,
  command: readonly string[],
  signal?: AbortSignal,
): Promise<Inputs> {
  if (command.length === 0 || command[0] === '')
    throw new UsageError("name the controller's command after --, as in -- ./bin/manager");
  const { sample, scenario: path, 'service-account': account, timeout } = flags;
  if (sample !== undefined && path !== undefined)
    throw new UsageError('--sample and --scenario cannot be combined');
  const source = sample ?? path;
  if (source === undefined)
    throw new UsageError('name the objects to test with: --sample FILE or --scenario FILE');
  let scenario = await (path === undefined ? scenarioFromSamples : loadScenario)(source);
  if (flags.webhooks === true)
    scenario = { ...scenario, webhooks: scenario.webhooks ?? { port: undefined } };
  if (sample !== undefined && needsRecreation(flags, scenario.steps.length))
    scenario = withRecreation(scenario);
  const upgradeFrom = readUpgradeCommand(flags);
  const namespace = requireFlag(flags, 'namespace');
  const { manifests, pod, notes } = await loadSetup({
    files: flags.filename === undefined ? [] : splitPaths(flags.filename),
    kustomization: flags.kustomize,
    asPod: flags['as-pod'],
    hasWebhooks: scenario.webhooks !== undefined,
    namespace,
    command,
    signal,
  });
  checkProgram(command);
  if (pod !== undefined && account !== undefined)
    throw new UsageError('--as-pod and --service-account cannot be combined');
  const podAccount = pod && { namespace: pod.namespace, name: pod.serviceAccount };
  if (scenario.optionalPermissions.length > 0 && (podAccount ?? account) === undefined)
    throw new UsageError(`${source}: optionalPermissions needs --service-account`);
  return {
    command,
    upgradeFrom,
    setup: manifests,
    pod,
    setupNotes: notes,
    scenario,
    namespace,
    serviceAccount:
      podAccount ?? (account && { namespace: account.namespace ?? namespace, name: account.name }),
    simulatedNodes: requireFlag(flags, 'simulated-nodes'),
    podBehaviorFile: flags['pod-behavior-file'],
    quietMs: requireFlag(flags, 'quiet-period'),
    timeoutMs: timeout ?? defaultTimeoutMs,
    stallTimeoutMs: timeout ?? defaultStallTimeoutMs,
  };
}

export function selectFaults(flags: SweepFlags): readonly FaultType[] {
  const isPod = flags['as-pod'] !== undefined && flags['as-pod'] !== false;
  const faults = flags.faults ?? (isPod ? allFaultTypes : defaultFaultTypes);
  // Alone, these two have no runs.
  const isOnlyExtension = faults.every((type) => type === 'skipped-work' || type === 'every-write');
  return [
    ...faults,
    ...(isOnlyExtension ? defaultFaultTypes : []),
    ...(flags['upgrade-from'] === undefined ? [] : (['upgrade'] as const)),
  ];
}

/** The additional step lengthens the clean runs, so the default faults do without it. */
function needsRecreation(flags: SweepFlags, stepNumber: number): boolean {
  const [replayedStep, replayedType] = flags.replay?.split('/') ?? [];
  const types = [...selectFaults(flags), replayedType];
  const isNeeded = ['recreate', 'stale-view', 'skipped-step'].some((type) => types.includes(type));
  return isNeeded || replayedStep === String(stepNumber);
}

function readUpgradeCommand(flags: SweepFlags): string[] | undefined {
  const text = flags['upgrade-from']?.trim();
  if (text === undefined) {
    if (flags.faults?.includes('upgrade') !== true) return undefined;
    throw new UsageError('the fault upgrade needs --upgrade-from');
  }
  // With --as-pod, the container's arguments follow the command.
  if (/^\S*=|[^\w @%+=:,./{}-]/.test(text)) return ['sh', '-c', `${text} "$@"`, 'sh'];
  const words = text.split(/ +/);
  checkProgram(words);
  return words;
}

/** Concurrent controllers would compete for a port that the command does not let frontdesk choose. */
export function chooseParallelism(
  { parallel }: SweepFlags,
  { command, pod, scenario: { webhooks } }: Inputs,
): number {
  if (pod?.sandbox.isAvailable === true) return parallel ?? 8;
  const uses = (placeholder: string): boolean => command.some((word) => word.includes(placeholder));
  if (webhooks === undefined && uses('{cert-dir}'))
    throw new UsageError('{cert-dir} needs --webhooks, or a scenario with "webhooks: {}"');
  const hasWebhooks = webhooks !== undefined || Object.keys(pod?.webhookPorts ?? {}).length > 0;
  if (webhooks?.port !== undefined && uses(webhookPortPlaceholder))
    throw new UsageError(`webhooks.port and ${webhookPortPlaceholder} cannot be combined`);
  if (!hasWebhooks || uses(webhookPortPlaceholder))
    return parallel ?? (hasPortPlaceholder(command) ? Math.min(8, 2 * availableParallelism()) : 1);
  if ((parallel ?? 1) === 1) return 1;
  throw new UsageError(`--parallel with webhooks needs ${webhookPortPlaceholder} in the command`);
}
