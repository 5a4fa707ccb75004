// Lists the templates of a chart that have produced no object in any case, and so were not checked.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readText } from '../../repository/files/source-files.js';
import { dependenciesOf, listSubcharts } from '../../repository/helm/chart-dependencies.js';
import { roleInChart } from '../../repository/helm/chart-file.js';
import { listChartFiles, readHelmIgnore } from '../../repository/helm/chart-files.js';
import { isArchive } from '../../repository/model/project-format.js';
import { realPathOf } from '../survey.js';
import { listScopes } from './case-values.js';

/**
 * Returns the unused templates and packed subcharts of the chart `top`.
 * @param used The real paths that have yielded an object.
 */
export function listUnrenderedTemplates(top: string, used: ReadonlySet<string>): string[] {
  return listScopes(top, []).flatMap(({ directory: chart }) => {
    const isIgnored = readHelmIgnore(chart);
    const directory = join(chart, 'templates');
    const isUnused = (path: string): boolean => !used.has(realPathOf(path)) && !isIgnored(path);
    const templates = (existsSync(directory) ? listChartFiles(directory) : [])
      .filter((name) => !name.endsWith('NOTES.txt') && !name.startsWith('.'))
      .map((name) => join(directory, name))
      .filter(
        (path) =>
          isUnused(path) && roleInChart({ path, chart, text: readText(path) }) === 'template',
      );
    // Only a subchart with a `condition` counts. One that is always enabled and yields nothing is a
    // library.
    const optional = dependenciesOf(chart).filter(
      (it) => it.condition !== '' && it.directory === undefined,
    );
    const archives = listSubcharts(chart).filter(
      ({ path, name }) =>
        isArchive(path) && isUnused(path) && optional.some((it) => it.name === name),
    );
    return [...templates, ...archives.map(({ path }) => path)];
  });
}
