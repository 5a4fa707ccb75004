// --cluster-address changes the defaults of the flags that a member on a machine of its own needs, so
// any of them that is given explicitly still wins.
import { hostname } from 'node:os';
import { UsageError, type FlagValues } from '../../runtime/options/flag-parser.ts';
import { flags } from './server-flags.ts';

const peerPort = 2380;
/** A load balancer that checks /readyz every second has removed the member by then. */
const shutdownDelay = '5s';

/**
 * Returns the flag table with the defaults that `address` implies.
 * @param values The flags as they were parsed with the usual defaults.
 */
export function flagsForClusterAddress(
  address: string,
  values: FlagValues<typeof flags>,
): typeof flags {
  for (const name of ['etcd-servers', 'in-memory'] as const)
    if (values[name] !== undefined && values[name] !== false)
      throw new UsageError(`--cluster-address cannot be used with --${name}`);
  const host = address.includes(':') ? `[${address}]` : address;
  const listenUrls = values['listen-peer-urls'] ?? [`https://${host}:${peerPort}`];
  const wildcardHost = /(?<=\/\/)(?:0\.0\.0\.0|\[::\])(?=:)/;
  const defaults = {
    'bind-address': address,
    'advertise-address': address,
    name: hostname(),
    'listen-peer-urls': listenUrls.join(),
    'initial-advertise-peer-urls': listenUrls.map((url) => url.replace(wildcardHost, host)).join(),
    'shutdown-delay-duration': shutdownDelay,
  } satisfies Partial<Record<keyof typeof flags, string>>;
  const table: Record<string, object> = { ...flags };
  for (const [name, text] of Object.entries(defaults))
    table[name] = { ...table[name], default: text };
  // Safe because only the defaults have changed.
  return table as typeof flags;
}
