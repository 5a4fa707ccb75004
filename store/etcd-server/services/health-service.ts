// Implements grpc.health.v1. As in etcd, a running member reports SERVING even without a leader.
// /readyz has stricter checks.
import { CallError, statusCode, stream, unary, type MethodHandler } from '../handler-types.ts';
import { enums } from '../messages.ts';
import { schema } from '../schema.ts';

export function healthService(): readonly MethodHandler[] {
  const known = new Set(['', ...[...schema.methods.values()].map(({ service }) => service)]);
  return [
    // oxlint-disable-next-line typescript/require-await -- a refusal is a rejected promise
    unary('grpc.health.v1.Health/Check', async ({ service }) => {
      if (!known.has(service)) throw new CallError(statusCode.notFound, 'unknown service');
      return { status: enums.ServingStatus.SERVING };
    }),
    // The status never changes, so it is sent once and the stream stays open.
    stream('grpc.health.v1.Health/Watch', (_, out) => ({
      message({ service }) {
        const { SERVING, SERVICE_UNKNOWN } = enums.ServingStatus;
        out.send({ status: known.has(service) ? SERVING : SERVICE_UNKNOWN });
      },
    })),
  ];
}
