// Runs the ResourceStorage contract on the stores that need neither a disk nor another process.
import { openMember } from '../../store/index.ts';
import { openInMemoryStore } from '../support/stores/in-memory-store.ts';
import { ModelStore } from './model-store.ts';
import { resourceStorageContract } from './resource-storage.ts';

const onFatal = (error: unknown): never => {
  throw error;
};

resourceStorageContract('ModelStore', () => Promise.resolve(new ModelStore()));
resourceStorageContract('the state machine', () => Promise.resolve(openInMemoryStore()));
resourceStorageContract('a Member in memory', async () => (await openMember({ onFatal })).store);
