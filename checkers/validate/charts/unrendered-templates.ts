// Lists the templates of a chart that have produced no object with any of the values that were
// tried. A typical one is `templates/ingress.yaml` if nothing sets `ingress.enabled`. The report
// names these templates, so that the user knows that they were not checked.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readText } from '../../repository/files/source-files.ts';
import { dependenciesOf, listSubcharts } from '../../repository/helm/chart-dependencies.ts';
import { roleInChart } from '../../repository/helm/chart-file.ts';
import { listChartFiles, readHelmIgnore } from '../../repository/helm/chart-files.ts';
import { isArchive } from '../../repository/model/project-format.ts';
import { realPathOf } from '../survey.ts';
import { listScopes } from './case-values.ts';

/**
 * Returns the paths of the unused templates of a chart and its subcharts. A subchart in a `.tgz`
 * archive is listed as a whole, and only if it has a `condition` such as `redis.enabled`.
 * @param used The real paths of the templates and archives that have produced an object.
 */
export function listUnrenderedTemplates(topChart: string, used: ReadonlySet<string>): string[] {
  const chartAndSubcharts = listScopes(topChart, []).map(({ directory }) => directory);
  return chartAndSubcharts.flatMap((chart) => {
    const isIgnored = readHelmIgnore(chart);
    const isUnused = (path: string): boolean => !used.has(realPathOf(path)) && !isIgnored(path);
    const templates = listFilesInTemplates(chart)
      .filter(isUnused)
      .filter((path) => isMeantToPrintObjects(path, chart));
    return [...templates, ...listConditionalArchives(chart).filter(isUnused)];
  });
}

/** Returns the files below `templates/`, without NOTES.txt and hidden files. */
function listFilesInTemplates(chart: string): string[] {
  const directory = join(chart, 'templates');
  if (!existsSync(directory)) return [];
  return listChartFiles(directory)
    .filter((name) => !name.endsWith('NOTES.txt') && !name.startsWith('.'))
    .map((name) => join(directory, name));
}

/** The result is false for `_helpers.tpl`, and for a template that only validates the values. */
const isMeantToPrintObjects = (path: string, chart: string): boolean =>
  roleInChart({ path, chart, text: readText(path) }) === 'template';

/**
 * Returns the archives in `charts/` whose dependency has a `condition` in Chart.yaml. Without a
 * condition, an archive that produces no object is often a library chart, which has nothing to
 * check. This rule misses a subchart that is disabled only by `tags` or by its own values.
 */
function listConditionalArchives(chart: string): string[] {
  // A `file://` dependency has a `directory`, whose templates are listed one by one instead.
  const conditional = dependenciesOf(chart).filter(
    ({ condition, directory }) => condition !== '' && directory === undefined,
  );
  return listSubcharts(chart)
    .filter(({ path, name }) => isArchive(path) && conditional.some((it) => it.name === name))
    .map(({ path }) => path);
}
