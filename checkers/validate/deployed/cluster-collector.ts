// Renders all that one cluster deploys. The input is an entrypoint, such as `clusters/prod`. Each
// Flux or Argo CD object there is a delivery: it applies a directory or a chart, which may contain
// further deliveries. The result is a `Cluster` with all of them.
//
// A run on a few files, such as `validate apps/web/release.yaml`, saves time by building a
// delivery's tree (its kustomization with all that it includes) only in three cases:
// 1. A selected file affects the delivery.
// 2. The tree contains further deliveries, or their sources, variables or values.
// 3. The tree is a "supplier": it may define a missing object that an affected delivery refers to,
//    such as the HelmRepository of a selected HelmRelease. Only a rendered cluster shows what is
//    missing, so the cluster is then rendered again with its suppliers.
import { resolve } from 'node:path';
import { isJsonObject, type KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import {
  collectDeliveries,
  DeliveryLimitError,
} from '../../repository/clusters/collect-deliveries.ts';
import { fieldNameOf, type SourceField } from '../../repository/files/source-files.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import { findFluxInstallation } from '../../repository/flux/flux-installation.ts';
import { listUnusedSources } from '../../repository/flux/flux-sources.ts';
import { listHelmCharts, type HelmChartEntry } from '../../repository/helm/helm-charts.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import type { Delivery, DeliveryContext, Release } from '../../repository/model/delivery.ts';
import { KnownManifests } from '../../repository/model/known-manifests.ts';
import { NotRendered, Pinned } from '../../repository/model/not-rendered.ts';
import type { Rendering } from '../../repository/model/rendering.ts';
import type { ChartChecksDeps } from '../charts/chart-checks.ts';
import type { ChartRenderer } from '../charts/chart-renderer.ts';
import type { Survey } from '../host.ts';
import { usesRemoteCharts, type Run } from '../prepare-run.ts';
import { Unaffected, type Cluster } from './cluster.ts';
import { DataFiles } from './data-files.ts';
import type { DeliveryChecks } from './delivery-checks.ts';
import { listSharedSources, type Entrypoint } from './entrypoints.ts';
import { findSkippedSuppliers, hasAffectedReferences } from './references.ts';
import { noRemoteCharts } from './remote-charts.ts';

export interface ClusterCollectorDeps extends ChartChecksDeps {
  readonly survey: Survey;
  readonly run: Run;
  readonly charts: ChartRenderer;
  readonly checks: DeliveryChecks;
}

/** The fields of a cluster that are known before its deliveries are rendered. */
type ClusterStart = Pick<Cluster, 'type' | 'name' | 'entry' | 'impliedNames'>;

type RenderedCluster = Omit<Cluster, 'fileNames'>;

export class ClusterCollector {
  readonly dataFiles: DataFiles;
  /** The Flux sources that --source names, but that no cluster rendered so far has. */
  unusedSources: readonly string[];
  readonly #deps: ClusterCollectorDeps;
  /** Whether the run has any chart, local or remote, with which to render a HelmRelease. */
  readonly #rendersReleases: boolean;
  /** The GitRepositories that each cluster is assumed to have. */
  readonly #sharedSources: readonly KubeObject[];
  /** The local directory that --source gives for a Flux source, by its `NAMESPACE/NAME`. */
  readonly #localSources: ReadonlyMap<string, string>;
  /** The files that a delivery of any cluster applies, and that therefore are no entrypoints. */
  readonly #deliveredFiles = new Set<string>();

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
    return this.#deliveredFiles.has(file);
  }

  /**
   * Renders the deliveries that follow from an entrypoint.
   * @param entry The rendered objects of the entrypoint itself.
   */
  async collect(entrypoint: Entrypoint, entry: Rendering): Promise<Cluster> {
    const { results, selected, survey } = this.#deps;
    const type = results.coverage.classify(entrypoint, entry);
    // `flux bootstrap` writes to `clusters/prod/flux-system`, but the cluster is named
    // `clusters/prod`.
    const name = portableNameOf(entrypoint.directory).replace(/\/flux-system$/, '') || '.';
    const createdByFlux = survey.gitOps.bootstrap.syncNames.map((it) => `flux-system/${it}`);
    const impliedNames = [...createdByFlux, ...this.#localSources.keys()];
    const cluster = await this.#renderWithSuppliers({ type, entry, name, impliedNames });

    for (const file of cluster.files) this.#deliveredFiles.add(file);
    // The files of a `synced` entrypoint count as delivered, because a FluxInstance applies them.
    // After a failed build they do not, so their kustomizations can still become entrypoints.
    if (entrypoint.type === 'synced' && entry.errors.length === 0)
      for (const { roles } of entry.trees ?? [])
        for (const file of roles.keys()) this.#deliveredFiles.add(file);
    const unusedHere = listUnusedSources(this.#localSources, cluster.context.manifests);
    this.unusedSources = this.unusedSources.filter((it) => unusedHere.includes(it));
    return {
      ...cluster,
      fileNames: new Set([...entrypoint.files, ...cluster.files].map(selected.nameOf)),
    };
  }

  /**
   * Renders a cluster again and again, until no skipped tree is a supplier. Otherwise, an object
   * would be reported as missing only because its tree was not built.
   */
  async #renderWithSuppliers(start: ClusterStart): Promise<RenderedCluster> {
    const supplierFiles = new Set<string>();
    for (;;) {
      const cluster = await this.#renderDeliveries(start, supplierFiles);
      const affected = cluster.deliveries.filter((delivery) =>
        hasAffectedReferences(delivery, cluster, this.#deps.provenance),
      );
      const suppliers = findSkippedSuppliers(cluster, affected);
      if (suppliers.length === 0) return cluster;
      for (const { top } of suppliers) supplierFiles.add(top.file);
    }
  }

  /**
   * @param supplierFiles The kustomization files to build even if no selected file affects them.
   */
  async #renderDeliveries(
    start: ClusterStart,
    supplierFiles: ReadonlySet<string>,
  ): Promise<RenderedCluster> {
    const { provenance, charts, checks, run, selected } = this.#deps;
    const context = this.#createContext(start);
    const { manifests } = context;
    // A source without a namespace is put in `flux-system`.
    for (const source of this.#sharedSources) manifests.add(source, undefined, 'flux-system');
    const firstIndex = this.#addEntryObjects(start.entry, manifests);

    const deliveries = new Map<string, Delivery>();
    const skipped = new Map<string, Tree>();
    const files = new Set<string>();
    await collectDeliveries(context, {
      firstIndex,
      omitsDigests: true,
      // This runs before each build, and throws to skip it.
      requireBuildable: (tree, { manifest: owner }) => {
        requireOnlyLocalWork(tree);
        for (const file of tree.roles.keys()) files.add(file);
        // The kustomization gives these charts their values, so their defaults alone are not
        // checked.
        for (const { localPath } of listChartEntries(tree)) charts.markDeclared(localPath);
        const isNeeded =
          supplierFiles.has(tree.top.file) ||
          this.isAffected(owner, [tree]) ||
          this.leadsToDeliveries(tree);
        if (!isNeeded) {
          skipped.set(tree.top.file, tree);
          throw new Unaffected('no selected file affects it');
        }
        run.onProgress?.(`building ${selected.nameOf(tree.top.directory)}`);
      },
      previewRelease: (release) => charts.renderFluxRelease(release),
      onDelivery: (delivery, chartOutput) => {
        const { key, objects, trees = [], manifest: owner, release } = delivery;
        deliveries.set(key, delivery);
        const rendered = [...delivery.manifests, ...chartOutput];
        provenance.add(objects, rendered, { trees, owner }, manifests);
        // The files are recorded here too, because `requireBuildable` is not called for a cached
        // build.
        for (const { roles } of trees) for (const file of roles.keys()) files.add(file);
        for (const { position } of rendered) if (position) files.add(resolve(position.file));
        if (release !== undefined) this.#markChartDelivered(release);
        for (const chart of listPinnedCharts(delivery)) charts.markPinned(chart);
      },
    }).catch((error: unknown) => {
      // A Kustomization that applies itself under a new name each time exceeds the limit on
      // deliveries. That is the user's mistake, and is reported at the Kustomization.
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

  /**
   * Adds the entrypoint's own objects to `manifests`, and returns the index of the first of them.
   * The search for deliveries starts at that index.
   */
  #addEntryObjects(entry: Rendering, manifests: KnownManifests): number {
    const firstIndex = manifests.count;
    for (const { object, position } of entry.manifests) manifests.add(object, position);
    const added = manifests.listManifests(firstIndex);
    const producer = { trees: entry.trees ?? [], owner: undefined };
    this.#deps.provenance.add(added, entry.manifests, producer, manifests);
    return firstIndex;
  }

  #createContext({ type }: ClusterStart): DeliveryContext {
    const { context, survey, charts } = this.#deps;
    return {
      ...context,
      // No charts are downloaded for a cluster that nothing applies, such as a directory of retired
      // apps, because the repositories of those charts may no longer exist.
      ...(type === 'undeployed' && { charts: noRemoteCharts }),
      manifests: new KnownManifests(),
      // `collectDeliveries` replaces this default once it has seen which Flux the cluster runs.
      flux: findFluxInstallation([]),
      defaultNamespace: undefined,
      localSources: this.#localSources,
      publishedDirectory: survey.gitOps.bootstrap.publishedDirectory,
      // A source at a Git tag or commit may differ from the work tree, so a chart or an Application
      // from such a source is read from git or left out. A Flux Kustomization, and a chart from the
      // source `flux-system`, are still rendered from the work tree.
      omitsPinned: true,
      mayLeaveReleases: true,
      comparesRevisions: false,
      // Argo CD objects are rendered whichever cluster is their destination.
      hasOneCluster: false,
      listCapabilities: () => charts.capabilities,
      templateRelease: (release, flags) => {
        this.#markChartDelivered(release);
        return charts.renderArgoRelease(release, flags);
      },
    };
  }

  /** Keeps a release's chart from becoming an entrypoint, whose `mainFile` would be Chart.yaml. */
  #markChartDelivered({ displayPath }: Release): void {
    this.#deliveredFiles.add(resolve(displayPath, 'Chart.yaml'));
  }

  /**
   * Whether a tree contains deliveries, or the Flux sources, ConfigMaps or Secrets that deliveries
   * use. Such a tree must be built even if no selected file affects it.
   */
  leadsToDeliveries({ roles }: Tree): boolean {
    const { gitOps } = this.#deps.survey;
    // `gitOps.deliveries` lacks the files with only HelmReleases. Those lead further only if their
    // charts are rendered.
    return [...roles.keys()].some(
      (file) =>
        gitOps.deliveries.has(file) ||
        gitOps.sources.has(file) ||
        (this.#rendersReleases && gitOps.releases.has(file)) ||
        this.dataFiles.has(file),
    );
  }

  /**
   * Whether a selected file can change a build. Such a file belongs to one of the trees or to a
   * chart in their `helmCharts`, or it changes the owner, as a patch or a variable does.
   * @param owner The Flux or Argo CD object that applies the trees, if there is one.
   */
  isAffected(owner: KubeObject | undefined, trees: readonly Tree[]): boolean {
    const { selected, charts, provenance } = this.#deps;
    const isSelected = (tree: Tree): boolean =>
      [...tree.roles.keys()].some((file) => selected.has(file)) ||
      listChartEntries(tree).some(({ localPath }) => charts.isSelected(localPath));
    return trees.some(isSelected) || (owner !== undefined && provenance.isAffected(owner));
  }
}

/** Returns the local charts that a delivery takes from a Git tag or commit, rendered or not. */
const listPinnedCharts = ({ locations, omissions = [] }: Delivery): string[] => [
  ...locations.flatMap((it) => it.pathInWorkTree ?? []),
  ...omissions.flatMap((it) => (it instanceof Pinned ? (it.chart ?? []) : [])),
];

/** Returns the entries of `helmCharts` in all kustomizations of a tree. */
export const listChartEntries = ({ layers }: Tree): HelmChartEntry[] =>
  layers.flatMap(({ kustomization: { directory, content } }) =>
    isJsonObject(content.value) ? listHelmCharts(directory, content.value) : [],
  );

/**
 * Checks that a tree can be built offline and without reading outside the repository. The tree's
 * `buildBlockers` list the reasons not to run kustomize on it. Two of them are allowed here,
 * because the build leaves out a remote base, and renders `helmCharts` separately.
 * @throws NotRendered for any other reason, such as a plugin, which could read any path.
 */
export function requireOnlyLocalWork({ buildBlockers, references }: Tree): void {
  const isRemote = (at: SourceField): boolean =>
    references.some((it) => it.at === at && it.target.type === 'remote');
  const blocker = buildBlockers.find(({ at }) => fieldNameOf(at) !== 'helmCharts' && !isRemote(at));
  if (blocker !== undefined) throw new NotRendered(blocker.reason);
}
