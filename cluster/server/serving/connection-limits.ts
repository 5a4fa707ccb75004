// Chooses the limits of connections and HTTP/2 streams. Without --max-connections, a server that owns
// its process takes as many connections and watches as its memory and its open files allow.
import { totalmem } from 'node:os';
import type { ConnectionLimits } from '../../../apiserver/http/transport/connection-limit.js';
import { baseMemoryBytes, readMemoryLimitBytes } from '../../../runtime/container-memory.js';
import { clientConnections } from '../../../runtime/heap.js';
import { watchBudget } from '../../../runtime/watch-budget.js';
import type { Config } from '../../flags/config.js';
import type { ServerContext } from '../server-context.js';

const defaultLimit = 10_000;

export function chooseConnectionLimits(
  { maxConnections }: Pick<Config, 'maxConnections'>,
  { heap, log }: Pick<ServerContext, 'heap' | 'log'>,
): ConnectionLimits {
  const fixedLimit = maxConnections ?? defaultLimit;
  const limits: ConnectionLimits = {
    maxConnections: fixedLimit,
    maxStreams: fixedLimit,
    // Inside another program, the memory is not monitored, so only the counts protect it.
    ...(maxConnections === undefined && heap !== undefined && limitsByMemory(heap)),
    onReached(limit) {
      log('connection limit reached', { limit, 'max-connections': String(limits.maxConnections) });
    },
    onNear(limit, max) {
      if (heap !== undefined) log('connection limit is near', { limit, max: String(max) });
    },
  };
  return limits;
}

function limitsByMemory(heap: NonNullable<ServerContext['heap']>): Partial<ConnectionLimits> {
  return {
    maxConnections: maxConnectionsFor(Math.min(totalmem(), readMemoryLimitBytes())),
    // The heap monitor bounds only accepted watches. Other streams, which need no credentials, keep
    // their limit.
    countExemptStreams: () => watchBudget.count,
    isOutOfMemory: () => heap.isFull || watchBudget.isExhausted,
  };
}

/** Connections may take a quarter of the memory, or more if they need it to reach the default limit. */
export function maxConnectionsFor(memoryBytes: number): number {
  const countIn = (bytes: number): number => Math.floor(bytes / clientConnections.bytesEach);
  const fitting = countIn(memoryBytes - baseMemoryBytes);
  return Math.max(countIn(memoryBytes / 4), Math.min(defaultLimit, fitting));
}
