// Records which files of a GitOps repository its clusters deploy.
//
// A repository often keeps files that nothing applies, such as the manifests of a retired app. A
// missing field in such a file is only a warning. Wrongly calling a file undeployed would thus hide
// an error, so a file counts as deployed in case of doubt.
//
// A delivery is a Flux or Argo CD object with the manifests that it applies. A cluster is an
// entrypoint, such as `clusters/prod`, with all deliveries that follow from it. render-deployed.ts
// adds each cluster here after rendering it.
import { join } from 'node:path';
import { groupKindOf } from '../../group-kind.ts';
import { isBootstrapKustomization } from '../../repository/clusters/bootstrap.ts';
import { gitOpsKindOf } from '../../repository/clusters/collect-deliveries.ts';
import { isInside, portablePath } from '../../repository/files/root.ts';
import { isExcluded, isExcludedByDefault } from '../../repository/flux/flux-exclusions.ts';
import { listCopiedPaths } from '../../repository/flux/flux-sources.ts';
import type { Rendering } from '../../repository/model/rendering.ts';
import type { Survey } from '../host.ts';
import { isUnrendered, type Cluster } from './cluster.ts';
import type { Entrypoint } from './entrypoints.ts';

/** The methods take real paths, in which symbolic links are resolved. */
export class ClusterCoverage {
  readonly #survey: Survey;
  readonly #deployedFiles = new Set<string>();
  /**
   * The paths that a Flux ArtifactGenerator copies into the source of a delivery that could not be
   * rendered. That delivery may deploy any file below them.
   */
  readonly #copiedPaths = new Set<string>();
  /** For each file that defines deliveries, whether all of those deliveries were rendered. */
  readonly #isRenderedByFile = new Map<string, boolean>();

  constructor(survey: Survey) {
    this.#survey = survey;
  }

  addCluster({ files, deliveries, context }: Cluster, entrypoint: Entrypoint): void {
    for (const file of [...entrypoint.files, ...files]) this.#deployedFiles.add(file);
    // A copied path may be relative to any of `sourceRoots`: the repository root, or the directory
    // that is published as an OCI artifact.
    for (const { manifest } of deliveries.filter(isUnrendered))
      for (const path of listCopiedPaths(manifest, context))
        for (const root of this.#survey.gitOps.sourceRoots) this.#copiedPaths.add(join(root, path));
  }

  /** @param file The file that defines the delivery. */
  addDelivery(file: string, { isRendered }: { isRendered: boolean }): void {
    const areEarlierOnesRendered = this.#isRenderedByFile.get(file) ?? true;
    this.#isRenderedByFile.set(file, isRendered && areEarlierOnesRendered);
  }

  /**
   * Whether all deliveries that a file defines were rendered. It is also true for a deployed patch.
   * A patch with `kind: Kustomization` looks like a delivery, but has nothing to render.
   */
  hasRenderedDeliveriesOf(file: string): boolean {
    return this.#isRenderedByFile.get(file) ?? this.#isDeployedPatch(file);
  }

  /** Whether a file is deployed, and each kustomization that includes it uses it as a patch. */
  #isDeployedPatch(file: string): boolean {
    const trees = this.#survey.index?.treesByFile.get(file) ?? [];
    return (
      this.#deployedFiles.has(file) &&
      trees.length > 0 &&
      trees.every(({ roles }) => roles.get(file) === 'patch')
    );
  }

  /** Whether no cluster deploys a file. The answer is false if that is uncertain. */
  isUndeployed(file: string): boolean {
    const { gitOps, repository } = this.#survey;
    if (!isInside(repository.root, file) || this.#deployedFiles.has(file)) return false;
    if (this.#mayBeInUnrenderedDelivery(file)) return false;
    // If Flux is bootstrapped from this repository, the repository shows all that is deployed.
    if (gitOps.bootstrap.isBootstrapped) return true;
    // Otherwise, any tool may apply the file, unless the user has excluded it in `.sourceignore`.
    // Flux's default exclusions do not count: Flux ignores `.github`, for example, but a workflow
    // may apply the manifests there.
    const noExtraPatterns = '';
    return (
      isExcluded(file, repository.root, noExtraPatterns) &&
      !isExcludedByDefault(file, repository.root)
    );
  }

  /**
   * Whether a file is below the `path` of a deployed delivery that could not be rendered, or below
   * a path that is copied for such a delivery.
   */
  #mayBeInUnrenderedDelivery(file: string): boolean {
    // A delivery with `path: ./` is left out, because every file is below that path.
    const deliveryFiles = this.#survey.gitOps.listFilesNaming(file, { includesRoot: false });
    const hasUnrenderedDelivery = (deliveryFile: string): boolean =>
      this.#deployedFiles.has(deliveryFile) && !this.hasRenderedDeliveriesOf(deliveryFile);
    return (
      deliveryFiles.some(hasUnrenderedDelivery) ||
      [...this.#copiedPaths].some((path) => isInside(path, file))
    );
  }

  /**
   * Returns the type of the cluster that starts at an entrypoint:
   * - `bootstrapped` if Flux manages itself from there, by `flux bootstrap` or a FluxInstance.
   * - `undeployed` if `isUndeployed` says so, and there is no sign that another tool applies it.
   *   The signs are a bootstrap file, an Argo CD object, and a directory `cluster` or `clusters`.
   * - `partial` otherwise. Terraform, for example, may apply it without a trace in the repository.
   */
  classify(
    { type, directory, mainFile, files }: Entrypoint,
    { manifests }: Rendering,
  ): Cluster['type'] {
    const { gitOps, repository } = this.#survey;
    const objects = manifests.map(({ object }) => object);
    const isAppliedByFluxInstance = type === 'synced';
    if (objects.some(isBootstrapKustomization) || isAppliedByFluxInstance) return 'bootstrapped';
    // A failed build has no `objects`, so the Kustomization of `flux bootstrap` is also looked for
    // in the files. Such a cluster is only `partial`, because its deliveries are unknown.
    const hasBootstrapFile = files.some((it) => gitOps.bootstrap.startFiles.has(it));
    const isBelowClusters = /(?:^|\/)clusters?(?:\/|$)/.test(
      portablePath(repository.root, directory),
    );
    const usesArgoCd = objects.some(
      (it) => groupKindOf(it).group === 'argoproj.io' && gitOpsKindOf(it),
    );
    const mayBeApplied = hasBootstrapFile || isBelowClusters || usesArgoCd;
    return mayBeApplied || !this.isUndeployed(mainFile) ? 'partial' : 'undeployed';
  }
}
