// Counts a sandboxed controller's attempts to reach the network. The kernel counts them for each
// network namespace, so they are visible while the controller still waits and has logged nothing.
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { fallBackOnError } from '../../command.js';

const read = (path: string): string => fallBackOnError('', () => readFileSync(path, 'latin1'));

const networkOf = (pid: string): string | undefined =>
  fallBackOnError(undefined, () => readlinkSync(`/proc/${pid}/ns/net`));

const childrenOf = (pid: string): string[] =>
  fallBackOnError([], () => readdirSync(`/proc/${pid}/task`)).flatMap(
    (thread) => read(`/proc/${pid}/task/${thread}/children`).match(/\d+/g) ?? [],
  );

/** Returns the process or a descendant, if it has another network namespace than frontdesk. */
function findSandboxed(pid: string): string | undefined {
  const network = networkOf(pid);
  if (network === undefined) return undefined;
  if (network !== networkOf('self')) return pid;
  return childrenOf(pid)
    .map(findSandboxed)
    .find((found) => found !== undefined);
}

/** The file has two lines for each protocol: the names of its counters, and their values. */
function readCounter(snmp: string, protocol: string, name: string): number {
  const [names = [], values = []] = snmp
    .split('\n')
    .filter((line) => line.startsWith(`${protocol}:`))
    .map((line) => line.split(' '));
  return Number(values[names.indexOf(name)] ?? 0);
}

/** Returns 0 without a sandbox, because the host's counters include all other programs. */
export function countFailedConnections(pid: number): number {
  const sandboxed = findSandboxed(String(pid));
  if (sandboxed === undefined) return 0;
  const snmp = read(`/proc/${sandboxed}/net/snmp`);
  // A DNS query has a route if the resolver is on loopback, as systemd's is, but finds no listener.
  return readCounter(snmp, 'Ip', 'OutNoRoutes') + readCounter(snmp, 'Udp', 'NoPorts');
}
