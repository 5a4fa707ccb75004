// `frontdesk serve` starts the server, prints the readiness line and shuts down gracefully on a
// signal. A fatal error (disk failure, broken invariant, uncaught exception) is logged and exits
// with code 1.
import { parseFlags, type Config, type ProcessConfig } from '../../apiserver/flags/config.js';
import { startServer, type RunningServer } from '../../apiserver/server/server.js';
import { loadLateModules } from '../../apiserver/server/serving/preload-modules.js';
import { MemberRemoved } from '../../apiserver/server/storage-backend/types.js';
import { stayFor } from '../../apiserver/server/keep-process-alive.js';
import type { LogFields, LogMessage } from '../../apiserver/server/logger.js';
import { shellWord } from '../../apiserver/apimachinery/shell-quote.js';
import type { SpanExport } from '../../apiserver/tracing/exporter.js';
import { readTracingConfig, type TracingConfig } from '../../apiserver/tracing/tracing-config.js';
import { Obstacles, pause, systemClock, watchTurns } from '../../store/index.js';
import { tellParent } from '../process/ipc.js';
import { logLine, tellCluster } from '../output/stderr-log.js';
import { endOnSurprise, stopInTime, untilTold } from '../process/signals.js';
import { tellStartOver } from '../process/startup-complete.js';

const removedMessage = 'this member was removed from its cluster';
const lastSpansMaxMs = 1000;

export const serve = (argv: readonly string[]): Promise<number> =>
  run(parseFlags(argv, process.env));

export async function run(config: Config & ProcessConfig): Promise<number> {
  endOnSurprise(
    (error, origin) => end('unexpected failure', { origin }, error),
    (warning) => {
      logLine('Node.js runtime warning', {}, warning);
    },
  );
  const { tracingConfigFile } = config;
  const tracing =
    tracingConfigFile === undefined ? undefined : await readTracingConfig(tracingConfigFile);
  const stopping = new AbortController();
  const told = untilTold(config.exitWith).then(() => {
    stopping.abort();
  });
  // Fault injection is available to a parent with an IPC channel and to a console with control.
  const isLookedInto = config.console?.mayControl === true || process.connected;
  const obstacles = isLookedInto ? new Obstacles(systemClock) : undefined;
  const starting = startServer(config, stopping.signal, { log: logLine, tellCluster, obstacles });
  const server = await stayFor(starting).catch((error: unknown) => {
    if (stopping.signal.aborted) return undefined;
    if (!(error instanceof MemberRemoved)) throw error;
    logLine(removedMessage);
    return undefined;
  });
  // A signal arrived, or the member was removed, while the server was waiting for a quorum.
  if (server === undefined) return 0;
  watchTurns(systemClock, ({ heldMs, cpuMs }) => {
    const requests = server.requestsSince(systemClock.monotonic() - heldMs);
    const figures = { heldMs: heldMs.toFixed(), cpuMs: cpuMs.toFixed() };
    logLine('event loop blocked', { ...figures, requests: requests.join(', ') });
  });
  void loadLateModules(systemClock, stopping.signal);
  const opened = config.console && (await server.openConsole(config.console));
  if (process.connected) tellParent(server.link);
  const spans = tracing && (await sendSpans(server, tracing));
  process.stdout.write(readyText[config.readyFormat](server, opened?.newLink()));
  tellStartOver();
  await Promise.race([
    told,
    server.removed.then(() => {
      logLine(removedMessage);
    }),
    server.failed.catch((error: unknown) => end('the store failed', {}, error)),
  ]);
  await stopInTime(async () => {
    await server.stop();
    // An unresponsive trace collector must not delay shutdown.
    await Promise.race([spans?.close(), pause(systemClock, lastSpansMaxMs)]);
  });
  return 0;
}

async function sendSpans({ recorded }: RunningServer, config: TracingConfig): Promise<SpanExport> {
  const { exportSpans } = await import('../../apiserver/tracing/exporter.js');
  const tellFailure = (error: unknown): void => {
    logLine('failed to export trace spans', { endpoint: config.endpoint }, error);
  };
  return exportSpans({ recorded, config, random: Math.random, tellFailure });
}

/** Exits without cleanup, because further I/O after a failed write could do more damage. */
function end(message: LogMessage, fields: LogFields, error: unknown): never {
  logLine(message, fields, error);
  process.exit(1);
}

const readyText = {
  text: ({ url, kubeconfigPath }: RunningServer, page?: string) =>
    `frontdesk is ready: ${url}` +
    (kubeconfigPath === undefined
      ? '\n'
      : ` kubeconfig ${kubeconfigPath}\n  export KUBECONFIG=${shellWord(kubeconfigPath)}\n`) +
    (page === undefined ? '' : `  console: ${page}\n`),
  /** Test harnesses parse this line (docs/testing.md). Fields may be added but never removed. */
  json: ({ url, kubeconfigPath }: RunningServer, page?: string) =>
    `${JSON.stringify({ url, kubeconfig: kubeconfigPath, pid: process.pid, console: page })}\n`,
};
