// Knows which files the clusters of a repository deploy. In doubt, a file counts as deployed.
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

/** Its methods take real paths. */
export class ClusterCoverage {
  readonly #survey: Survey;
  readonly #deployed = new Set<string>();
  /** The paths that an ArtifactGenerator copies for a delivery that was not rendered. */
  readonly #copiedPaths = new Set<string>();
  /** Whether all the deliveries of a file have been rendered. A file that none came from is absent. */
  readonly #followed = new Map<string, boolean>();

  constructor(survey: Survey) {
    this.#survey = survey;
  }

  addCluster({ files, deliveries, context }: Cluster, entrypoint: Entrypoint): void {
    for (const file of [...entrypoint.files, ...files]) this.#deployed.add(file);
    for (const { manifest } of deliveries.filter(isUnrendered))
      for (const path of listCopiedPaths(manifest, context.manifests))
        for (const root of this.#survey.gitOps.sourceRoots) this.#copiedPaths.add(join(root, path));
  }

  addDelivery(file: string, { isFollowed }: { isFollowed: boolean }): void {
    this.#followed.set(file, isFollowed && this.#followed.get(file) !== false);
  }

  /** Whether the run knows all that the deliveries of a file apply. A patch has none of its own. */
  hasFollowed(file: string): boolean {
    return this.#followed.get(file) ?? this.#isFollowedPatch(file);
  }

  #isFollowedPatch(file: string): boolean {
    const trees = this.#survey.index?.treesByFile.get(file) ?? [];
    return (
      this.#deployed.has(file) &&
      trees.length > 0 &&
      trees.every(({ roles }) => roles.get(file) === 'patch')
    );
  }

  isUndeployed(file: string): boolean {
    const { gitOps, repository } = this.#survey;
    if (!isInside(repository.root, file) || this.#deployed.has(file)) return false;
    const mayDeliver = (it: string): boolean => this.#deployed.has(it) && !this.hasFollowed(it);
    if (gitOps.listFilesNaming(file, { includesRoot: false }).some(mayDeliver)) return false;
    if ([...this.#copiedPaths].some((path) => isInside(path, file))) return false;
    if (gitOps.bootstrap.isBootstrapped) return true;
    // Flux's default list has `.github`, whose manifests a workflow may apply.
    return isExcluded(file, repository.root, '') && !isExcludedByDefault(file, repository.root);
  }

  /** Terraform may start a further cluster, which then has no bootstrap, but usually its place. */
  classify(
    { type, directory, mainFile, files }: Entrypoint,
    { manifests }: Rendering,
  ): Cluster['type'] {
    const { gitOps, repository } = this.#survey;
    const objects = manifests.map(({ object }) => object);
    if (objects.some(isBootstrapKustomization) || type === 'synced') return 'whole';
    const mayBeApplied =
      // A start that cannot be built has no objects.
      files.some((it) => gitOps.bootstrap.startFiles.has(it)) ||
      /(?:^|\/)clusters?(?:\/|$)/.test(portablePath(repository.root, directory)) ||
      objects.some((it) => groupKindOf(it).group === 'argoproj.io' && gitOpsKindOf(it));
    return mayBeApplied || !this.isUndeployed(mainFile) ? 'partial' : 'parked';
  }
}
