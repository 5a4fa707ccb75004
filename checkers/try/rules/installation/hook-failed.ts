// The rule `hook-failed` of `frontdesk try`. Helm waits until a hook's Job or Pod has succeeded,
// and fails otherwise. For example, a pre-install hook never starts if it needs a Secret that the
// chart creates only afterwards. The `snapshot` also has the hooks that Helm has deleted again.
// https://helm.sh/docs/topics/charts_hooks/
import { nameOf, type Snapshot } from '../../snapshot/snapshot.js';
import { findUnfinishedHooks } from '../../snapshot/waiting-for.js';
import type { RuleProblem } from '../rule.js';

/** @param sinceMs The start of the current Helm command. Older hooks belong to an earlier one. */
export function* checkHooks(snapshot: Snapshot, sinceMs: number): Iterable<RuleProblem> {
  for (const { entry, reason } of findUnfinishedHooks(snapshot)) {
    if (entry.createdAtMs < sinceMs) continue;
    const hookTypes = entry.object.metadata.annotations?.['helm.sh/hook'] ?? '';
    yield {
      rule: 'hook-failed',
      severity: 'error',
      object: nameOf(entry),
      message: `this ${hookTypes} hook does not succeed: ${reason}`,
      // The report appends the advice to the message.
      advice:
        '; what a hook needs must exist already, or be a hook with a lower helm.sh/hook-weight',
    };
  }
}
