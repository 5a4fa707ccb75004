// The log of a standalone server, on stderr: JSON lines, and cluster events in plain text.
import { clusterWords } from '../../apiserver/server/raft-event-messages.js';
import { openLog, type Log } from '../../apiserver/server/logger.js';
import { systemClock, type ClusterEvent } from '../../store/index.js';

export const logLine: Log = openLog((line) => {
  process.stderr.write(`${JSON.stringify(line)}\n`);
}, systemClock);

export function tellCluster(event: ClusterEvent): void {
  const time = new Date(systemClock.now()).toISOString();
  process.stderr.write(`${time} cluster: ${clusterWords(event)}\n`);
}
