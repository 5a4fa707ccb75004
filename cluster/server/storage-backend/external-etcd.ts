// Connects to the external etcd in --etcd-servers. Several API servers may share it, and the
// controllers run on the one that holds the leader lease.
import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import type { Config } from '../../flags/config.ts';
import type { EtcdConfig } from '../../flags/etcd-config.ts';
import { startLeaseElection } from '../../../controllers/framework/lease-leader-election.ts';
import { watchEtcdClientTls } from '../certs/etcd-client-tls.ts';
import { findEtcdOutage } from './suspend-watches.ts';
import type { OpenStore, OpenStoreDeps } from './types.ts';
import {
  connectEtcd,
  EtcdUnreachableError,
  isStoreError,
  type EtcdClientOptions,
} from '../../../store/index.ts';
import { sleep } from '../../../runtime/time/clock.ts';

/** The time that kube-apiserver waits for etcd at startup. */
const connectTimeoutMs = 60_000;
/** The first attempt is short, so that an unreachable etcd is logged before the long wait. */
const firstAttemptTimeoutMs = 2_000;
const resignTimeoutMs = 500;

export async function openEtcdStore(
  { keyRoot }: Config,
  etcd: EtcdConfig,
  deps: OpenStoreDeps,
): Promise<OpenStore> {
  const { clock, log } = deps;
  const store = await connectWithRetry(await clientOptions(etcd, keyRoot, deps), log);
  const campaigning = new AbortController();
  const identity = `${hostname()}_${randomUUID()}`;
  const leadership = startLeaseElection({
    store,
    clock,
    key: `${keyRoot}/.leaders/controllers`,
    identity,
    signal: campaigning.signal,
    onError: (error) => {
      if (!campaigning.signal.aborted)
        log('background task failed', { task: 'elect the controller leader' }, error);
    },
    onNewLeader: (leader) => {
      log('controller leader changed', { leader, self: identity });
    },
  });
  await leadership.settled;
  leadership.onChange(() => {
    if (!leadership.isLeader && !campaigning.signal.aborted)
      log('controller leadership ended', { self: identity });
  });
  const resign = async (): Promise<void> => {
    campaigning.abort();
    // Do not wait long for an unresponsive etcd, because the lease expires on its own.
    await Promise.race([leadership.resign(), sleep(clock, resignTimeoutMs)]);
  };
  // Closing the store first gives up the lease, so that another server can take over at once.
  const close = store.close.bind(store);
  store.close = async () => {
    await resign();
    await close();
  };
  return {
    store,
    isExternal: true,
    node: undefined,
    findOutage: () => findEtcdOutage(store, keyRoot),
    inMemory: undefined,
    leadership,
    isShared: () => Promise.resolve(true),
    resign,
    // An etcd outage is not fatal. The server waits for it to recover.
    failed: new Promise<never>(() => undefined),
    removed: new Promise<void>(() => undefined),
  };
}

async function clientOptions(
  etcd: EtcdConfig,
  keyRoot: string,
  deps: OpenStoreDeps,
): Promise<EtcdClientOptions> {
  const { clock, signal, log, lifetime } = deps;
  const tls = await watchEtcdClientTls(etcd, { ...deps, signal: lifetime.signal });
  return {
    endpoints: etcd.endpoints,
    ...(tls && { tls }),
    prefix: `${keyRoot}/`,
    clock,
    ...(signal && { signal }),
    onEndpointChange: (from, to) => {
      log('etcd endpoint changed', { from, to });
    },
  };
}

async function connectWithRetry(
  options: EtcdClientOptions,
  log: OpenStoreDeps['log'],
): Promise<OpenStore['store']> {
  const endpoints = options.endpoints.join(',');
  const connect = (timeoutMs: number): Promise<OpenStore['store']> =>
    connectEtcd({ ...options, connectTimeoutMs: timeoutMs }).catch((error: unknown) => {
      throw isStoreError(error, 'stopped') ? new EtcdUnreachableError(endpoints, error) : error;
    });
  return connect(firstAttemptTimeoutMs).catch((error: unknown) => {
    if (!(error instanceof EtcdUnreachableError)) throw error;
    log('etcd cannot be reached yet', { endpoints, reason: error.reason });
    return connect(connectTimeoutMs);
  });
}
