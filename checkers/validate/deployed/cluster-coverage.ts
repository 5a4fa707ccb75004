// Knows which files the clusters of a repository deploy. In doubt, a file counts as deployed.
import { groupKindOf } from '../../group-kind.js';
import { isBootstrapKustomization } from '../../repository/clusters/bootstrap.js';
import { gitOpsKindOf } from '../../repository/clusters/collect-deliveries.js';
import { isInside, portablePath } from '../../repository/files/root.js';
import { isExcluded } from '../../repository/flux/flux-exclusions.js';
import type { Rendering } from '../../repository/model/rendering.js';
import type { Survey } from '../host.js';
import type { Cluster } from './cluster.js';
import type { Entrypoint } from './entrypoints.js';

/** Its methods take real paths. */
export class ClusterCoverage {
  readonly #survey: Survey;
  readonly #deployed = new Set<string>();
  /** Whether all the deliveries of a file have been rendered. A file that none came from is absent. */
  readonly #followed = new Map<string, boolean>();

  constructor(survey: Survey) {
    this.#survey = survey;
  }

  addDeployed(files: Iterable<string>): void {
    for (const file of files) this.#deployed.add(file);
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
    return gitOps.bootstrap.isBootstrapped || isExcluded(file, repository.root, '');
  }

  /** Terraform may start a further cluster, which then has no bootstrap, but usually its place. */
  classify({ directory, mainFile, files }: Entrypoint, { manifests }: Rendering): Cluster['type'] {
    const { gitOps, repository } = this.#survey;
    const objects = manifests.map(({ object }) => object);
    if (
      objects.some(isBootstrapKustomization) ||
      gitOps.bootstrap.syncedDirectories.includes(directory)
    )
      return 'whole';
    const mayBeApplied =
      // A start that cannot be built has no objects.
      files.some((it) => gitOps.bootstrap.startFiles.has(it)) ||
      /(?:^|\/)clusters?(?:\/|$)/.test(portablePath(repository.root, directory)) ||
      objects.some((it) => groupKindOf(it).group === 'argoproj.io' && gitOpsKindOf(it));
    return mayBeApplied || !this.isUndeployed(mainFile) ? 'partial' : 'parked';
  }
}
