// Helm waits until a hook's Job or Pod has succeeded, and fails otherwise. For example, a
// pre-install hook never starts if it needs a Secret that the chart creates only afterwards.
// https://helm.sh/docs/topics/charts_hooks/
import { nameOf, type Snapshot } from '../../snapshot/snapshot.ts';
import { findUnfinishedHooks } from '../../snapshot/waiting-for.ts';
import type { RunContext } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';

export const hookFailedRule: Rule = {
  name: 'hook-failed',
  severity: 'error',
  summary: 'The Job or Pod of a Helm or Argo CD hook does not succeed, in any phase.',
  example: "A hook's ServiceAccount is created after the hook.",
  fix: 'Make it a hook with a lower weight.',
  checks: { failedStep: checkHooks },
  isSymptom: true,
};

function* checkHooks(snapshot: Snapshot, { sinceMs }: RunContext): Iterable<Problem> {
  for (const { entry, reason } of findUnfinishedHooks(snapshot)) {
    // Older hooks belong to an earlier Helm command.
    if (entry.createdAtMs < sinceMs) continue;
    const hookTypes = entry.object.metadata.annotations?.['helm.sh/hook'] ?? '';
    yield {
      object: nameOf(entry),
      message: `this ${hookTypes} hook does not succeed: ${reason}`,
      evidence: reason,
      advice:
        '; what a hook needs must exist already, or be a hook with a lower helm.sh/hook-weight',
    };
  }
}
