// `frontdesk try` applies manifests and runs a command in a temporary cluster with simulated nodes,
// and reports what would break in a real one.
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.js';
import { authenticatedGroup, mastersGroup } from '../../apiserver/apimachinery/user-info.js';
import { configFromOptions } from '../../cluster/flags/library-options.js';
import {
  parseArguments,
  requireFlag,
  UsageError,
  type FlagValues,
} from '../../runtime/flag-parser.js';
import { KubeconfigFile } from '../../cluster/server/certs/kubeconfig-file.js';
import { ClusterError } from '../../cluster/cluster-error.js';
import { keepOnFailure, readKeepOnFailureMs } from '../../cluster/server/keep-on-failure.js';
import { debuggingConsole } from '../../cluster/server/serving/console.js';
import { keepProcessAlive } from '../../cluster/keep-process-alive.js';
import { startServer, type RunningServer } from '../../cluster/server/server.js';
import type { WaitOptions } from '../../cluster/test-controls/settle.js';
import { ApiClient } from '../../cluster/client/api-client.js';
import { parseClientArguments, splitShorthands } from '../client/flags.js';
import { loadManifests, type ManifestSet } from '../../cluster/client/manifests.js';
import { Applier } from '../commands/apply.js';
import { describeFailure } from '../../cluster/describe-failure.js';
import { printable } from '../../runtime/sanitize.js';
import { checkObjects } from '../../checkers/try/checks/check-objects.js';
import { checkExits } from '../../checkers/try/checks/exits.js';
import {
  checkBehaviorRules,
  checkManifests,
  checkSubdirectories,
  nothingCreatedProblem,
} from '../../checkers/try/checks/inputs.js';
import { checkWorkloads } from '../../checkers/try/checks/statuses.js';
import { tryFlags } from './flags.js';
import { History, nameOf, type Entry } from '../../checkers/try/history.js';
import { providePlaceholders } from '../../checkers/try/placeholders.js';
import { Workloads, readinessTypes, type Readiness } from '../../checkers/try/readiness.js';
import {
  causesFailure,
  formatters,
  describeObject,
  simulationNote,
  type CommandResult,
  type Finding,
  type Report,
} from './report.js';
import type { IgnorePattern, Problem } from '../../checkers/try/rules.js';
import { Command } from '../../checkers/command.js';
import { isolatedEnvironment } from '../../apiserver/kubeconfig/isolated-environment.js';
import { runInterruptibly } from '../process/interruption.js';
import { findAwaitedObjects } from '../../checkers/try/waiting-for.js';

interface TryContext {
  readonly flags: FlagValues<typeof tryFlags>;
  readonly command: readonly string[];
  readonly manifests: ManifestSet;
  readonly server: RunningServer;
  readonly history: History;
  readonly kubeconfigPath: string;
  readonly interrupted: AbortSignal;
}

const admin = { name: 'frontdesk', uid: '', groups: [mastersGroup, authenticatedGroup], extra: {} };
/** The history does not count this user's requests as those of the command. */
const inspector = { ...admin, name: 'system:apiserver' };
const quietMs = 200;
/** This covers a Deployment's default progress deadline and a Job's default retries. */
const maxSimulatedMs = 15 * 60_000;

export const tryWorkloads = (argv: readonly string[]): Promise<number> =>
  runInterruptibly((interrupted) => tryUntil(argv, interrupted));

async function tryUntil(argv: readonly string[], interrupted: AbortSignal): Promise<number> {
  const { flags, command } = parseCommandLine(argv);
  const keepMs = readKeepOnFailureMs();
  const manifests =
    flags.filename === undefined ? { manifests: [], errors: [] } : await loadManifests(flags);
  const server = await keepProcessAlive(
    startServer(
      configFromOptions({
        simulatedNodes: flags['simulated-nodes'],
        simulationStrict: flags['simulation-strict'],
        podBehaviorFile: flags['pod-behavior-file'],
      }),
      undefined,
      { neverProxies: true },
    ),
  );
  const file = new KubeconfigFile(() => server.kubeconfigs.forAdmin(flags.namespace));
  try {
    const kubeconfigPath = file.path;
    if (keepMs > 0) await server.openConsole(debuggingConsole);
    const history = new History(server);
    const report = await run({
      flags,
      command,
      manifests,
      server,
      history,
      kubeconfigPath,
      interrupted,
    });
    process.stdout.write(formatters[flags.output ?? 'text'](report, reportOptionsOf(flags)));
    if (report.ok) return 0;
    const { consoleLink } = server;
    await keepOnFailure(
      { consoleLink, kubeconfigPath },
      { subject: 'the run', keepMs, signal: interrupted },
    );
    return 1;
  } finally {
    await server.stop();
    file.remove();
  }
}

function parseCommandLine(argv: readonly string[]): Pick<TryContext, 'flags' | 'command'> {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const command = argv.slice(end + 1);
  const misplaced = (word: string): UsageError =>
    new UsageError(
      `unexpected argument ${JSON.stringify(word)}: put -f before each file, and -- before a command`,
    );
  // This check comes first, because the flags of a misplaced command would be reported as unknown.
  if (argv[0]?.startsWith('-') === false) throw misplaced(argv[0]);
  const { flags, positionals } = parseArguments(tryFlags, splitShorthands(argv.slice(0, end)));
  if (positionals[0] !== undefined) throw misplaced(positionals[0]);
  if (flags.filename === undefined && command.length === 0)
    throw new UsageError('nothing to try: name manifests with -f FILE, or a command after --');
  return { flags, command };
}

const reportOptionsOf = (flags: TryContext['flags']) => ({
  failsOnWarning: flags['fail-on-warning'] === true,
});

async function run(context: TryContext): Promise<Report> {
  const { flags, command: args, server, history } = context;
  const client = server.client(inspector);
  if (flags['simulation-strict'] === true && flags.ignore !== undefined)
    providePlaceholders(history, client, flags.ignore);
  if (flags.namespace !== undefined) await ensureNamespace(server.client(admin), flags.namespace);
  const { accepted, errors } = await applyManifests(context);
  const problems = [...checkManifests(accepted, history, flags.namespace)];
  // The command may rely on the manifests, so it starts only once all of them have taken effect.
  const skipsCommand = args.length > 0 && errors.length > 0;
  if (skipsCommand) process.stderr.write('frontdesk: skipping the command\n');
  const command =
    args.length === 0 || skipsCommand ? undefined : await runUserCommand(context, problems);
  const unsettled = await settle(context);
  await history.refresh(client);
  const waited = await waitForWorkloads(context, unsettled.length > 0 ? 0 : maxSimulatedMs);
  errors.push(...unsettled, ...waited.errors);
  if (waited.hasAdvanced) await history.refresh(client);
  if (flags.filename !== undefined && flags.recursive !== true)
    problems.push(...(await checkSubdirectories(flags.filename, history)));
  const behaviors = server.simulation?.settings.behaviors ?? { rules: [] };
  problems.push(
    ...checkWorkloads(history, waited.results),
    ...checkExits(history, waited.results, behaviors),
    ...(await checkObjects(history, client)),
    ...checkBehaviorRules(behaviors.rules, history),
  );
  const findings = toFindings(problems, flags.ignore ?? [], history);
  const workloads = [...waited.results].map(([entry, readiness]) => {
    const name = nameOf(entry);
    const warnings = findings
      .filter(
        (it) =>
          it.severity === 'warning' &&
          !it.ignored &&
          describeObject(it.object) === describeObject(name),
      )
      .map(({ message }) => message);
    return { ...name, ...readiness, warnings };
  });
  const ok =
    errors.length === 0 &&
    (command?.exitCode ?? 0) === 0 &&
    !findings.some((finding) => causesFailure(finding, reportOptionsOf(flags)));
  const objects = history.installed.map(nameOf);
  return { ok, note: simulationNote, command, errors, objects, workloads, findings };
}

/** Runs the command, and adds to `problems` if it had no effect. */
async function runUserCommand(context: TryContext, problems: Problem[]): Promise<CommandResult> {
  const { flags, command: args, server, history, kubeconfigPath, interrupted } = context;
  if (history.requestCount > 0) await settle(context);
  const { requestCount } = history;
  const startMs = performance.now();
  history.waitTimesMs.push(startMs);
  const env = isolatedEnvironment(kubeconfigPath);
  // Helm prefers this variable to the kubeconfig's namespace.
  if (flags.namespace !== undefined) delete env['HELM_NAMESPACE'];
  const output = { type: 'terminal', stdout: (flags.output ?? 'text') === 'text' ? 1 : 2 } as const;
  const end = await new Command(args, { env, output, signal: interrupted }).ended;
  if (end.type === 'not-started') {
    const [program = ''] = args;
    const hint = /\s/.test(program) ? '; for a shell command, use -- sh -c "..."' : '';
    const reason = end.isMissing ? `command not found${hint}` : end.description;
    throw new Error(`cannot run ${JSON.stringify(program)}: ${reason}`);
  }
  const { exitCode } = end;
  if (exitCode !== 0) {
    // Work that the controllers finish at once cannot have kept the command waiting.
    await reportTimeout(server.idle(waitOptionsOf(context)));
    await history.refresh(server.client(inspector));
    return { args, exitCode, waitingFor: findAwaitedObjects(history) };
  }
  const hasCreated = history.entries.some(
    (entry) => entry.isUserCreated && entry.createdAtMs > startMs,
  );
  if (flags.filename === undefined && !hasCreated)
    problems.push(nothingCreatedProblem(args, history.requestCount > requestCount));
  return { args, exitCode };
}

/** Applies --ignore, and merges the equal findings of an object that was created repeatedly. */
function toFindings(
  problems: readonly Problem[],
  patterns: readonly IgnorePattern[],
  { aliasesOf }: History,
): Finding[] {
  for (const pattern of patterns)
    if (!problems.some((problem) => pattern.matches(problem, aliasesOf)))
      process.stderr.write(`frontdesk: --ignore ${printable(pattern.text)} matches no finding\n`);
  const unique = new Map(problems.map((problem) => [JSON.stringify(problem), problem]));
  return [...unique.values()].map((problem) => {
    const { rule, severity = 'warning', object, target, message } = problem;
    const ignored = patterns.some((pattern) => pattern.matches(problem, aliasesOf));
    return { rule, severity, object, target, message, ignored };
  });
}

async function ensureNamespace(client: LocalClient, name: string): Promise<void> {
  try {
    await client.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 409) throw error;
  }
}

/** `errors` has one message for each invalid file and each rejected object. */
async function applyManifests(
  context: TryContext,
): Promise<{ accepted: SourceManifest[]; errors: string[] }> {
  const { flags, manifests, kubeconfigPath, interrupted } = context;
  const errors = manifests.errors.map((error) => describeFailure(error).line);
  const client = await ApiClient.open(kubeconfigPath);
  const defaults = parseClientArguments('apply', []).flags;
  const applier = new Applier(client, defaults, flags.namespace);
  const accepted: SourceManifest[] = [];
  for (const manifest of manifests.manifests) {
    if (interrupted.aborted) break;
    await applier.apply(manifest.object).then(
      () => accepted.push(manifest),
      (error: unknown) => errors.push(`${manifest.source}: ${describeFailure(error).line}`),
    );
  }
  client.close();
  return { accepted, errors };
}

/** Resolves to the report of a wait that timed out, or else to an empty list. */
async function reportTimeout(waiting: Promise<void>): Promise<string[]> {
  try {
    await waiting;
    return [];
  } catch (error) {
    if (error instanceof ClusterError) return [error.message];
    throw error;
  }
}

const waitOptionsOf = ({ flags, interrupted }: TryContext): WaitOptions => ({
  timeoutMs: requireFlag(flags, 'timeout'),
  signal: interrupted,
});

const settle = (context: TryContext): Promise<string[]> =>
  reportTimeout(context.server.settled({ quietMs, ...waitOptionsOf(context) }));

/** Skips ahead in simulated time while a workload is not ready and a timer could change that. */
async function waitForWorkloads(
  context: TryContext,
  maxMs: number,
): Promise<{ results: Map<Entry, Readiness>; errors: string[]; hasAdvanced: boolean }> {
  const { server, history, interrupted } = context;
  const { simulation } = server;
  const idle = (): Promise<void> => server.idle(waitOptionsOf(context));
  const results = new Map<Entry, Readiness>();
  for (let elapsedMs = 0; ;) {
    interrupted.throwIfAborted();
    const workloads = new Workloads(history);
    for (const entry of history.installed) {
      // A result stands once it is ready, so that it does not depend on the other workloads.
      if (results.get(entry)?.ready === true) continue;
      const readiness = workloads.readinessOf(entry.object.metadata.uid);
      if (readiness !== undefined) results.set(entry, readiness);
    }
    const leftMs = maxMs - elapsedMs;
    const isDone = leftMs === 0 || [...results.values()].every(({ ready }) => ready);
    if (simulation === undefined || isDone || simulation.pendingWork(leftMs).timers.length === 0)
      return { results, errors: [], hasAdvanced: elapsedMs > 0 };
    // The steps double in length, so that a long wait needs few refreshes.
    const stepMs = Math.min(leftMs, elapsedMs + 5000);
    const errors = await reportTimeout(simulation.advanceTime(stepMs, idle));
    if (errors.length > 0) return { results, errors, hasAdvanced: true };
    elapsedMs += stepMs;
    await history.refresh(server.client(inspector), readinessTypes);
  }
}
