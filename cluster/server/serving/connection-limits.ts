// Chooses the limits of connections and HTTP/2 streams. Without --max-connections, a server that owns
// its process takes as many as its memory and its limit of open files allow.
import { totalmem } from 'node:os';
import type { ConnectionLimits } from '../../../apiserver/http/transport/connection-limit.js';
import { watchBudget } from '../../../runtime/watch-budget.js';
import type { Config } from '../../flags/config.js';
import type { ServerContext } from '../server-context.js';

/** Inside another program, the memory is not monitored, so a count has to protect it. */
const defaultLimit = 10_000;

// The heap monitor knows the limits of the heap and of a container, but not what the machine's other
// programs need. So connections and streams may each take about a quarter of the machine's memory.
const machineBytesPerConnection = 4 * 96 * 1024;
const machineBytesPerStream = 4 * 12 * 1024;

export function chooseConnectionLimits(
  { maxConnections }: Pick<Config, 'maxConnections'>,
  { heap, log }: Pick<ServerContext, 'heap' | 'log'>,
): ConnectionLimits {
  const followsMemory = maxConnections === undefined && heap !== undefined;
  const limitFor = (machineBytes: number): number =>
    followsMemory
      ? Math.max(defaultLimit, Math.floor(totalmem() / machineBytes))
      : (maxConnections ?? defaultLimit);
  const limits: ConnectionLimits = {
    maxConnections: limitFor(machineBytesPerConnection),
    maxStreams: limitFor(machineBytesPerStream),
    isOutOfMemory: () => followsMemory && (heap.isFull || watchBudget.isExhausted),
    onReached() {
      log('connection limit reached', { 'max-connections': String(limits.maxConnections) });
    },
    onNear(limit, max) {
      if (heap !== undefined) log('connection limit is near', { limit, max: String(max) });
    },
  };
  return limits;
}
