// Implements etcdserverpb.Lease.
import { StoreError } from '../../errors.ts';
import type { MemberApi } from '../../member-api.ts';
import {
  stream,
  unary,
  type Call,
  type ResponseStream,
  type MethodHandler,
} from '../handler-types.ts';
import type { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from '../messages.ts';
import { responseHeader } from './headers.ts';

export function leaseService(node: MemberApi): readonly MethodHandler[] {
  const storeOf = async (call: Call) => node.storeFor(await call.caller());
  return [
    unary('etcdserverpb.Lease/LeaseGrant', async ({ TTL, ID }, call) => {
      const lease = await (await storeOf(call)).grantLease(TTL, ID);
      return {
        header: responseHeader(node, lease.revision),
        ID: lease.id,
        TTL: lease.grantedTtlSeconds,
      };
    }),
    unary('etcdserverpb.Lease/LeaseRevoke', async ({ ID }, call) => {
      const revision = await (await storeOf(call)).revokeLease(ID);
      return { header: responseHeader(node, revision) };
    }),
    stream('etcdserverpb.Lease/LeaseKeepAlive', (call, out) => ({
      message: (request) => keepAlive(node, request, call, out),
      halfClosed() {
        out.end();
      },
    })),
    unary('etcdserverpb.Lease/LeaseTimeToLive', async ({ ID, keys }, call) => {
      const lease = await (await storeOf(call)).leaseTimeToLive(ID, keys);
      const header = responseHeader(node);
      if (!lease) return { header, ID, TTL: -1 };
      return {
        header,
        ID,
        TTL: lease.ttlSeconds,
        grantedTTL: lease.grantedTtlSeconds,
        keys: lease.keys,
      };
    }),
    unary('etcdserverpb.Lease/LeaseLeases', async (_, call) => {
      const leases = await (await storeOf(call)).leases();
      return { header: responseHeader(node), leases: leases.map((ID) => ({ ID })) };
    }),
  ];
}

/** Sends one response per request. A missing lease is reported as a TTL of 0, not as an error. */
async function keepAlive(
  node: MemberApi,
  { ID }: LeaseKeepAliveRequest,
  call: Call,
  out: ResponseStream<LeaseKeepAliveResponse>,
): Promise<void> {
  // As in etcd, the header is taken before the renewal.
  const header = responseHeader(node);
  try {
    const lease = await node.storeFor(await call.caller()).keepLeaseAlive(ID);
    out.send({ header, ID, TTL: lease.ttlSeconds });
  } catch (error) {
    if (!(error instanceof StoreError && error.code === 'lease-not-found')) throw error;
    out.send({ header, ID, TTL: 0 });
  }
}
