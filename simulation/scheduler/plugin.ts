// The contract of the scheduler's filters and scores.
import type { ClusterView } from '../../controllers/framework/reconcile/object-cache.js';
import type { Node, Pod } from '../../apiserver/kinds/objects.js';
import type { Placements } from './placements.js';

/** The inputs of one attempt to schedule a Pod. */
export interface Attempt {
  readonly pod: Pod;
  readonly nodes: readonly Node[];
  readonly cluster: ClusterView;
  readonly placements: Placements;
  /** True if an earlier attempt has chosen volumes for the Pod's unbound claims. */
  readonly hasChosenVolumes: boolean;
}

/** Returns the reasons why a Node does not fit, or undefined if it does. */
export type NodeCheck = (node: Node) => string | readonly string[] | undefined;

/** Returns a check, a message if no Node can fit, or undefined if the filter does not apply. */
export type Filter = (attempt: Attempt) => NodeCheck | string | undefined;

/** Returns a function that rates a Node, higher being better, or undefined if it does not apply. */
export type Score = (attempt: Attempt) => ((node: Node) => number) | undefined;
