// `frontdesk serve` starts the server, prints the readiness line and shuts down gracefully on a
// signal. A fatal error (disk failure, broken invariant, uncaught exception) is logged and exits
// with code 1.
import { once } from 'node:events';
import {
  parseFlags,
  UsageError,
  type Config,
  type ProcessConfig,
} from '../../cluster/flags/config.ts';
import { ClusterError } from '../../cluster/cluster-error.ts';
import { startServer, type RunningServer } from '../../cluster/server/server.ts';
import type { ServerDeps } from '../../cluster/server/server-context.ts';
import { MemberRemovedError } from '../../cluster/server/storage-backend/types.ts';
import { warnIfProxyIsUnusable } from '../process/proxy-warning.ts';
import { protectStdout } from '../../runtime/files/protect-secret.ts';
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';
import type { LogFields, LogMessage } from '../../cluster/server/logger.ts';
import { terminalShell } from '../../runtime/shell/terminal-shell.ts';
import type { SpanExport } from '../../cluster/tracing/exporter.ts';
import { readTracingConfig, type TracingConfig } from '../../cluster/tracing/tracing-config.ts';
import { BootstrapError, FaultInjector, resolveQuotaBytes } from '../../store/index.ts';
import { sleep, systemClock } from '../../runtime/time/clock.ts';
import { monitorEventLoopStalls } from '../../runtime/metrics/event-loop-monitor.ts';
import { connectToParent } from '../process/ipc.ts';
import { logLine, logClusterEvent } from '../output/stderr-log.ts';
import { exitOnUncaughtError, stopWithTimeout, waitForShutdownSignal } from '../process/signals.ts';
import { markStartupComplete } from '../process/startup-complete.ts';
import { monitorMemory } from '../../runtime/memory/memory-monitor.ts';
import { readMemoryLimitBytes } from '../../runtime/memory/container-memory.ts';
import { thresholds } from '../../runtime/memory/thresholds.ts';

const removedMessage = 'this member was removed from its cluster';
const spanFlushTimeoutMs = 1000;

export const serve = (argv: readonly string[]): Promise<number> =>
  run(parseFlags(argv, process.env));

/**
 * `beforeReady` runs on the started server, before the readiness line is printed. Its `stop` begins
 * a graceful shutdown, and does not count as the first of two signals.
 */
export async function run(
  config: Config & ProcessConfig,
  beforeReady?: (server: RunningServer, stopping: AbortSignal, stop: () => void) => Promise<void>,
  beforeMemoryStoreCloses?: ServerDeps['beforeMemoryStoreCloses'],
): Promise<number> {
  logUncaughtErrors();
  const { crds, objects } = config;
  const tracing = await loadTracingConfig(config);
  const shutdown = abortOnShutdownSignal(config);
  const shutdownRequested = once(shutdown.signal, 'abort');
  // Fault injection is available to a parent with an IPC channel and to a console with control.
  const allowsFaultInjection = config.console?.mayControl === true || process.connected;
  const faultInjector = allowsFaultInjection ? new FaultInjector(systemClock) : undefined;
  warnIfQuotaCannotFit(config);
  warnIfProxyIsUnusable(logLine);
  const starting = startServer(config, shutdown.signal, {
    memory: monitorMemory(systemClock, logLine),
    join: await loadJoinTarget(config, shutdown.signal),
    log: logLine,
    onClusterEvent: logClusterEvent,
    faultInjector,
    beforeMemoryStoreCloses,
    initialObjects: crds.length + objects.length > 0 ? { crds, objects } : undefined,
  });
  const server = await keepProcessAlive(starting).catch((error: unknown) => {
    if (shutdown.signal.aborted) return undefined;
    if (!(error instanceof MemberRemovedError)) throw toCommandError(error);
    logLine(removedMessage, { advice: 'to join again, move member/ aside and start with --join' });
    return undefined;
  });
  // A signal arrived, or the member was removed, while the server was waiting for a quorum.
  if (server === undefined) return 0;
  logEventLoopStalls(server);
  // A running server would keep the process alive after the error is printed.
  const stopAndRethrow = async (error: unknown): Promise<never> => {
    shutdown.abort();
    await stopWithTimeout(() => server.close());
    throw error;
  };
  const consoleServer =
    config.console && (await server.openConsole(config.console).catch(stopAndRethrow));
  if (process.connected) connectToParent(server.link);
  const spans = tracing && (await startSpanExport(server, tracing).catch(stopAndRethrow));
  const stop = shutdown.abort.bind(shutdown);
  await beforeReady?.(server, shutdown.signal, stop).catch(stopAndRethrow);
  // The console's link has a token.
  if (consoleServer) protectStdout();
  process.stdout.write(readyText[config.readyFormat](server, consoleServer?.newLink()));
  markStartupComplete();
  await Promise.race([
    shutdownRequested,
    server.removed.then(() => {
      logLine(removedMessage);
    }),
    server.failed.catch((error: unknown) => exitAfterStoreFailure(server, error)),
  ]);
  await server.drain();
  // A forced exit would lose the data that is being saved. A second signal still forces one.
  if (beforeMemoryStoreCloses) await keepProcessAlive(server.stop());
  await stopWithTimeout(async () => {
    await server.stop();
    // An unresponsive trace collector must not delay shutdown.
    await Promise.race([spans?.close(), sleep(systemClock, spanFlushTimeoutMs)]);
  }, config.store.electionMs);
  return 0;
}

/** The message of a ClusterError starts with the option, `crds` or `objects`. */
const toCommandError = (error: unknown): unknown =>
  error instanceof ClusterError ? new UsageError(`--${error.message}`) : error;

const loadTracingConfig = async ({
  tracingConfigFile,
}: ProcessConfig): Promise<TracingConfig | undefined> =>
  tracingConfigFile === undefined ? undefined : await readTracingConfig(tracingConfigFile);

async function loadJoinTarget(
  config: Config & ProcessConfig,
  signal: AbortSignal,
): Promise<ServerDeps['join']> {
  if (config.join === undefined) return undefined;
  const { createJoinTarget } = await import('./serve-join.ts');
  return createJoinTarget(config, config.join, signal);
}

function abortOnShutdownSignal({ exitWith }: Config & ProcessConfig): AbortController {
  const shutdown = new AbortController();
  void waitForShutdownSignal(exitWith).then((cause) => {
    logShutdownCause(cause);
    shutdown.abort();
  });
  return shutdown;
}

function logShutdownCause(cause: Awaited<ReturnType<typeof waitForShutdownSignal>>): void {
  if (cause === 'parent exited') logLine('stopping because the parent process has exited');
  if (cause === 'stdin closed') logLine('stopping because standard input was closed');
}

/** The watch caches hold every object, so the process may be killed before its store is full. */
function warnIfQuotaCannotFit({ etcd, store }: Config): void {
  const quotaBytes = resolveQuotaBytes(store.quotaBytes) || Infinity;
  const limitBytes = readMemoryLimitBytes();
  const fitsBytes = Math.max(0, limitBytes - thresholds.baseBytes);
  if (etcd !== undefined || quotaBytes <= fitsBytes) return;
  logLine("the store's quota does not fit the memory limit", {
    quotaMiB: (quotaBytes / 2 ** 20).toFixed(),
    limitMiB: (limitBytes / 2 ** 20).toFixed(),
    fitsMiB: (fitsBytes / 2 ** 20).toFixed(),
  });
}

function logUncaughtErrors(): void {
  exitOnUncaughtError(
    (error, origin) => exitWithError('unexpected failure', { origin }, error),
    (warning) => {
      logLine('Node.js runtime warning', {}, warning);
    },
  );
}

function logEventLoopStalls(server: RunningServer): void {
  monitorEventLoopStalls(systemClock, ({ heldMs, cpuMs }) => {
    const requests = server.requestsSince(systemClock.monotonic() - heldMs);
    const timings = { heldMs: heldMs.toFixed(), cpuMs: cpuMs.toFixed() };
    logLine('event loop blocked', { ...timings, requests: requests.join(', ') });
  });
}

async function startSpanExport(
  { recorderSource }: RunningServer,
  config: TracingConfig,
): Promise<SpanExport> {
  const { exportSpans } = await import('../../cluster/tracing/exporter.ts');
  const onFailure = (error: unknown): void => {
    logLine('failed to export trace spans', { endpoint: config.endpoint }, error);
  };
  return exportSpans({ recorderSource, config, random: Math.random, onExportError: onFailure });
}

async function exitAfterStoreFailure(server: RunningServer, error: unknown): Promise<never> {
  if (!(error instanceof BootstrapError)) exitWithError('the store failed', {}, error);
  // A refusal looks the same as at the start, so that its command can be pasted.
  process.stderr.write(`frontdesk: ${error.message}\n`);
  // The database must get the newest writes, because `frontdesk open` does not read the WAL.
  await stopWithTimeout(() => server.close());
  process.exit(1);
}

/** Exits without cleanup, because further I/O after a failed write could do more damage. */
function exitWithError(message: LogMessage, fields: LogFields, error: unknown): never {
  logLine(message, fields, error);
  process.exit(1);
}

const readyText = {
  text: ({ url, kubeconfigPath }: RunningServer, consoleUrl?: string) =>
    `frontdesk is ready: ${url}` +
    (kubeconfigPath === undefined
      ? '\n'
      : ` kubeconfig ${kubeconfigPath}\n  ${terminalShell().setVariables({ KUBECONFIG: kubeconfigPath })}\n`) +
    (consoleUrl === undefined ? '' : `  console: ${consoleUrl}\n`),
  /** Test harnesses parse this line (docs/guides/test-in-any-language.md). Fields may be added but never removed. */
  json: ({ url, kubeconfigPath }: RunningServer, consoleUrl?: string) =>
    `${JSON.stringify({ url, kubeconfig: kubeconfigPath, pid: process.pid, console: consoleUrl })}\n`,
};
