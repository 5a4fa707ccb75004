// The checks of a server's encryption configuration at its start, before it writes any object.
import { hostname } from 'node:os';
import type { ApiDeps } from '../../../apiserver/api-deps.ts';
import type { Config } from '../../flags/config.ts';
import type { ServerContext } from '../server-context.ts';
import type { StoredCluster } from '../stored-settings.ts';
import { writeAtStart } from './write-at-start.ts';
import {
  markEncryption,
  refuseEncryptedData,
  refuseRemovedKey,
  refuseRemovedKeyAtReload,
} from './encrypted-data.ts';
import { KeyAgreement } from './key-agreement.ts';
import { retryUntilStoreAvailable } from './read-retry-store.ts';

/**
 * Resolves when this server can read what the others write, and they can read what it writes. The
 * result is undefined if it can have no others.
 * @throws BootstrapError if the server lacks the keys of stored objects, or has keys that conflict.
 */
export async function checkEncryption(
  config: Config,
  context: ServerContext,
  deps: ApiDeps,
  { isNew }: StoredCluster,
): Promise<KeyAgreement | undefined> {
  const { store, encryption, sharedSettings, isExternal, clock, starting, log } = context;
  encryption?.checkReloadsWith((reloaded) =>
    refuseRemovedKeyAtReload(deps, store, encryption.summarize(), reloaded),
  );
  if (!encryption && !isNew)
    await retryUntilStoreAvailable(() => refuseEncryptedData(deps), clock, starting);
  const canHaveOthers = sharedSettings !== undefined || isExternal;
  const agreement = canHaveOthers ? await agreeOnKeys(config, context) : undefined;
  if (encryption && !isNew)
    await retryUntilStoreAvailable(
      () => refuseRemovedKey(deps, store, encryption),
      clock,
      starting,
    );
  const task = 'record the use of encryption';
  const mark = () =>
    writeAtStart(context, task, () => markEncryption(deps, encryption?.summarize()));
  encryption?.onReload(() => {
    mark().catch((error: unknown) => {
      if (!starting.aborted) log('background task failed', { task }, error);
    });
  });
  if (encryption || !isNew) await mark();
  return agreement;
}

async function agreeOnKeys(
  { keyRoot, store: member, bindAddress, port }: Config,
  { store, node, encryption, clock, log, lifetime, starting }: ServerContext,
): Promise<KeyAgreement> {
  const name = node ? member.name : `the server at ${bindAddress}:${port} on ${hostname()}`;
  const agreement = new KeyAgreement(
    { store, node, keyRoot, name, clock, log },
    encryption?.summarize() ?? [],
  );
  encryption?.guardWith(agreement);
  lifetime.defer(() => agreement.withdraw());
  await retryUntilStoreAvailable(() => agreement.join(starting), clock, starting);
  void agreement.run(lifetime.signal);
  return agreement;
}
