// Moves a client away from an etcd member that hangs or is partitioned. Such a member keeps its
// connections open, so without a probe each call would wait for its deadline, and each watch for
// gRPC's keepalive.
//
// The probe is a linearizable read, which also fails if the member has lost contact with the leader
// or no longer applies entries. The client moves only to a member that has passed the probe, so it
// stays where it is while the whole cluster is slow or has no quorum.
import type { StoreErrorCode } from '../errors.ts';
import { methodType } from '../etcd-server/codec.ts';
import type { Endpoint } from './endpoint.ts';
import type { RetryingClient } from './retrying-client.ts';

const rangeMethod = methodType('etcdserverpb.KV/Range');
const probeIntervalMs = 1_000;
const probeTimeoutMs = 1_000;
/** A member that is only slow gets this long to finish its writes, which cannot be retried. */
const writeGraceMs = 3_000;
/** Any other error, such as a denied permission, comes from a working member. */
const unavailableCodes: readonly StoreErrorCode[] = [
  'stopped',
  'timeout',
  'no-leader',
  'leader-changed',
  'learner-unsupported',
];

/**
 * Probes the current endpoint until the client is closed. Calls `onHealthy` with the current
 * endpoint whenever it has passed a probe.
 */
export async function monitorEndpoints(
  client: RetryingClient,
  probeKey: Uint8Array,
  onHealthy: (endpoint: Endpoint) => void,
): Promise<void> {
  const { endpoints } = client;
  const request = { key: probeKey, count_only: true };
  const probe = async (endpoint: Endpoint, timeoutMs = probeTimeoutMs): Promise<boolean> => {
    const result = await client.callAt(endpoint, rangeMethod, request, timeoutMs);
    return 'response' in result || !unavailableCodes.includes(result.failure.error.code);
  };
  const leave = async (endpoint: Endpoint): Promise<void> => {
    endpoint.cancelReads();
    if (!(await probe(endpoint, writeGraceMs)) && endpoint !== endpoints.current) endpoint.reset();
  };
  let interval = client.pause(probeIntervalMs);
  for (;;) {
    await interval;
    if (client.closed.aborted) return;
    interval = client.pause(probeIntervalMs);
    const { current } = endpoints;
    const healthy = (await probe(current))
      ? current
      : await findHealthy(current, endpoints.all, probe);
    if (healthy === undefined) continue;
    endpoints.use(healthy);
    onHealthy(healthy);
    if (healthy !== current) void leave(current);
  }
}

/**
 * Probes all members at once. The suspect is preferred if it passes now, because an election or a
 * pause of this process also fails a probe.
 */
async function findHealthy(
  suspect: Endpoint,
  all: readonly Endpoint[],
  probe: (endpoint: Endpoint) => Promise<boolean>,
): Promise<Endpoint | undefined> {
  const others = all.filter((endpoint) => endpoint !== suspect);
  const probes = [suspect, ...others].map((endpoint) => ({ endpoint, result: probe(endpoint) }));
  for (const { endpoint, result } of probes) if (await result) return endpoint;
  return undefined;
}
