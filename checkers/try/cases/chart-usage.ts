// Decides whether a changed file of a chart has contributed to a rendering. Helm names the template
// of each object. It does not say which helpers and data files it has read, so those count if a
// rendered template mentions them. The branches within a template are not tracked.
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { listEntries } from '../../repository/files/find-files.ts';
import {
  mentionsFile,
  nameInChart,
  roleInChart,
  withoutComments,
  type ChartFile,
} from '../../repository/helm/chart-file.ts';
import { isFile } from '../../repository/model/project-format.ts';
import { isInside, portablePath } from '../../repository/files/root.ts';
import { readYamlOrEmpty } from '../../repository/helm/chart-dependencies.ts';
import type { Reading } from '../../repository/files/readings.ts';
import { readText } from '../../repository/files/source-files.ts';

/** Why a file is unchecked. `reason` completes "has changed, but". */
export interface UncheckedReason {
  readonly reason: string;
  readonly advice: string;
}

const documentOrLock =
  /\.md(\.gotmpl)?$|^(README|CHANGELOG|LICENSE|OWNERS)(\.\w+)?$|^NOTES\.txt$|^(Chart|requirements)\.lock$/;
const testDirectory = /^(templates\/)?(unit-?)?tests?\//;
const testHook = /helm\.sh\/hook["']?: *["']?test(-success|-failure)?["']? *$/m;

/** Whether the file is documentation, a test or a lock, which no installation applies. */
export const isAuxiliary = (file: ChartFile): boolean =>
  documentOrLock.test(basename(file.path)) ||
  testDirectory.test(nameInChart(file)) ||
  (testHook.test(file.text) && (file.text.match(/^kind:/gm) ?? []).length <= 1);

/** A values file has a telling name, or the chart's own values have at least half of its keys. */
function isValuesFile(file: ChartFile): boolean {
  if (!/\.ya?ml$/.test(file.path) || nameInChart(file) === 'Chart.yaml') return false;
  if (/values[^/]*$|(^|\/)values\/|^ci\//i.test(nameInChart(file))) return true;
  const keys = Object.keys(readYamlOrEmpty(file.path));
  const defaults = readYamlOrEmpty(join(file.chart, 'values.yaml'));
  const known = keys.filter((key) => key === 'global' || Object.hasOwn(defaults, key));
  return known.length > 0 && known.length >= keys.length / 2;
}

/** Returns the values that a condition around the whole template requires, if it is that plain. */
function listEnablingValues(text: string): string[] {
  const [, condition = ''] =
    /^[\s-]*(?:\{\{-? *\$\w+ *:=.*?\}\}\s*)*\{\{-? *(?:if|with|range) +(?:and +)?((?:\$?\.Values\.[\w.]+ *)+)-?\}\}/.exec(
      withoutComments(text),
    ) ?? [];
  return [...condition.matchAll(/\.Values\.([\w.]+)/g)].map(([, name = '']) => name);
}

/** Lists the templates and the default values of the charts in a directory, at any depth. */
function listSources(directory: string): ChartFile[] {
  const files = fallBackOnError([], () => listEntries(directory, () => false));
  return files
    .filter((file) => basename(file) === 'Chart.yaml')
    .map((file) => dirname(file))
    .flatMap((chart) =>
      files
        .filter((path) => /^(templates\/|crds\/|values\.yaml$)/.test(portablePath(chart, path)))
        .filter(isFile)
        .map((path) => ({ path, chart, text: readText(path) })),
    )
    .filter((file) => !isAuxiliary(file));
}

/** Collects the charts that the cases of a run have loaded, and the templates that they have rendered. */
export class ChartUsage {
  /** The charts that Helm has got as an argument. */
  readonly #releases = new Set<string>();
  /** Those charts, their local dependencies, and the targets of their links. */
  readonly #loaded = new Set<string>();
  readonly #rendered = new Set<string>();
  #sources: readonly ChartFile[] | undefined;

  add({ type, path }: Reading): void {
    if (type === 'chart') this.#releases.add(path);
    if (type === 'chart' || type === 'dependency') this.#loaded.add(path);
    if (type === 'template') this.#rendered.add(path);
    this.#sources = undefined;
  }

  isLoaded(path: string): boolean {
    return [...this.#loaded].some((it) => isInside(it, path));
  }

  /** Returns undefined if the file of a loaded chart has been checked, or cannot affect a release. */
  explainUnchecked(file: ChartFile): UncheckedReason | undefined {
    const role = roleInChart(file);
    if (role === 'template')
      return this.#rendered.has(file.path)
        ? undefined
        : { reason: 'no case renders an object from it', advice: this.#adviseOnValues(file) };
    // A template that needs a deleted helper or data file fails, or has another output.
    if (role === 'validation' || !existsSync(file.path)) return undefined;
    if (role === 'defaults')
      return this.#isEnabled(file.chart)
        ? undefined
        : { reason: 'no case enables its subchart', advice: this.#adviseOnValues(undefined) };
    const users = this.#listUsers(file);
    if (users.some((it) => this.#runs(it))) return undefined;
    const template = users.find((it) => roleInChart(it) === 'template');
    if (template !== undefined)
      return {
        reason: `no case renders ${nameInChart(template)}, which uses it`,
        advice: this.#adviseOnValues(template),
      };
    return role === 'data' && isValuesFile(file)
      ? { reason: 'no case uses these values', advice: "add the file to the chart's eachValues" }
      : undefined;
  }

  #adviseOnValues(template: ChartFile | undefined): string {
    const values = listEnablingValues(template?.text ?? '');
    const isInSubchart = template !== undefined && !this.#releases.has(template.chart);
    const scope = isInSubchart ? ` for the subchart ${basename(template.chart)}` : '';
    const effect = values.length === 0 ? 'enables it' : `sets ${values.join(' and ')}${scope}`;
    return `add a values file that ${effect} to the chart's eachValues`;
  }

  #listSources(): readonly ChartFile[] {
    this.#sources ??= [...this.#loaded].flatMap(listSources);
    return this.#sources;
  }

  /** Lists the files that mention this one, directly or through helpers. */
  #listUsers(file: ChartFile): ChartFile[] {
    // The loop also visits the helpers that it adds.
    const found = new Map([[file.path, file]]);
    for (const used of found.values()) {
      if (used !== file && roleInChart(used) !== 'helper') continue;
      for (const source of this.#listSources())
        if (!found.has(source.path) && mentionsFile(source.text, used))
          found.set(source.path, source);
    }
    return [...found.values()].slice(1);
  }

  /** Default values count, because a template can evaluate them with `tpl`. */
  #runs(source: ChartFile): boolean {
    return (
      this.#rendered.has(source.path) || ['validation', 'defaults'].includes(roleInChart(source))
    );
  }

  /** A library chart has no templates of objects, so nothing shows that it is disabled. */
  #isEnabled(chart: string): boolean {
    return (
      this.#releases.has(chart) ||
      [...this.#rendered].some((it) => isInside(chart, it)) ||
      !this.#listSources().some((it) => it.chart === chart && roleInChart(it) === 'template')
    );
  }
}
