// Counts a sandboxed controller's attempts to reach the network. The kernel counts them for each
// network namespace, so they are visible while the controller still waits and has logged nothing.
import { readlinkSync } from 'node:fs';
import { listChildren } from '../../command.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { readNetworkCounter } from '../pod/network-counter.ts';

const networkOf = (pid: number): string | undefined =>
  fallBackOnError(undefined, () => readlinkSync(`/proc/${pid}/ns/net`));

/** Returns the process or a descendant, if it has another network namespace than frontdesk. */
function findSandboxed(pid: number): number | undefined {
  const network = networkOf(pid);
  if (network === undefined) return undefined;
  if (network !== networkOf(process.pid)) return pid;
  return listChildren(pid)
    .map(findSandboxed)
    .find((found) => found !== undefined);
}

/** Returns 0 without a sandbox, because the host's counters include all other programs. */
export function countFailedConnections(pid: number): number {
  const sandboxed = findSandboxed(pid);
  if (sandboxed === undefined) return 0;
  // A DNS query has a route if the resolver is on loopback, as systemd's is, but finds no listener.
  return (
    readNetworkCounter(sandboxed, 'Ip', 'OutNoRoutes') +
    readNetworkCounter(sandboxed, 'Udp', 'NoPorts')
  );
}
