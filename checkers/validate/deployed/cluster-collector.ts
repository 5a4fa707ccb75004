// Renders the deliveries of one cluster. A run on a few files saves time by building only the
// deliveries that those files affect, and those that may define an object to which an affected one
// refers.
import { resolve } from 'node:path';
import { isJsonObject, type KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { errorMessage } from '../../../runtime/error-message.js';
import {
  collectDeliveries,
  DeliveryLimitError,
} from '../../repository/clusters/collect-deliveries.js';
import { fieldNameOf, type SourceField } from '../../repository/files/source-files.js';
import { portableNameOf } from '../../repository/files/working-directory.js';
import { findFluxInstallation } from '../../repository/flux/flux-installation.js';
import { listUnusedSources } from '../../repository/flux/flux-sources.js';
import { listHelmCharts, type HelmChartEntry } from '../../repository/helm/helm-charts.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import type { Delivery, DeliveryContext, Release } from '../../repository/model/delivery.js';
import { KnownManifests } from '../../repository/model/known-manifests.js';
import { NotRendered, Pinned } from '../../repository/model/not-rendered.js';
import type { Rendering } from '../../repository/model/rendering.js';
import type { ChartChecksDeps } from '../charts/chart-checks.js';
import type { ChartRenderer } from '../charts/chart-renderer.js';
import type { Survey } from '../host.js';
import { usesRemoteCharts, type Run } from '../prepare-run.js';
import { Unaffected, type Cluster } from './cluster.js';
import { DataFiles } from './data-files.js';
import type { DeliveryChecks } from './delivery-checks.js';
import { listSharedSources, type Entrypoint } from './entrypoints.js';
import { findSkippedSuppliers, hasAffectedReferences } from './references.js';
import { noRemoteCharts } from './remote-charts.js';

export interface ClusterCollectorDeps extends ChartChecksDeps {
  readonly survey: Survey;
  readonly run: Run;
  readonly charts: ChartRenderer;
  readonly checks: DeliveryChecks;
}

type ClusterStart = Pick<Cluster, 'type' | 'name' | 'entry' | 'impliedNames'>;

export class ClusterCollector {
  readonly dataFiles: DataFiles;
  /** The names in --source that have matched no source of any cluster so far. */
  unusedSources: readonly string[];
  readonly #deps: ClusterCollectorDeps;
  readonly #rendersReleases: boolean;
  readonly #sharedSources: readonly KubeObject[];
  readonly #localSources: ReadonlyMap<string, string>;
  /** The files that some delivery applies. Such a file cannot be an entrypoint. */
  readonly #delivered = new Set<string>();

  constructor(deps: ClusterCollectorDeps) {
    const { survey, run, context } = deps;
    const { sources } = context.repository.kustomizations;
    this.#deps = deps;
    this.#localSources = new Map(run.settings.source.map((it) => [it.name, it.directory]));
    this.#rendersReleases =
      survey.charts.length + this.#localSources.size > 0 || usesRemoteCharts(run);
    this.#sharedSources = listSharedSources(survey, sources);
    this.dataFiles = new DataFiles(survey, sources, this.#rendersReleases);
    this.unusedSources = [...this.#localSources.keys()];
  }

  hasDelivered(file: string): boolean {
    return this.#delivered.has(file);
  }

  /**
   * Follows the deliveries of an entrypoint.
   * @param entry The rendered objects of the entrypoint itself.
   */
  async collect(entrypoint: Entrypoint, entry: Rendering): Promise<Cluster> {
    const { results, selected, provenance, survey } = this.#deps;
    const type = results.coverage.classify(entrypoint, entry);
    // `flux bootstrap` writes to `clusters/prod/flux-system`, but the cluster is named
    // `clusters/prod`.
    const name = portableNameOf(entrypoint.directory).replace(/\/flux-system$/, '') || '.';
    const ofFlux = survey.gitOps.bootstrap.syncNames.map((it) => `flux-system/${it}`);
    const start = { type, entry, name, impliedNames: [...ofFlux, ...this.#localSources.keys()] };
    // A skipped tree may define an object that now seems to be missing. The cluster is then
    // rendered again with that tree, until no such tree is left.
    const wanted = new Set<string>();
    for (;;) {
      const cluster = await this.#follow(start, wanted);
      const affected = cluster.deliveries.filter((it) =>
        hasAffectedReferences(it, cluster, provenance),
      );
      const suppliers = findSkippedSuppliers(cluster, affected);
      for (const { top } of suppliers) wanted.add(top.file);
      if (suppliers.length > 0) continue;
      for (const file of cluster.files) this.#delivered.add(file);
      // The files that a FluxInstance syncs count as delivered only if their build succeeds.
      // Otherwise, they remain candidates for entrypoints of their own.
      if (entrypoint.type === 'synced' && entry.errors.length === 0)
        for (const { roles } of entry.trees ?? [])
          for (const file of roles.keys()) this.#delivered.add(file);
      const unused = listUnusedSources(this.#localSources, cluster.context.manifests);
      this.unusedSources = this.unusedSources.filter((it) => unused.includes(it));
      return {
        ...cluster,
        fileNames: new Set([...entrypoint.files, ...cluster.files].map(selected.nameOf)),
      };
    }
  }

  /** @param wanted The kustomizations to build even if no selected file affects them. */
  async #follow(
    start: ClusterStart,
    wanted: ReadonlySet<string>,
  ): Promise<Omit<Cluster, 'fileNames'>> {
    const { provenance, charts, checks, run, selected } = this.#deps;
    const { entry } = start;
    const context = this.#createContext(start);
    const { manifests } = context;
    for (const source of this.#sharedSources) manifests.add(source, undefined, 'flux-system');
    const firstIndex = manifests.count;
    for (const { object, position } of entry.manifests) manifests.add(object, position);
    const producer = { trees: entry.trees ?? [], owner: undefined };
    provenance.add(manifests.listManifests(firstIndex), entry.manifests, producer, manifests);

    const deliveries = new Map<string, Delivery>();
    const skipped = new Map<string, Tree>();
    const files = new Set<string>();
    await collectDeliveries(context, {
      firstIndex,
      omitsDigests: true,
      requireBuildable: (tree, { manifest }) => {
        requireOnlyLocalWork(tree);
        for (const file of tree.roles.keys()) files.add(file);
        for (const { localPath } of listChartEntries(tree)) charts.markDeclared(localPath);
        const isNeeded =
          wanted.has(tree.top.file) ||
          this.isAffected(manifest, [tree]) ||
          this.leadsToDeliveries(tree);
        if (!isNeeded) {
          skipped.set(tree.top.file, tree);
          throw new Unaffected('no selected file affects it');
        }
        run.onProgress?.(`building ${selected.nameOf(tree.top.directory)}`);
      },
      previewRelease: (release) => charts.renderFluxRelease(release),
      onDelivery: (delivery, preview) => {
        const { key, objects, trees = [], manifest: owner, release } = delivery;
        deliveries.set(key, delivery);
        const all = [...delivery.manifests, ...preview];
        provenance.add(objects, all, { trees, owner }, manifests);
        // The files are recorded here too, because `requireBuildable` is not called for a cached
        // build.
        for (const { roles } of trees) for (const file of roles.keys()) files.add(file);
        for (const { position } of all) if (position) files.add(resolve(position.file));
        if (release !== undefined) this.#markChartDelivered(release);
        for (const chart of listPinnedCharts(delivery)) charts.markPinned(chart);
      },
    }).catch((error: unknown) => {
      const owner = error instanceof DeliveryLimitError ? error.parent?.manifest : undefined;
      if (owner === undefined) throw error;
      checks.addAtOwner(owner, ['spec'], { code: 'build-failed', message: errorMessage(error) });
    });
    return {
      ...start,
      context,
      deliveries: [...deliveries.values()],
      skippedTrees: [...skipped.values()],
      files,
    };
  }

  #createContext({ type }: ClusterStart): DeliveryContext {
    const { context, survey, charts } = this.#deps;
    return {
      ...context,
      // No charts are downloaded for a cluster that nothing applies, because their servers may be
      // gone.
      ...(type === 'undeployed' && { charts: noRemoteCharts }),
      manifests: new KnownManifests(),
      flux: findFluxInstallation([]),
      defaultNamespace: undefined,
      localSources: this.#localSources,
      publishedDirectory: survey.gitOps.bootstrap.publishedDirectory,
      omitsPinned: true,
      comparesRevisions: false,
      hasOneCluster: false,
      listCapabilities: () => charts.capabilities,
      templateRelease: (release, flags) => {
        this.#markChartDelivered(release);
        return charts.renderArgoRelease(release, flags);
      },
    };
  }

  #markChartDelivered({ displayPath }: Release): void {
    this.#delivered.add(resolve(displayPath, 'Chart.yaml'));
  }

  /**
   * Whether a tree must be built to find further deliveries, or the sources and values that they
   * use.
   */
  leadsToDeliveries({ roles }: Tree): boolean {
    const { gitOps } = this.#deps.survey;
    return [...roles.keys()].some(
      (file) =>
        gitOps.deliveries.has(file) ||
        gitOps.sources.has(file) ||
        (this.#rendersReleases && gitOps.releases.has(file)) ||
        this.dataFiles.has(file),
    );
  }

  /** Whether a selected file is part of the trees or their charts, or can change their delivery. */
  isAffected(owner: KubeObject | undefined, trees: readonly Tree[]): boolean {
    const { selected, charts, provenance } = this.#deps;
    const isSelected = (tree: Tree): boolean =>
      [...tree.roles.keys()].some((file) => selected.has(file)) ||
      listChartEntries(tree).some(({ localPath }) => charts.isSelected(localPath));
    return trees.some(isSelected) || (owner !== undefined && provenance.isAffected(owner));
  }
}

/** Returns the local charts that a delivery uses at a pinned Git tag or commit. */
const listPinnedCharts = ({ locations, omissions = [] }: Delivery): string[] => [
  ...locations.flatMap((it) => it.pathInWorkTree ?? []),
  ...omissions.flatMap((it) => (it instanceof Pinned ? (it.chart ?? []) : [])),
];

export const listChartEntries = ({ layers }: Tree): HelmChartEntry[] =>
  layers.flatMap(({ kustomization: { directory, content } }) =>
    isJsonObject(content.value) ? listHelmCharts(directory, content.value) : [],
  );

/**
 * Checks that a tree can be built offline. Two build blockers are allowed: a remote base is left
 * out, and `helmCharts` are rendered separately.
 * @throws NotRendered for any other, such as a plugin, which could read any path.
 */
export function requireOnlyLocalWork({ buildBlockers, references }: Tree): void {
  const isRemote = (at: SourceField): boolean =>
    references.some((it) => it.at === at && it.target.type === 'remote');
  const blocker = buildBlockers.find(({ at }) => fieldNameOf(at) !== 'helmCharts' && !isRemote(at));
  if (blocker !== undefined) throw new NotRendered(blocker.reason);
}
