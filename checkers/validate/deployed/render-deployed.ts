// Renders what a repository deploys besides its roots: the deliveries of each entrypoint, the roots
// that have `helmCharts`, and the local charts. A run on a few files renders only what they affect,
// and what is needed to find that out.
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { getString, isSet } from '../../../apiserver/apimachinery/field-accessors.js';
import { isJsonObject, type KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { errorMessage } from '../../../runtime/error-message.js';
import { inParallel } from '../../../runtime/in-parallel.js';
import {
  collectDeliveries,
  DeliveryLimitError,
  gitOpsKindOf,
} from '../../repository/clusters/collect-deliveries.js';
import { isIgnoredByGit } from '../../repository/files/find-files.js';
import { renderEntrypoint } from '../../repository/flux/entry-directory.js';
import { findFluxInstallation } from '../../repository/flux/flux-installation.js';
import { listHelmCharts, type HelmChartEntry } from '../../repository/helm/helm-charts.js';
import { ChartUnavailable, describeChart } from '../../repository/helm/remote-chart.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import type { ChartProvider } from '../../repository/model/chart.js';
import type {
  Delivery,
  DeliveryContext,
  Release,
  RenderContext,
} from '../../repository/model/delivery.js';
import { KnownManifests } from '../../repository/model/known-manifests.js';
import { NotRendered, RemoteSource } from '../../repository/model/not-rendered.js';
import type { Rendering } from '../../repository/model/rendering.js';
import { SourceResolver } from '../../repository/model/source-resolver.js';
import { renderOverlay } from '../../repository/overlay/render-overlay.js';
import { maxParallelRenderers } from '../../repository/programs/run-renderer.js';
import { fieldNameOf, type SourceField } from '../../repository/files/source-files.js';
import { ChartChecks } from '../charts/chart-checks.js';
import { ChartFailures } from '../charts/chart-failures.js';
import { ChartRenderer } from '../charts/chart-renderer.js';
import type { Host } from '../host.js';
import type { RunContext } from '../kustomize/tree-outcome.js';
import type { Run } from '../prepare-run.js';
import { realPathOf, type SurveyedRepository } from '../survey.js';
import { ClusterReach } from './cluster-reach.js';
import { DeliveryChecks } from './delivery-checks.js';
import { DeployedResults } from './deployed-results.js';
import type { Deployed } from './deployed.js';
import {
  chooseTopmost,
  DataFiles,
  listCandidates,
  listSharedSources,
  readWrittenManifests,
  type Entrypoint,
} from './entrypoints.js';
import { Provenance } from './provenance.js';
import { SelectedFiles } from './selected-files.js';

interface Options extends RunContext {
  readonly paths: readonly string[];
  /** The paths with which the user has asked for a chart. Default: `paths`. */
  readonly namedPaths?: readonly string[];
  readonly run: Run;
  readonly host: Host;
}

export async function renderDeployed(
  survey: SurveyedRepository,
  options: Options,
): Promise<Deployed> {
  const selected = new SelectedFiles(survey, options.namedPaths ?? options.paths);
  const results = new DeployedResults(survey.repository.root, selected);
  try {
    await new RepositoryRenderer(survey, selected, results, options).render();
    return results;
  } catch (error) {
    results.close();
    throw error;
  }
}

/** No selected file is an input of a delivery, and no other delivery needs its objects. */
class Unaffected extends NotRendered {}

const noRemoteCharts: ChartProvider = {
  resolve: (chart) =>
    Promise.reject(new ChartUnavailable(`the chart ${describeChart(chart)} is remote`)),
  findRepositoryUrl: (alias) => Promise.resolve(`@${alias}`),
};

class RepositoryRenderer {
  readonly #survey: SurveyedRepository;
  readonly #selected: SelectedFiles;
  readonly #results: DeployedResults;
  readonly #options: Options;
  readonly #context: RenderContext;
  readonly #dataFiles: DataFiles;
  readonly #provenance: Provenance;
  readonly #charts: ChartRenderer;
  readonly #checks: DeliveryChecks;
  /** The files that a delivery applies, so that they are no entrypoint. */
  readonly #delivered = new Set<string>();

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
      charts: noRemoteCharts,
      cache,
      secrets,
      isOffline: true,
      // The search has found each ignored file that git tracks.
      isLocalOnly: (file) => !found.has(file) && isIgnoredByGit(file),
      signal,
    };
    this.#dataFiles = new DataFiles(survey, host.sources);
    const provenance = new Provenance(index, selected);
    this.#provenance = provenance;
    const deps = { context: this.#context, selected, provenance, results };
    const checks = new ChartChecks(deps);
    const failures = new ChartFailures(deps, checks);
    this.#charts = new ChartRenderer({ ...deps, survey, run, checks, failures });
    this.#checks = new DeliveryChecks({ ...deps, index, charts: checks, chartFailures: failures });
  }

  async render(): Promise<void> {
    const index = this.#survey.index ?? this.#context.repository.kustomizations;
    const reach = new ClusterReach(this.#survey, this.#selected, index);
    let candidates = listCandidates(this.#survey, this.#dataFiles);
    const sharedSources = listSharedSources(this.#survey, this.#options.host.sources);
    while (candidates.length > 0) {
      const entrypoints = new Set(chooseTopmost(candidates, this.#survey.gitOps));
      const clusters = new Map([...entrypoints].map((it): [Entrypoint, Delivery[]] => [it, []]));
      const follow = async ([entrypoint, deliveries]: [Entrypoint, Delivery[]]): Promise<void> => {
        if (!reach.mayReachSelection(entrypoint)) return;
        for (const entry of await this.#renderEntrypoint(entrypoint))
          deliveries.push(...(await this.#collect(entry, sharedSources)));
      };
      await inParallel(clusters, follow, maxParallelRenderers);
      // The first delivery words a mistake that several share, so the order must be the same each time.
      for (const delivery of [...clusters.values()].flat()) this.#addDelivery(delivery);
      candidates = candidates.filter(
        (it) => !entrypoints.has(it) && !this.#delivered.has(it.mainFile),
      );
    }
    const roots = (this.#survey.index?.listTrees() ?? []).filter((it) => !it.top.isComponent);
    for (const chart of roots.flatMap(listChartEntries)) this.#charts.markDeclared(chart.localPath);
    await inParallel(roots, (root) => this.#renderRootWithCharts(root), maxParallelRenderers);
    await this.#charts.renderLocalCharts();
  }

  /** Its own check reports why an entrypoint cannot be rendered. A chart may have several cases. */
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
    const { tree, directory: path } = entrypoint;
    // The HelmReleases of a repository without charts are only counted, which needs no build.
    if (!this.#leadsToDeliveries(tree)) return asWritten(tree.resources);
    this.#options.run.onProgress?.(`building ${this.#selected.nameOf(path)}`);
    try {
      const context = { ...this.#context, requireBuildable: requireOnlyLocalWork };
      return [await renderEntrypoint(path, context)];
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      for (const { manifests } of asWritten(tree.resources))
        for (const { object, position } of manifests.filter((it) => gitOpsKindOf(it.object))) {
          const name = `${object.kind} ${object.metadata.name ?? ''}`;
          this.#results.addNotRendered('delivery', name, position?.file ?? path, error);
        }
      return [];
    }
  }

  /** Renders the deliveries of one cluster. */
  async #collect(entry: Rendering, sharedSources: readonly KubeObject[]): Promise<Delivery[]> {
    const manifests = new KnownManifests();
    for (const source of sharedSources) manifests.add(source, undefined, 'flux-system');
    const firstIndex = manifests.count;
    for (const { object, position } of entry.manifests) manifests.add(object, position);
    const producer = { trees: entry.trees ?? [], owner: undefined };
    this.#provenance.add(manifests.listManifests(firstIndex), entry.manifests, producer, manifests);

    const deliveries = new Map<string, Delivery>();
    await collectDeliveries(this.#createContext(manifests), {
      firstIndex,
      omitsDigests: true,
      requireBuildable: (tree, { manifest }) => {
        requireOnlyLocalWork(tree);
        for (const file of tree.roles.keys()) this.#delivered.add(file);
        for (const { localPath } of listChartEntries(tree)) this.#charts.markDeclared(localPath);
        const isNeeded = this.#isAffected(manifest, [tree]) || this.#leadsToDeliveries(tree);
        if (!isNeeded) throw new Unaffected('no selected file affects it');
        this.#options.run.onProgress?.(`building ${this.#selected.nameOf(tree.top.directory)}`);
      },
      previewRelease: (release) => this.#charts.renderFluxRelease(release),
      onDelivery: (delivery, preview) => {
        const { key, objects, trees = [], manifest: owner, release } = delivery;
        deliveries.set(key, delivery);
        const all = [...delivery.manifests, ...preview];
        this.#provenance.add(objects, all, { trees, owner }, manifests);
        for (const { position } of all) if (position) this.#delivered.add(resolve(position.file));
        if (release !== undefined) this.#markChartDelivered(release);
      },
    }).catch((error: unknown) => {
      const owner = error instanceof DeliveryLimitError ? error.parent?.manifest : undefined;
      if (owner === undefined) throw error;
      this.#checks.addAtOwner(owner, ['spec'], {
        code: 'build-failed',
        message: errorMessage(error),
      });
    });
    return [...deliveries.values()];
  }

  #createContext(manifests: KnownManifests): DeliveryContext {
    return {
      ...this.#context,
      manifests,
      flux: findFluxInstallation([]),
      defaultNamespace: undefined,
      localSources: new Map(),
      comparesRevisions: false,
      hasOneCluster: false,
      listCapabilities: () => this.#charts.capabilities,
      templateRelease: (release, flags) => {
        this.#markChartDelivered(release);
        return this.#charts.renderArgoRelease(release, flags);
      },
    };
  }

  #markChartDelivered({ displayPath }: Release): void {
    this.#delivered.add(resolve(displayPath, 'Chart.yaml'));
  }

  /** Whether a tree may have a further delivery that can be rendered, or an input of one. */
  #leadsToDeliveries({ roles }: Tree): boolean {
    const { gitOps, charts } = this.#survey;
    return [...roles.keys()].some(
      (file) =>
        gitOps.deliveries.has(file) ||
        gitOps.sources.has(file) ||
        (charts.length > 0 && gitOps.releases.has(file)) ||
        this.#dataFiles.has(file),
    );
  }

  #isAffected(owner: KubeObject | undefined, trees: readonly Tree[]): boolean {
    const isSelected = (tree: Tree): boolean =>
      [...tree.roles.keys()].some((file) => this.#selected.has(file)) ||
      listChartEntries(tree).some(({ localPath }) => this.#charts.isSelected(localPath));
    return trees.some(isSelected) || (owner !== undefined && this.#provenance.isAffected(owner));
  }

  #addDelivery(delivery: Delivery): void {
    const { manifest: owner, trees = [], omissions = [], locations } = delivery;
    for (const { position } of delivery.manifests)
      if (trees.length === 0 && position) this.#results.markRendered(position.file);
    if (omissions.some((it) => it instanceof Unaffected) && locations.length === 0) return;
    if (!this.#isAffected(owner, trees)) return;
    if (locations.length > 0) this.#results.deliveryCount++;
    const isExample = this.#survey.gitOps.isBootstrapped && !this.#provenance.isDelivered(owner);
    this.#checks.addOmissions(
      { ...delivery, omissions: omissions.filter((it) => !(it instanceof Unaffected)) },
      { isExample },
    );
    this.#checks.addBuild(delivery, owner);
  }

  /** If this fails, the root is checked like any other that cannot be built. */
  async #renderRootWithCharts(root: Tree): Promise<void> {
    const entries = listChartEntries(root);
    if (
      entries.length === 0 ||
      this.#results.replaces(root) ||
      !this.#isAffected(undefined, [root])
    )
      return;
    const { directory: path, file } = root.top;
    const report = (name: string, reason: NotRendered): void => {
      this.#results.addNotRendered('chart', name, file, reason);
    };
    if (!entries.some(({ localPath }) => existsSync(localPath))) {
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
      // Without any of its charts, the ordinary check of a root says as much.
      if (omittedCharts.length < entries.length) this.#checks.addBuild(build, undefined);
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      for (const { fields } of entries) report(getString(fields, 'name'), error);
    }
  }
}

/** An unlisted file may be a patch of a Flux or Argo CD object, which has no source. */
const isPatchOfDelivery = (object: KubeObject): boolean =>
  ['Kustomization', 'HelmRelease', 'Application'].includes(object.kind) &&
  ![
    ['sourceRef'],
    ['chart', 'spec', 'sourceRef'],
    ['chartRef'],
    ['source', 'repoURL'],
    ['sources'],
  ].some((path) => isSet(object, 'spec', ...path));

const listChartEntries = ({ layers }: Tree): HelmChartEntry[] =>
  layers.flatMap(({ kustomization: { directory, content } }) =>
    isJsonObject(content.value) ? listHelmCharts(directory, content.value) : [],
  );

/**
 * A build can go on without a remote base, and renders `helmCharts` without kustomize's own Helm.
 * @throws NotRendered for any other obstacle, such as a plugin whose paths are not known.
 */
function requireOnlyLocalWork({ obstacles, references }: Tree): void {
  const isRemote = (at: SourceField): boolean =>
    references.some((it) => it.at === at && it.target.type === 'remote');
  const obstacle = obstacles.find(({ at }) => fieldNameOf(at) !== 'helmCharts' && !isRemote(at));
  if (obstacle !== undefined) throw new NotRendered(obstacle.reason);
}
