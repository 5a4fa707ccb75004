import { expect, it } from '@jest/globals';
import { SnapshotReceiver } from '../../../store/consensus/snapshot/receiver.js';
import { snapshotChunks } from '../../../store/consensus/snapshot/stream.js';
import { memoryTablesHome } from '../../../store/consensus/backend-storage.js';
import {
  noTransport,
  type SnapshotMessage,
  type TransportHandlers,
} from '../../../store/consensus/transport.js';
import { observedTransport } from '../../../store/member/observed-transport.js';
import { memoryTables } from '../../../store/backend/backend.js';
import { openMachine } from '../state/machines.js';

const snapshot = { index: 9, term: 1, membership: { voters: [1n, 2n], learners: [] } };
const message: SnapshotMessage = { type: 'snapshot', from: 2n, to: 1n, term: 1, snapshot };

it('reports a snapshot that fails on a full disk, but not one that the receiver declines', async () => {
  const home = memoryTablesHome();
  const noRoom = (): Promise<never> => Promise.reject(new Error('no space left'));
  const full = { ...memoryTables(), commit: noRoom };
  const receiver = new SnapshotReceiver(
    {
      open: () => home.open(),
      sealedIndex: () => home.sealedIndex(),
      stage: () => Promise.resolve(full),
      seal: (index) => home.seal(index),
      adopt: () => home.adopt(),
      discard: () => home.discard(),
    },
    openMachine(memoryTables()),
    () => undefined,
  );
  const told: unknown[] = [];
  const observer = {
    noteMembers: () => undefined,
    noteReceiving: () => undefined,
    noteSnapshot: (note: unknown) => told.push(note),
  };
  let handlers: Partial<TransportHandlers> = {};
  const inner = {
    ...noTransport,
    start: (_self: unknown, given: TransportHandlers): Promise<void> => {
      handlers = given;
      return Promise.resolve();
    },
  };
  await observedTransport(inner, () => observer).start(
    { memberId: 1n, clusterId: 3n },
    {
      messages: () => undefined,
      forwarded: () => 'not-leader',
      snapshot: (one, chunks) => receiver.receive(one, chunks),
      ask: () => Promise.resolve({ type: 'none' }),
      unreachable: () => undefined,
      removed: () => undefined,
      isEmpty: () => false,
      lostData: () => undefined,
    },
  );
  const send = () => handlers.snapshot?.(message, snapshotChunks(memoryTables().view(), 1_000));
  await expect(send()).rejects.toThrow('a commit failed: no space left. Is the disk full');
  const why = 'a commit failed: no space left. Is the disk full, or broken?';
  expect(told).toEqual([{ type: 'snapshot-failed', other: 2n, why }]);
  receiver.close();
  await expect(send()).rejects.toThrow('cannot receive a snapshot now');
  expect(told).toHaveLength(1);
});
