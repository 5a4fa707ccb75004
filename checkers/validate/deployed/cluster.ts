// A cluster is an entrypoint with all that it delivers. It has its own sources, variables and CRDs.
import type { Tree } from '../../repository/kustomize/tree.js';
import type { Delivery, DeliveryContext } from '../../repository/model/delivery.js';
import { NotRendered } from '../../repository/model/not-rendered.js';
import type { Rendering } from '../../repository/model/rendering.js';

export interface Cluster {
  /**
   * Flux starts a `whole` cluster from this repository, so it has no other deliveries. Something
   * unknown applies a `partial` one, and nothing applies a `parked` one.
   */
  readonly type: 'whole' | 'partial' | 'parked';
  /** The directory of its entrypoint, as the report names it. */
  readonly name: string;
  /** The sources and Kustomizations that exist without a manifest, each as `NAMESPACE/NAME`. */
  readonly impliedNames: readonly string[];
  readonly context: DeliveryContext;
  readonly entry: Rendering;
  readonly deliveries: readonly Delivery[];
  /** The tree of each delivery that was not built, because no selected file affects it. */
  readonly skippedTrees: readonly Tree[];
  /** The real paths of the files that its deliveries read. */
  readonly files: ReadonlySet<string>;
  /** The same files and those of the entrypoint, as the report names them. */
  readonly fileNames: ReadonlySet<string>;
}

/** No selected file is an input of a delivery, and no other delivery needs its objects. */
export class Unaffected extends NotRendered {}

/** Whether a delivery may have objects that the run does not know, although it has looked for them. */
export const isUnrendered = ({ omissions = [] }: Delivery): boolean =>
  omissions.some((it) => !(it instanceof Unaffected));
