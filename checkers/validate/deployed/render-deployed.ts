// Renders the parts of a repository that a plain kustomize build does not cover. The input is the
// survey of the repository, which lists its kustomizations, charts, and Flux and Argo CD objects.
// The result is a `Deployed`, with the objects to check and the findings about failed renderings.
//
// There are three stages:
// 1. The clusters. Each starts at an entrypoint such as `clusters/prod` (see entrypoints.ts), and
//    consists of deliveries: Flux or Argo CD objects, each with the manifests that it applies.
// 2. The root kustomizations that have `helmCharts`, unless a delivery has already built them. A
//    root is a kustomization that no other includes.
// 3. The charts of the repository, with their own values files.
//
// A run on a few files, such as `validate apps/web`, skips what those files cannot affect.
import { existsSync } from 'node:fs';
import { getString, isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { inParallel } from '../../../runtime/concurrency/in-parallel.ts';
import { gitOpsKindOf } from '../../repository/clusters/collect-deliveries.ts';
import { isIgnoredByGit } from '../../repository/files/find-files.ts';
import { renderEntrypoint } from '../../repository/flux/entry-directory.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import type { Delivery, RenderContext } from '../../repository/model/delivery.ts';
import { NotRendered, RemoteSource } from '../../repository/model/not-rendered.ts';
import type { Rendering } from '../../repository/model/rendering.ts';
import { SourceResolver } from '../../repository/model/source-resolver.ts';
import { renderOverlay } from '../../repository/overlay/render-overlay.ts';
import { maxParallelRenderers } from '../../repository/programs/run-renderer.ts';
import { ChartChecks } from '../charts/chart-checks.ts';
import { ChartFailures } from '../charts/chart-failures.ts';
import { ChartRenderer } from '../charts/chart-renderer.ts';
import type { Host } from '../host.ts';
import type { RunContext } from '../kustomize/tree-outcome.ts';
import { usesRemoteCharts, type Run } from '../prepare-run.ts';
import { realPathOf, type SurveyedRepository } from '../survey.ts';
import { ClusterCollector, listChartEntries, requireOnlyLocalWork } from './cluster-collector.ts';
import { ClusterReach } from './cluster-reach.ts';
import { isUnrendered, Unaffected, type Cluster } from './cluster.ts';
import { DeliveryChecks } from './delivery-checks.ts';
import { DeployedResults } from './deployed-results.ts';
import type { Deployed } from './deployed.ts';
import {
  chooseTopmost,
  listCandidates,
  readWrittenManifests,
  type Entrypoint,
} from './entrypoints.ts';
import { Provenance } from './provenance.ts';
import { openRemoteCharts } from './remote-charts.ts';
import { SelectedFiles } from './selected-files.ts';

interface Options extends RunContext {
  /** The files and directories to check. */
  readonly paths: readonly string[];
  readonly run: Run;
  readonly host: Host;
}

export async function renderDeployed(
  survey: SurveyedRepository,
  options: Options,
): Promise<Deployed> {
  const selected = new SelectedFiles(survey, options.paths);
  const results = new DeployedResults(survey, selected);
  try {
    await new RepositoryRenderer(survey, selected, results, options).render();
    return results;
  } catch (error) {
    results.close();
    throw error;
  }
}

class RepositoryRenderer {
  readonly #survey: SurveyedRepository;
  readonly #selected: SelectedFiles;
  readonly #results: DeployedResults;
  readonly #options: Options;
  readonly #context: RenderContext;
  readonly #collector: ClusterCollector;
  readonly #provenance: Provenance;
  readonly #charts: ChartRenderer;
  readonly #checks: DeliveryChecks;

  constructor(
    survey: SurveyedRepository,
    selected: SelectedFiles,
    results: DeployedResults,
    options: Options,
  ) {
    const { host, run, cache, secrets, signal } = options;
    const { root } = survey.repository;
    const repository = new SourceResolver(root, { workTree: root, sources: host.sources });
    const index = repository.kustomizations;
    const surveyedFiles = new Set(survey.files.map(realPathOf));
    this.#survey = survey;
    this.#selected = selected;
    this.#results = results;
    this.#options = options;
    this.#context = {
      repository,
      directory: results.directory,
      charts: openRemoteCharts(run, results),
      cache,
      secrets,
      // Helm must not fetch a URL in a chart's values.schema.json. Downloads of charts are
      // separate.
      isOffline: true,
      partialSchemas: results.partialSchemas,
      // A file that Git ignores is in no commit, so Flux and Argo CD do not see it. A file that is
      // tracked although it matches `.gitignore` is in the survey, and so is not local only.
      isLocalOnly: (file) => !surveyedFiles.has(file) && isIgnoredByGit(file),
      signal,
    };
    const provenance = new Provenance(index, selected);
    this.#provenance = provenance;
    const deps = { context: this.#context, selected, provenance, results };
    const chartChecks = new ChartChecks(deps);
    const failures = new ChartFailures(deps, chartChecks);
    this.#charts = new ChartRenderer({ ...deps, survey, run, checks: chartChecks, failures });
    this.#checks = new DeliveryChecks({
      ...deps,
      run,
      index,
      charts: chartChecks,
      chartFailures: failures,
    });
    this.#collector = new ClusterCollector({
      ...deps,
      survey,
      run,
      charts: this.#charts,
      checks: this.#checks,
    });
  }

  async render(): Promise<void> {
    await this.#renderClusters();
    const roots = (this.#survey.index?.listTrees() ?? []).filter((it) => !it.top.isComponent);
    // A kustomization gives the charts in its `helmCharts` their values. Marking those charts keeps
    // `renderLocalCharts` from checking them with their defaults alone.
    for (const chart of roots.flatMap(listChartEntries)) this.#charts.markDeclared(chart.localPath);
    await inParallel(roots, (root) => this.#renderRootWithCharts(root), maxParallelRenderers);
    await this.#charts.renderLocalCharts();
  }

  /**
   * Renders the possible entrypoints in rounds. After each round, it drops the candidates that a
   * rendered delivery has applied, because those are part of another entrypoint's cluster.
   */
  async #renderClusters(): Promise<void> {
    const index = this.#survey.index ?? this.#context.repository.kustomizations;
    const reach = new ClusterReach(this.#survey, this.#selected, index);
    const collector = this.#collector;
    let candidates = listCandidates(this.#survey, collector.dataFiles);
    while (candidates.length > 0) {
      const entrypoints = chooseTopmost(candidates, this.#survey.gitOps);
      const clustersByEntrypoint = await this.#collectClusters(entrypoints, reach);
      for (const [entrypoint, clusters] of clustersByEntrypoint)
        for (const cluster of clusters) this.#addCluster(cluster, entrypoint);
      candidates = candidates.filter(
        (it) => !clustersByEntrypoint.has(it) && !collector.hasDelivered(it.mainFile),
      );
    }
    for (const name of collector.unusedSources)
      this.#results.warnings.add(`--source ${name} matches no GitRepository or OCIRepository`);
  }

  /**
   * Renders the clusters of some entrypoints in parallel. The result keeps the order of
   * `entrypoints`, so that each run gives the same report. The order matters if several deliveries
   * share a mistake, because the report shows the message of the first.
   */
  async #collectClusters(
    entrypoints: readonly Entrypoint[],
    reach: ClusterReach,
  ): Promise<Map<Entrypoint, Cluster[]>> {
    // With --source, a delivery's path may be relative to another directory, which `ClusterReach`
    // cannot follow.
    const maySkipClusters = this.#options.run.settings.source.length === 0;
    const clustersByEntrypoint = new Map<Entrypoint, Cluster[]>(entrypoints.map((it) => [it, []]));
    const collect = async ([entrypoint, clusters]: [Entrypoint, Cluster[]]): Promise<void> => {
      if (maySkipClusters && !reach.mayReachSelection(entrypoint)) return;
      for (const entry of await this.#renderEntrypoint(entrypoint))
        clusters.push(await this.#collector.collect(entrypoint, entry));
    };
    await inParallel(clustersByEntrypoint, collect, maxParallelRenderers);
    return clustersByEntrypoint;
  }

  /**
   * Renders the entrypoint's own objects. There is usually one rendering, but a chart has one for
   * each set of values, such as `values-dev.yaml` and `values-prod.yaml`. Each rendering starts a
   * cluster of its own. A failed build is not reported here, because the kustomization is also
   * checked as a root, which reports the failure.
   */
  async #renderEntrypoint(entrypoint: Entrypoint): Promise<Rendering[]> {
    if (entrypoint.type === 'chart') return this.#charts.renderEntrypoint(entrypoint.directory);
    if (entrypoint.type === 'files') return [this.#readWithoutBuild(entrypoint.files)];
    const { directory: path } = entrypoint;
    const resources = entrypoint.type === 'root' ? entrypoint.tree.resources : [];
    // A root needs no build if its only deliveries are HelmReleases, and the run has no chart to
    // render them with. The report then only lists them as not rendered.
    if (entrypoint.type === 'root' && !this.#collector.leadsToDeliveries(entrypoint.tree))
      return [this.#readWithoutBuild(resources)];
    this.#options.run.onProgress?.(`building ${this.#selected.nameOf(path)}`);
    try {
      const context = { ...this.#context, requireBuildable: requireOnlyLocalWork };
      return [await renderEntrypoint(path, context)];
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      // The entrypoint must not be built, as when it has a plugin, so its deliveries are not
      // checked.
      for (const { object, position } of this.#readWithoutBuild(resources).manifests) {
        if (gitOpsKindOf(object) === undefined) continue;
        const name = `${object.kind} ${object.metadata.name ?? ''}`;
        this.#results.addNotRendered('delivery', name, position?.file ?? path, error);
      }
      return [{ manifests: [], errors: [] }];
    }
  }

  #readWithoutBuild(files: readonly string[]): Rendering {
    const { sources } = this.#options.host;
    const manifests = files.flatMap((file) => readWrittenManifests(file, sources));
    return { manifests: manifests.filter(({ object }) => !isPatchOfDelivery(object)), errors: [] };
  }

  /** Records which files a rendered cluster deploys, and reports on its deliveries. */
  #addCluster(cluster: Cluster, entrypoint: Entrypoint): void {
    const { coverage } = this.#results;
    if (cluster.type !== 'undeployed') coverage.addCluster(cluster, entrypoint);
    for (const delivery of cluster.deliveries) {
      // A HelmRelease deploys a chart, and no directory of manifests, so the coverage omits it.
      if (delivery.manifest.kind !== 'HelmRelease')
        coverage.addDelivery(this.#provenance.fileOf(delivery.manifest), {
          isRendered: !isUnrendered(delivery),
        });
      this.#addDelivery(delivery, cluster);
    }
    this.#checks.addOwnMistakes(cluster);
  }

  #addDelivery(delivery: Delivery, cluster: Cluster): void {
    const { manifest: owner, trees = [], omissions = [], locations } = delivery;
    // A plain Argo CD directory has no kustomization, so its files are marked one by one.
    if (trees.length === 0)
      for (const { position } of delivery.manifests)
        if (position) this.#results.markRendered(position.file);
    // A program is started only for a delivery that a selected file may affect, or that leads to
    // one. Without its output, the test below cannot tell whether that is so.
    for (const reason of omissions) this.#results.recordMissingProgram(delivery.key, reason);
    // `locations` are the paths in the repository from which the delivery was rendered.
    const hasRenderedPaths = locations.length > 0;
    const wasSkipped = !hasRenderedPaths && omissions.some((it) => it instanceof Unaffected);
    // A delivery that no selected file affects may still have been built, to find further
    // deliveries or sources. It is not checked.
    if (wasSkipped || !this.#collector.isAffected(owner, trees)) return;
    if (hasRenderedPaths) this.#results.deliveryCount++;
    const reportedOmissions = omissions.filter((it) => !(it instanceof Unaffected));
    this.#checks.addOmissions({ ...delivery, omissions: reportedOmissions }, cluster);
    this.#checks.addBuild(delivery, owner, cluster);
  }

  /**
   * Builds a root kustomization if it has `helmCharts`. If none of those charts can be rendered, no
   * build is recorded here, and the ordinary check of the root later gives the warning `not-built`.
   */
  async #renderRootWithCharts(root: Tree): Promise<void> {
    const entries = listChartEntries(root);
    if (entries.length === 0) return;
    const isAlreadyBuilt = this.#results.replaces(root);
    if (isAlreadyBuilt || !this.#collector.isAffected(undefined, [root])) return;
    const { directory: path, file } = root.top;
    const reportNotRendered = (chartName: string, reason: NotRendered): void => {
      this.#results.addNotRendered('chart', chartName, file, reason);
    };
    const hasAvailableChart =
      usesRemoteCharts(this.#options.run) || entries.some(({ localPath }) => existsSync(localPath));
    if (!hasAvailableChart) {
      for (const { fields } of entries)
        reportNotRendered(getString(fields, 'name'), new RemoteSource('it is remote'));
      return;
    }
    // The root is built as it is, so the overlay adds no fields.
    const overlay = { path, entries: [path], fields: {}, helm: this.#charts.capabilities };
    try {
      const build = await renderOverlay(overlay, {
        ...this.#context,
        requireBuildable: requireOnlyLocalWork,
      });
      const { omittedCharts = [] } = build;
      for (const { name, reason } of omittedCharts) reportNotRendered(name, reason);
      this.#checks.addUnpublishedCharts(build);
      const hasRenderedChart = omittedCharts.length < entries.length;
      if (hasRenderedChart) this.#checks.addBuild(build, undefined);
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      for (const { fields } of entries) reportNotRendered(getString(fields, 'name'), error);
    }
  }
}

/**
 * The fields below `spec` in which a Kustomization, a HelmRelease or an Application has its source.
 */
const sourceFields = [
  ['sourceRef'],
  ['chart', 'spec', 'sourceRef'],
  ['chartRef'],
  ['source', 'repoURL'],
  ['sources'],
];

/**
 * Whether a Flux or Argo CD object has no source. Such an object is probably a patch that no
 * kustomization lists, and is not rendered as a delivery.
 */
const isPatchOfDelivery = (object: KubeObject): boolean =>
  ['Kustomization', 'HelmRelease', 'Application'].includes(object.kind) &&
  !sourceFields.some((path) => isSet(object, 'spec', ...path));
