// Collects the results of rendering one repository's charts and deliveries. deployed.ts documents
// the members that the rest of `validate` reads.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve, sep } from 'node:path';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import { append } from '../../../runtime/collections.js';
import { compareAscending } from '../../../runtime/compare.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import type { NotRendered } from '../../repository/model/not-rendered.js';
import { LacksDependency, RemoteSource } from '../../repository/model/not-rendered.js';
import { isInside, withParents } from '../../repository/files/root.js';
import { NeedsValues } from '../charts/chart-case.js';
import { listUnrenderedTemplates } from '../charts/unrendered-templates.js';
import type { Survey } from '../host.js';
import { findingInput, type Input } from '../input.js';
import type { SelectedTree } from '../kustomize/select-trees.js';
import type { TreeOutcome } from '../kustomize/tree-outcome.js';
import { realPathOf } from '../survey.js';
import type { NotRenderedSource } from '../types.js';
import { ClusterCoverage } from './cluster-coverage.js';
import type { Deployed } from './deployed.js';
import type { SelectedFiles } from './selected-files.js';

export class DeployedResults implements Deployed {
  readonly outcomes = new Map<SelectedTree, TreeOutcome>();
  readonly inputs: Input[] = [];
  readonly charts = new Set<string>();
  readonly usedValues = new Set<string>();
  /** The real paths of the templates and archives that have yielded an object. */
  readonly usedTemplates = new Set<string>();
  readonly usedPatterns = new Set<string>();
  /** The directory for temporary files. */
  readonly directory = mkdtempSync(join(tmpdir(), 'frontdesk-validate-'));
  readonly errors = new Set<string>();
  readonly warnings = new Set<string>();
  readonly coverage: ClusterCoverage;
  deliveryCount = 0;
  readonly #root: string;
  readonly #selected: SelectedFiles;
  /** The files, and the directories of the charts, that a rendering has used. */
  readonly #rendered = new Set<string>();
  readonly #inputsByPath = new Map<string, Input[]>();
  /**
   * The key is the name and the file, so that a delivery which several clusters share is listed
   * once.
   */
  readonly #notRendered = new Map<string, NotRenderedSource>();

  constructor(survey: Survey, selected: SelectedFiles) {
    this.coverage = new ClusterCoverage(survey);
    this.#root = survey.repository.root;
    this.#selected = selected;
  }

  get partlyCheckedRoot(): string | undefined {
    const hasRendered = this.inputs.length + this.outcomes.size > 0;
    return hasRendered && !this.#selected.hasAll ? this.#root : undefined;
  }

  addOutcome(selected: SelectedTree, outcome: TreeOutcome): void {
    this.outcomes.set(selected, outcome);
    for (const file of selected.tree.roles.keys()) this.#rendered.add(file);
  }

  markRendered(path: string): void {
    this.#rendered.add(resolve(path));
  }

  /** @param paths The files and the directories that the input comes from. */
  addInput(input: Input, paths: readonly string[]): void {
    this.inputs.push(input);
    for (const path of paths) append(this.#inputsByPath, path, input);
  }

  /** @param mayBeExplained Whether an error in one of the tree's files makes the finding redundant. */
  addFinding(
    diagnostic: Diagnostic,
    tree: Tree | undefined,
    { mayBeExplained = false, place }: { mayBeExplained?: boolean; place?: Input['place'] } = {},
  ): void {
    const { nameOf } = this.#selected;
    const root = dirname(tree === undefined ? diagnostic.file : nameOf(tree.top.file));
    const input = {
      ...findingInput(diagnostic, root.split(sep).join('/')),
      deployedAs: tree === undefined ? [] : [tree.top.file],
      ...(place && { place }),
    };
    const explainedBy = new Set([...(tree?.roles.keys() ?? [])].map(nameOf));
    this.addInput(mayBeExplained ? { ...input, explainedBy } : input, [
      realPathOf(diagnostic.file),
    ]);
  }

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
  }

  listNotRendered(): NotRenderedSource[] {
    return [...this.#notRendered].sort(([a], [b]) => compareAscending(a, b)).map(([, it]) => it);
  }

  listUnrenderedTemplates(): string[] {
    const all = [...this.charts].flatMap((it) => listUnrenderedTemplates(it, this.usedTemplates));
    const files = all.filter((file) => isInside(this.#root, file)).sort();
    const named = files.filter((file) => this.#selected.isNamed(file));
    return [...new Set([...named, ...files])].map(this.#selected.nameOf);
  }

  replaces({ top }: Tree): boolean {
    return this.#rendered.has(top.file);
  }

  hasRendered(file: string): boolean {
    return withParents(file).some((path) => this.#rendered.has(path));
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
