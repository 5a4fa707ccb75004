// Logs the failures of controllers and background tasks. Transient store errors are left out,
// because the loss of quorum is already reported once.
import { UnreadableValue } from '../../apiserver/storage/decryption-state.ts';
import { isUnknownState } from '../../controllers/framework/lookup.ts';
import type { ServerContext } from './server-context.ts';
import { isTransientStoreError } from './storage-backend/read-retry-store.ts';

const unreadableAdvice =
  'Controllers wait for these objects. Restore the key in --encryption-provider-config, or see "An encryption key is lost" in docs/guides/troubleshoot.md.';

export const logControllerFailure =
  ({ log }: ServerContext) =>
  (controller: string, error: unknown, about?: string): void => {
    const fields = { controller, ...(about !== undefined && { about }) };
    if (isUnknownState(error)) log('controller is waiting', { ...fields, reason: error.message });
    else if (!isTransientStoreError(error)) log('controller failed', fields, error);
  };

export const logTaskFailure =
  ({ log, lifetime }: ServerContext) =>
  (task: string, error: unknown): void => {
    if (lifetime.signal.aborted || isTransientStoreError(error)) return;
    const isUnreadable = error instanceof UnreadableValue;
    const explanation = isUnreadable && { reason: error.message, advice: unreadableAdvice };
    log('background task failed', { task, ...explanation }, error);
  };
