// The waits of `frontdesk/testing`, for tests that have only a client.
import * as waits from '../../cluster/testing/wait-for.js';

const clusterOf = (client) => ({ client: () => client, diagnose: () => Promise.resolve([]) });

export const until = (client, ref, predicate?, timeoutMs?) =>
  waits.until(clusterOf(client), ref, waits.fromPredicate(predicate), timeoutMs).result;

export const untilGone = (client, ref, timeoutMs?) =>
  waits.untilGone(clusterOf(client), ref, timeoutMs).result;
