// Runs the ResourceStorage contract on the stores that need neither a disk nor another process.
import { openMember } from '../../store/index.js';
import { openInMemoryStore } from '../support/stores/in-memory-store.js';
import { ModelStore } from './model-store.js';
import { resourceStorageContract } from './resource-storage.js';

const onFatal = (error: unknown): never => {
  throw error;
};

resourceStorageContract('ModelStore', () => Promise.resolve(new ModelStore()));
resourceStorageContract('the state machine', () => Promise.resolve(openInMemoryStore()));
resourceStorageContract('a Member in memory', async () => (await openMember({ onFatal })).store);
