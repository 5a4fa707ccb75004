// Records which files the clusters of a repository deploy. A missing field in an undeployed file is
// only a warning, so an uncertain case counts as deployed.
import { join } from 'node:path';
import { groupKindOf } from '../../group-kind.js';
import { isBootstrapKustomization } from '../../repository/clusters/bootstrap.js';
import { gitOpsKindOf } from '../../repository/clusters/collect-deliveries.js';
import { isInside, portablePath } from '../../repository/files/root.js';
import { isExcluded, isExcludedByDefault } from '../../repository/flux/flux-exclusions.js';
import { listCopiedPaths } from '../../repository/flux/flux-sources.js';
import type { Rendering } from '../../repository/model/rendering.js';
import type { Survey } from '../host.js';
import { isUnrendered, type Cluster } from './cluster.js';
import type { Entrypoint } from './entrypoints.js';

/** All paths are real paths. */
export class ClusterCoverage {
  readonly #survey: Survey;
  readonly #deployed = new Set<string>();
  /** The paths that an ArtifactGenerator copies for a delivery that was not rendered. */
  readonly #copiedPaths = new Set<string>();
  /** For each file that defines deliveries, whether all of them were rendered. */
  readonly #isRenderedByFile = new Map<string, boolean>();

  constructor(survey: Survey) {
    this.#survey = survey;
  }

  addCluster({ files, deliveries, context }: Cluster, entrypoint: Entrypoint): void {
    for (const file of [...entrypoint.files, ...files]) this.#deployed.add(file);
    for (const { manifest } of deliveries.filter(isUnrendered))
      for (const path of listCopiedPaths(manifest, context.manifests))
        for (const root of this.#survey.gitOps.sourceRoots) this.#copiedPaths.add(join(root, path));
  }

  addDelivery(file: string, { isRendered }: { isRendered: boolean }): void {
    this.#isRenderedByFile.set(file, isRendered && this.#isRenderedByFile.get(file) !== false);
  }

  /**
   * Whether all deliveries that a file defines were rendered. That also holds for a deployed patch
   * of a delivery, which defines none itself.
   */
  hasRenderedDeliveriesOf(file: string): boolean {
    return this.#isRenderedByFile.get(file) ?? this.#isDeployedPatch(file);
  }

  #isDeployedPatch(file: string): boolean {
    const trees = this.#survey.index?.treesByFile.get(file) ?? [];
    return (
      this.#deployed.has(file) &&
      trees.length > 0 &&
      trees.every(({ roles }) => roles.get(file) === 'patch')
    );
  }

  /** Whether it is certain that no cluster deploys a file. */
  isUndeployed(file: string): boolean {
    const { gitOps, repository } = this.#survey;
    if (!isInside(repository.root, file) || this.#deployed.has(file)) return false;
    // A delivery that was not rendered may deploy any file below a path that it names or copies.
    const hasUnrenderedDelivery = (it: string): boolean =>
      this.#deployed.has(it) && !this.hasRenderedDeliveriesOf(it);
    if (gitOps.listFilesNaming(file, { includesRoot: false }).some(hasUnrenderedDelivery))
      return false;
    if ([...this.#copiedPaths].some((path) => isInside(path, file))) return false;
    if (gitOps.bootstrap.isBootstrapped) return true;
    // Without a bootstrapped cluster, only `.sourceignore` shows that a file is undeployed. Flux's
    // default exclusions do not, because a workflow may apply the manifests in `.github`.
    return isExcluded(file, repository.root, '') && !isExcludedByDefault(file, repository.root);
  }

  /**
   * Returns the type of an entrypoint's cluster. A tool such as Terraform may apply an entrypoint
   * without leaving a trace in the repository, so one below `clusters/` is assumed to be applied.
   */
  classify(
    { type, directory, mainFile, files }: Entrypoint,
    { manifests }: Rendering,
  ): Cluster['type'] {
    const { gitOps, repository } = this.#survey;
    const objects = manifests.map(({ object }) => object);
    if (objects.some(isBootstrapKustomization) || type === 'synced') return 'bootstrapped';
    // The bootstrap files are also recognized by their paths, because a failed build has no objects.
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
