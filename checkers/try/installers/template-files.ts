// Finds the file behind Helm's name of a template, such as `shop/charts/db/templates/secret.yaml`.
// That name has the names or aliases of the charts, which may differ from those of their directories.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.js';
import { fallBackOnError } from '../../command.js';
import { dependenciesOf, readYamlOrEmpty } from '../input/project-inputs.js';
import { isArchive } from '../input/sources.js';

/** Matches what follows the chart's name in `db-1.2.0.tgz` or `db.tgz`, but not in `db-ha.tgz`. */
const archiveSuffix = /^(-v?\d|\.t)/;
/** Captures the template and its optional line in a text such as `shop/templates/web.yaml:12`. */
const templateAndLine = /([^\s("]+\/templates\/[^\s:)"]+)(?::(\d+))?/;

const nameOfChart = (directory: string): string =>
  getString(readYamlOrEmpty(join(directory, 'Chart.yaml')), 'name');

/** Returns the directory or the archive in `charts/` that has the chart with this name. */
function findInCharts(chart: string, name: string): string | undefined {
  const parent = join(chart, 'charts');
  const hasChart = (entry: string): boolean =>
    isArchive(entry)
      ? entry.startsWith(name) && archiveSuffix.test(entry.slice(name.length))
      : nameOfChart(join(parent, entry)) === name;
  const entry = fallBackOnError([], () => readdirSync(parent)).find(hasChart);
  return entry && join(parent, entry);
}

/** Returns the name of a dependency that `helm dependency build` has yet to provide. */
export const findMissingDependency = (chart: string): string | undefined =>
  dependenciesOf(chart).find(({ name }) => findInCharts(chart, name) === undefined)?.name;

/** Returns the path of a subchart. `alias` is its alias in Chart.yaml, or else its name. */
function findSubchart(chart: string, alias: string): string | undefined {
  const dependency = dependenciesOf(chart).find((it) => (it.alias || it.name) === alias);
  const inCharts = findInCharts(chart, dependency?.name ?? alias);
  if (inCharts !== undefined && !isArchive(inCharts)) return inCharts;
  // `helm dependency build` packs a `file://` dependency, but its directory is what the user edits.
  const localDirectory = dependency?.directory;
  return localDirectory !== undefined && existsSync(localDirectory) ? localDirectory : inCharts;
}

export class TemplateFiles {
  readonly #chart: string;
  readonly #positions = new Map<string, FilePosition | undefined>();

  /** `chart` is a directory or an archive. */
  constructor(chart: string) {
    this.#chart = chart;
  }

  /** Returns the template's file, or the archive that contains it. */
  locate(template: string): FilePosition | undefined {
    if (!this.#positions.has(template)) this.#positions.set(template, this.#search(template));
    return this.#positions.get(template);
  }

  /** Returns the template that an error of Helm names first, with the line if Helm gives it. */
  locateError(error: string): FilePosition | undefined {
    const [, template, line] = templateAndLine.exec(error) ?? [];
    const position = template === undefined ? undefined : this.locate(template);
    if (position === undefined || line === undefined || isArchive(position.file)) return position;
    return { ...position, line: Number(line) };
  }

  #search(template: string): FilePosition | undefined {
    let chart: string | undefined = this.#chart;
    // The first segment names the top chart. Each `charts/ALIAS` after it descends into a subchart.
    const segments = template.split('/').slice(1);
    while (!isArchive(chart) && segments[0] === 'charts') {
      const [, alias = ''] = segments.splice(0, 2);
      chart = findSubchart(chart, alias);
      if (chart === undefined) return undefined;
    }
    const file = isArchive(chart) ? chart : join(chart, ...segments);
    return existsSync(file) ? { file } : undefined;
  }
}
