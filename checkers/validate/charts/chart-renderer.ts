// Finds the cases of a repository's charts, and renders them with the user's `helm template`.
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { append } from '../../../runtime/collections.js';
import { compareAscending } from '../../../runtime/compare.js';
import { inParallel } from '../../../runtime/in-parallel.js';
import { describeObject } from '../../report.js';
import { isPartOfSync } from '../../repository/argo/argo-sync.js';
import { readText } from '../../repository/files/source-files.js';
import { postRender } from '../../repository/flux/post-render.js';
import { listWithDependencies, readYamlOrEmpty } from '../../repository/helm/chart-dependencies.js';
import { readValuesCopies } from '../../repository/helm/chart-files.js';
import type { TemplateOutput } from '../../repository/helm/helm-output.js';
import { requireHelm } from '../../repository/helm/helm-template.js';
import { renderChart, type ChartInput, type Deployer } from '../../repository/helm/render-chart.js';
import { prepareChart } from '../../repository/helm/prepare-release.js';
import type { Capabilities, PreparedChart } from '../../repository/model/chart.js';
import type { FluxRelease, Release, RenderContext } from '../../repository/model/delivery.js';
import { NotRendered } from '../../repository/model/not-rendered.js';
import type { RenderedManifest, Rendering } from '../../repository/model/rendering.js';
import { isInside } from '../../repository/files/root.js';
import { maxParallelRenderers } from '../../repository/programs/run-renderer.js';
import { portableNameOf } from '../../repository/files/working-directory.js';
import type { DeployedResults } from '../deployed/deployed-results.js';
import type { Provenance } from '../deployed/provenance.js';
import type { SelectedFiles } from '../deployed/selected-files.js';
import type { Survey } from '../host.js';
import type { Run } from '../prepare-run.js';
import { realPathOf } from '../survey.js';
import { AllTemplates, type RenderedCase } from './all-templates.js';
import { findRepeatedObjects, findUnknownHooks } from './case-warnings.js';
import type { ChartCase } from './chart-case.js';
import type { ChartChecks } from './chart-checks.js';
import type { ChartFailures } from './chart-failures.js';
import { findCapabilities } from './cluster-apis.js';
import { findMissingDependency } from './missing-values.js';
import { findUnreadValues } from './unread-values.js';
import { findValuesFiles } from './values-files.js';

export interface ChartRendererDeps {
  readonly context: RenderContext;
  readonly survey: Survey;
  readonly run: Run;
  readonly selected: SelectedFiles;
  readonly provenance: Provenance;
  readonly results: DeployedResults;
  readonly checks: ChartChecks;
  readonly failures: ChartFailures;
}

/** These flags of a HelmRelease affect its rendering. The others concern the cluster, and an older Helm lacks some of them. */
const renderingFlags = ['--no-hooks', '--skip-schema-validation'];

type Output = Pick<TemplateOutput, 'manifests' | 'directoryCrds' | 'documents'>;
const noOutput: Output = { manifests: [], directoryCrds: [], documents: [] };

const inputOf = (chart: string, prepared: PreparedChart, file: string | undefined): ChartInput => ({
  chart,
  prepared,
  name: 'release-name',
  namespace: 'default',
  values: file === undefined ? [] : [{ content: Buffer.from(readText(file)), file }],
  digest: prepared.digest,
});

export class ChartRenderer {
  readonly capabilities: Capabilities;
  readonly #deps: ChartRendererDeps;
  /**
   * The charts that a delivery or `helmCharts` gives values. They are not rendered with only
   * defaults.
   */
  readonly #declared = new Set<string>();
  /** The charts that a HelmRelease takes from a tag or a commit, with values of its own. */
  readonly #pinned = new Set<string>();
  /** The charts that have been rendered with their own cases: the defaults, and the values files in them. */
  readonly #done = new Set<string>();

  /**
   * With `allTemplates`, the rendered cases of each chart. The generated values are added to one of
   * them.
   */
  readonly #starts = new Map<string, RenderedCase[]>();
  #localDependencies: ReadonlySet<string> | undefined;

  constructor(deps: ChartRendererDeps) {
    this.#deps = deps;
    this.capabilities = findCapabilities(deps.run.catalog, deps.survey.files);
  }

  markDeclared(chart: string): void {
    this.#declared.add(realPathOf(chart));
  }

  markPinned(chart: string): void {
    this.#pinned.add(chart);
  }

  /** Whether a selected file belongs to a chart or to one of its local dependencies. */
  isSelected(chart: string): boolean {
    return listWithDependencies(chart).some((it) => this.#deps.selected.has(it));
  }

  async renderFluxRelease(release: FluxRelease): Promise<readonly RenderedManifest[]> {
    const { checks, failures, context } = this.#deps;
    const { chartCase, output } = await this.#renderRelease(release, 'flux', release.install.flags);
    if (release.postRender === undefined || output.manifests.length === 0) {
      if (chartCase !== undefined) checks.addDocuments(chartCase, output.documents);
      return output.manifests;
    }
    const { manifests, errors } = await postRender(output, release, context);
    if (chartCase === undefined) return manifests;
    checks.addPostRendered(chartCase, output, manifests);
    for (const error of errors) failures.addPostRenderFailure(chartCase, error);
    return manifests;
  }

  async renderArgoRelease(release: Release, flags: readonly string[]): Promise<Rendering> {
    const { chartCase, output } = await this.#renderRelease(release, 'argo-cd', flags);
    const unsynced = new Set(
      output.manifests
        .filter(({ object }) => !isPartOfSync(object))
        .map((it) => it.written?.document),
    );
    const documents = output.documents.filter(({ document }) => !unsynced.has(document));
    if (chartCase !== undefined) this.#deps.checks.addDocuments(chartCase, documents);
    return { manifests: output.manifests, errors: [] };
  }

  /**
   * The result has a case if its output must be checked. A release that no selected file affects is
   * rendered only if its templates have further deliveries.
   */
  async #renderRelease(
    release: Release,
    deployer: Deployer,
    flags: readonly string[],
  ): Promise<{ chartCase?: ChartCase; output: Output }> {
    const { selected, provenance, survey } = this.#deps;
    const { name, namespace, owner, values, workspace } = release;
    // A downloaded chart is used unpacked, because finding the cause of a mistake needs its
    // templates.
    const pulled = release.downloads.chart;
    const chart =
      pulled === undefined ? resolve(release.displayPath) : realPathOf(pulled.directory);
    this.markDeclared(chart);
    const files = readValuesCopies(values, workspace);
    const isAffected =
      this.isSelected(chart) ||
      files.some(({ file }) => file !== undefined && selected.has(file)) ||
      provenance.isAffected(owner);
    const hasDeliveries = [...survey.gitOps.deliveries].some((file) => isInside(chart, file));
    if (!isAffected && !hasDeliveries) return { output: noOutput };
    const input: ChartInput = {
      chart,
      prepared: { ...release, path: release.chart === pulled?.archive ? chart : release.chart },
      name,
      namespace,
      values: files,
      assignments: values,
      flags: flags.filter((flag) => renderingFlags.includes(flag)),
      digest: release.chartDigest,
    };
    const label = describeObject({
      ...owner,
      namespace: owner.metadata.namespace,
      name: owner.metadata.name ?? '',
    });
    const chartCase = {
      name: label,
      owner,
      isRequested: selected.isNamed(chart),
      isPulled: pulled !== undefined,
    };
    const missing = files.find(({ location }) => location !== undefined)?.file;
    if (missing !== undefined) {
      const run = { chart, path: release.chart, args: [], values: [] };
      if (isAffected) this.#deps.failures.addMissingValues({ ...chartCase, run }, missing);
      return { output: noOutput };
    }
    return this.#renderCase(chartCase, input, deployer, { isChecked: isAffected });
  }

  /** Renders a chart whose templates have Flux or Argo CD objects. Each case is a cluster. */
  async renderEntrypoint(chart: string): Promise<Rendering[]> {
    const outputs = await this.#renderOwnCases(chart, { isNeeded: true });
    return outputs.map(({ manifests }) => ({ manifests, errors: [] }));
  }

  /** Renders the cases that need no delivery. A subchart is rendered only through its parent. */
  async renderLocalCharts(): Promise<void> {
    const { charts } = this.#deps.survey;
    const isSubchart = (chart: string): boolean =>
      basename(dirname(chart)) === 'charts' && existsSync(join(chart, '..', '..', 'Chart.yaml'));
    const pending = charts.filter((chart) => !isSubchart(chart) && !this.#done.has(chart));
    const render = async (chart: string): Promise<void> => {
      await this.#renderOwnCases(chart, { isNeeded: false });
    };
    await inParallel(pending, render, maxParallelRenderers);
    if (this.#deps.run.options.allTemplates !== true) return;
    const selected = charts.filter((chart) => !isSubchart(chart) && this.isSelected(chart));
    const renderAll = (chart: string): Promise<void> =>
      this.#renderAllTemplates(chart).catch((error: unknown) => {
        if (!(error instanceof NotRendered)) throw error;
        this.#deps.checks.addNotRendered(chart, error, { isRequested: true });
      });
    await inParallel(selected, renderAll, maxParallelRenderers);
  }

  /** Adds generated values to one case. It prefers the defaults, which the user can most easily reproduce. */
  async #renderAllTemplates(chart: string): Promise<void> {
    const { context, run, results } = this.#deps;
    run.onProgress?.(`rendering all templates of ${portableNameOf(chart)}`);
    const starts = this.#starts.get(chart) ?? [];
    if (this.#declared.has(chart) && results.charts.has(chart)) {
      const input = inputOf(chart, await this.#prepare(chart), undefined);
      const output = await renderChart(input, 'helm', {
        ...context,
        capabilities: this.capabilities,
      });
      const chartCase = { run: output.run, name: undefined, isRequested: false };
      if (output.error === undefined) starts.push({ chartCase, input, documents: [] });
    }
    const [start] = starts.sort((a, b) =>
      compareAscending(a.chartCase.name ?? '', b.chartCase.name ?? ''),
    );
    if (start !== undefined) await new AllTemplates(start, this.capabilities, this.#deps).check();
  }

  /** @throws NotRendered */
  #prepare(chart: string): Promise<PreparedChart> {
    const { context } = this.#deps;
    requireHelm();
    return context.cache.charts.get(`own cases of ${chart}`, () =>
      prepareChart(
        { path: chart, pulled: undefined, files: [] },
        { ...context, omitsMissing: true },
      ),
    );
  }

  #isLocalDependency(chart: string): boolean {
    this.#localDependencies ??= new Set(
      this.#deps.survey.charts.flatMap((it) => listWithDependencies(it).slice(1)),
    );
    return this.#localDependencies.has(chart);
  }

  #addRefusedPatterns(chart: string, patterns: readonly string[]): void {
    for (const pattern of patterns) {
      const reason = `one of the values files ${pattern} leads out of the repository`;
      this.#deps.checks.addNotRendered(chart, new NotRendered(reason), { isRequested: true });
    }
  }

  /**
   * Renders a chart with its defaults and with each of its values files.
   * @param isNeeded Whether to render even if no selected file affects it, as for an entrypoint.
   */
  async #renderOwnCases(chart: string, { isNeeded }: { isNeeded: boolean }): Promise<Output[]> {
    const { context, selected, checks, survey } = this.#deps;
    this.#done.add(chart);
    // A default password or user name often equals the chart's name, which reports must still show.
    context.secrets.addPublicWords([basename(chart)]);
    const { complete, partial, hasRequested, refusedPatterns } = await findValuesFiles(
      chart,
      this.#deps,
    );
    const isRequested = hasRequested || selected.isNamed(chart);
    const isSelected = this.isSelected(chart);
    if (isSelected) this.#addRefusedPatterns(chart, refusedPatterns);
    const isAffected = (file: string | undefined): boolean =>
      isSelected || (file !== undefined && selected.has(file));
    const isDeclared = this.#declared.has(chart);
    const defaults = hasRequested || isDeclared ? [] : [undefined];
    // A case is a values file, or undefined for the defaults. These cases have their deliveries followed.
    const clusters: readonly (string | undefined)[] = complete.length > 0 ? complete : defaults;
    const cases = [...defaults, ...complete, ...partial].filter(
      (it) => (isNeeded && clusters.includes(it)) || isAffected(it),
    );
    if (cases.length === 0) return [];
    const hasUnknownValues =
      hasRequested ||
      isDeclared ||
      this.#pinned.has(chart) ||
      survey.gitOps.listFilesNaming(chart, { includesRoot: false }).length > 0;
    const { sources } = context.repository.kustomizations;
    const isDependency = this.#isLocalDependency(chart);
    try {
      const metadata = readYamlOrEmpty(context.repository.confine(join(chart, 'Chart.yaml')));
      if (metadata['type'] === 'library') return [];
      const prepared = await this.#prepare(chart);
      const render = async (file: string | undefined): Promise<Output[]> => {
        const input = inputOf(chart, prepared, file);
        const missing = findMissingDependency(input, prepared.complete, sources);
        const isPartialFile = file !== undefined && partial.includes(file);
        const isPartial = file === undefined || isPartialFile;
        const given = {
          name: file && portableNameOf(file),
          isRequested: isPartialFile ? selected.isNamed(file) : isRequested,
          hasUnknownValues,
          isPartial,
          otherPartialFiles: isPartialFile ? partial.filter((it) => it !== file) : [],
          knownValuesFiles: isPartial ? [...complete, ...partial] : [],
          isOptional: file === undefined && (cases.length > 1 || isDependency),
          lacksChart: missing !== undefined || (isDependency && file === undefined),
        };
        const { chartCase, output } = await this.#renderCase(given, input, 'helm', {
          isChecked: isAffected(file),
        });
        if (chartCase !== undefined) checks.addDocuments(chartCase, output.documents);
        if (isAffected(file)) checks.checkDependencies(chart, prepared.complete, missing, given);
        return clusters.includes(file) ? [output] : [];
      };
      return (await Promise.all(cases.map(render))).flat();
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      if (cases.some(isAffected)) checks.addNotRendered(chart, error, { isRequested });
      return [];
    }
  }

  /** Runs Helm, and reports a failure. */
  async #renderCase(
    given: Omit<ChartCase, 'run'>,
    input: ChartInput,
    deployer: Deployer,
    { isChecked }: { isChecked: boolean },
  ): Promise<{ chartCase?: ChartCase; output: Output }> {
    const { context, failures } = this.#deps;
    this.#deps.run.onProgress?.(`rendering ${given.name ?? portableNameOf(input.chart)}`);
    for (const { file } of input.values)
      if (file) this.#deps.results.usedValues.add(realPathOf(file));
    const result = await renderChart(input, deployer, {
      ...context,
      capabilities: this.capabilities,
    });
    const chartCase = { ...given, run: result.run };
    this.#deps.checks.cases.add(chartCase);
    if (result.error !== undefined) {
      if (isChecked) failures.addFailedCase(chartCase, { ...result, error: result.error });
      return { output: noOutput };
    }
    if (!isChecked) return { output: result };
    const rendered = { chartCase, input, documents: result.documents };
    if (this.#deps.run.options.allTemplates === true) append(this.#starts, input.chart, rendered);
    const { checks, selected } = this.#deps;
    const warnings = [
      ...findRepeatedObjects(result, selected.nameOf),
      ...findUnknownHooks(result, selected.nameOf),
      ...(input.values.length === 0
        ? []
        : await findUnreadValues(result, checks.cases.placementOf(chartCase).values, this.#deps)),
    ];
    for (const warning of warnings) checks.addFinding(chartCase, warning);
    return { chartCase, output: result };
  }
}
