// Chooses the next action of a reconciliation, as a pure function of the deliveries' states.
//
// Flux and Argo CD retry until everything that a delivery needs exists. To reach the same result
// with few attempts, a delivery also waits for those that have its CRDs and Namespaces, if it can.
import { describeObject } from '../../../../report.ts';
import type { StepError } from '../../step.ts';
import type { Delivery } from '../../../../repository/model/delivery.ts';
import type { DeliveryGraph, Need } from './delivery-graph.ts';
import { isAttempted, isBlocking, type Attempted, type StateLookup } from './delivery-state.ts';

export interface Progress {
  readonly graph: DeliveryGraph;
  readonly stateOf: StateLookup;
  /** Whether the cluster differs from what the delivery would apply. */
  readonly hasWork: (delivery: Delivery) => boolean;
  /** The errors of the project's own manifests. */
  readonly projectErrors: readonly StepError[];
}

export interface Action {
  /** `provide-and-apply` first creates the CRDs and Namespaces whose deliveries cannot run earlier. */
  readonly type: 'apply' | 'check-health' | 'provide-and-apply' | 'waive-health' | 'finish';
  readonly deliveries: readonly Delivery[];
}

/** Returns the safest action that is possible. `finish` has the deliveries that are held back. */
export function chooseNextAction(progress: Progress): Action {
  const { graph, stateOf } = progress;
  const attemptOf = (delivery: Delivery): Attempted | undefined => {
    const state = stateOf(delivery);
    return isAttempted(state) ? state : undefined;
  };
  const holdsBack = (delivery: Delivery): boolean => {
    const health = attemptOf(delivery)?.health;
    return health === undefined || health.type === 'unhealthy';
  };
  const awaitedBy = (delivery: Delivery): Delivery[] =>
    progress.hasWork(delivery) ? prerequisitesOf(delivery, graph).filter(holdsBack) : [];

  const pending = graph.all.filter((it) => stateOf(it).type === 'pending');
  const startable = pending.filter((it) => isStartable(it, progress));
  const ready = startable.filter((it) => awaitedBy(it).length === 0);
  const awaited = [...new Set(startable.flatMap(awaitedBy))];
  const choices: Action[] = [
    { type: 'apply', deliveries: ready.filter((it) => unmetNeedsOf(it, progress).length === 0) },
    { type: 'apply', deliveries: graph.all.filter((it) => attemptOf(it)?.retry === 'due') },
    {
      type: 'check-health',
      deliveries: awaited.filter((it) => attemptOf(it)?.health === undefined),
    },
    { type: 'provide-and-apply', deliveries: ready },
    // The cause may lie in a source that was not rendered, so the dependents are still checked.
    { type: 'waive-health', deliveries: awaited },
  ];
  return (
    choices.find(({ deliveries }) => deliveries.length > 0) ?? {
      type: 'finish',
      deliveries: pending,
    }
  );
}

/** The dependencies within a cycle are ignored, so that its deliveries are still checked. */
const prerequisitesOf = (delivery: Delivery, graph: DeliveryGraph): Delivery[] =>
  graph.awaitedBy(delivery).filter((it) => !graph.precedes(delivery, it));

function isStartable(delivery: Delivery, progress: Progress): boolean {
  const prerequisites = prerequisitesOf(delivery, progress.graph).map(progress.stateOf);
  return (
    isObjectApplied(delivery, progress) &&
    prerequisites.every((state) => isAttempted(state) && !isBlocking(state))
  );
}

/** Whether the server has accepted the delivery's own Flux or Argo CD object. */
function isObjectApplied({ parent, key }: Delivery, { stateOf, projectErrors }: Progress): boolean {
  const isRejectedBy = (errors: readonly StepError[]): boolean =>
    errors.some((it) => it.type === 'object' && describeObject(it.object) === key);
  if (parent === undefined) return !isRejectedBy(projectErrors);
  const state = stateOf(parent);
  if (state.type !== 'failed') return state.type === 'applied' || state.type === 'unchanged';
  return parent.release === undefined && parent.errors.length === 0 && !isRejectedBy(state.errors);
}

export const unmetNeedsOf = (delivery: Delivery, { graph, stateOf }: Progress): Need[][] =>
  graph
    .needsOf(delivery)
    .filter((choices) => !choices.some(({ provider }) => isAttempted(stateOf(provider))));

export const notAppliedReason = 'it, or what it depends on, was not applied';

export function explainHeldBack(delivery: Delivery, { graph, stateOf }: Progress): string {
  const failed = graph.all.find(
    (it) => stateOf(it).type === 'failed' && graph.precedes(it, delivery),
  );
  return failed === undefined ? notAppliedReason : `it depends on ${failed.key}, which has failed`;
}
