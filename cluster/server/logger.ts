// Structured logging. Each line has a constant message and its data in fields, so that lines can be
// counted and searched. Each cluster has its own logger. Successful requests appear only in the
// audit log.
import { inspect } from 'node:util';
import type { Clock } from '../../runtime/time/clock.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { createRepeatLimiter } from '../../runtime/concurrency/repeat-limiter.ts';

/** Every log message and its level. docs/guides/monitor-a-server.md explains those that need it. */
export const logMessages = {
  'admission plugin is not implemented': 'warn',
  'API versions of --runtime-config are not served': 'warn',
  'settings are ignored': 'warn',
  'audit policy has errors': 'warn',
  'requests are refused because the audit log is stalled': 'error',
  'audit events were lost at shutdown': 'error',
  'users of --token-auth-file have no role': 'warn',
  'front proxy has no username header': 'warn',
  'test controls are enabled': 'warn',
  'rule never matched': 'warn',
  'API warning returned to client': 'warn',
  'request failed': 'error',
  'response failed': 'error',
  'health check failed': 'warn',
  'watches are ended and refused': 'warn',
  'watches are served again': 'info',
  'controller failed': 'error',
  'controller is waiting': 'warn',
  'background task failed': 'error',
  'workloads do not run without --simulated-nodes': 'info',
  'file reloaded': 'info',
  'failed to reload file': 'error',
  'replaced key withdrawn from the store': 'warn',
  'keys command has advanced': 'info',
  "waiting for another member to hand over the cluster's keys": 'info',
  'files may hold earlier copies of Secrets': 'warn',
  'this member has a new CA': 'warn',
  "this member's CA is not the cluster's": 'warn',
  'CA certificate expires soon': 'warn',
  'CA certificate is not valid yet': 'warn',
  'certificate has expired or is not valid yet': 'warn',
  'the proxy cannot be used': 'warn',
  'waiting for a reader of the audit log': 'warn',
  'failed to renew certificates': 'error',
  'failed to write kubeconfig': 'error',
  'encryption keys conflict with those of another server': 'error',
  'encryption keys agree again': 'info',
  '--etcd-prefix starts a new cluster beside another': 'warn',
  'the store keeps its key layout': 'info',
  '--service-cluster-ip-range differs from the stored range, which stays in use': 'warn',
  'Services keep node ports outside --service-node-port-range': 'warn',
  'etcd cannot be reached yet': 'warn',
  'etcd revision went back': 'warn',
  'etcd endpoint changed': 'warn',
  'controller leader changed': 'info',
  'controller leadership ended': 'info',
  'failed to renew the identity Lease': 'warn',
  'stopping because the parent process has exited': 'info',
  'stopping because standard input was closed': 'info',
  'stopping because etcd has stopped': 'error',
  'shutdown delay started': 'info',
  'shutdown timed out': 'error',
  'failed to reopen etcd listener': 'error',
  'issuer cannot be reached': 'warn',
  'token webhook failed': 'warn',
  'etcd client request failed': 'error',
  'scheduled snapshot failed': 'error',
  'the store starts empty beside snapshots with data': 'warn',
  'deleted an older snapshot, because the disk is nearly full': 'warn',
  'failed to export trace spans': 'warn',
  'this member was removed from its cluster': 'warn',
  'store quota is near': 'warn',
  'NOSPACE alarm is active': 'warn',
  'NOSPACE alarm has ended': 'warn',
  'slow fdatasync': 'warn',
  'discarded a torn or damaged last frame of the write-ahead log': 'warn',
  'repaired a damaged meta page of the database': 'warn',
  'rebuilding the database from the write-ahead log': 'warn',
  'repairing the database from another member': 'warn',
  'repaired the database: check the disk': 'warn',
  '--join has no effect: this server is a cluster of its own': 'warn',
  'another cluster expects one of its members at this peer URL': 'error',
  'failed to defragment': 'error',
  'converted the data directory to a format that earlier releases refuse': 'warn',
  'this member cannot serve': 'error',
  'this member can serve again': 'info',
  'another member has different settings': 'warn',
  'the peer certificate lacks an advertised address': 'warn',
  'the process list shows the token of --join': 'warn',
  'waiting for the server of --join': 'warn',
  'the client certificate of --join must be renewed': 'warn',
  "the token of --join is not for this member's CA": 'warn',
  'this member could not return through --join if it lost its disk': 'warn',
  '--force-new-cluster found no data, so the store starts empty': 'warn',
  'memory limit is near': 'warn',
  'heap is nearly full': 'error',
  'heap has space again': 'info',
  "the store's quota does not fit the memory limit": 'warn',
  'stalled clients were disconnected to free memory': 'warn',
  'watches were ended to free memory': 'warn',
  '--advertise-address is not served, because --bind-address is a loopback address': 'warn',
  'connection limit is near': 'warn',
  'connection limit reached': 'warn',
  'event loop blocked': 'warn',
  'Node.js runtime warning': 'warn',
  'the store failed': 'fatal',
  'unexpected failure': 'fatal',
} as const;

export type LogMessage = keyof typeof logMessages;
export type LogFields = Readonly<Record<string, string>>;

export type Log = (message: LogMessage, fields?: LogFields, error?: unknown) => void;

/** One structured log entry, as passed to the `log` option of startCluster. */
export interface LogLine {
  /** An RFC 3339 timestamp in UTC. */
  readonly time: string;
  readonly level: 'info' | 'warn' | 'error' | 'fatal';
  readonly message: string;
  /** Additional fields, such as `method`, `path` or `stack`. */
  readonly [field: string]: string;
}

/** These failures recur, so an identical line is written only once a minute. */
const recurringFailures: readonly LogMessage[] = [
  'controller failed',
  'controller is waiting',
  'background task failed',
  'token webhook failed',
  'requests are refused because the audit log is stalled',
  'connection limit is near',
  'connection limit reached',
];

export function createLogger(write: (line: LogLine) => void, clock: Pick<Clock, 'now'>): Log {
  const isNew = createRepeatLimiter(clock);
  return (message, fields = {}, error) => {
    if (
      recurringFailures.includes(message) &&
      !isNew(JSON.stringify([fields, errorMessage(error)]))
    )
      return;
    const time = new Date(clock.now()).toISOString();
    write({ time, level: logMessages[message], message, ...fields, ...errorFields(error) });
  };
}

function errorFields(error: unknown): { stack?: string; cause?: string } {
  if (error === undefined) return {};
  const { stack, cause } = isError(error) ? error : new Error(inspect(error));
  return {
    ...(stack === undefined ? {} : { stack }),
    ...(cause === undefined ? {} : { cause: formatCause(cause) }),
  };
}

const isError = (value: unknown): value is Error => value instanceof Error;

const formatCause = (cause: unknown): string =>
  isError(cause) ? (cause.stack ?? cause.message) : inspect(cause);
