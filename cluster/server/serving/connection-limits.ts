// Chooses the limits of connections and HTTP/2 streams. Without --max-connections, a server that owns
// its process takes as many connections and watches as its memory and its open files allow.
import { totalmem } from 'node:os';
import type { ConnectionLimits } from '../../../apiserver/http/transport/connection-limit.ts';
import { readMemoryLimitBytes } from '../../../runtime/memory/container-memory.ts';
import type { Config } from '../../flags/config.ts';
import type { ServerContext } from '../server-context.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';
import { thresholds } from '../../../runtime/memory/thresholds.ts';

const defaultLimit = 10_000;

export function chooseConnectionLimits(
  { maxConnections }: Pick<Config, 'maxConnections'>,
  { memory, log }: Pick<ServerContext, 'memory' | 'log'>,
): ConnectionLimits {
  const fixedLimit = maxConnections ?? defaultLimit;
  const limits: ConnectionLimits = {
    maxConnections: fixedLimit,
    maxStreams: fixedLimit,
    // Inside another program, the memory is not monitored, so only the counts protect it.
    ...(maxConnections === undefined && memory.isMonitored && limitsByMemory(memory)),
    onReached(limit) {
      log('connection limit reached', { limit, 'max-connections': String(limits.maxConnections) });
    },
    onNear(limit, max) {
      if (memory.isMonitored) log('connection limit is near', { limit, max: String(max) });
    },
  };
  return limits;
}

function limitsByMemory(memory: Memory): Partial<ConnectionLimits> {
  return {
    maxConnections: maxConnectionsFor(Math.min(totalmem(), readMemoryLimitBytes())),
    // The watch budget limits the streams of accepted watches, so only the others count toward
    // `maxStreams`. A client can open those without credentials.
    countExemptStreams: () => memory.watches.http2StreamCount,
    isOutOfMemory: () => memory.isAtLeast('full') || memory.watches.isExhausted,
  };
}

/** Connections may take a quarter of the memory, or more if they need it to reach the default limit. */
export function maxConnectionsFor(memoryBytes: number): number {
  const countIn = (bytes: number): number => Math.floor(bytes / thresholds.connectionBytes);
  const fitting = countIn(memoryBytes - thresholds.baseBytes);
  return Math.max(countIn(memoryBytes / 4), Math.min(defaultLimit, fitting));
}
