// Before a member creates a cluster of its own, it listens for a cluster that still counts on it.
// It has stored nothing by then, so a refusal leaves the data directory ready for --join.
import { sleep } from '../../../runtime/time/clock.ts';
import { idleHandlers } from '../../consensus/idle-handlers.ts';
import type { ForeignCaller } from '../../consensus/transport.ts';
import type { LogIdentity } from '../../consensus/wal/record.ts';
import { StoreError } from '../../errors.ts';
import { completeHistoryId, partialHistoryId } from '../../state/history-id.ts';
import { BootstrapError } from '../bootstrap.ts';
import type { BaseMemberDeps } from '../member-deps.ts';
import { refusals } from './refusals.ts';
import { toStartFlags } from './start-inputs.ts';

/** Peers redial every 100 ms, so by then they have called, if they are running. */
const waitMs = 500;

/**
 * Leaves the transport listening unless it fails.
 * @throws BootstrapError if a member of another cluster calls, or StoreError 'stopped'.
 */
export async function listenForCallers(
  deps: Pick<BaseMemberDeps, 'options' | 'transport' | 'clock' | 'random'>,
  identity: LogIdentity,
): Promise<void> {
  const { options, transport, clock, random } = deps;
  // The same flags give the same IDs, so only a new history tells this member from its predecessor.
  const historyId = completeHistoryId(partialHistoryId(1), random);
  let caller: ForeignCaller | undefined;
  try {
    await transport.start(identity, {
      ...idleHandlers,
      isEmpty: () => true,
      historyId: () => historyId,
      foreignCaller: (foreign) => {
        caller ??= foreign;
      },
    });
    await sleep(clock, waitMs, options.signal);
    if (options.signal?.aborted) throw new StoreError('stopped');
    if (caller) throw new BootstrapError(refusals.expectedWithData(toStartFlags(options), caller));
  } catch (error) {
    await transport.stop();
    throw error;
  }
}
