// Helm applies the CRDs in a chart's `crds/` only when it installs the chart. A change to one of
// them, or a new one, never reaches a cluster through `helm upgrade`.
// https://helm.sh/docs/chart_best_practices/custom_resource_definitions/
import { groupKindOf, isKind } from '../../../group-kind.ts';
import { isRead } from '../../snapshot/snapshot.ts';
import type { Moments, RunContext } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';

interface Facts {
  /** Whether an object of the new version does not work without the change. */
  readonly isNeeded: boolean;
}

export const crdNotUpgradedRule: Rule<Facts> = {
  name: 'crd-not-upgraded',
  severity: 'warning',
  summary: 'An upgrade does not apply a change in `crds/`.',
  example: 'The new version adds a field to a CRD in `crds/`, and a template sets that field.',
  fix: 'Apply the CRD before the upgrade, or use the field only in a later release.',
  checks: { chartCrds: checkCrds },
  assumptions: [
    {
      name: 'crds-applied-separately',
      summary:
        "You apply the changes in a chart's `crds/` yourself. It stays a warning if an object of the chart needs them.",
      explain: ({ isNeeded }) => !isNeeded && 'you apply it yourself',
    },
  ],
};

function* checkCrds(
  { snapshot, unappliedCrds, declared }: Moments['chartCrds'],
  { sinceMs }: RunContext,
): Iterable<Problem<Facts>> {
  // The server rejects an unknown field, or drops it with a warning if the client is not strict.
  const refusedWrites = snapshot.requests
    .filter((request) => request.startedAtMs > sinceMs && !isRead(request))
    .filter(
      ({ error, warnings }) =>
        [400, 422, 500].includes(error?.code ?? 0) ||
        warnings.some((it) => it.startsWith('unknown field')),
    );
  for (const crd of unappliedCrds) {
    const { object, isOutdated } = crd;
    // The rule `data-lost` reports a CRD that the upgrade has deleted.
    if (!isOutdated && snapshot.latest(object.kind, undefined, object.name) !== undefined) continue;
    yield {
      object,
      message: `the new version ${isOutdated ? 'changes' : 'adds'} this CRD, but Helm does not upgrade crds/`,
      advice: `; a ${crd.kind} of the chart needs it: apply the CRD before the upgrade`,
      isNeeded: isOutdated
        ? refusedWrites.some(({ resource }) => isKind(resource, crd))
        : declared.some((it) => isKind(groupKindOf(it), crd)),
    };
  }
}
