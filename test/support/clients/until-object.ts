// The waits of a cluster, for tests that have only a client.
import { createWaits } from '../../../cluster/test-controls/wait-for.ts';

const waitsOf = (client) =>
  createWaits(
    (start) => start({ client: () => client, diagnose: () => Promise.resolve([]) }).result,
  );

export const until = (client, ref, predicate?, timeoutMs?) =>
  waitsOf(client).until(ref, predicate, timeoutMs);

export const untilGone = (client, ref, timeoutMs?) => waitsOf(client).untilGone(ref, timeoutMs);
