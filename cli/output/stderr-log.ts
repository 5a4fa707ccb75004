// The log of a standalone server, on stderr: JSON lines, and cluster events in plain text.
import { formatClusterEvent } from '../../cluster/server/raft-event-messages.js';
import { createLogger, type Log } from '../../cluster/server/logger.js';
import { systemClock } from '../../runtime/time/clock.js';
import type { ClusterEvent } from '../../store/index.js';

export const logLine: Log = createLogger((line) => {
  process.stderr.write(`${JSON.stringify(line)}\n`);
}, systemClock);

export function logClusterEvent(event: ClusterEvent): void {
  const time = new Date(systemClock.now()).toISOString();
  process.stderr.write(`${time} cluster: ${formatClusterEvent(event)}\n`);
}
