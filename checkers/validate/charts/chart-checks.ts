// Checks the objects that Helm has rendered, and reports each mistake in the user's own files. Each
// object becomes an `Input`, whose two functions the run calls later:
//
// 1. `check` finds the mistakes in Helm's output, such as the invalid `type: Clusterip`.
// 2. `place` moves each mistake to its cause, such as `service.type` in values.yaml or a line of a
//    template. This is a separate step because it may run Helm again. `place` also adds the facts
//    by which findings/filters.ts drops or downgrades a finding.
//
// A case is one chart with one set of values, and its `owner` is the HelmRelease or the Application
// that deploys it.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { findFieldLine } from '../../../apiserver/apimachinery/yaml/field-line.ts';
import { checkDocument, type FileOptions } from '../../../client/diagnostics/check-file.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import type { FileResult } from '../../../client/diagnostics/file-result.ts';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';
import { listWithDependencies } from '../../repository/helm/chart-dependencies.ts';
import { readHelmMajorVersion } from '../../repository/helm/helm-template.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import { isError, type FieldPath, type Problem } from '../../../client/diagnostics/problem.ts';
import type { RenderContext } from '../../repository/model/delivery.ts';
import { isArchive } from '../../repository/model/project-format.ts';
import type { HelmRun, RenderedManifest } from '../../repository/model/rendering.ts';
import type { SourceFiles } from '../../repository/files/source-files.ts';
import {
  fieldNameOf,
  parseFields,
  toDocument,
  type SourceField,
} from '../../repository/files/source-files.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import type { DeployedResults } from '../deployed/deployed-results.ts';
import type { Provenance } from '../deployed/provenance.ts';
import type { SelectedFiles } from '../deployed/selected-files.ts';
import { mergesObjects } from '../../repository/helm/helm-output.ts';
import { withFact } from '../findings/facts.ts';
import { mayBeFilledIn, withPlaceholderFact } from '../findings/placeholders.ts';
import { findingInput, type Input } from '../input.ts';
import { listPatchEdits } from '../kustomize/edits.ts';
import { Placement } from '../kustomize/placement.ts';
import type { SelectedTree } from '../kustomize/select-trees.ts';
import { toCandidate } from '../kustomize/target.ts';
import { traceField, type Trace } from '../kustomize/trace-field.ts';
import { realPathOf } from '../survey.ts';
import { NeedsValues, type ChartCase } from './chart-case.ts';
import {
  atTemplate,
  atValue,
  mistakeKeyOf,
  toRepeatedKeyWarning,
  withoutRepeatedWarnings,
} from './chart-diagnostics.ts';
import type { Cause, OutputMistake } from './chart-placement.ts';
import { EmptyDefaults } from './empty-defaults.ts';
import { tryOnOtherValues } from './combined-values.ts';
import {
  needsSubstitution,
  needsFurtherValues,
  dependsOnReleaseName,
  listCausingPaths,
} from './missing-values.ts';
import { declaringFileOf, placeInRepository } from './pulled-chart.ts';
import { RenderedCases } from './rendered-cases.ts';
import { findMisplacedIndent } from './template-mistakes.ts';
import { UncheckedCharts } from './unchecked-charts.ts';
import { WarningPlacement } from './warning-placement.ts';

export interface ChartChecksDeps {
  readonly context: RenderContext;
  readonly selected: SelectedFiles;
  readonly provenance: Provenance;
  readonly results: DeployedResults;
}

/** Changes the input of one document, or drops it by returning undefined. */
type InputAdapter = (input: Input, written: SourceField) => Input | undefined;

/** One object of a case. */
interface ChartObject {
  readonly chartCase: ChartCase;
  /** The document in Helm's output. Its `file` is the template. */
  readonly written: SourceField;
  /**
   * The document that would be applied. It differs from `written` if kustomize has changed the
   * object, in a post-renderer or in a kustomization with `helmCharts`.
   */
  readonly document: ParsedDocument;
  /**
   * Returns the origin of a field of `document`: an edit such as a patch, or a field of `written`.
   * Only an object that has passed through kustomize has this function.
   */
  readonly trace?: (path: FieldPath) => Trace;
}

export class ChartChecks {
  readonly cases: RenderedCases;
  readonly emptyDefaults: EmptyDefaults;
  readonly unchecked: UncheckedCharts;
  readonly #deps: ChartChecksDeps;
  readonly #warnings: WarningPlacement;
  /** The keys (`mistakeKeyOf`) of the mistakes so far, which --all-templates must not repeat. */
  readonly foundMistakes = new Set<string>();
  /**
   * Caches the results of valid objects by their text, because cases share most objects. Only
   * built-in kinds are cached. The result for any other kind depends on the CRDs loaded so far.
   */
  readonly #validObjects = new Map<string, FileResult>();
  #helmVersion: Promise<number> | undefined;

  constructor(deps: ChartChecksDeps) {
    this.#deps = deps;
    this.cases = new RenderedCases(deps);
    this.emptyDefaults = new EmptyDefaults({ ...deps, cases: this.cases });
    this.unchecked = new UncheckedCharts(deps);
    this.#warnings = new WarningPlacement(this.cases, deps.selected.nameOf);
  }

  get #sources(): SourceFiles {
    return this.#deps.context.repository.kustomizations.sources;
  }

  /**
   * Adds an input for each document of Helm's output.
   * @param adapt Is given only by --all-templates, whose mistakes are filtered further.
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

  /**
   * Adds the objects of a HelmRelease that has post-renderers.
   * @param output Helm's own output.
   * @param manifests The objects after the post-renderers have patched them.
   */
  addPostRendered(
    chartCase: ChartCase,
    output: { documents: readonly SourceField[]; manifests: readonly RenderedManifest[] },
    manifests: readonly RenderedManifest[],
  ): void {
    const { owner } = chartCase;
    if (owner === undefined) return;
    const { provenance } = this.#deps;
    // The post-renderers get only the documents that could be read as objects. The other documents
    // are checked as Helm has printed them.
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

  /**
   * Adds the objects of a kustomize build that come from `helmCharts`, as they are after the
   * kustomization's edits, such as patches.
   */
  addEdited(
    manifests: readonly RenderedManifest[],
    trees: readonly SelectedTree[],
    owner: KubeObject | undefined,
  ): void {
    // A tree records each `helmCharts` field as a build blocker, because building it runs Helm.
    const withCharts = trees.find(({ tree }) =>
      tree.buildBlockers.some(({ at }) => fieldNameOf(at) === 'helmCharts'),
    );
    if (withCharts === undefined) return;
    const placement = new Placement(withCharts, this.#deps.selected.nameOf);
    const objects = manifests.flatMap(
      ({ object, written: origin, helmRun: run }): ChartObject[] => {
        if (origin === undefined || run === undefined) return [];
        const chartCase = this.caseOfEntry(run, withCharts.tree, owner);
        const trace = (path: FieldPath): Trace => placement.trace({ object, origin }, path);
        return [{ chartCase, written: origin, document: toDocument(object), trace }];
      },
    );
    this.#addObjects(objects);
  }

  /** Returns the case for an entry of `helmCharts` in the kustomization `tree`. */
  caseOfEntry(run: HelmRun, tree: Tree | undefined, owner?: KubeObject): ChartCase {
    const name = portableNameOf(tree?.top.file ?? run.chart);
    return {
      run,
      name,
      owner,
      tree,
      isPulled: isArchive(run.chart),
    };
  }

  #addObjects(objects: readonly ChartObject[], adapt?: InputAdapter): void {
    const counts = new Map<string, number>();
    for (const object of objects) {
      const { chartCase, written } = object;
      this.#markRendered(chartCase);
      this.#deps.results.usedTemplates.add(realPathOf(written.file));
      // `objectId` lets the report count an object once, however many cases render it. Names may
      // differ between cases, so the ID says, for example, "the second Service of this template".
      const templateAndKind = `${written.file}\n${getString(written.value, 'kind')}`;
      const ordinal = (counts.get(templateAndKind) ?? 0) + 1;
      counts.set(templateAndKind, ordinal);
      const input = this.#createInput(object, {
        objectId: `${templateAndKind}\n${ordinal}`,
        // Only --all-templates passes `adapt`. That mode reads `foundMistakes` to see whether a
        // mistake is new, so it must record the mistake itself.
        recordsMistakes: adapt === undefined,
      });
      const adapted = adapt === undefined ? input : adapt(input, written);
      if (adapted !== undefined) this.#addInput(chartCase, adapted);
    }
  }

  #createInput(
    object: ChartObject,
    { objectId, recordsMistakes }: { objectId: string; recordsMistakes: boolean },
  ): Input {
    const { chartCase, written, document } = object;
    const name = this.#deps.selected.nameOf(realPathOf(written.file));
    // `check` fills this map, from which `place` takes the path of each faulty field.
    const problems = new Map<Diagnostic, Problem>();
    return {
      name,
      role: 'complete',
      facts: ['installed-by-helm'],
      chartCase: chartCase.name,
      objectId,
      check: (catalog, options) => {
        const result = this.#check(name, document, catalog, options, problems);
        if (recordsMistakes)
          for (const it of result.diagnostics) this.foundMistakes.add(mistakeKeyOf(it));
        return result;
      },
      place: async (checked, catalog) => {
        const result = (await this.#needsServerSideCheck(chartCase, checked))
          ? this.#check(name, document, catalog, { isServerSide: true, mayBeFilledIn }, problems)
          : checked;
        const placed = await Promise.all(
          result.diagnostics.map((it) => this.#place(it, problems.get(it), object, catalog)),
        );
        return { ...result, diagnostics: withoutRepeatedWarnings(placed.flat()) };
      },
    };
  }

  /**
   * Whether to check an object again as a server-side apply. Helm 4 installs that way, which turns
   * the warning for a repeated environment variable or port into an error. To save time, Helm is
   * asked for its version only if the object has a warning.
   */
  async #needsServerSideCheck({ owner, tree }: ChartCase, { diagnostics }: FileResult) {
    // With Flux, Argo CD or kustomize, the user's own Helm does not install the chart.
    if ((owner ?? tree) !== undefined) return false;
    if (!diagnostics.some(({ code }) => code === 'server-warning')) return false;
    return (await (this.#helmVersion ??= readHelmMajorVersion(this.#deps.context))) >= 4;
  }

  /** Records that a case's chart, its dependencies and its values files have been used. */
  #markRendered({ run }: ChartCase): void {
    const { results } = this.#deps;
    for (const { file } of run.values) if (file) results.usedValues.add(file);
    if (results.charts.has(run.chart)) return;
    results.charts.add(run.chart);
    for (const directory of listWithDependencies(run.chart)) results.markRendered(directory);
  }

  /**
   * Checks one document, without placing its mistakes.
   * @param problems Receives the `Problem` behind each diagnostic that is about a field. Only the
   *   `Problem` has the field's path as a list of keys.
   */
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
      // Helm would apply each document, so one that looks unlike a manifest is checked too.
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

  /**
   * Moves a diagnostic from Helm's output to its cause. If the chart only needs values, the result
   * may also have the warning that the chart was not checked.
   */
  async #place(
    found: Diagnostic,
    problem: Problem | undefined,
    object: ChartObject,
    catalog: KindCatalog,
  ): Promise<Diagnostic[]> {
    const { chartCase, written, document } = object;
    if (dependsOnReleaseName(found, chartCase, document, catalog))
      return [withFact(found, 'from-release-name')];
    const diagnostic = found.code === 'repeated-key' ? toRepeatedKeyWarning(found) : found;

    const { text, firstLine } = written.document;
    const output = { ...written, file: realPathOf(written.file) };
    let mistake: OutputMistake = { written: output, line: found.range?.line ?? firstLine, problem };
    // A missing "---" loses a whole object, whatever the values are.
    if (found.code === 'repeated-key' && mergesObjects(written)) {
      const { line } = await this.cases.placementOf(chartCase).findCause(mistake);
      const error = { ...diagnostic, severity: 'error' } as const;
      return [atTemplate(error, output.file, line, this.#deps.selected.nameOf)];
    }
    if (problem !== undefined && object.trace !== undefined) {
      // kustomize has changed the object, so the field comes either from a patch or from the chart.
      const { at, depth } = object.trace(problem.path);
      const isFromEdit = at.document !== written.document;
      if (isFromEdit)
        return [atValue(diagnostic, problem, at, document, this.#deps.selected.nameOf)];
      // The field may have another path in Helm's output, as when a patch has inserted a list item.
      const path = [...at.path, ...problem.path.slice(depth)];
      const line = findFieldLine(text, firstLine, path) ?? firstLine;
      mistake = { written: output, line, problem: { ...problem, path } };
    }
    return isError(diagnostic)
      ? this.#placeError(diagnostic, mistake, object, catalog)
      : [this.#warnings.place(diagnostic, mistake, object, catalog)];
  }

  /** Excuses an error if a real installation would have other values, and otherwise places it. */
  async #placeError(
    found: Diagnostic,
    mistake: OutputMistake,
    object: ChartObject,
    catalog: KindCatalog,
  ): Promise<Diagnostic[]> {
    const { chartCase } = object;
    const placement = this.cases.placementOf(chartCase);
    const cause = await placement.findCause(mistake);
    // `unknown` means that the faulty line reads a value with a placeholder such as `${NAME}`. The
    // fact `from-missing-value` keeps the error out of the report.
    if (cause.input === 'unknown') return [withFact(found, 'from-missing-value')];
    const { text, firstLine } = mistake.written.document;
    const outputLine = text.split('\n')[mistake.line - firstLine] ?? '';
    if (
      needsFurtherValues(cause, chartCase) ||
      needsSubstitution(found, outputLine, chartCase, placement.values)
    )
      return [
        withFact(found, 'from-missing-value'),
        ...this.unchecked.recordUnchecked(chartCase.run.chart, new NeedsValues(), chartCase),
      ];
    const causingPaths = listCausingPaths(cause, mistake, placement.values);
    if (await this.emptyDefaults.affectsValues(chartCase.owner, causingPaths))
      return [this.unchecked.recordEmptyDefault(chartCase, found)];
    return [await this.#placeAtCause(found, mistake, cause, object, catalog)];
  }

  /** Places an error at the value that causes it, or else at the line of the template. */
  async #placeAtCause(
    found: Diagnostic,
    { written, problem }: OutputMistake,
    { line, value }: Cause,
    { chartCase, document }: ChartObject,
    catalog: KindCatalog,
  ): Promise<Diagnostic> {
    const { nameOf } = this.#deps.selected;
    const { file } = written;
    const misplacedIndent = line && findMisplacedIndent(line);
    if (found.code === 'syntax' && misplacedIndent !== undefined)
      return atTemplate({ ...found, hint: misplacedIndent.hint }, file, misplacedIndent.at, nameOf);
    const at = value?.locate();
    if (at === undefined) return atTemplate(found, file, line, nameOf);
    // The report also names the template line through which the value gets into the object.
    const through = { file: nameOf(line?.template.file ?? file), line: line?.line };
    const placed = { ...atValue(found, problem, at, document, nameOf), through };
    if (problem === undefined || value?.isDefault === true) return placed;
    // A value of the user may be valid on top of another values file.
    const valuesMistake = { diagnostic: placed, written, path: problem.path };
    return tryOnOtherValues(valuesMistake, chartCase, catalog, this.#deps.context);
  }

  /**
   * Finds and places the mistake behind Helm's "YAML parse error" for the template `file`. The
   * output comes from the marked copy of the chart. That copy is rendered with --debug, which makes
   * Helm print invalid YAML too.
   */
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
      // These errors can make Helm's parser fail. Others, such as an unknown field, cannot.
      const found = this.#check(file, document, catalog, {}, problems).diagnostics.filter(
        (it) => isError(it) && ['syntax', 'wrong-type', 'not-an-object'].includes(it.code),
      );
      // The error at which the parser has stopped is preferred, because only that one is certain.
      // The check finds further errors by guessing a repair and going on.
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

  /**
   * Adds a finding that is about no single object, such as a failure of Helm.
   * @param place Replaces the finding later, when the schemas have been loaded.
   */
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
}
