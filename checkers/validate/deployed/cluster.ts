// A cluster is an entrypoint with all that it delivers. It has its own sources, variables and CRDs.
import type { Tree } from '../../repository/kustomize/tree.js';
import type { Delivery, DeliveryContext } from '../../repository/model/delivery.js';
import { NotRendered } from '../../repository/model/not-rendered.js';
import type { Rendering } from '../../repository/model/rendering.js';

export interface Cluster {
  /**
   * - `bootstrapped`: Flux manages itself from this entrypoint, so all deliveries are known.
   * - `partial`: another tool may apply the entrypoint, and may add further objects.
   * - `undeployed`: nothing applies the entrypoint, as for a directory of retired apps.
   */
  readonly type: 'bootstrapped' | 'partial' | 'undeployed';
  /** The directory of its entrypoint, as the report names it. */
  readonly name: string;
  /** The sources and Kustomizations that exist without a manifest, each as `NAMESPACE/NAME`. */
  readonly impliedNames: readonly string[];
  readonly context: DeliveryContext;
  /** The rendered objects of the entrypoint itself. */
  readonly entry: Rendering;
  readonly deliveries: readonly Delivery[];
  /** The tree of each delivery that was not built, because no selected file affects it. */
  readonly skippedTrees: readonly Tree[];
  /** The real paths of the files that its deliveries read. */
  readonly files: ReadonlySet<string>;
  /** The same files and those of the entrypoint, as the report names them. */
  readonly fileNames: ReadonlySet<string>;
}

/**
 * The reason for skipping a delivery that no selected file affects, and that no other one needs.
 */
export class Unaffected extends NotRendered {}

/**
 * Whether a part of a delivery could not be rendered. One that was skipped as unaffected does not
 * count.
 */
export const isUnrendered = ({ omissions = [] }: Delivery): boolean =>
  omissions.some((it) => !(it instanceof Unaffected));
