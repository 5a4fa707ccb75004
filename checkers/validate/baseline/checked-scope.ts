// Decides whether a run would have found the mistake that a baseline entry records. Only then does
// a missing finding mean that the mistake was fixed, so that --prune-baseline may drop the entry.
//
// For example, `validate web.yaml` says nothing about the entries of `db.yaml`, and a run in which
// Helm fails says nothing about the entries of that chart. Dropping those would fail the next run.
import { basename, dirname, join, resolve } from 'node:path';
import { isYamlOrJson } from '../../repository/files/find-files.ts';
import { isInside, withParents } from '../../repository/files/root.ts';
import { pathNameOf } from '../../repository/files/working-directory.ts';
import type { Inputs } from '../collect-inputs.ts';
import { listChartsAround } from '../file-roles.ts';
import { listFindings, stopsCheck } from '../findings/finding.ts';
import { stdinName, type Results } from '../input.ts';
import type { Run } from '../prepare-run.ts';
import { realPathOf } from '../survey.ts';
import type { DiagnosticCode } from '../types.ts';
import { hasObjectName, isGone, kindOf, type Entry } from './entry.ts';

/** The parts of its input that a run could not check in full. All paths are real paths. */
interface IncompleteChecks {
  /** Files and chart directories in which any mistake may be hidden, as behind broken YAML. */
  readonly uncheckedPaths: ReadonlySet<string>;
  /** Files whose text was checked, but not the result of rendering them. */
  readonly unrenderedFiles: ReadonlySet<string>;
  readonly kindsWithoutSchema: ReadonlySet<string>;
  /** Whether any chart, or the source of any Flux or Argo CD object, was not rendered. */
  readonly hasUnrenderedSource: boolean;
}

/** These mistakes show in a file's text, so finding them needs neither a rendering nor a schema. */
const textCodes: readonly DiagnosticCode[] = ['syntax', 'repeated-key', 'unknown-kind'];

export class CheckedScope {
  readonly #baselineDirectory: string;
  readonly #run: Run;
  readonly #inputs: Inputs;
  readonly #selectedFiles: ReadonlySet<string>;
  readonly #incomplete: IncompleteChecks;

  constructor(baselineDirectory: string, run: Run, inputs: Inputs, results: Results) {
    this.#baselineDirectory = baselineDirectory;
    this.#run = run;
    this.#inputs = inputs;
    this.#selectedFiles = new Set(
      inputs.repositories.flatMap((it) => it.selectedFiles).map(realPathOf),
    );
    this.#incomplete = findIncompleteChecks(inputs, results);
  }

  /** Whether the run would have reported the entry's mistake, if that still existed. */
  wouldFind(entry: Entry): boolean {
    if (entry.file === undefined) return this.#wouldFindMissingSchema(entry);
    // Standard input differs from run to run, so a mistake that this run lacks may be in the next.
    if (entry.file === stdinName) return false;
    if (this.#isDisabledByOptions(entry)) return false;
    const file = resolve(this.#baselineDirectory, entry.file);
    // A deleted file cannot be selected, so a search of a directory above it counts as its check.
    if (isGone(file)) return this.#isInSearchedDirectory(file);
    return this.#isSelected(file) && this.#isCheckedFor(entry, file);
  }

  /**
   * A `missing-schema` entry has no file, and its object is a kind such as `example.com/v1/Widget`.
   * Any file may have that kind, so the run must have searched the baseline's whole directory. The
   * entry is then outdated if the kind now has a schema, or if no object of the kind can remain.
   */
  #wouldFindMissingSchema({ object: qualifiedKind = '' }: Entry): boolean {
    if (!this.#isInSearchedDirectory(this.#baselineDirectory)) return false;
    const { catalog, options } = this.#run;
    const [apiVersion, kind] = [dirname(qualifiedKind), basename(qualifiedKind)];
    if (catalog.find(apiVersion, kind) !== undefined) return true;
    return options.ignoreMissingSchemas !== true && !this.#mayHaveMissedObjects();
  }

  #mayHaveMissedObjects(): boolean {
    const { settings, directories } = this.#run;
    const { uncheckedPaths, hasUnrenderedSource } = this.#incomplete;
    // Only --exclude hides files that the next run may check: a settings file applies to every run.
    // `directories.exclude` is set only if the patterns come from a settings file.
    const hasExcludeFlag = settings.exclude.length > 0 && directories.exclude === undefined;
    return (
      hasExcludeFlag || settings.skip.length > 0 || uncheckedPaths.size > 0 || hasUnrenderedSource
    );
  }

  #isDisabledByOptions(entry: Entry): boolean {
    const { options, settings } = this.#run;
    // Such a mistake is in a part of a template that only --all-templates renders.
    if (entry.allTemplates === true && options.allTemplates !== true) return true;
    // An item of `skip` is in lower case, such as `deployment` or `apps/v1/deployment`.
    return settings.skip.some((it) => basename(it) === kindOf(entry).toLowerCase());
  }

  #isSelected(file: string): boolean {
    if (this.#selectedFiles.has(file)) return true;
    // A search lists only YAML and JSON, but renderings also read files such as `_helpers.tpl`.
    return !isYamlOrJson(basename(file)) && this.#isInSearchedDirectory(file);
  }

  #isInSearchedDirectory(path: string): boolean {
    const { searchedDirectories = [] } = this.#run;
    // `exclude` applies to the files of entries, and not to the baseline's own directory.
    const isExcluded =
      path !== this.#baselineDirectory && this.#inputs.isExcluded(pathNameOf(path));
    return !isExcluded && searchedDirectories.some((it) => isInside(it, path));
  }

  /** Whether the check of a selected file got far enough to find the entry's mistake. */
  #isCheckedFor(entry: Entry, file: string): boolean {
    const { uncheckedPaths, unrenderedFiles, kindsWithoutSchema } = this.#incomplete;
    const { host, trees } = this.#inputs;
    const showsInText = textCodes.includes(entry.code);
    if (withParents(file).some((it) => uncheckedPaths.has(it))) return false;
    if (!showsInText && kindsWithoutSchema.has(kindOf(entry))) return false;
    // An entry with a kind but no name is about a chart's output. Unless its file is a template, the
    // mistake is in values, and shows only when a chart is rendered with them.
    const isAboutChart = entry.object !== undefined && !hasObjectName(entry);
    if (isAboutChart && host.roles.of(file) !== 'chart-template')
      return this.#areValuesRendered(file);
    return showsInText || !(unrenderedFiles.has(file) || trees.isInUnbuiltTree(file));
  }

  /** Whether each chart that may take values from a file was rendered. */
  #areValuesRendered(file: string): boolean {
    const { unrenderedFiles, hasUnrenderedSource } = this.#incomplete;
    const charts = listChartsAround(dirname(file));
    // A file outside every chart, such as a HelmRelease, may have the values of any chart.
    if (charts.length === 0) return !hasUnrenderedSource;
    return !charts.some((it) => unrenderedFiles.has(join(it, 'Chart.yaml')));
  }
}

/** Collects the gaps from three sources: the renderings, the inputs, and the findings. */
function findIncompleteChecks(
  { deployed, leftOut: { unusedValuesFiles } }: Inputs,
  results: Results,
): IncompleteChecks {
  // `deployed` has the rendered charts and deliveries of each repository.
  const templatesWithoutOutput = deployed.flatMap((it) => it.listUnrenderedTemplates());
  const uncheckedPaths = new Set([...templatesWithoutOutput, ...unusedValuesFiles].map(realPathOf));
  const unrenderedFiles = new Set<string>();
  const kindsWithoutSchema = new Set<string>();

  const notRendered = deployed.flatMap((it) => it.listNotRendered());
  for (const { file, cause } of notRendered) {
    // `file` is a Chart.yaml, or the file of a Flux or Argo CD object. If a chart only lacks a
    // dependency, its own templates are still rendered.
    const isWholeChart = basename(file) === 'Chart.yaml' && cause !== 'missing-dependency';
    if (isWholeChart) uncheckedPaths.add(dirname(realPathOf(file)));
    else unrenderedFiles.add(realPathOf(file));
  }
  for (const [{ name, role, completingDelivery }, { unknownKinds }] of results) {
    // A template is an input of its own only if Helm has not rendered it.
    if (role === 'chart-template') uncheckedPaths.add(realPathOf(name));
    // `completingDelivery` is an unrendered Flux or Argo CD object that may patch this file.
    if (completingDelivery !== undefined) unrenderedFiles.add(realPathOf(name));
    for (const { kind } of unknownKinds) kindsWithoutSchema.add(kind);
  }
  for (const { diagnostic } of listFindings(results).filter(stopsCheck)) {
    // After a finding with one of these codes, the rest of the file is still checked.
    if (diagnostic.code === 'unknown-kind' || diagnostic.code === 'not-built') continue;
    // In a chart, one broken file keeps Helm from rendering anything, even a parent chart.
    const file = realPathOf(diagnostic.file);
    uncheckedPaths.add(listChartsAround(dirname(file)).at(-1) ?? file);
  }
  return {
    uncheckedPaths,
    unrenderedFiles,
    kindsWithoutSchema,
    hasUnrenderedSource: notRendered.length > 0,
  };
}
