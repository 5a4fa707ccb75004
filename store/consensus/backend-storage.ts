// Locates a member's backend and replaces it with snapshots from the leader. There is always one
// current backend, and at most one sealed backend: a complete, durable snapshot that is named by
// its log index. The WAL decides which one is used after a crash; see snapshot/receiver.ts.
import { memoryBackend, type Backend } from '../backend/backend.ts';
import type { StorageFormat } from '../backend/storage-format.ts';

export interface BackendStorage {
  /** Sets the format of every backend that is opened, staged or adopted from now on. */
  setFormat?(format: StorageFormat): void;
  /** Opens the current backend, which is initially empty. */
  open(): Promise<Backend>;
  /** @throws BackendMissingError if `open` would create the current backend. */
  requireCurrent?(): void;
  /** Keeps the closed current backend, if there is one, under a new path, and returns that. */
  moveAside?(): Promise<string | undefined>;
  /** Creates an empty staging backend, discarding any earlier staged or sealed one. */
  stage(): Promise<Backend>;
  /** Closes the staging backend and atomically makes it the sealed one. */
  seal(index: number): Promise<void>;
  /** Returns the log index of the sealed backend, if there is one. */
  sealedIndex(): number | undefined;
  /** Durably makes the sealed backend current, and opens it. The caller closes the old one. */
  adopt(): Promise<Backend>;
  /** Deletes any staged or sealed backend. */
  discard(): Promise<void>;
}

export function memoryBackendStorage(initial: Backend = memoryBackend()): BackendStorage {
  let current = initial;
  let staged: Backend | undefined;
  let sealedIndex: number | undefined;
  return {
    open: () => Promise.resolve(current),
    stage() {
      sealedIndex = undefined;
      staged = memoryBackend();
      return Promise.resolve(staged);
    },
    seal(index) {
      sealedIndex = index;
      return Promise.resolve();
    },
    sealedIndex: () => sealedIndex,
    adopt() {
      if (!staged || sealedIndex === undefined)
        throw new Error('there is no sealed snapshot to adopt');
      current = staged;
      staged = undefined;
      sealedIndex = undefined;
      return Promise.resolve(current);
    },
    discard() {
      staged = undefined;
      sealedIndex = undefined;
      return Promise.resolve();
    },
  };
}
