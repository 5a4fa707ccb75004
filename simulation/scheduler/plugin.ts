// The contract of the scheduler's filters and scores.
import type { ClusterView } from '../../controllers/framework/reconcile/object-cache.ts';
import type { Node, Pod } from '../../apiserver/kinds/objects.ts';
import type { Placements } from './placements.ts';

/** The inputs of one attempt to schedule a Pod. */
export interface Attempt {
  readonly pod: Pod;
  readonly nodes: readonly Node[];
  readonly cluster: ClusterView;
  readonly placements: Placements;
  /** True if an earlier attempt has chosen volumes for the Pod's unbound claims. */
  readonly hasChosenVolumes: boolean;
}

/** Returns the reasons why a Node does not fit, which are none if it does. */
export type NodeCheck = (node: Node) => readonly string[];

/** Returns a check, or a message if no Node can fit. */
export type Filter = (attempt: Attempt) => NodeCheck | string;

const noReasons: readonly string[] = [];

/** The check of a filter that does not apply to the Pod. */
export const anyNode: NodeCheck = () => noReasons;

export const rejectUnless =
  (fits: (node: Node) => boolean, reason: string): NodeCheck =>
  (node) =>
    fits(node) ? noReasons : [reason];

/** Reports the reasons of the first check that fails. */
export const firstFailure =
  (checks: readonly NodeCheck[]): NodeCheck =>
  (node) => {
    for (const check of checks) {
      const reasons = check(node);
      if (reasons.length > 0) return reasons;
    }
    return noReasons;
  };

/** Returns a function that rates a Node, higher being better, or undefined if it does not apply. */
export type Score = (attempt: Attempt) => ((node: Node) => number) | undefined;
