// The transport handlers of a member that listens for its peers before it has a Replica, during a
// repair or a join. It does not vote, and acknowledges nothing.
import { StoreError } from '../errors.ts';
import { SnapshotRejectedError } from './snapshot/receiver.ts';
import type { TransportHandlers } from './transport.ts';

const ignore = (): void => undefined;

export const idleHandlers: TransportHandlers = {
  messages: ignore,
  forwarded: () => 'not-leader',
  snapshot: () => Promise.reject(new SnapshotRejectedError('the member has not started')),
  handleRequest: () => Promise.reject(new StoreError('not-leader')),
  unreachable: ignore,
  removed: ignore,
  isEmpty: () => false,
  lostData: ignore,
  historyId: () => undefined,
  historyConflict: ignore,
};
