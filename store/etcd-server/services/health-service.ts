// grpc.health.v1: a member that answers serves, as etcd says, with a leader or without: who wants to know more asks
// /readyz.
import { CallError, statusCode, stream, unary, type Served } from '../handler-types.js';
import { enums } from '../messages.js';
import { schema } from '../schema.js';

export function healthService(): readonly Served[] {
  const known = new Set(['', ...[...schema.methods.values()].map(({ service }) => service)]);
  return [
    // eslint-disable-next-line @typescript-eslint/require-await -- a refusal is a rejected promise
    unary('grpc.health.v1.Health/Check', async ({ service }) => {
      if (!known.has(service)) throw new CallError(statusCode.notFound, 'unknown service');
      return { status: enums.ServingStatus.SERVING };
    }),
    // It never changes: the stream stays open and says it once.
    stream('grpc.health.v1.Health/Watch', (_, out) => ({
      message({ service }) {
        const { SERVING, SERVICE_UNKNOWN } = enums.ServingStatus;
        out.send({ status: known.has(service) ? SERVING : SERVICE_UNKNOWN });
      },
      halfClosed: () => undefined,
      drained: () => undefined,
      closed: () => undefined,
    })),
  ];
}
