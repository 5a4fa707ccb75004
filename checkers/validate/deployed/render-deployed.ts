// Renders everything that a plain kustomize build does not cover, in this order: the deliveries of
// each cluster, the roots that have `helmCharts`, and the local charts. A run on a few files skips
// what those files cannot affect.
import { existsSync } from 'node:fs';
import { getString, isSet } from '../../../apiserver/apimachinery/field-accessors.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { inParallel } from '../../../runtime/in-parallel.js';
import { gitOpsKindOf } from '../../repository/clusters/collect-deliveries.js';
import { isIgnoredByGit } from '../../repository/files/find-files.js';
import { renderEntrypoint } from '../../repository/flux/entry-directory.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import type { Delivery, RenderContext } from '../../repository/model/delivery.js';
import { NotRendered, RemoteSource } from '../../repository/model/not-rendered.js';
import type { Rendering } from '../../repository/model/rendering.js';
import { SourceResolver } from '../../repository/model/source-resolver.js';
import { renderOverlay } from '../../repository/overlay/render-overlay.js';
import { maxParallelRenderers } from '../../repository/programs/run-renderer.js';
import { ChartChecks } from '../charts/chart-checks.js';
import { ChartFailures } from '../charts/chart-failures.js';
import { ChartRenderer } from '../charts/chart-renderer.js';
import type { Host } from '../host.js';
import type { RunContext } from '../kustomize/tree-outcome.js';
import { usesRemoteCharts, type Run } from '../prepare-run.js';
import { realPathOf, type SurveyedRepository } from '../survey.js';
import { ClusterCollector, listChartEntries, requireOnlyLocalWork } from './cluster-collector.js';
import { ClusterReach } from './cluster-reach.js';
import { isUnrendered, Unaffected, type Cluster } from './cluster.js';
import { DeliveryChecks } from './delivery-checks.js';
import { DeployedResults } from './deployed-results.js';
import type { Deployed } from './deployed.js';
import {
  chooseTopmost,
  listCandidates,
  readWrittenManifests,
  type Entrypoint,
} from './entrypoints.js';
import { Provenance } from './provenance.js';
import { openRemoteCharts } from './remote-charts.js';
import { SelectedFiles } from './selected-files.js';

interface Options extends RunContext {
  readonly paths: readonly string[];
  /**
   * A chart that one of these paths names gets a warning for each unchecked part. Default: `paths`.
   */
  readonly namedPaths?: readonly string[];
  readonly run: Run;
  readonly host: Host;
}

export async function renderDeployed(
  survey: SurveyedRepository,
  options: Options,
): Promise<Deployed> {
  const selected = new SelectedFiles(survey, options.namedPaths ?? options.paths);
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
    const found = new Set(survey.files.map(realPathOf));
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
      isOffline: true,
      // A file that `.gitignore` matches may still be tracked, in which case the search has found
      // it.
      isLocalOnly: (file) => !found.has(file) && isIgnoredByGit(file),
      signal,
    };
    const provenance = new Provenance(index, selected);
    this.#provenance = provenance;
    const deps = { context: this.#context, selected, provenance, results };
    const checks = new ChartChecks(deps);
    const failures = new ChartFailures(deps, checks);
    this.#charts = new ChartRenderer({ ...deps, survey, run, checks, failures });
    this.#checks = new DeliveryChecks({
      ...deps,
      run,
      index,
      charts: checks,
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
    for (const chart of roots.flatMap(listChartEntries)) this.#charts.markDeclared(chart.localPath);
    await inParallel(roots, (root) => this.#renderRootWithCharts(root), maxParallelRenderers);
    await this.#charts.renderLocalCharts();
  }

  /**
   * Renders the possible entrypoints in rounds, and drops those that an earlier round has
   * delivered.
   */
  async #renderClusters(): Promise<void> {
    const index = this.#survey.index ?? this.#context.repository.kustomizations;
    const reach = new ClusterReach(this.#survey, this.#selected, index);
    // With --source, a path may be relative to another directory, which `ClusterReach` cannot
    // follow.
    const hasOtherRoots = this.#options.run.settings.source.length > 0;
    const collector = this.#collector;
    let candidates = listCandidates(this.#survey, collector.dataFiles);
    while (candidates.length > 0) {
      const entrypoints = chooseTopmost(candidates, this.#survey.gitOps);
      const clusters = new Map(entrypoints.map((it): [Entrypoint, Cluster[]] => [it, []]));
      const follow = async ([entrypoint, found]: [Entrypoint, Cluster[]]): Promise<void> => {
        if (!hasOtherRoots && !reach.mayReachSelection(entrypoint)) return;
        for (const entry of await this.#renderEntrypoint(entrypoint))
          found.push(await collector.collect(entrypoint, entry));
      };
      await inParallel(clusters, follow, maxParallelRenderers);
      // If several deliveries share a mistake, the report has the message of the first. The
      // clusters are therefore added in a fixed order, and not as their renderings finish.
      for (const [entrypoint, found] of clusters)
        for (const cluster of found) this.#addCluster(cluster, entrypoint);
      candidates = candidates.filter(
        (it) => !clusters.has(it) && !collector.hasDelivered(it.mainFile),
      );
    }
    for (const name of collector.unusedSources)
      this.#results.warnings.add(`--source ${name} matches no GitRepository or OCIRepository`);
  }

  /**
   * Returns the entrypoint's own objects: one rendering, or for a chart one for each case. A failed
   * build is not reported here, because the ordinary check of the root reports it.
   */
  async #renderEntrypoint(entrypoint: Entrypoint): Promise<Rendering[]> {
    const { sources } = this.#options.host;
    const asWritten = (files: readonly string[]): Rendering[] => {
      const manifests = files.flatMap((file) => readWrittenManifests(file, sources));
      return [
        { manifests: manifests.filter(({ object }) => !isPatchOfDelivery(object)), errors: [] },
      ];
    };
    if (entrypoint.type === 'chart') return this.#charts.renderEntrypoint(entrypoint.directory);
    if (entrypoint.type === 'files') return asWritten(entrypoint.files);
    const { directory: path } = entrypoint;
    const resources = entrypoint.type === 'root' ? entrypoint.tree.resources : [];
    // The root has only HelmReleases whose charts are unavailable. Listing those needs no build.
    if (entrypoint.type === 'root' && !this.#collector.leadsToDeliveries(entrypoint.tree))
      return asWritten(resources);
    this.#options.run.onProgress?.(`building ${this.#selected.nameOf(path)}`);
    try {
      const context = { ...this.#context, requireBuildable: requireOnlyLocalWork };
      return [await renderEntrypoint(path, context)];
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      for (const { manifests } of asWritten(resources))
        for (const { object, position } of manifests.filter((it) => gitOpsKindOf(it.object))) {
          const name = `${object.kind} ${object.metadata.name ?? ''}`;
          this.#results.addNotRendered('delivery', name, position?.file ?? path, error);
        }
      return [{ manifests: [], errors: [] }];
    }
  }

  #addCluster(cluster: Cluster, entrypoint: Entrypoint): void {
    const { coverage } = this.#results;
    if (cluster.type !== 'undeployed') coverage.addCluster(cluster, entrypoint);
    for (const delivery of cluster.deliveries) {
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
    for (const { position } of delivery.manifests)
      if (trees.length === 0 && position) this.#results.markRendered(position.file);
    if (omissions.some((it) => it instanceof Unaffected) && locations.length === 0) return;
    if (!this.#collector.isAffected(owner, trees)) return;
    if (locations.length > 0) this.#results.deliveryCount++;
    this.#checks.addOmissions(
      { ...delivery, omissions: omissions.filter((it) => !(it instanceof Unaffected)) },
      cluster,
    );
    this.#checks.addBuild(delivery, owner, cluster);
  }

  /**
   * Builds a root that has `helmCharts`. If that is impossible, the root later gets `not-built`.
   */
  async #renderRootWithCharts(root: Tree): Promise<void> {
    const entries = listChartEntries(root);
    if (
      entries.length === 0 ||
      this.#results.replaces(root) ||
      !this.#collector.isAffected(undefined, [root])
    )
      return;
    const { directory: path, file } = root.top;
    const report = (name: string, reason: NotRendered): void => {
      this.#results.addNotRendered('chart', name, file, reason);
    };
    if (
      !usesRemoteCharts(this.#options.run) &&
      !entries.some(({ localPath }) => existsSync(localPath))
    ) {
      for (const { fields } of entries)
        report(getString(fields, 'name'), new RemoteSource('it is remote'));
      return;
    }
    const overlay = { path, entries: [path], fields: {}, helm: this.#charts.capabilities };
    try {
      const build = await renderOverlay(overlay, {
        ...this.#context,
        requireBuildable: requireOnlyLocalWork,
      });
      const { omittedCharts = [] } = build;
      for (const { name, reason } of omittedCharts) report(name, reason);
      this.#checks.addUnpublishedCharts(build);
      // If no chart was rendered, the build is discarded, and the root later gets `not-built`.
      if (omittedCharts.length < entries.length) this.#checks.addBuild(build, undefined);
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      for (const { fields } of entries) report(getString(fields, 'name'), error);
    }
  }
}

/** Whether a Flux or Argo CD object has no source, and so is probably an unlisted patch. */
const isPatchOfDelivery = (object: KubeObject): boolean =>
  ['Kustomization', 'HelmRelease', 'Application'].includes(object.kind) &&
  ![
    ['sourceRef'],
    ['chart', 'spec', 'sourceRef'],
    ['chartRef'],
    ['source', 'repoURL'],
    ['sources'],
  ].some((path) => isSet(object, 'spec', ...path));
