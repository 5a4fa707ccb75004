// `frontdesk etcd` runs only the store, with etcd's flags, readiness line and exit codes. A script
// named `etcd` that runs `frontdesk etcd "$@"` can replace etcd in test harnesses.
import { join } from 'node:path';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { memberOptions } from '../../cluster/flags/member-options.ts';
import { isSecure } from '../../cluster/flags/parser/url-parsers.ts';
import {
  openClientListenerTls,
  type TlsReloadDeps,
} from '../../cluster/server/certs/reload-listener-tls.ts';
import { logMessages } from '../../cluster/server/logger.ts';
import { openTransport } from '../../cluster/server/storage-backend/peer-transport.ts';
import { openMember, startEtcdApi, type Member } from '../../store/index.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { monitorEventLoopStalls } from '../../runtime/metrics/event-loop-monitor.ts';
import { describeFailure } from '../../client/describe-failure.ts';
import { exitOnUncaughtError, stopWithTimeout, waitForShutdownSignal } from '../process/signals.ts';
import { markStartupComplete } from '../process/startup-complete.ts';
import { embeddedStoreVariable, hasEtcdVariables } from '../envtest/embedded-store.ts';
import { restoreEmbeddedStore } from '../envtest/restore-store.ts';
import { exitOnFailedOutput } from '../run-command.ts';
import { clusterLogLine } from './cluster-log.ts';
import { EtcdLog, type LogFields } from './log.ts';
import {
  FlagError,
  hasFlagVariables,
  readSettings,
  type EtcdSettings,
  type LogSettings,
} from './settings.ts';
import { versionText } from './version.ts';
import { createRepeatLimiter } from '../../runtime/concurrency/repeat-limiter.ts';
import { monitorMemory } from '../../runtime/memory/memory-monitor.ts';
import type { Memory } from '../../runtime/memory/memory.ts';

const defaultLogSettings: LogSettings = { level: 'info', outputs: ['stderr'], format: 'json' };

export async function etcd(argv: readonly string[]): Promise<number> {
  const { env } = process;
  // Without such variables, main.ts has already run the placeholder.
  if (env[embeddedStoreVariable] === 'true' && hasEtcdVariables(env)) {
    const { runEtcdPlaceholder } = await import('../envtest/etcd-placeholder.ts');
    if ((await runEtcdPlaceholder(argv, hasFlagVariables(env))) === 'stopped') process.exit(0);
  }
  let settings: EtcdSettings | undefined;
  try {
    settings = readSettings(argv, env);
  } catch (error) {
    return reportFlagError(error);
  }
  if (settings === undefined) {
    exitOnFailedOutput();
    process.stdout.write(versionText());
    return 0;
  }
  const log = new EtcdLog(settings.log, () => systemClock.now());
  try {
    return await run(settings, log);
  } catch (error) {
    log.write('fatal', 'failed to start etcd', { error: formatError(error) });
    return 1;
  } finally {
    log.close();
  }
}

/**
 * Logs a flag error as etcd does. Returns exit code 2 for a parse error and 1 for invalid settings.
 */
function reportFlagError(error: unknown): number {
  if (!(error instanceof UsageError)) throw error;
  const log = new EtcdLog(defaultLogSettings, () => systemClock.now());
  log.write('warn', 'failed to verify flags', { error: error.message });
  return error instanceof FlagError ? 2 : 1;
}

async function run(settings: EtcdSettings, log: EtcdLog): Promise<number> {
  exitOnUncaughtError(
    (error, origin) => exitFatally(log, 'unexpected failure', error, { origin }),
    (warning) => {
      log.write('warn', 'Node.js runtime warning', { error: formatError(warning) });
    },
  );
  for (const { message, fields } of settings.warnings) log.write('warn', message, fields);
  logStart(settings, log);
  const shutdown = new AbortController();
  const shutdownRequested = waitForShutdownSignal({ parent: false, stdin: false }).then(
    (signal) => {
      const name = signal === 'SIGINT' ? 'interrupt' : 'terminated';
      log.write('info', 'received signal; shutting down', { signal: name });
      shutdown.abort();
    },
  );
  const memory = monitorMemory(systemClock, (message, fields) => {
    log.write(logMessages[message], message, fields);
  });
  let node: Member;
  try {
    node = await openEtcdMember(settings, memory, log, shutdown.signal);
  } catch (error) {
    if (shutdown.signal.aborted) return 0;
    throw error;
  }
  let api: { close(): Promise<void> };
  try {
    api = await serveClients(settings, node, memory, log, shutdown.signal);
  } catch (error) {
    await node.close();
    throw error;
  }
  monitorEventLoopStalls(systemClock, ({ heldMs, cpuMs }) => {
    const timings = { took: `${heldMs.toFixed()}ms`, cpu: `${cpuMs.toFixed()}ms` };
    log.write('warn', 'event loop blocked', timings);
  });
  node.snapshotSchedule?.start();
  const removed = node.removed.then(() => {
    log.write('warn', 'the member has been permanently removed from the cluster');
  });
  await Promise.race([shutdownRequested, removed]);
  await stopWithTimeout(async () => {
    log.write('info', 'closing etcd server', memberLogFields(settings));
    await api.close();
    await node.close();
    log.write('info', 'closed etcd server', memberLogFields(settings));
  }, settings.member.electionMs);
  return 0;
}

async function openEtcdMember(
  { member, dataDir, store }: EtcdSettings,
  memory: Memory,
  log: EtcdLog,
  signal: AbortSignal,
): Promise<Member> {
  await restoreEmbeddedStore(dataDir, member);
  const transport = await openTransport(
    member,
    dataDir,
    tlsReloadDeps(log, signal),
    rejectionLogger(log, 'rejected connection on peer endpoint'),
  );
  const isNew = createRepeatLimiter(systemClock);
  return openMember({
    ...memberOptions(member, dataDir),
    ...(transport && { transport }),
    ...store,
    // As in etcd, the NOSPACE alarm stays until an operator defragments and disarms it.
    autoDisarmNoSpace: false,
    memory,
    signal,
    onClusterEvent: (event, self) => {
      const { level, msg, fields } = clusterLogLine(event, self);
      log.write(level, msg, fields);
    },
    onFatal: (error) => exitFatally(log, 'the store failed', error),
    onNotice: (message, fields) => {
      log.write(logMessages[message], message, fields);
    },
    onTaskFailed: (task, error) => {
      if (isNew(task))
        log.write('error', 'background task failed', { task, error: formatError(error) });
    },
    onSnapshotFailed: (error) => {
      log.write('error', 'scheduled snapshot failed', { error: formatError(error) });
    },
  });
}

async function serveClients(
  settings: EtcdSettings,
  node: Member,
  memory: Memory,
  log: EtcdLog,
  signal: AbortSignal,
): Promise<{ close(): Promise<void> }> {
  const { member, api, httpUrls } = settings;
  const tls = await openClientListenerTls(
    {
      listenerType: 'client',
      files: member.clients.tls,
      listenUrls: [...member.clients.listenUrls, ...member.clients.metricsUrls, ...httpUrls],
      directory: join(settings.dataDir, 'fixtures', 'client'),
    },
    tlsReloadDeps(log, signal),
  );
  const server = await startEtcdApi(node, {
    listenClientUrls: member.clients.listenUrls,
    listenMetricsUrls: member.clients.metricsUrls,
    listenHttpUrls: httpUrls,
    rejected: rejectionLogger(log, 'rejected connection on client endpoint'),
    ...(tls && { tls }),
    electionMs: member.electionMs,
    maxRequestBytes: member.maxRequestBytes,
    ...api,
    memory,
    random: Math.random,
    report: (error) => {
      log.write('error', 'request failed unexpectedly', { error: formatError(error) });
    },
  });
  logReady(settings, node, log);
  const traffic = httpUrls.length === 0 ? 'grpc+http' : 'grpc';
  for (const url of server.urls) logServing(url, traffic, log);
  for (const url of server.httpUrls) logServing(url, 'http', log);
  markStartupComplete();
  return server;
}

const tlsReloadDeps = (log: EtcdLog, signal: AbortSignal): TlsReloadDeps => ({
  clock: systemClock,
  signal,
  log: (message, fields, error) => {
    const reason = error === undefined ? undefined : formatError(error);
    log.write(logMessages[message], message, { ...fields, error: reason });
  },
});

const rejectionLogger =
  (log: EtcdLog, message: string) =>
  (remoteAddress: string, reason: string): void => {
    log.write('warn', message, { 'remote-addr': remoteAddress, error: reason });
  };

/** Logs the readiness lines that harnesses for the various etcd releases wait for. */
function logReady({ member }: EtcdSettings, node: Member, log: EtcdLog): void {
  const { memberId, clusterId } = node.header();
  log.write('info', 'published local member to cluster through raft', {
    'local-member-id': memberId.toString(16),
    'local-member-attributes': `{Name:${member.name} ClientURLs:[${member.clients.advertiseUrls.join(' ')}]}`,
    'cluster-id': clusterId.toString(16),
  });
  log.write('info', 'enabled capabilities for version', { 'cluster-version': '3.6' });
  log.write('info', 'ready to serve client requests');
}

function logStart(settings: EtcdSettings, log: EtcdLog): void {
  const { member } = settings;
  log.write('info', 'starting an etcd server', {
    ...memberLogFields(settings),
    'heartbeat-interval': `${member.heartbeatMs}ms`,
    'election-timeout': `${member.electionMs}ms`,
    'snapshot-count': member.snapshotEntries,
    'quota-backend-bytes': member.quotaBytes,
    'max-request-bytes': member.maxRequestBytes,
    'listen-peer-urls': member.peers.listenUrls,
    'listen-client-urls': member.clients.listenUrls,
    'initial-cluster': member.peers.initialCluster
      .flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`))
      .join(','),
    'initial-cluster-state': member.peers.clusterState,
    'initial-cluster-token': member.peers.clusterToken,
  });
}

function logServing(url: string, traffic: string, log: EtcdLog): void {
  const [, address = ''] = url.split('://', 2);
  const fields = { traffic, address };
  if (isSecure(url)) log.write('info', 'serving client traffic securely', fields);
  else {
    const text = 'serving client traffic insecurely; this is strongly discouraged!';
    log.write('info', text, fields);
  }
}

const memberLogFields = ({ member, dataDir }: EtcdSettings): LogFields => ({
  name: member.name,
  'data-dir': dataDir,
  'advertise-peer-urls': member.peers.advertiseUrls,
  'advertise-client-urls': member.clients.advertiseUrls,
});

/** Exits without cleanup. Acknowledged writes are already on disk, and more I/O could do harm. */
function exitFatally(
  log: EtcdLog,
  message: string,
  error: unknown,
  fields: Record<string, string> = {},
): never {
  const stack = error instanceof Error ? error.stack : undefined;
  log.write('fatal', message, { ...fields, error: formatError(error), stack });
  process.exit(1);
}

/** Formats an error. EADDRINUSE uses Go's wording, because test harnesses match on it. */
function formatError(error: unknown): string {
  const { code, address, port } = error as NodeJS.ErrnoException & {
    address?: string;
    port?: number;
  }; // Safe because system errors have these fields and other errors leave them undefined.
  if (code === 'EADDRINUSE') {
    return `listen tcp ${address ?? ''}:${port ?? ''}: bind: address already in use`;
  }
  return describeFailure(error).line;
}
