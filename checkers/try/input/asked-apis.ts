// Finds the APIs that a chart's templates ask for, as in `.Capabilities.APIVersions.Has "…"`. Helm does
// not report these checks, so they are read from the text of the chart and of its subcharts.
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isCustomApi, matchApi } from './api-versions.js';
import { unpackChart } from './chart-files.js';
import { isArchive } from './sources.js';

/** Resolves to `''` for a directory, and for an unreadable file, which Helm itself reports. */
const readText = (file: string): Promise<string> => readFile(file, 'utf8').catch(() => '');

const listPaths = async (directory: string, { recursive = false } = {}): Promise<string[]> =>
  (await readdir(directory, { recursive }).catch(() => [])).map((name) => join(directory, name));

interface ChartText {
  /** The content of each `{{ … }}`, without comments. */
  readonly actions: readonly string[];
  /** The text of values.yaml, without comment lines. */
  readonly values: string;
}

const yamlCommentLine = /^\s*#.*/gm;
const templateComment = /\{\{-?\s*\/\*[^]*?\*\/\s*-?\}\}/g;
/** Go templates call each `{{ … }}` an action. */
const templateAction = /\{\{[^]*?\}\}/g;

const findActions = (text: string): string[] =>
  text.replace(templateComment, '').match(templateAction) ?? [];

/** Returns the texts of the chart and of its subcharts. */
async function readChartTexts(chart: string, unpackDirectory: string): Promise<ChartText[]> {
  const values = (await readText(join(chart, 'values.yaml'))).replace(yamlCommentLine, '');
  // Templates often pass a value, or a file of `files/`, to `tpl`, so those can have actions too.
  const fileContents = [values];
  for (const name of ['templates', 'files'])
    for (const file of await listPaths(join(chart, name), { recursive: true }))
      fileContents.push(await readText(file));
  const texts: ChartText[] = [{ actions: fileContents.flatMap(findActions), values }];
  for (const path of await listPaths(join(chart, 'charts'))) {
    const subchart = isArchive(path)
      ? await unpackChart(path, unpackDirectory).catch(() => path)
      : path;
    if (existsSync(join(subchart, 'Chart.yaml')))
      texts.push(...(await readChartTexts(subchart, unpackDirectory)));
  }
  return texts;
}

/** Matches `.Capabilities.APIVersions`, `$apis.Has`, and a helper such as `common.apiVersions.has`. */
const capabilityCheck = /\.apiVersions\b|\.Has\b/i;
/** Matches `.Has $api`, `.Has .Values.api` and `.Has (printf …)`. */
const computedCheck = /\.Has\s+[$.(]/;

/** Returns the APIs in a text that a CRD can provide, because --api-versions can add only those. */
const findApis = (text: string): string[] =>
  text.split(/[\s"'`,[\]{}()]+/).filter((word) => {
    const api = word.includes('/v') ? matchApi(word) : undefined;
    return api !== undefined && isCustomApi(api);
  });

export interface AskedApis {
  /** Whether a template reads `.Capabilities.APIVersions` at all. */
  readonly readsCapabilities: boolean;
  /** Each is `GROUP/VERSION` or `GROUP/VERSION/KIND`. */
  readonly names: readonly string[];
}

export async function findAskedApis(chart: string, unpackDirectory: string): Promise<AskedApis> {
  const texts = await readChartTexts(chart, unpackDirectory);
  const actions = texts.flatMap((text) => text.actions);
  const checks = actions.filter((action) => capabilityCheck.test(action));
  // A computed name may come from any action, or from a default value.
  const hasComputedName = checks.some((action) => computedCheck.test(action));
  const textsToSearch = hasComputedName
    ? [...actions, ...texts.map(({ values }) => values)]
    : checks;
  return {
    readsCapabilities: checks.length > 0,
    names: [...new Set(textsToSearch.flatMap(findApis))].sort(),
  };
}
