// Describes what one Kubernetes cluster gets from a GitOps repository.
//
// A cluster starts at an entrypoint: manifests that no Flux or Argo CD object applies, such as
// those in `clusters/prod`. Each Flux or Argo CD object there is a delivery, which applies further
// manifests or a Helm release, and those may contain further deliveries. Each cluster has its own
// sources, variables and CRDs. cluster-collector.ts creates the `Cluster` values.
import type { Tree } from '../../repository/kustomize/tree.ts';
import type { Delivery, DeliveryContext } from '../../repository/model/delivery.ts';
import { NotRendered } from '../../repository/model/not-rendered.ts';
import type { Rendering } from '../../repository/model/rendering.ts';

export interface Cluster {
  /**
   * How much the repository shows of the cluster.
   * - `bootstrapped`: Flux manages itself from this entrypoint, so all deliveries are known.
   * - `partial`: a tool such as Terraform may apply the entrypoint, and may add further objects.
   * - `undeployed`: nothing applies the entrypoint, as for a directory of retired apps.
   */
  readonly type: 'bootstrapped' | 'partial' | 'undeployed';
  /** The directory of the entrypoint, as the report names it, such as `clusters/prod`. */
  readonly name: string;
  /**
   * The Flux sources and Kustomizations that exist without a manifest, each as `NAMESPACE/NAME`.
   * Flux creates some itself, such as `flux-system/flux-system`. The others are the sources for
   * which the user has given a local directory with --source.
   */
  readonly impliedNames: readonly string[];
  /** The context of the renderings. `context.manifests` has all known objects. */
  readonly context: DeliveryContext;
  /** The rendered objects of the entrypoint itself. */
  readonly entry: Rendering;
  readonly deliveries: readonly Delivery[];
  /**
   * The kustomizations that were not built, because no file that the user has selected affects
   * their deliveries.
   */
  readonly skippedTrees: readonly Tree[];
  /** The real paths of the files that the deliveries read. */
  readonly files: ReadonlySet<string>;
  /** The files of the deliveries and of the entrypoint, as the report names them. */
  readonly fileNames: ReadonlySet<string>;
}

/**
 * Is thrown to skip the build of a delivery that no selected file affects, and that no other
 * delivery needs. It only saves time, so the report does not list the delivery as not checked.
 */
export class Unaffected extends NotRendered {}

/**
 * Whether a delivery, or a part of it, could not be rendered, as when its chart is remote. A
 * delivery that was only skipped as `Unaffected` does not count.
 */
export const isUnrendered = ({ omissions = [] }: Delivery): boolean =>
  omissions.some((it) => !(it instanceof Unaffected));
