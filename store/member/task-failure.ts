// Decides which errors of a member's background tasks are reported.
import { StoreError, type StoreErrorCode } from '../errors.ts';
import type { MemberOptions } from './options.ts';

/** Elections and shutdown are logged already, and a client may revoke a lease just as it expires. */
const expectedCodes: readonly StoreErrorCode[] = [
  'no-leader',
  'not-leader',
  'leader-changed',
  'timeout-leader-lost',
  'stopped',
  'lease-not-found',
];

export const reportTaskFailure =
  ({ onTaskFailed }: MemberOptions, task: string) =>
  (error: unknown): void => {
    if (!(error instanceof StoreError && expectedCodes.includes(error.code)))
      onTaskFailed?.(task, error);
  };
