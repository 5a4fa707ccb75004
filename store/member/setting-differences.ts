// Warns when another member's settings differ from this one's. A running member never stops for
// that, because an upgrade and the rotation of a key pass through members that differ.
import { sleep } from '../../runtime/time/clock.ts';
import type { ClusterOperations } from '../cluster-operations.ts';
import type { BaseMemberDeps } from './member-deps.ts';

const intervalMs = 60_000;

/** Reports each member's differences when they change, until `signal` aborts. */
export async function reportSettingDifferences(
  { options, clock }: BaseMemberDeps,
  operations: ClusterOperations,
  signal: AbortSignal,
): Promise<void> {
  const reported = new Map<string, string>();
  while (options.sharedSettings && !signal.aborted) {
    for (const { id, name, differences } of (await operations.status()).members) {
      if (differences === undefined) continue;
      const text = differences.join('; ');
      if (text !== '' && text !== reported.get(id))
        options.onNotice?.('another member has different settings', {
          member: name,
          differences: text,
        });
      reported.set(id, text);
    }
    await sleep(clock, intervalMs, signal);
  }
}
