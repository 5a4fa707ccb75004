// etcd's Go client repeats any call, including a write, that fails with DEADLINE_EXCEEDED before its
// own deadline. The server's deadline must therefore be the later one.
import type { IncomingHttpHeaders } from 'node:http2';

/** Lets the client's timer fire first, even on a busy machine. The client then cancels the call. */
const graceMs = 100;
/** The header has at most eight digits. */
const maxTimeoutMs = 99_999_999;
const unitMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/**
 * Converts a `grpc-timeout` to the server's timeout, which ends after the client's. One above 27
 * hours is left to the client, and becomes Infinity. Returns undefined for a malformed value.
 */
export function parseServerTimeoutMs(timeout: string): number | undefined {
  const [, amount, unit = ''] = /^(\d{1,8})\s*([HMSmun])$/.exec(timeout) ?? [];
  if (amount === undefined) return undefined;
  const timeoutMs = Math.ceil(Number(amount) * (unitMs[unit] ?? 0)) + graceMs;
  return timeoutMs > maxTimeoutMs ? Infinity : timeoutMs;
}

/**
 * Gives a streaming call the server's timeout. grpc-js would round the client's down to
 * milliseconds, and overflow above 24 days.
 */
export function extendDeadline(headers: IncomingHttpHeaders): void {
  const timeout = headers['grpc-timeout'];
  if (typeof timeout !== 'string') return;
  const timeoutMs = parseServerTimeoutMs(timeout);
  // A malformed value is left to grpc-js.
  if (timeoutMs === undefined) return;
  if (timeoutMs === Infinity) delete headers['grpc-timeout'];
  else headers['grpc-timeout'] = `${timeoutMs}m`;
}
