// The rules of `frontdesk try` that read a status: a workload that is not ready, as in `0/1 ready;
// Unschedulable: …`, one that failed before it was deleted, and a CRD that is never established.
// The `snapshot` has an entry for each object that the cluster has had, even if it is gone.
import { getString } from '../../../../apiserver/apimachinery/field-accessors.js';
import { namesConflictOf } from '../../../../cluster/server/initial-objects/apply-order.js';
import {
  conditionsOf,
  describeReadiness,
  hasCondition,
  hasFailed,
  Workloads,
} from '../../snapshot/readiness.js';
import { nameOf, type Snapshot } from '../../snapshot/snapshot.js';
import type { Subject } from '../../snapshot/subject.js';
import type { Readiness } from '../../types.js';
import type { RuleProblem } from '../rule.js';

/**
 * Reports each of the user's workloads that still exists and is not ready, or that had failed before
 * it was deleted. `readinessOfExisting` has the workloads that still exist, by UID.
 */
export function* checkWorkloads(
  snapshot: Snapshot,
  readinessOfExisting: ReadonlyMap<string, Readiness>,
): Iterable<RuleProblem> {
  const workloads = new Workloads(snapshot);
  for (const entry of snapshot.entries.filter(({ isUserCreated }) => isUserCreated)) {
    const { uid } = entry.object.metadata;
    const readiness = readinessOfExisting.get(uid) ?? workloads.readinessOf(uid);
    if (readiness === undefined || readiness.ready) continue;
    const object = nameOf(entry);
    const message = describeReadiness(readiness);
    const stillExists = readinessOfExisting.has(uid);
    if (stillExists) yield { rule: 'workload-not-ready', severity: 'error', object, message };
    else if (hasFailed(entry)) yield { rule: 'deleted-workload-failed', object, message };
  }
}

/** The server establishes a CRD at once, unless its names conflict with those of another one. */
export function* checkCrd({ entry, object }: Subject): Iterable<RuleProblem> {
  if (entry.type !== 'CustomResourceDefinition' || entry.isGone) return;
  if (hasCondition(object, 'Established') || namesConflictOf(object) === undefined) return;
  const namesAccepted = conditionsOf(object).find(({ type }) => type === 'NamesAccepted');
  const message = `the CRD is never established, because its names conflict with another's: ${getString(namesAccepted, 'message')}`;
  yield { rule: 'crd-not-established', severity: 'error', message };
}
