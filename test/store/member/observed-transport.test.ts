import { SnapshotReceiver } from '../../../store/consensus/snapshot/receiver.ts';
import { snapshotChunks } from '../../../store/consensus/snapshot/stream.ts';
import { memoryBackendStorage } from '../../../store/consensus/backend-storage.ts';
import {
  noTransport,
  type SnapshotMessage,
  type TransportHandlers,
} from '../../../store/consensus/transport.ts';
import { observedTransport } from '../../../store/member/observed-transport.ts';
import { memoryBackend } from '../../../store/backend/backend.ts';
import { openMachine } from '../state/machines.ts';

const snapshot = { index: 9, term: 1, membership: { voters: [1n, 2n], learners: [] } };
const message: SnapshotMessage = { type: 'snapshot', from: 2n, to: 1n, term: 1, snapshot };

it('reports a snapshot that fails on a full disk, but not one that the receiver declines', async () => {
  const storage = memoryBackendStorage();
  const failNoSpace = (): Promise<never> => Promise.reject(new Error('no space left'));
  const full = { ...memoryBackend(), commit: failNoSpace };
  const receiver = new SnapshotReceiver(
    {
      open: () => storage.open(),
      sealedIndex: () => storage.sealedIndex(),
      stage: () => Promise.resolve(full),
      seal: (index) => storage.seal(index),
      adopt: () => storage.adopt(),
      discard: () => storage.discard(),
    },
    openMachine(memoryBackend()),
    () => undefined,
  );
  const notes: unknown[] = [];
  const observer = {
    onMembersChanged: () => undefined,
    onReceiving: () => undefined,
    onSnapshot: (note: unknown) => notes.push(note),
  };
  let handlers: Partial<TransportHandlers> = {};
  const inner = {
    ...noTransport,
    start: (_self: unknown, provided: TransportHandlers): Promise<void> => {
      handlers = provided;
      return Promise.resolve();
    },
  };
  await observedTransport(inner, () => observer).start(
    { memberId: 1n, clusterId: 3n },
    {
      messages: () => undefined,
      forwarded: () => 'not-leader',
      snapshot: (one, chunks) => receiver.receive(one, chunks),
      handleRequest: () => Promise.resolve({ type: 'none' }),
      unreachable: () => undefined,
      removed: () => undefined,
      isEmpty: () => false,
      lostData: () => undefined,
      historyId: () => undefined,
      historyConflict: () => undefined,
    },
  );
  const send = () => handlers.snapshot?.(message, snapshotChunks(memoryBackend().view(), 1_000));
  await expect(send()).rejects.toThrow('a commit failed: no space left. Is the disk full');
  const reason = 'a commit failed: no space left. Is the disk full, or broken?';
  expect(notes).toEqual([{ type: 'snapshot-failed', other: 2n, reason }]);
  receiver.close();
  await expect(send()).rejects.toThrow('cannot receive a snapshot now');
  expect(notes).toHaveLength(1);
});
