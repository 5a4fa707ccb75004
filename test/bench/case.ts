// The contract of a benchmark case. To add a case, write it in cases/ and list it in cases/index.ts.
import type { Request } from './client.ts';
import type { Server, Target } from './server.ts';

/** One cell of the report. Lower is better for every measurement. */
export interface Measurement {
  readonly label: string;
  readonly value: number;
  readonly unit: 'µs' | 'ms' | 's' | 'KiB' | 'MiB' | '%' | 'times';
  /**
   * The report shows the mean of the rounds instead of their median. A median would leave out the
   * round in which a full garbage collection happens, although all rounds caused it.
   */
  readonly isAmortized?: boolean;
}

/** Multiplies a default count by --scale. The result is at least 1. */
export type Scale = (count: number) => number;

export interface Case {
  /** The name for --cases. */
  readonly name: string;
  /** The case runs only if --cases names it. */
  readonly isOptional?: boolean;
  /** Default: frontdesk and the real server. */
  readonly targets?: readonly Target['kind'][];
  /** The case uses a feature that earlier builds may lack, so it ignores --against. */
  readonly needsCurrentBuild?: boolean;
  /** The case loads the build's files itself, so it skips the standalone executable. */
  readonly needsCheckout?: boolean;
  /** The case is skipped unless these programs are on PATH. */
  readonly programs?: readonly string[];
  /** Additional flags for the server. */
  readonly flags?: readonly string[];
  /** Additional flags for the store, which is etcd for the real server. */
  readonly storeFlags?: readonly string[];
  /** Additional flags for the builds of --against. */
  readonly earlierBuildFlags?: readonly string[];
  /** Keeps the ServiceAccount admission plugin, so the case must create the accounts of its Pods. */
  readonly admitsServiceAccounts?: boolean;
  /** Runs this many API servers of each target on a real etcd, with the load spread over them. */
  readonly serversOnEtcd?: number;
  /** The store has three members. Each of frontdesk's serves the API; etcd's share one server. */
  readonly isReplicated?: boolean;
  /** The case calls the store's etcd API, at `Server.etcdUrls`. */
  readonly servesEtcdApi?: boolean;
  /** Starts no API server, but only `frontdesk etcd` or etcd, at `Server.etcdUrls`. */
  readonly isStoreOnly?: boolean;
  /** Each round gets a new server. By default, all rounds of a case share one. */
  readonly needsNewServer?: boolean;
  /** Limits the rounds of a slow case, unless --rounds is given. */
  readonly defaultRounds?: number;
  /** Prepares a new server and returns the function that measures one round. */
  prepare(server: Server, scale: Scale): Promise<() => Promise<Measurement[]>>;
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
}

/** Returns frontdesk's longest pause since the last call. It includes up to 20 ms of idle time. */
export async function measureLoopDelay(server: Server, label: string): Promise<Measurement[]> {
  if (server.target.kind !== 'frontdesk') return [];
  const value = 1000 * (await server.client.getMetric('nodejs_eventloop_lag_max_seconds'));
  return [{ label: `${label}: longest delay of the event loop`, value, unit: 'ms' }];
}

export interface LoadOptions extends Pick<
  Case,
  'name' | 'isOptional' | 'targets' | 'programs' | 'serversOnEtcd'
> {
  readonly label: string;
  /** The number of requests in a round. */
  readonly count?: number;
  readonly setUp?: (server: Server, scale: Scale) => Promise<unknown>;
  /** `index` is unique for the lifetime of the server. */
  readonly request: (index: number, scale: Scale) => Request;
}

/** Returns a case that measures the CPU time per request of a warm server at 32 connections. */
export function loadCase({ label, count = 5000, setUp, request, ...rest }: LoadOptions): Case {
  return {
    ...rest,
    async prepare(server, scale) {
      await setUp?.(server, scale);
      let next = 0;
      const send = (total: number) => server.client.sendAll(total, () => request(next++, scale));
      // Every server gets the same warm-up, because the cost of garbage collection depends on the
      // number of stored objects.
      await send(scale(count));
      await server.waitUntilIdle();
      return async () => {
        const { cpuMs } = await server.measure(() => send(scale(count)));
        const value = (cpuMs * 1000) / scale(count);
        return [{ label: `${label}: CPU`, value, unit: 'µs', isAmortized: true }];
      };
    },
  };
}
