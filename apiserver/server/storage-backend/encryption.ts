// What lies encrypted in the store, by --encryption-provider-config. A server without it loads none of this.
import type { SealedResource } from '../../encryption/value-transformer.js';
import type { Config } from '../../flags/config.js';
import type { Clock, KeyValueStore } from '../../../store/index.js';
import { followFiles } from '../file-watcher.js';
import type { Log } from '../logger.js';
import { readNamedText, unusable } from '../flag-files.js';

/** The store as the API sees it. */
export type Encrypted = (
  store: KeyValueStore,
  resourceOf: (storeKey: string) => SealedResource | undefined,
) => KeyValueStore;

interface Surroundings {
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
}

/** Undefined: nothing is encrypted. Rejects with UsageError for a file that cannot be used. */
export async function openEncryption(
  { encryption: { path, isReloaded } }: Pick<Config, 'encryption'>,
  { clock, log, signal }: Surroundings,
): Promise<Encrypted | undefined> {
  if (path === undefined) return undefined;
  const { readEncryptionConfig, SealedStore } = await import('../../encryption/index.js');
  const flag = 'encryption-provider-config';
  const text = await readNamedText(flag, path);
  const read = ([now = '']: readonly string[]) => readEncryptionConfig(now);
  let keys = await read([text]).catch((error: unknown) => {
    throw unusable(flag, path, error);
  });
  const changed = (now: typeof keys): void => {
    keys = now;
  };
  if (isReloaded)
    void followFiles({ paths: [path], flag, clock, signal, log, read, changed }, [text]);
  return (store, resourceOf) => new SealedStore(store, { keys: () => keys, resourceOf });
}
