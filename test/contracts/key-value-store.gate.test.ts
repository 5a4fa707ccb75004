// Runs the contract suite against the model and against the state machine on both backends.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../runtime/time/clock.ts';
import type { KeyValueStore } from '../../store/index.ts';
import { openInMemoryStore } from '../support/stores/in-memory-store.ts';
import { LocalStore } from '../support/stores/local-store.ts';
import { openLmdbBackend } from '../../store/backend/lmdb-backend.ts';
import { keyValueStoreContract } from './key-value-store.ts';
import { ModelStore } from './model-store.ts';
import { openStateMachine } from '../support/stores/open-state-machine.ts';

keyValueStoreContract('ModelStore', () => Promise.resolve(new ModelStore()));

keyValueStoreContract('the state machine in memory', () => Promise.resolve(openInMemoryStore()));

/** Uses small limits, so that reads and watches reach entries that are no longer in memory. */
async function openOnLmdb(): Promise<KeyValueStore> {
  const dir = await mkdtemp(join(tmpdir(), 'frontdesk-contract-'));
  const backend = await openLmdbBackend(dir);
  const machine = openStateMachine(backend, {
    clock: systemClock,
    quotaBytes: 2 ** 30,
    flush: { intervalMs: 1, maxOps: 4, maxChunkOps: 3 },
    recent: { maxRevisions: 3, maxBytes: 2 ** 20 },
    watchers: { maxQueueBatches: 5, maxQueueBytes: 2 ** 20, maxWatchers: 1_000 },
    compaction: { keysPerBatch: 2, revisionsPerBatch: 2, pauseMs: 0 },
  });
  const store = new LocalStore(machine, systemClock);
  const close = store.close.bind(store);
  store.close = async () => {
    await close();
    await rm(dir, { recursive: true, force: true });
  };
  return store;
}

keyValueStoreContract('the state machine on LMDB', openOnLmdb);
