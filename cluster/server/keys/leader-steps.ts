// The leader's work between two steps of a `frontdesk keys` command.
import { randomBytes } from 'node:crypto';
import {
  managedKeyPrefix,
  type ManagedKey,
} from '../../../apiserver/encryption/managed-encryption.ts';
import { caCommonName, openCa } from '../../../apiserver/pki/pki.ts';
import { systemTimeMs, type Clock } from '../../../runtime/time/clock.ts';
import { isStoreError, type KeyValueStore, type Op } from '../../../store/index.ts';
import { deleteAllPublished, publishedKeyTypes } from '../certs/published-keys.ts';
import type { Keyring, KeyTask, SharedKeys, Step } from './keyring.ts';

export interface KeyringState {
  readonly keyring: Keyring;
  readonly shared: SharedKeys;
  /** These are written in the same transaction as the keyring. */
  readonly otherOps?: readonly Op[];
}

export interface LeaderDeps {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  /** Resolves to a revision at which every Secret is encrypted with the named key. */
  readonly rewriteSecrets: (keyName: string, onProgress: (text: string) => void) => Promise<number>;
  /** It throws to end the work. */
  readonly onProgress: (text: string) => void;
}

/** Does the work that must precede `step`, and returns the state in which that step starts. */
export async function enterStep(
  step: Step,
  task: KeyTask,
  { keyring: previous, shared }: KeyringState,
  { store, clock, rewriteSecrets, onProgress }: LeaderDeps,
): Promise<KeyringState> {
  const keyring = { ...previous, task: { ...task, step } };
  const { encryptionKeys } = shared;
  switch (step) {
    case 'trust': {
      const options = { directory: undefined, persists: false, nowMs: systemTimeMs() };
      return { keyring, shared: { ...shared, ca: await openCa(options, 'ca', caCommonName) } };
    }
    case 'revoke': {
      // Each member has withdrawn all keys once, but one that had not switched yet could publish its
      // old key again. Now each publishes only its new ones.
      const otherOps = Object.keys(publishedKeyTypes).map((keyType) =>
        deleteAllPublished(keyring.keyRoot, keyType),
      );
      return { keyring, shared: { encryptionKeys }, otherOps };
    }
    case 'distribute': {
      // A task that was superseded in this step has left a key that never encrypted anything.
      const hasUnusedKey = encryptionKeys[0]?.name !== keyring.writeKey;
      const used = encryptionKeys.slice(hasUnusedKey ? 1 : 0);
      return { keyring, shared: { encryptionKeys: [generateKey(clock), ...used] } };
    }
    case 'rewrite':
      return { keyring: { ...keyring, writeKey: encryptionKeys[0]?.name }, shared };
    case 'compact': {
      const revision = await rewriteSecrets(keyring.writeKey ?? '', onProgress);
      return { keyring: { ...keyring, task: { ...keyring.task, revision } }, shared };
    }
    case 'erase': {
      await store.compact(task.revision ?? 0).catch((error: unknown) => {
        if (!isStoreError(error, 'compacted')) throw error;
      });
      const { revision } = await store.status();
      return { keyring: { ...keyring, task: { ...keyring.task, revision } }, shared };
    }
    case 'prepare':
    case 'use':
      return { keyring, shared };
  }
}

/** Does the work that is left, and returns the state without a task. */
export async function finishTask(
  { keyring, shared: { encryptionKeys } }: KeyringState,
  { rewriteSecrets, onProgress }: LeaderDeps,
): Promise<KeyringState> {
  const finished = { ...keyring, task: undefined };
  if (keyring.task?.step === 'revoke') return { keyring: finished, shared: { encryptionKeys } };
  if (keyring.task?.step === 'rewrite') await rewriteSecrets(keyring.writeKey ?? '', onProgress);
  // The previous key stays until the next rotation. The history may need it, and so may a write that
  // has timed out before the switch, and is committed after the last Secret was rewritten.
  return { keyring: finished, shared: { encryptionKeys: encryptionKeys.slice(0, 2) } };
}

const generateKey = (clock: Clock): ManagedKey => ({
  name: managedKeyPrefix + randomBytes(4).toString('hex'),
  secret: randomBytes(32).toString('base64'),
  createdAtMs: clock.now(),
});
