// Collects the results while render-deployed.ts renders one repository's Helm charts and its Flux
// and Argo CD objects (deliveries). The renderers add three things:
// - The outcome of each kustomize build, such as its objects.
// - Inputs. An input is an object to check, or a finding that needs no further check.
// - The parts that could not be rendered, for the report's list of what was not checked.
//
// The rest of `validate` only reads the results, through the interface `Deployed`. Its members are
// documented in deployed.ts.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve, sep } from 'node:path';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import { append } from '../../../runtime/collections/collections.ts';
import { compareAscending } from '../../../runtime/collections/compare.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import type { NotRendered } from '../../repository/model/not-rendered.ts';
import { LacksDependency, RemoteSource } from '../../repository/model/not-rendered.ts';
import { isInside, withParents } from '../../repository/files/root.ts';
import { NeedsValues } from '../charts/chart-case.ts';
import { listUnrenderedTemplates } from '../charts/unrendered-templates.ts';
import type { Survey } from '../host.ts';
import { findingInput, type Input } from '../input.ts';
import type { SelectedTree } from '../kustomize/select-trees.ts';
import type { TreeOutcome } from '../kustomize/tree-outcome.ts';
import type { MissingRenderer } from '../missing-programs.ts';
import { realPathOf } from '../survey.ts';
import type { NotRenderedSource } from '../types.ts';
import { ClusterCoverage } from './cluster-coverage.ts';
import type { Deployed } from './deployed.ts';
import type { SelectedFiles } from './selected-files.ts';

export class DeployedResults implements Deployed {
  readonly outcomes = new Map<SelectedTree, TreeOutcome>();
  readonly inputs: Input[] = [];
  readonly charts = new Set<string>();
  readonly usedValues = new Set<string>();
  /** The real paths of the templates and subchart archives that have yielded an object. */
  readonly usedTemplates = new Set<string>();
  readonly partialSchemas = new Set<string>();
  readonly usedPatterns = new Set<string>();
  /** The directory for temporary files. */
  readonly directory = mkdtempSync(join(tmpdir(), 'frontdesk-validate-'));
  readonly errors = new Set<string>();
  readonly warnings = new Set<string>();
  readonly missingPrograms: MissingRenderer[] = [];
  readonly coverage: ClusterCoverage;
  deliveryCount = 0;
  readonly #root: string;
  readonly #selected: SelectedFiles;
  /** The files, and the directories of the charts, that a rendering has used. */
  readonly #renderedPaths = new Set<string>();
  /** The inputs that come from each file or chart directory. */
  readonly #inputsByPath = new Map<string, Input[]>();
  /**
   * The parts that were not rendered. The key is a part's name and file, so that a delivery which
   * several clusters share is listed once.
   */
  readonly #notRendered = new Map<string, NotRenderedSource>();

  constructor(survey: Survey, selected: SelectedFiles) {
    this.coverage = new ClusterCoverage(survey);
    this.#root = survey.repository.root;
    this.#selected = selected;
  }

  get partlyCheckedRepository(): string | undefined {
    const hasResults = this.inputs.length + this.outcomes.size > 0;
    return hasResults && !this.#selected.hasAll ? this.#root : undefined;
  }

  /** Adds the build of a kustomization, and marks all files that it reads as rendered. */
  addOutcome(selected: SelectedTree, outcome: TreeOutcome): void {
    this.outcomes.set(selected, outcome);
    for (const file of selected.tree.roles.keys()) this.#renderedPaths.add(file);
  }

  markRendered(path: string): void {
    this.#renderedPaths.add(resolve(path));
  }

  /** @param paths The files and chart directories for which `inputsFor` returns the input. */
  addInput(input: Input, paths: readonly string[]): void {
    this.inputs.push(input);
    for (const path of paths) append(this.#inputsByPath, path, input);
  }

  /**
   * Adds a finding that needs no further check, such as a failed build.
   * @param tree The kustomization, with all that it includes, in whose build the finding arose.
   * @param options.mayBeExplained Whether to drop the finding if a file of `tree` has an error of
   *   its own. For example, a syntax error says more than the failed build that it causes.
   * @param options.place Is called later, when the inputs are checked, and may replace the finding.
   */
  addFinding(
    diagnostic: Diagnostic,
    tree: Tree | undefined,
    { mayBeExplained = false, place }: { mayBeExplained?: boolean; place?: Input['place'] } = {},
  ): void {
    const { nameOf } = this.#selected;
    const directory = dirname(tree === undefined ? diagnostic.file : nameOf(tree.top.file));
    const input = {
      ...findingInput(diagnostic, directory.split(sep).join('/')),
      // The finding counts as deployed if a cluster deploys this kustomization.
      deployedAs: tree === undefined ? [] : [tree.top.file],
      ...(place && { place }),
    };
    const explainedBy = new Set([...(tree?.roles.keys() ?? [])].map(nameOf));
    const paths = [realPathOf(diagnostic.file)];
    this.addInput(mayBeExplained ? { ...input, explainedBy } : input, paths);
  }

  /** Adds a chart or a delivery to the report's list of what was not checked. */
  addNotRendered(
    type: NotRenderedSource['type'],
    name: string,
    file: string,
    error: NotRendered,
  ): void {
    const source = {
      type,
      name,
      file: this.#selected.nameOf(file),
      cause: causeOf(error),
      reason: error.message,
    };
    this.#notRendered.set(`${name}\n${file}`, source);
    this.recordMissingProgram(name, error);
  }

  /** Fails the run if the reason why `subject` was not rendered is a missing program. */
  recordMissingProgram(subject: string, { missingProgram: program }: NotRendered): void {
    if (program !== undefined) this.missingPrograms.push({ program, subject });
  }

  listNotRendered(): NotRenderedSource[] {
    return [...this.#notRendered]
      .sort(([keyA], [keyB]) => compareAscending(keyA, keyB))
      .map(([, source]) => source);
  }

  listUnrenderedTemplates(): string[] {
    // The templates of a downloaded chart are outside the repository, and are left out.
    const templates = [...this.charts]
      .flatMap((chart) => listUnrenderedTemplates(chart, this.usedTemplates))
      .filter((file) => isInside(this.#root, file))
      .sort();
    const namedByUser = templates.filter((file) => this.#selected.isNamed(file));
    return [...new Set([...namedByUser, ...templates])].map(this.#selected.nameOf);
  }

  replaces({ top }: Tree): boolean {
    return this.#renderedPaths.has(top.file);
  }

  /** Whether a rendering has used a file, or the chart directory that contains it. */
  hasRendered(file: string): boolean {
    return withParents(file).some((path) => this.#renderedPaths.has(path));
  }

  inputsFor(files: readonly string[]): Input[] {
    const paths = new Set(files.flatMap(withParents));
    return [...paths].flatMap((path) => this.#inputsByPath.get(path) ?? []);
  }

  close(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

function causeOf(error: NotRendered): NotRenderedSource['cause'] {
  if (error instanceof NeedsValues) return 'needs-values';
  if (error instanceof LacksDependency) return 'missing-dependency';
  return error.needsDownload || error instanceof RemoteSource ? 'remote' : 'other';
}
