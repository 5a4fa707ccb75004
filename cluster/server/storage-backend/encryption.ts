// Sets up encryption at rest from --encryption-provider-config. The code is loaded on demand.
import type { ManagedEncryption } from '../../../apiserver/encryption/managed-encryption.ts';
import type {
  EncryptedResource,
  EncryptionKeyLookup,
} from '../../../apiserver/encryption/value-transformer.ts';
import { hasOnlyIdentity, type KeySummary } from '../../../apiserver/encryption/key-summary.ts';
import type { Config } from '../../flags/config.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { KeyValueStore } from '../../../store/index.ts';
import { RetryableReloadError, watchFiles } from '../file-watcher.ts';
import type { Log } from '../logger.ts';
import { readFlagFileText, flagFileError } from '../flag-files.ts';
import type { KeyAgreement } from './key-agreement.ts';

/** Wraps a store so that values are encrypted on write and decrypted on read. */
type EncryptionWrapper = (
  store: KeyValueStore,
  resourceOf: (storeKey: string) => EncryptedResource | undefined,
  onKeysReloaded?: () => void,
) => KeyValueStore;

export interface EncryptionKeys {
  readonly wrap: EncryptionWrapper;
  /**
   * Describes the file's keys, for the comparison between members. It ignores `reconfigure`, which
   * a lesson applies to a new member only after that has joined.
   */
  readonly summarize: () => KeySummary;
}

export interface Encryption extends EncryptionKeys {
  /** Returns the file's keys. The result is the same function until they change. */
  readonly keys: () => EncryptionKeyLookup;
  /** A file with `identity` alone lets a server start without keys that stored objects need. */
  readonly declaresKeysLost: () => boolean;
  /** Returns the configuration in use, with its secrets. */
  readonly readText: () => string;
  /** From now on, `agreement` learns of reloaded keys before they are used, and can refuse writes. */
  readonly guardWith: (agreement: KeyAgreement) => void;
  /** From now on, reloaded keys are not used if `check` rejects. */
  readonly checkReloadsWith: (check: ReloadCheck) => void;
  /** Calls `listener` after each reload, once the new keys are in use. */
  readonly onReload: (listener: () => void) => void;
  /** Switches to another EncryptionConfiguration, as a reload of the file does. */
  readonly reconfigure: (text: string) => Promise<void>;
}

type ReloadCheck = (reloaded: EncryptionKeys) => Promise<void>;

interface EncryptionDeps {
  readonly encryptionConfig?: string | undefined;
  readonly managedEncryption?: Pick<ManagedEncryption, 'combine'> | undefined;
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
}

/**
 * Returns undefined if encryption is not configured.
 * @throws UsageError if the file is unreadable or invalid.
 */
export async function openEncryption(
  { encryption: { path, automaticReload } }: Pick<Config, 'encryption'>,
  { clock, log, signal, encryptionConfig, managedEncryption }: EncryptionDeps,
): Promise<Encryption | undefined> {
  if (path === undefined) return undefined;
  const { readEncryptionConfig, summarizeEncryptionConfig, EncryptingStore } =
    await import('../../../apiserver/encryption/index.ts');
  const flag = 'encryption-provider-config';
  const text = encryptionConfig ?? (await readFlagFileText(flag, path));
  let current = await parseConfig(text).catch((error: unknown) => {
    throw flagFileError(flag, path, error);
  });
  const allKeys = ({ keys }: typeof current) => managedEncryption?.combine(keys) ?? keys;
  const listeners: (() => void)[] = [];
  const onChange = (reloaded: typeof current): void => {
    current = reloaded;
    for (const listener of listeners) listener();
  };
  let guard: KeyAgreement | undefined;
  let checkReload: ReloadCheck | undefined;
  const reload = async ([contents = '']: readonly string[]): Promise<typeof current> => {
    const reloaded = await parseConfig(contents);
    await checkReload?.({
      wrap: (store, resourceOf) =>
        new EncryptingStore(store, { keys: () => allKeys(reloaded), resourceOf }),
      summarize: () => summarizeEncryptionConfig(contents),
    });
    await guard?.changeKeys(summarizeEncryptionConfig(contents)).catch((cause: unknown) => {
      throw new RetryableReloadError("the other servers' keys cannot be read", { cause });
    });
    return reloaded;
  };
  if (automaticReload)
    void watchFiles({ paths: [path], flag, clock, signal, log, read: reload, onChange }, [text]);
  const wrap: EncryptionWrapper = (store, resourceOf, onKeysReloaded) => {
    if (onKeysReloaded) listeners.push(onKeysReloaded);
    return new EncryptingStore(store, {
      keys: () => allKeys(current),
      resourceOf,
      checkWrite: (resource) => guard?.checkWrite(resource),
    });
  };
  return {
    wrap,
    keys: () => current.keys,
    declaresKeysLost: () => hasOnlyIdentity(summarizeEncryptionConfig(current.contents)),
    summarize: () => summarizeEncryptionConfig(current.contents),
    readText: () => current.contents,
    guardWith: (agreement) => {
      guard = agreement;
    },
    checkReloadsWith: (check) => {
      checkReload = check;
    },
    onReload: (listener) => void listeners.push(listener),
    reconfigure: async (contents) => {
      onChange({ ...current, keys: await readEncryptionConfig(contents) });
    },
  };
}

async function parseConfig(contents: string) {
  const { readEncryptionConfig } = await import('../../../apiserver/encryption/index.ts');
  return { keys: await readEncryptionConfig(contents), contents };
}
