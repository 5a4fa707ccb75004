// Chooses the limits of connections and HTTP/2 streams. Without --max-connections, a server that owns
// its process takes as many connections and watches as its memory and its open files allow.
import { totalmem } from 'node:os';
import type { ConnectionLimits } from '../../../apiserver/http/transport/connection-limit.js';
import { readMemoryLimitBytes } from '../../../runtime/container-memory.js';
import { watchBudget } from '../../../runtime/watch-budget.js';
import type { Config } from '../../flags/config.js';
import type { ServerContext } from '../server-context.js';

const defaultLimit = 10_000;

/** A connection takes up to 96 KiB, mostly outside the heap. All may take a quarter of the memory. */
const memoryBytesPerConnection = 4 * 96 * 1024;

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
  const memoryBytes = Math.min(totalmem(), readMemoryLimitBytes());
  return {
    maxConnections: Math.max(defaultLimit, Math.floor(memoryBytes / memoryBytesPerConnection)),
    // The heap monitor bounds only accepted watches. Other streams, which need no credentials, keep
    // their limit.
    countExemptStreams: () => watchBudget.count,
    isOutOfMemory: () => heap.isFull || watchBudget.isExhausted,
  };
}
