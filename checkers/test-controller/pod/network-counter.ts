// Reads the counters that Linux keeps for each network namespace.
import { readFileSync } from 'node:fs';
import { fallBackOnError } from '../../fall-back-on-error.ts';

/** Returns a counter of the process's namespace, or 0 if the process has exited. */
export function readNetworkCounter(pid: number, protocol: string, name: string): number {
  // The file has two lines for each protocol: the names of its counters, and their values.
  const [names = [], values = []] = fallBackOnError('', () =>
    readFileSync(`/proc/${pid}/net/snmp`, 'latin1'),
  )
    .split('\n')
    .filter((line) => line.startsWith(`${protocol}:`))
    .map((line) => line.split(' '));
  return Number(values[names.indexOf(name)] ?? 0);
}
