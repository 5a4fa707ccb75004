// Structured logging. Each line has a constant message and its data in fields, so that lines can be
// counted and searched. Each cluster has its own logger. Successful requests appear only in the
// audit log.
import { inspect } from 'node:util';
import type { Clock } from '../../runtime/clock.js';

/** Every log message and its level. docs/monitoring.md tells operators how to respond. */
export const logMessages = {
  'admission plugin is not implemented': 'warn',
  'audit policy has mistakes': 'warn',
  'users of --token-auth-file have no role': 'warn',
  'callers were warned': 'warn',
  'request failed': 'error',
  'response failed': 'error',
  'controller failed': 'error',
  'changed file is in use': 'info',
  'changed file cannot be used': 'error',
  'replaced key is withdrawn': 'warn',
  'certificate authority ends soon': 'warn',
  'certificates were not renewed': 'error',
  'kubeconfig not written': 'error',
  'etcd cannot be reached yet': 'warn',
  'etcd revision went back': 'warn',
  'etcd port was not opened again': 'error',
  'issuer cannot be reached': 'warn',
  'request of an etcd client failed': 'error',
  'scheduled snapshot failed': 'error',
  'spans were not taken': 'warn',
  'this member was removed from its cluster': 'warn',
  'everybody had to wait': 'warn',
  'warning of the runtime': 'warn',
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

export const openLog =
  (write: (line: LogLine) => void, clock: Pick<Clock, 'now'>): Log =>
  (message, fields = {}, error) => {
    const time = new Date(clock.now()).toISOString();
    write({ time, level: logMessages[message], message, ...fields, ...failureOf(error) });
  };

function failureOf(error: unknown): { stack?: string; cause?: string } {
  if (error === undefined) return {};
  const { stack, cause } = isError(error) ? error : new Error(inspect(error));
  return {
    ...(stack === undefined ? {} : { stack }),
    ...(cause === undefined ? {} : { cause: causeOf(cause) }),
  };
}

const isError = (value: unknown): value is Error => value instanceof Error;

const causeOf = (cause: unknown): string =>
  isError(cause) ? (cause.stack ?? cause.message) : inspect(cause);
