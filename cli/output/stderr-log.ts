// The log of a standalone server, on stderr: JSON lines, and cluster events in plain text.
import { formatClusterEvent } from '../../cluster/server/raft-event-messages.ts';
import { createLogger, type Log } from '../../cluster/server/logger.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import type { ClusterEvent } from '../../store/index.ts';

export const logLine: Log = createLogger((line) => {
  process.stderr.write(`${JSON.stringify(line)}\n`);
}, systemClock);

export function logClusterEvent(event: ClusterEvent): void {
  const time = new Date(systemClock.now()).toISOString();
  process.stderr.write(`${time} cluster: ${formatClusterEvent(event)}\n`);
}
