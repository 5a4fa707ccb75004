// frontdesk serve: starts the server, says so in one line, and stops cleanly when told to. What must not be survived (a
// failed disk, a broken invariant, an error nobody caught) ends the process with a line in the log and exit code 1.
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
      logLine('warning of the runtime', {}, warning);
    },
  );
  const { tracingConfigFile } = config;
  const tracing =
    tracingConfigFile === undefined ? undefined : await readTracingConfig(tracingConfigFile);
  const stopping = new AbortController();
  const told = untilTold(config.exitWith).then(() => {
    stopping.abort();
  });
  // Who started this process with a channel to it may look into it; so may who sees the page.
  const isLookedInto = config.console?.mayControl === true || process.connected;
  const obstacles = isLookedInto ? new Obstacles(systemClock) : undefined;
  const starting = startServer(config, stopping.signal, { log: logLine, tellCluster, obstacles });
  const server = await stayFor(starting).catch((error: unknown) => {
    if (stopping.signal.aborted) return undefined;
    if (!(error instanceof MemberRemoved)) throw error;
    logLine(removedMessage);
    return undefined;
  });
  // Told while it waited for a quorum of its cluster, by its user or by the others.
  if (server === undefined) return 0;
  watchTurns(systemClock, ({ heldMs, cpuMs }) => {
    const requests = server.requestsSince(systemClock.monotonic() - heldMs);
    const figures = { heldMs: heldMs.toFixed(), cpuMs: cpuMs.toFixed() };
    logLine('everybody had to wait', { ...figures, requests: requests.join(', ') });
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
    // A collector that does not answer holds nobody up.
    await Promise.race([spans?.close(), pause(systemClock, lastSpansMaxMs)]);
  });
  return 0;
}

async function sendSpans({ recorded }: RunningServer, config: TracingConfig): Promise<SpanExport> {
  const { exportSpans } = await import('../../apiserver/tracing/exporter.js');
  const tellFailure = (error: unknown): void => {
    logLine('spans were not taken', { endpoint: config.endpoint }, error);
  };
  return exportSpans({ recorded, config, random: Math.random, tellFailure });
}

/** Nothing is closed in order: after a failed write the less is done the better. */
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
    (page === undefined ? '' : `  see inside: ${page}\n`),
  /** A contract with other languages' tests (docs/testing.md): members may be added, none goes. */
  json: ({ url, kubeconfigPath }: RunningServer, page?: string) =>
    `${JSON.stringify({ url, kubeconfig: kubeconfigPath, pid: process.pid, console: page })}\n`,
};
