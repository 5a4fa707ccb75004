// Knows whether a run would have found the mistake of an entry. Only then does the lack of a finding
// show that the entry is outdated.
import { existsSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { isYamlOrJson } from '../../repository/files/find-files.js';
import { isInside, withParents } from '../../repository/files/root.js';
import { pathNameOf } from '../../repository/files/working-directory.js';
import type { Inputs } from '../collect-inputs.js';
import { listChartsAround } from '../file-roles.js';
import { listFindings, stopsCheck } from '../findings/finding.js';
import { stdinName, type Results } from '../input.js';
import type { Run } from '../prepare-run.js';
import { realPathOf } from '../survey.js';
import type { DiagnosticCode, NotRenderedSource } from '../types.js';
import type { Entry } from './entry.js';

/** The check of a file finds these even if nothing renders the file. */
const codesOfText: readonly DiagnosticCode[] = ['syntax', 'repeated-key', 'unknown-kind'];

/** All its paths are real ones. */
export class CheckedScope {
  readonly #directory: string;
  readonly #run: Run;
  readonly #inputs: Inputs;
  readonly #selected: ReadonlySet<string>;
  readonly #notRendered: readonly NotRenderedSource[];
  /** The files and the charts of which some text was not checked at all. */
  readonly #unread = new Set<string>();
  /** The files that were checked only as they are written. */
  readonly #unrendered = new Set<string>();
  /** The kinds of which an object was checked without its schema. */
  readonly #unknownKinds = new Set<string>();

  /** @param directory The directory of the baseline. */
  constructor(directory: string, run: Run, inputs: Inputs, results: Results) {
    this.#directory = directory;
    this.#run = run;
    this.#inputs = inputs;
    this.#selected = new Set(inputs.repositories.flatMap((it) => it.selectedFiles).map(realPathOf));
    this.#notRendered = inputs.deployed.flatMap((it) => it.listNotRendered());
    const templates = inputs.deployed.flatMap((it) => it.listUnrenderedTemplates());
    for (const file of [...templates, ...inputs.unusedValuesFiles])
      this.#unread.add(realPathOf(file));
    for (const { file, cause } of this.#notRendered) {
      if (basename(file) === 'Chart.yaml' && cause !== 'missing-dependency')
        this.#unread.add(dirname(realPathOf(file)));
      else this.#unrendered.add(realPathOf(file));
    }
    this.#addGapsOf(results);
  }

  #addGapsOf(results: Results): void {
    for (const [{ name, role, completingDelivery }, { unknownKinds }] of results) {
      if (role === 'chart-template') this.#unread.add(realPathOf(name));
      if (completingDelivery !== undefined) this.#unrendered.add(realPathOf(name));
      for (const { kind } of unknownKinds) this.#unknownKinds.add(kind);
    }
    for (const {
      diagnostic: { file, code },
    } of listFindings(results).filter(stopsCheck)) {
      if (code === 'unknown-kind' || code === 'not-built') continue;
      const path = realPathOf(file);
      this.#unread.add(listChartsAround(dirname(path)).at(-1) ?? path);
    }
  }

  has(entry: Entry): boolean {
    if (entry.file === undefined) return this.#hasSchema(entry) || this.#hasSeenAllKinds();
    // The next stream may come from another program.
    if (entry.file === stdinName) return false;
    const file = resolve(this.#directory, entry.file);
    if (!existsSync(file)) return this.#isSearched(file);
    // A search selects no helper of a chart, and no env file.
    const isSelected =
      this.#selected.has(file) || (!isYamlOrJson(basename(file)) && this.#isSearched(file));
    return isSelected && this.#hasAppliedRules(entry) && this.#hasRead(file, entry);
  }

  #isSearched(path: string): boolean {
    const { searchedDirectories = [] } = this.#run;
    return (
      searchedDirectories.some((it) => isInside(it, path)) &&
      (path === this.#directory || !this.#inputs.isExcluded(pathNameOf(path)))
    );
  }

  #hasSchema({ object = '' }: Entry): boolean {
    const resource = this.#run.catalog.find(dirname(object), basename(object));
    return resource !== undefined && this.#isSearched(this.#directory);
  }

  #hasSeenAllKinds(): boolean {
    const { options, settings, directories } = this.#run;
    const excludesOnlyNow = settings.exclude.length > 0 && directories.exclude === undefined;
    return (
      this.#isSearched(this.#directory) &&
      options.ignoreMissingSchemas !== true &&
      settings.skip.length === 0 &&
      !excludesOnlyNow &&
      this.#unread.size + this.#notRendered.length === 0
    );
  }

  #hasAppliedRules({ code, object = '', allTemplates = false }: Entry): boolean {
    const { options, settings } = this.#run;
    const [kind = ''] = object.split('/');
    if (allTemplates && options.allTemplates !== true) return false;
    if (settings.skip.some((it) => it.split('/').at(-1) === kind.toLowerCase())) return false;
    return code === 'unknown-kind' || !this.#unknownKinds.has(kind);
  }

  #hasRead(file: string, { code, object }: Entry): boolean {
    if (withParents(file).some((it) => this.#unread.has(it))) return false;
    // Only the object of a chart has no name. Its values may be in any file.
    const isChartValue =
      object?.includes('/') === false && this.#inputs.host.roles.of(file) !== 'chart-template';
    if (isChartValue) return this.#hasRenderedUsersOf(file);
    const isRendered = !this.#unrendered.has(file) && !this.#inputs.trees.isInUnbuiltTree(file);
    return isRendered || codesOfText.includes(code);
  }

  /** Whether each chart that may take values from the file was rendered. */
  #hasRenderedUsersOf(file: string): boolean {
    const charts = listChartsAround(dirname(file));
    if (charts.length === 0) return this.#notRendered.length === 0;
    return !charts.some((it) => this.#unrendered.has(resolve(it, 'Chart.yaml')));
  }
}
