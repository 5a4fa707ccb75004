// Finds the file behind Helm's name of a template, such as `shop/charts/db/templates/secret.yaml`.
// That name has the names or aliases of the charts, which may differ from those of their directories.
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { FilePosition } from '../../../apiserver/apimachinery/manifest-reader.ts';
import type { Position } from '../model/rendering.ts';
import { isArchive } from '../model/project-format.ts';
import {
  dependenciesOf,
  listSubcharts,
  positionOfDependency,
  type ChartDependency,
} from './chart-dependencies.ts';

/** Captures the template and its optional line in a text such as `shop/templates/web.yaml:12`. */
const templateAndLine = /([^\s("]+\/templates\/[^\s:)"]+)(?::(\d+))?/;

/** Helm ignores an alias if the subchart's version is not in the range, and then uses the name. */
function findDependency(chart: string, alias: string): ChartDependency | undefined {
  const dependencies = dependenciesOf(chart);
  return (
    dependencies.find((it) => (it.alias || it.name) === alias) ??
    dependencies.find((it) => it.name === alias)
  );
}

/** Returns the path of a subchart. `alias` is its alias, its name, or its directory in `charts/`. */
function findSubchart(chart: string, alias: string): string | undefined {
  const dependency = findDependency(chart, alias);
  const subcharts = listSubcharts(chart);
  const inCharts = (
    subcharts.find((it) => it.name === (dependency?.name ?? alias)) ??
    subcharts.find((it) => basename(it.path) === alias)
  )?.path;
  if (inCharts !== undefined && !isArchive(inCharts)) return inCharts;
  // `helm dependency build` packs a `file://` dependency, but its directory is what the user edits.
  const localDirectory = dependency?.directory;
  return localDirectory !== undefined && existsSync(localDirectory) ? localDirectory : inCharts;
}

/** Whether a position is in the template itself. */
export const isTemplateFile = (position: Position | undefined): position is Position =>
  position !== undefined && position.template === undefined && !isArchive(position.file);

export class TemplateFiles {
  readonly #chart: string;
  readonly #positions = new Map<string, Position | undefined>();
  readonly #declaration: FilePosition | undefined;

  /** `chart` is a directory or an archive. `declaration` is the object that has had it pulled. */
  constructor(chart: string, declaration?: FilePosition) {
    this.#declaration = declaration;
    this.#chart = chart;
  }

  /** Returns the template's file, the archive that contains it, or the line that has had it pulled. */
  locate(template: string): Position | undefined {
    if (!this.#positions.has(template)) this.#positions.set(template, this.#search(template));
    return this.#positions.get(template);
  }

  /** Returns the template that an error of Helm names first, with the line if Helm gives it. */
  locateError(error: string): Position | undefined {
    const [, template, line] = templateAndLine.exec(error) ?? [];
    const position = template === undefined ? undefined : this.locate(template);
    return line !== undefined && isTemplateFile(position)
      ? { ...position, line: Number(line) }
      : position;
  }

  #search(template: string): Position | undefined {
    if (this.#declaration !== undefined) return { ...this.#declaration, template };
    // The first segment names the top chart.
    const segments = template.split('/').slice(1);
    // A template can put any text into an error or into the output.
    if (segments.some((it) => it === '..' || it.includes('\\'))) return undefined;
    return locateIn(this.#chart, segments, template);
  }
}

/** @param segments The path below `chart`, in which `charts/ALIAS` descends into a subchart. */
function locateIn(chart: string, segments: string[], template: string): Position | undefined {
  const [directory, alias = '', ...rest] = segments;
  if (isArchive(chart) || directory !== 'charts') {
    const file = isArchive(chart) ? chart : join(chart, ...segments);
    return existsSync(file) ? { file } : undefined;
  }
  const subchart = findSubchart(chart, alias);
  if (subchart !== undefined) return locateIn(subchart, rest, template);
  // A pulled dependency has no file in the repository, so its entry in Chart.yaml stands for it.
  const dependency = findDependency(chart, alias);
  return dependency && { ...positionOfDependency(dependency), template };
}
