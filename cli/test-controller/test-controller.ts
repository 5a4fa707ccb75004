// `frontdesk test-controller` runs a controller through a scenario, first without faults and then
// with one fault at a time, and reports the runs that end differently.
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { shellQuote } from '../../apiserver/apimachinery/shell-quote.js';
import {
  parseArguments,
  requireFlag,
  UsageError,
  type FlagValues,
} from '../../runtime/flag-parser.js';
import { keepOnFailure, readKeepOnFailureMs } from '../../cluster/server/keep-on-failure.js';
import { describeFailure } from '../../cluster/describe-failure.js';
import { printable } from '../../runtime/sanitize.js';
import { exitCodeFor } from '../../checkers/command.js';
import { testControllerFlags } from './flags.js';
import {
  hasPortPlaceholder,
  webhookPortPlaceholder,
} from '../../checkers/test-controller/placeholders.js';
import { formatters } from '../../checkers/test-controller/report.js';
import { seconds } from '../../checkers/test-controller/run.js';
import {
  loadScenario,
  splitPaths,
  scenarioFromSamples,
  type Scenario,
} from '../../checkers/test-controller/scenario.js';
import { InconclusiveError, type Settings } from '../../checkers/test-controller/settings.js';
import { checkProgram, loadSetup } from '../../checkers/test-controller/setup.js';
import { Sweep, type SweepOptions } from '../../checkers/test-controller/sweep.js';

type Flags = FlagValues<typeof testControllerFlags>;

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;
const exitCodes = { passed: 0, failed: 1, inconclusive: 2 };
/** kopf retries a failed handler after 60 s, and client-go renews a watch within 10 minutes. */
const defaultTimeoutMs = 70_000;
const defaultStallTimeoutMs = 11 * 60_000;

export async function testController(argv: readonly string[]): Promise<number> {
  try {
    return await run(argv);
  } catch (error) {
    // The exit code 1 is reserved for findings.
    throw error instanceof UsageError ? error : new UsageError(describeFailure(error).line);
  }
}

async function run(argv: readonly string[]): Promise<number> {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const [ownArgs, command] = [argv.slice(0, end), argv.slice(end + 1)];
  if (command.length === 0 || command[0] === '')
    throw new UsageError("name the controller's command after --, as in -- ./bin/manager");
  const { flags, positionals } = parseArguments(testControllerFlags, ownArgs);
  if (positionals[0] !== undefined)
    throw new UsageError(
      `unexpected argument ${JSON.stringify(positionals[0])}: put -f or --sample before each file`,
    );
  const keepMs = readKeepOnFailureMs();
  const inputs = await readInputs(flags, command);
  const options: SweepOptions = {
    faults: requireFlag(flags, 'faults'),
    replay: flags.replay,
    parallel:
      inputs.pod?.sandbox.isAvailable === true
        ? (flags.parallel ?? 8)
        : chooseParallelism(flags, command, inputs.scenario),
    replayCommand: (id) => formatReplayCommand(ownArgs, id, command),
    keepsFailedRun: keepMs > 0,
    onProgress: (line) => process.stderr.write(`${printable(line)}\n`),
  };
  const shutdown = new AbortController();
  const interrupted = new AbortController();
  let interruption: NodeJS.Signals | undefined;
  const onSignal = (signal: NodeJS.Signals): void => {
    if (interruption !== undefined) process.exit(exitCodeFor(signal));
    interruption = signal;
    interrupted.abort();
    shutdown.abort(new InconclusiveError(`the sweep was interrupted by ${signal}`));
  };
  const budget = startTimeBudget(flags['time-budget'], shutdown);
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-'));
  const cleanUp = (): void => {
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  };
  process.on('exit', cleanUp);
  for (const signal of signals) process.on(signal, onSignal);
  const sweep = new Sweep({ ...inputs, directory, signal: shutdown.signal }, options);
  try {
    const report = await sweep.perform();
    process.stdout.write(formatters[requireFlag(flags, 'output')](report));
    if (interruption !== undefined) return exitCodeFor(interruption);
    await keepFailedRun(sweep, keepMs, interrupted.signal);
    return exitCodes[report.result];
  } finally {
    await sweep.kept?.environment.close();
    clearTimeout(budget);
    cleanUp();
    process.off('exit', cleanUp);
    for (const signal of signals) process.off(signal, onSignal);
  }
}

async function keepFailedRun({ kept }: Sweep, keepMs: number, signal: AbortSignal): Promise<void> {
  if (kept === undefined) return;
  const { cluster, kubeconfigPath } = kept.environment;
  const subject = `the run ${printable(kept.id)}`;
  await keepOnFailure(
    { consoleLink: cluster.consoleLink, kubeconfigPath },
    { subject, keepMs, signal },
  );
}

function startTimeBudget(ms: number | undefined, shutdown: AbortController) {
  if (ms === undefined) return undefined;
  return setTimeout(() => {
    shutdown.abort(new InconclusiveError(`the time budget of ${seconds(ms)} was spent`));
  }, ms);
}

async function readInputs(
  flags: Flags,
  command: readonly string[],
): Promise<Omit<Settings, 'directory' | 'signal'>> {
  const { sample, scenario: path, 'service-account': account, timeout } = flags;
  if (sample !== undefined && path !== undefined)
    throw new UsageError('--sample and --scenario cannot be combined');
  const source = sample ?? path;
  if (source === undefined)
    throw new UsageError('name the objects to test with: --sample FILE or --scenario FILE');
  let scenario = await (path === undefined ? scenarioFromSamples : loadScenario)(source);
  if (flags.webhooks === true)
    scenario = { ...scenario, webhooks: scenario.webhooks ?? { port: undefined } };
  const namespace = requireFlag(flags, 'namespace');
  const { manifests, pod, notes } = await loadSetup({
    files: flags.filename === undefined ? [] : splitPaths(flags.filename),
    kustomization: flags.kustomize,
    asPod: flags['as-pod'],
    hasWebhooks: scenario.webhooks !== undefined,
    namespace,
    command,
  });
  checkProgram(command);
  if (pod !== undefined && account !== undefined)
    throw new UsageError('--as-pod and --service-account cannot be combined');
  const podAccount = pod && { namespace: pod.namespace, name: pod.serviceAccount };
  if (scenario.optionalPermissions.length > 0 && (podAccount ?? account) === undefined)
    throw new UsageError(`${source}: optionalPermissions needs --service-account`);
  return {
    command,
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

/** Concurrent controllers would compete for a port that the command does not let frontdesk choose. */
function chooseParallelism(
  { parallel }: Flags,
  command: readonly string[],
  { webhooks }: Scenario,
) {
  const uses = (placeholder: string): boolean => command.some((word) => word.includes(placeholder));
  if (webhooks === undefined && uses('{cert-dir}'))
    throw new UsageError('{cert-dir} needs a scenario with "webhooks: {}"');
  if (webhooks?.port !== undefined && uses(webhookPortPlaceholder))
    throw new UsageError(`webhooks.port and ${webhookPortPlaceholder} cannot be combined`);
  if (webhooks === undefined || uses(webhookPortPlaceholder))
    return parallel ?? (hasPortPlaceholder(command) ? Math.min(8, 2 * availableParallelism()) : 1);
  if ((parallel ?? 1) === 1) return 1;
  throw new UsageError(`--parallel with webhooks needs ${webhookPortPlaceholder} in the command`);
}

/** These flags select runs or the format. Every flag of this command takes a value. */
const droppedFlag = /^(?:--(?:faults|replay|output|time-budget)(?:=|$)|-o)/;

function formatReplayCommand(ownArgs: readonly string[], id: string, command: readonly string[]) {
  const keptArgs: string[] = [];
  for (let index = 0; index < ownArgs.length;) {
    const word = ownArgs[index] ?? '';
    // `--flag` and `-f` are followed by their value. `--flag=value` and `-fvalue` include it.
    const wordCount = /^(?:--[^=]+|-.)$/.test(word) ? 2 : 1;
    const pair =
      /^(--[^=]+)=(.*)$/s.exec(word)?.slice(1) ?? ownArgs.slice(index, index + wordCount);
    if (!droppedFlag.test(word)) keptArgs.push(...pair);
    index += wordCount;
  }
  const words = ['frontdesk', 'test-controller', ...keptArgs, '--replay', id, '--', ...command];
  return words.map((word) => (word === '' ? "''" : shellQuote(word))).join(' ');
}
