// Finds the APIs that a chart's templates ask for, as in `.Capabilities.APIVersions.Has "…"`. Helm does
// not report these checks, so they are read from the text of the chart and of its subcharts.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { append } from '../../../runtime/collections/collections.ts';
import type { AskedApis } from '../model/chart.ts';
import { readText } from '../files/source-files.ts';
import { formatApi, isCustomApi, matchApi, type Api } from './api-versions.ts';
import { listChartFiles } from './chart-files.ts';

const yamlCommentLine = /^\s*#.*/gm;
const templateComment = /\{\{-?\s*\/\*[^]*?\*\/\s*-?\}\}/g;
/** Go templates call each `{{ … }}` an action. */
const templateAction = /\{\{[^]*?\}\}/g;

const findActions = (text: string): string[] =>
  text.replace(templateComment, '').match(templateAction) ?? [];

/** Templates often pass a file of `files/` to `tpl`, so those can have actions too. */
const readTemplates = (chart: string): string[] =>
  [join(chart, 'templates'), join(chart, 'files')]
    .filter((directory) => existsSync(directory))
    .flatMap((directory) => listChartFiles(directory).map((it) => readText(join(directory, it))));

const definition = /^\{\{-?\s*define\s+"([^"]+)"/;
const blockStart = /^\{\{-?\s*(if|range|with|block|define)\b/;
const blockEnd = /^\{\{-?\s*end\b/;
/** Matches `include $name` and `include (printf …)`, which could name any helper. */
const computedInclude = /\binclude\s+[$.]|\binclude\s+\((?!print[^)]*\.Template\.BasePath)/;

/**
 * Leaves out the helpers that nothing includes. A library chart has many, and some of them name APIs
 * that the chart never asks for.
 */
function listUsedActions(files: readonly (readonly string[])[]): string[] {
  const used: string[] = [];
  const helpers = new Map<string, string[]>();
  for (const actions of files) {
    let helper: string | undefined;
    let depth = 0;
    for (const action of actions) {
      if (depth === 0) helper = definition.exec(action)?.[1];
      if (helper === undefined) used.push(action);
      else append(helpers, helper, action);
      if (blockStart.test(action)) depth += 1;
      else if (blockEnd.test(action)) depth = Math.max(0, depth - 1);
    }
  }
  // The loop also visits the actions that it adds.
  for (const action of used) {
    const quoted = action.split(/["`]/);
    for (const name of computedInclude.test(action) ? [...helpers.keys()] : quoted) {
      used.push(...(helpers.get(name) ?? []));
      helpers.delete(name);
    }
  }
  return used;
}

/** Matches `.Capabilities.APIVersions`, `$apis.Has`, and a helper such as `common.apiVersions.has`. */
const capabilityCheck = /\.apiVersions\b|\.Has\b/i;
/** Matches `.Has $api`, `.Has .Values.api` and `.Has (printf …)`. */
const computedCheck = /\.Has\s+[$.(]/;

/** These groups are the formats of configuration files, and no cluster serves them. */
const configurationGroup = /\.config\.k8s\.io\//;

const findApis = (text: string): Api[] =>
  text
    .split(/[\s"'`,[\]{}()]+/)
    .filter((word) => word.includes('/v') && !configurationGroup.test(word))
    .flatMap((word) => matchApi(word) ?? []);

/** @param charts The directories of a chart and of its subcharts. */
export function findAskedApis(charts: readonly string[]): AskedApis {
  const values = charts.map((it) => readText(join(it, 'values.yaml')).replace(yamlCommentLine, ''));
  const files = [...values, ...charts.flatMap(readTemplates)].map(findActions);
  const listAsked = (actions: readonly string[]): Api[] => {
    const checks = actions.filter((action) => capabilityCheck.test(action));
    // A computed name may come from any action, or from a default value.
    const hasComputedName = checks.some((action) => computedCheck.test(action));
    return (hasComputedName ? [...actions, ...values] : checks).flatMap(findApis);
  };
  // The user's values can include any helper, through `tpl`.
  const all = files.flat();
  return {
    readsCapabilities: all.some((action) => capabilityCheck.test(action)),
    names: [
      ...new Set(listAsked(listUsedActions(files)).filter(isCustomApi).map(formatApi)),
    ].sort(),
    builtInNames: listAsked(all)
      .filter((it) => !isCustomApi(it) && it.kind === undefined)
      .map(formatApi),
  };
}
