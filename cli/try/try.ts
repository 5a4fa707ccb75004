// `frontdesk try` applies manifests and runs a command in a temporary cluster with simulated nodes,
// and reports whether the workloads become ready.
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import { authenticatedGroup, mastersGroup } from '../../apiserver/apimachinery/user-info.js';
import { configFromOptions } from '../../apiserver/flags/library-options.js';
import {
  parseArguments,
  requireFlag,
  UsageError,
  type FlagValues,
} from '../../apiserver/flags/parser/parse.js';
import { KubeconfigFile } from '../../apiserver/server/certs/kubeconfig-file.js';
import { ClusterError } from '../../apiserver/server/cluster-error.js';
import { keepProcessAlive } from '../../apiserver/server/keep-process-alive.js';
import { startServer, type RunningServer } from '../../apiserver/server/server.js';
import type { WaitOptions } from '../../apiserver/server/settle.js';
import { ApiClient } from '../client/api-client.js';
import { parseClientArguments, splitShorthands } from '../client/flags.js';
import { loadManifests, type ManifestSet } from '../client/manifests.js';
import { Applier } from '../commands/apply.js';
import { describeFailure } from '../output/error-message.js';
import { forgetMissing, recordCreatedObjects } from './created-objects.js';
import { tryFlags } from './flags.js';
import { Workloads, type Readiness } from './readiness.js';
import { formatReport, note, type CreatedObject, type Report } from './report.js';
import { exitCodeFor, runCommand } from './run-command.js';

interface TryContext {
  readonly flags: FlagValues<typeof tryFlags>;
  readonly command: readonly string[];
  readonly manifests: ManifestSet;
  readonly server: RunningServer;
  readonly kubeconfigPath: string;
  readonly interrupted: AbortSignal;
}

const admin = { name: 'frontdesk', uid: '', groups: [mastersGroup, authenticatedGroup], extra: {} };
const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const quietMs = 200;
/** This covers a Deployment's default progress deadline and a Job's default retries. */
const maxSimulatedMs = 15 * 60_000;

export async function tryWorkloads(argv: readonly string[]): Promise<number> {
  const { flags, command } = parseCommandLine(argv);
  const manifests =
    flags.filename === undefined ? { manifests: [], errors: [] } : await loadManifests(flags);
  const server = await keepProcessAlive(
    startServer(
      configFromOptions({
        simulatedNodes: flags['simulated-nodes'],
        simulationStrict: flags['simulation-strict'],
        podBehaviorFile: flags['pod-behavior-file'],
        // A failed Job must remain, so that the report includes it.
        controllers: ['*', '-ttl-after-finished-controller'],
      }),
    ),
  );
  const file = new KubeconfigFile(() => server.kubeconfigs.forAdmin());
  const interruption = new AbortController();
  const interrupted = interruption.signal;
  const onSignal = (signal: NodeJS.Signals): void => {
    // A second signal ends the wait for a command that ignores the first.
    if (interrupted.aborted) process.exit(exitCodeFor(signal));
    interruption.abort(signal);
  };
  for (const signal of signals) process.on(signal, onSignal);
  try {
    const kubeconfigPath = file.path;
    const report = await run({ flags, command, manifests, server, kubeconfigPath, interrupted });
    const isJson = flags.output === 'json';
    process.stdout.write(isJson ? `${JSON.stringify(report, null, 2)}\n` : formatReport(report));
    return report.ok ? 0 : 1;
  } catch (error) {
    // Safe because `onSignal` aborts with a signal name.
    if (interrupted.aborted) return exitCodeFor(interrupted.reason as NodeJS.Signals);
    throw error;
  } finally {
    await server.stop();
    file.remove();
    for (const signal of signals) process.off(signal, onSignal);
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

async function run(context: TryContext): Promise<Report> {
  const { flags, command: args, server, kubeconfigPath, interrupted } = context;
  const client = server.client(admin);
  const created = recordCreatedObjects(server);
  if (flags.namespace !== undefined) await ensureNamespace(client, flags.namespace);
  const errors = await applyManifests(context);
  let command: Report['command'];
  // The command may rely on the manifests, so it starts only once all of them have taken effect.
  if (args.length > 0 && errors.length === 0) {
    if (created.size > 0) await settle(context);
    const options = { kubeconfigPath, interrupted, redirectsOutput: flags.output === 'json' };
    command = { args, exitCode: await runCommand(args, options) };
  } else if (args.length > 0) process.stderr.write('frontdesk: skipping the command\n');
  const unsettled = await settle(context);
  await forgetMissing(created, client);
  const waited = await waitForWorkloads(
    context,
    created,
    unsettled.length > 0 ? 0 : maxSimulatedMs,
  );
  const { workloads } = waited;
  errors.push(...unsettled, ...waited.errors);
  const ok =
    errors.length === 0 && (command?.exitCode ?? 0) === 0 && workloads.every(({ ready }) => ready);
  return { ok, note, command, errors, objects: [...created.values()], workloads };
}

async function ensureNamespace(client: LocalClient, name: string): Promise<void> {
  try {
    await client.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 409) throw error;
  }
}

/** Resolves to one message for each invalid file and each rejected object. */
async function applyManifests(context: TryContext): Promise<string[]> {
  const { flags, manifests, kubeconfigPath, interrupted } = context;
  const errors = manifests.errors.map((error) => describeFailure(error).line);
  const client = await ApiClient.open(kubeconfigPath);
  const defaults = parseClientArguments('apply', []).flags;
  const applier = new Applier(client, defaults, flags.namespace);
  for (const { object, source } of manifests.manifests) {
    if (interrupted.aborted) break;
    await applier.apply(object).catch((error: unknown) => {
      errors.push(`${source}: ${describeFailure(error).line}`);
    });
  }
  client.close();
  return errors;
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
  created: ReadonlyMap<string, CreatedObject>,
  maxMs: number,
): Promise<Pick<Report, 'workloads' | 'errors'>> {
  const { server, interrupted } = context;
  const { simulation } = server;
  const idle = (): Promise<void> => server.idle(waitOptionsOf(context));
  const results = new Map<string, CreatedObject & Readiness>();
  for (let elapsedMs = 0; ;) {
    interrupted.throwIfAborted();
    const workloads = await Workloads.read(server.client(admin));
    for (const [uid, object] of created) {
      // A result stands once it is ready, so that it does not depend on the other workloads.
      const readiness = results.get(uid)?.ready === true ? undefined : workloads.readinessOf(uid);
      if (readiness !== undefined) results.set(uid, { ...object, ...readiness });
    }
    const leftMs = maxMs - elapsedMs;
    const all = [...results.values()];
    const isDone = leftMs === 0 || all.every(({ ready }) => ready);
    if (simulation === undefined || isDone || simulation.pendingWork(leftMs).timers.length === 0)
      return { workloads: all, errors: [] };
    const stepMs = Math.min(leftMs, elapsedMs + 5000);
    const errors = await reportTimeout(simulation.advanceTime(stepMs, idle));
    if (errors.length > 0) return { workloads: all, errors };
    elapsedMs += stepMs;
  }
}
