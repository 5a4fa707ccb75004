// Finds the file behind Helm's name of a template, such as `shop/charts/db/templates/secret.yaml`.
// That name has the names or aliases of the charts, which may differ from those of their directories.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import {
  readDocuments,
  type FilePosition,
} from '../../../apiserver/apimachinery/manifest-reader.js';
import { fallBackOnError } from '../../command.js';
import { isArchive } from './sources.js';

function readYaml(chart: string, name: string): JsonObject {
  const value = fallBackOnError(
    null,
    () => readDocuments(readFileSync(join(chart, name)))[0]?.value,
  );
  return isJsonObject(value) ? value : {};
}

/** Returns the directory or the archive of a subchart. */
function findSubchart(chart: string, alias: string): string | undefined {
  const dependency = ['Chart.yaml', 'requirements.yaml']
    .flatMap((file) => getObjects(readYaml(chart, file), 'dependencies'))
    .find((it) => (getString(it, 'alias') || getString(it, 'name')) === alias);
  const name = getString(dependency ?? {}, 'name') || alias;
  const hasName = (directory: string): boolean =>
    getString(readYaml(directory, 'Chart.yaml'), 'name') === name;
  const parent = join(chart, 'charts');
  const entries = fallBackOnError([], () => readdirSync(parent));
  const directories = entries.map((entry) => join(parent, entry));
  // `helm dependency build` packs a local dependency, but its directory is what the user edits.
  const repository = getString(dependency ?? {}, 'repository');
  if (repository.startsWith('file://'))
    directories.push(resolve(chart, repository.slice('file://'.length)));
  const archive = entries.find(
    (entry) =>
      isArchive(entry) && entry.startsWith(name) && /^-v?\d/.test(entry.slice(name.length)),
  );
  return directories.find(hasName) ?? (archive && join(parent, archive));
}

export class TemplateFiles {
  readonly #chart: string;
  readonly #positions = new Map<string, FilePosition | undefined>();

  /** `chart` is a directory or an archive. */
  constructor(chart: string) {
    this.#chart = chart;
  }

  /** A template in an archive has the position of the archive. */
  locate(template: string): FilePosition | undefined {
    if (!this.#positions.has(template)) this.#positions.set(template, this.#search(template));
    return this.#positions.get(template);
  }

  /** Returns the template that an error of Helm names first, with the line if Helm gives it. */
  locateError(error: string): FilePosition | undefined {
    const [, template, line] = /([^\s("]+\/templates\/[^\s:)"]+)(?::(\d+))?/.exec(error) ?? [];
    const position = template === undefined ? undefined : this.locate(template);
    if (position === undefined || line === undefined || isArchive(position.file)) return position;
    return { ...position, line: Number(line) };
  }

  #search(template: string): FilePosition | undefined {
    let chart: string | undefined = this.#chart;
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
