// Turns each object in Helm's output into an input. The input's `check` finds its mistakes, and its
// `place` then moves them to the user's templates or values. The steps are separate because placing
// may need further renderings.
import { dirname, join, relative } from 'node:path';
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { findFieldLine } from '../../../apiserver/apimachinery/yaml/field-line.js';
import { checkDocument, type FileOptions } from '../../../client/diagnostics/check-file.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import type { FileResult } from '../../../client/diagnostics/file-result.js';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.js';
import { listWithDependencies } from '../../repository/helm/chart-dependencies.js';
import { readHelmMajorVersion } from '../../repository/helm/helm-template.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import { isError, type FieldPath, type Problem } from '../../../client/diagnostics/problem.js';
import type { CompleteChart } from '../../repository/model/chart.js';
import type { RenderContext } from '../../repository/model/delivery.js';
import { LacksDependency, NotPublished, NotRendered } from '../../repository/model/not-rendered.js';
import { isArchive } from '../../repository/model/project-format.js';
import type { HelmRun, RenderedManifest } from '../../repository/model/rendering.js';
import type { SourceFiles } from '../../repository/files/source-files.js';
import {
  fieldNameOf,
  parseFields,
  toDocument,
  type SourceField,
} from '../../repository/files/source-files.js';
import { portableNameOf } from '../../repository/files/working-directory.js';
import type { DeployedResults } from '../deployed/deployed-results.js';
import type { Provenance } from '../deployed/provenance.js';
import type { SelectedFiles } from '../deployed/selected-files.js';
import { withFact } from '../findings/facts.js';
import { mayBeFilledIn, withPlaceholderFact } from '../findings/placeholders.js';
import { findingInput, type Input } from '../input.js';
import { listPatchEdits } from '../kustomize/edits.js';
import { placeAtLine, Placement } from '../kustomize/placement.js';
import type { SelectedTree } from '../kustomize/select-trees.js';
import { toCandidate } from '../kustomize/target.js';
import { traceField, type Trace } from '../kustomize/trace-field.js';
import { realPathOf } from '../survey.js';
import { findRefusedDependencies } from './case-warnings.js';
import { NeedsValues, type ChartCase } from './chart-case.js';
import {
  atTemplate,
  atValue,
  mistakeKeyOf,
  toRepeatedKeyWarning,
  withoutRepeatedWarnings,
} from './chart-diagnostics.js';
import type { OutputMistake } from './chart-placement.js';
import { EmptyDefaults } from './empty-defaults.js';
import { tryOnOtherValues } from './combined-values.js';
import {
  needsSubstitution,
  needsFurtherValues,
  dependsOnReleaseName,
  listCausingPaths,
} from './missing-values.js';
import { declaringFileOf, placeInRepository } from './pulled-chart.js';
import { RenderedCases } from './rendered-cases.js';
import { findMisplacedIndent } from './template-mistakes.js';
import { WarningPlacement } from './warning-placement.js';

export interface ChartChecksDeps {
  readonly context: RenderContext;
  readonly selected: SelectedFiles;
  readonly provenance: Provenance;
  readonly results: DeployedResults;
}

/** The fields of a case that are available before Helm runs. */
type ChartRequest = Partial<Omit<ChartCase, 'run'>> & Pick<ChartCase, 'isRequested'>;

type InputAdapter = (input: Input, written: SourceField) => Input | undefined;

/** One object of a case. */
interface ChartObject {
  readonly chartCase: ChartCase;
  /** The document in Helm's output. */
  readonly written: SourceField;
  /** The applied document, which differs if kustomize has changed the object. */
  readonly document: ParsedDocument;
  /** Returns the edit, or the field of `written`, from which a field of `document` comes. */
  readonly trace?: (path: FieldPath) => Trace;
}

export class ChartChecks {
  readonly cases: RenderedCases;
  readonly emptyDefaults: EmptyDefaults;
  readonly #deps: ChartChecksDeps;
  readonly #warnings: WarningPlacement;
  /** The `mistakeKeyOf` each mistake so far, so that --all-templates does not report one again. */
  readonly foundMistakes = new Set<string>();
  /**
   * Caches the results of valid built-in objects by their text, because cases share most objects.
   */
  readonly #validObjects = new Map<string, FileResult>();
  #helmVersion: Promise<number> | undefined;

  constructor(deps: ChartChecksDeps) {
    this.#deps = deps;
    this.cases = new RenderedCases(deps);
    this.emptyDefaults = new EmptyDefaults({ ...deps, cases: this.cases });
    this.#warnings = new WarningPlacement(this.cases, deps.selected.nameOf);
  }

  get #sources(): SourceFiles {
    return this.#deps.context.repository.kustomizations.sources;
  }

  /**
   * Adds an input for each document.
   * @param adapt Changes an input, or drops it by returning undefined.
   */
  addDocuments(
    chartCase: ChartCase,
    documents: readonly SourceField[],
    adapt?: InputAdapter,
  ): void {
    this.#markRendered(chartCase);
    this.#addObjects(
      documents.map((written) => ({ chartCase, written, document: written.document })),
      adapt,
    );
  }

  /** Adds the output of a HelmRelease that has post-renderers. */
  addPostRendered(
    chartCase: ChartCase,
    output: { documents: readonly SourceField[]; manifests: readonly RenderedManifest[] },
    manifests: readonly RenderedManifest[],
  ): void {
    const { owner } = chartCase;
    if (owner === undefined) return;
    const { provenance } = this.#deps;
    const readable = new Set(output.manifests.map(({ written }) => written?.document));
    this.addDocuments(
      chartCase,
      output.documents.filter(({ document }) => !readable.has(document)),
    );
    const listEdits = () =>
      listPatchEdits(provenance.deliveryOf(owner).listPatches(), { references: [] }, this.#sources);
    this.#addObjects(
      manifests.flatMap(({ object, written }) =>
        written === undefined
          ? []
          : {
              chartCase,
              written,
              document: toDocument(object),
              trace: (path) =>
                traceField({ ...toCandidate(object, written), path }, written, listEdits()),
            },
      ),
    );
  }

  /** Adds the objects of the `helmCharts` in a build. */
  addEdited(
    manifests: readonly RenderedManifest[],
    trees: readonly SelectedTree[],
    owner: KubeObject | undefined,
  ): void {
    const selected = trees.find(({ tree }) =>
      tree.buildBlockers.some(({ at }) => fieldNameOf(at) === 'helmCharts'),
    );
    if (selected === undefined) return;
    const placement = new Placement(selected, this.#deps.selected.nameOf);
    const objects = manifests.flatMap(
      ({ object, written: origin, helmRun: run }): ChartObject[] => {
        if (origin === undefined || run === undefined) return [];
        const chartCase = this.caseOfEntry(run, selected.tree, owner);
        const trace = (path: FieldPath): Trace => placement.trace({ object, origin }, path);
        return [{ chartCase, written: origin, document: toDocument(object), trace }];
      },
    );
    this.#addObjects(objects);
  }

  caseOfEntry(run: HelmRun, tree: Tree | undefined, owner?: KubeObject): ChartCase {
    const name = portableNameOf(tree?.top.file ?? run.chart);
    return {
      run,
      name,
      owner,
      tree,
      isPulled: isArchive(run.chart),
      isRequested: this.#deps.selected.isNamed(run.chart),
    };
  }

  #addObjects(objects: readonly ChartObject[], adapt?: InputAdapter): void {
    const { results, selected } = this.#deps;
    const counts = new Map<string, number>();
    for (const each of objects) {
      const { chartCase, written, document } = each;
      this.#markRendered(chartCase);
      results.usedTemplates.add(realPathOf(written.file));
      // An object's name depends on the release, so its template, kind and position identify it.
      const key = `${written.file}\n${getString(written.value, 'kind')}`;
      counts.set(key, (counts.get(key) ?? 0) + 1);
      const problems = new Map<Diagnostic, Problem>();
      const name = selected.nameOf(realPathOf(written.file));
      const input: Input = {
        name,
        role: 'complete',
        facts: chartCase.isRequested
          ? ['installed-by-helm']
          : ['installed-by-helm', 'unrequested-chart'],
        chartCase: chartCase.name,
        objectId: `${key}\n${counts.get(key) ?? 0}`,
        check: (catalog, options) => {
          const result = this.#check(name, document, catalog, options, problems);
          if (adapt === undefined)
            for (const it of result.diagnostics) this.foundMistakes.add(mistakeKeyOf(it));
          return result;
        },
        place: async (checked, catalog) => {
          const result = (await this.#needsServerSideCheck(chartCase, checked))
            ? this.#check(name, document, catalog, { isServerSide: true, mayBeFilledIn }, problems)
            : checked;
          const placed = await Promise.all(
            result.diagnostics.map((it) => this.#place(it, problems.get(it), each, catalog)),
          );
          return { ...result, diagnostics: withoutRepeatedWarnings(placed.flat()) };
        },
      };
      const adapted = adapt === undefined ? input : adapt(input, written);
      if (adapted !== undefined) this.#addInput(chartCase, adapted);
    }
  }

  /**
   * Whether to check an object again as a server-side apply. Helm 4 installs that way, which turns
   * the warning for a repeated variable or port into an error. To save time, Helm is asked for its
   * version only if the object has a warning.
   */
  async #needsServerSideCheck({ owner, tree }: ChartCase, { diagnostics }: FileResult) {
    if ((owner ?? tree) !== undefined) return false;
    if (!diagnostics.some(({ code }) => code === 'server-warning')) return false;
    return (await (this.#helmVersion ??= readHelmMajorVersion(this.#deps.context))) >= 4;
  }

  #markRendered({ run }: ChartCase): void {
    const { results } = this.#deps;
    for (const { file } of run.values) if (file) results.usedValues.add(file);
    if (results.charts.has(run.chart)) return;
    results.charts.add(run.chart);
    for (const directory of listWithDependencies(run.chart)) results.markRendered(directory);
  }

  /** @param problems Receives the problem of each diagnostic that is about a field. */
  #check(
    name: string,
    document: ParsedDocument,
    catalog: KindCatalog,
    options: FileOptions,
    problems: Map<Diagnostic, Problem>,
  ): FileResult {
    const known = this.#validObjects.get(document.text);
    if (known !== undefined) return known;
    const result = checkDocument(name, document, catalog, {
      ...options,
      cache: undefined,
      isListed: true,
      locate: (problem, diagnostic) => {
        const found = withPlaceholderFact(problem, diagnostic);
        problems.set(found, problem);
        return found;
      },
    });
    const isBuiltIn = !result.hasCustomResources && result.unknownKinds.length === 0;
    if (isBuiltIn && result.diagnostics.length === 0) this.#validObjects.set(document.text, result);
    return result;
  }

  /** Resolves to the mistake with its place and its facts, and to a warning if it shows that the chart needs values. */
  async #place(
    found: Diagnostic,
    given: Problem | undefined,
    object: ChartObject,
    catalog: KindCatalog,
  ): Promise<Diagnostic[]> {
    const { chartCase, written, document } = object;
    const { nameOf } = this.#deps.selected;
    if (dependsOnReleaseName(found, chartCase, document, catalog))
      return [withFact(found, 'from-release-name')];
    const diagnostic = found.code === 'repeated-key' ? toRepeatedKeyWarning(found) : found;
    const trace = given && object.trace?.(given.path);
    if (given !== undefined && trace !== undefined && trace.at.document !== written.document)
      return [atValue(diagnostic, given, trace.at, document, nameOf)];
    const problem =
      given && trace
        ? { ...given, path: [...trace.at.path, ...given.path.slice(trace.depth)] }
        : given;
    const { text, firstLine } = written.document;
    const line =
      (trace && problem ? findFieldLine(text, firstLine, problem.path) : found.range?.line) ??
      firstLine;
    const mistake = { written: { ...written, file: realPathOf(written.file) }, line, problem };
    return isError(diagnostic)
      ? this.#placeError(diagnostic, mistake, object, catalog)
      : [this.#warnings.place(diagnostic, mistake, object, catalog)];
  }

  async #placeError(
    found: Diagnostic,
    mistake: OutputMistake,
    { chartCase, document }: ChartObject,
    catalog: KindCatalog,
  ): Promise<Diagnostic[]> {
    const { nameOf } = this.#deps.selected;
    const { written, line, problem } = mistake;
    const { file } = written;
    const output = written.document.text.split('\n')[line - written.document.firstLine] ?? '';
    const placement = this.cases.placementOf(chartCase);
    const cause = await placement.findCause(mistake);
    if (cause.input === 'unknown') return [withFact(found, 'from-missing-value')];
    if (
      needsFurtherValues(cause, chartCase) ||
      needsSubstitution(found, output, chartCase, placement.values)
    )
      return [
        withFact(found, 'from-missing-value'),
        ...this.#recordNotRendered(chartCase.run.chart, new NeedsValues(), chartCase),
      ];
    const causingPaths = listCausingPaths(cause, mistake, placement.values);
    if (await this.emptyDefaults.affectsValues(chartCase.owner, causingPaths))
      return [this.recordIncompleteOwner(chartCase, found)];
    const indent = cause.line && findMisplacedIndent(cause.line);
    if (found.code === 'syntax' && indent !== undefined)
      return [atTemplate({ ...found, hint: indent.hint }, file, indent.at, nameOf)];
    const at = cause.value?.locate();
    const through = { file: nameOf(cause.line?.template.file ?? file), line: cause.line?.line };
    if (at === undefined) return [atTemplate(found, file, cause.line, nameOf)];
    const placed = { ...atValue(found, problem, at, document, nameOf), through };
    if (problem === undefined || cause.value?.isDefault === true) return [placed];
    const inValues = { diagnostic: placed, written, path: problem.path };
    return [await tryOnOtherValues(inValues, chartCase, catalog, this.#deps.context)];
  }

  /** Resolves to the first mistake that keeps Helm from reading the output of a template. */
  async findUnreadable(
    chartCase: ChartCase,
    file: string,
    catalog: KindCatalog,
  ): Promise<Diagnostic[] | undefined> {
    const { documents } = await this.cases.placementOf(chartCase).renderMarked();
    const outputs = documents
      .filter((it) => it.file === file)
      .flatMap(({ lines }) => parseFields(file, lines.join('\n')));
    for (const written of outputs) {
      const { document } = written;
      const problems = new Map<Diagnostic, Problem>();
      const found = this.#check(file, document, catalog, {}, problems).diagnostics.filter(
        (it) => isError(it) && ['syntax', 'wrong-type', 'not-an-object'].includes(it.code),
      );
      // The check guesses a repair and goes on, so only the error at which parsing stops is certain.
      const syntax = found.filter(({ code }) => code === 'syntax');
      const first =
        syntax.findLast(({ range }) => range?.line === document.error?.line) ??
        syntax[0] ??
        found[0];
      if (first === undefined) continue;
      return this.#place(first, problems.get(first), { chartCase, written, document }, catalog);
    }
    return undefined;
  }

  addFinding(chartCase: ChartCase, diagnostic: Diagnostic, place?: Input['place']): void {
    const input = { ...findingInput(diagnostic, undefined), chartCase: chartCase.name };
    this.#addInput(chartCase, { ...input, ...(place && { place }) });
  }

  #addInput(chartCase: ChartCase, given: Input): void {
    const input = { ...given, isChartOutput: true };
    const { results } = this.#deps;
    if (chartCase.isPulled === true)
      results.addInput(placeInRepository(input, chartCase, this.#deps), [
        declaringFileOf(chartCase, this.#deps),
      ]);
    else results.addInput(input, [chartCase.run.chart]);
  }

  checkDependencies(
    chart: string,
    { outdated }: CompleteChart,
    missing: LacksDependency | undefined,
    request: ChartRequest,
  ): void {
    if (missing !== undefined) this.addNotRendered(chart, missing, request);
    for (const warning of findRefusedDependencies(outdated, this.#deps.selected.nameOf))
      this.#deps.results.addInput(findingInput(warning, undefined), [chart]);
  }

  addNotRendered(chart: string, reason: NotRendered, request: ChartRequest): void {
    if (reason instanceof NotPublished && reason.position !== undefined) {
      const error = placeAtLine(reason.message, reason.position, this.#deps.selected.nameOf);
      this.#deps.results.addInput(findingInput(error, undefined), [chart]);
      return;
    }
    // The warning is added without a path, so a named directory with only this chart still fails as
    // empty.
    for (const warning of this.#recordNotRendered(chart, reason, request))
      this.#deps.results.addInput(findingInput(warning, dirname(warning.file)), []);
  }

  /** Lists a delivery as not checked, because an empty default of the chart that renders it causes an error. */
  recordIncompleteOwner(chartCase: ChartCase, error: Diagnostic): Diagnostic {
    const reason = new NotRendered('it needs a value that is empty in the chart that renders it');
    this.#deps.results.addNotRendered(
      'delivery',
      chartCase.name ?? '',
      declaringFileOf(chartCase, this.#deps),
      reason,
    );
    return withFact(error, 'from-missing-value');
  }

  /** Lists a chart as not rendered, and returns the warning for a local one. */
  #recordNotRendered(chart: string, reason: NotRendered, request: ChartRequest): Diagnostic[] {
    if (request.isPulled === true) {
      const file = declaringFileOf(request, this.#deps);
      this.#deps.results.addNotRendered('delivery', request.name ?? '', file, reason);
      return [];
    }
    const needsValues = reason instanceof NeedsValues;
    if (needsValues && request.isOptional === true) return [];
    const values = needsValues && request.name !== undefined ? ` with ${request.name}` : '';
    const name = (portableNameOf(chart) || '.') + values;
    const extent = reason instanceof LacksDependency ? 'not fully' : 'not';
    const file = join(chart, 'Chart.yaml');
    this.#deps.results.addNotRendered('chart', name, file, reason);
    const hint =
      request.name === undefined
        ? 'add ci/test-values.yaml, or use --each-values'
        : `--each-values ${relative(chart, request.name)} shows what is missing`;
    const warning: Diagnostic = {
      file: this.#deps.selected.nameOf(file),
      range: { line: 1, column: 1, endColumn: 2 },
      severity: 'warning',
      code: 'not-built',
      message: `the chart ${name} was ${extent} checked, because ${reason.message}`,
      hint: needsValues ? hint : undefined,
    };
    return [request.isRequested ? warning : withFact(warning, 'unrequested-chart')];
  }
}
