// Warns about misspelled keys in the values that the user gives to a chart. Helm silently ignores
// `replicaCont: 3`, so this reports `no template reads replicaCont`, with the hint
// `did you mean "replicaCount"?`. A key is reported only if all of this holds:
//
// 1. The chart's defaults lack the key, but have a similar one that the user has not set.
// 2. No template or values file refers to the key.
// 3. Helm's output stays the same when the key gets another value.
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import { isWithin, parentOf, type FieldPath } from '../../../client/diagnostics/problem.ts';
import { findMisspelled } from '../../../client/diagnostics/wording.ts';
import type { SourceField } from '../../repository/files/source-files.ts';
import { dependenciesOf } from '../../repository/helm/chart-dependencies.ts';
import { listChartFiles } from '../../repository/helm/chart-files.ts';
import { runHelmTemplate } from '../../repository/helm/helm-template.ts';
import type { ChartRendering } from '../../repository/helm/render-chart.ts';
import { isArchive } from '../../repository/model/project-format.ts';
import type { HelmRun } from '../../repository/model/rendering.ts';
import type { CaseValues } from './case-values.ts';
import type { ChartChecksDeps } from './chart-checks.ts';
import { atValue, type Namer } from './chart-diagnostics.ts';
import { listValuePaths, readTemplates } from './template-text.ts';

/** Testing a key costs up to two renderings. */
const maxSuspects = 5;
/** The value that a key gets for the test. Its length is unlikely to equal that of a real value. */
const probe = 'zqprobe-of-an-unusual-length';

export async function findUnreadValues(
  { run, stdout }: ChartRendering,
  values: CaseValues,
  { context, selected }: ChartChecksDeps,
): Promise<Diagnostic[]> {
  const suspects = values.listGiven().flatMap((value) => {
    const intendedKey = findIntendedKey(value.path, values);
    return intendedKey === undefined ? [] : { value, intendedKey };
  });
  // The templates in a `.tgz` archive cannot be searched for a key.
  if (suspects.length === 0 || isArchive(run.path)) return [];
  const usage = readValueUsage(run, values);
  const unnamed = suspects.filter(({ value }) => !usage.namesKey(String(value.path.at(-1))));

  const changesOutput = async (path: FieldPath): Promise<boolean> => {
    const changed = await runHelmTemplate(values.withValue(path, probe), context);
    // The texts cannot be compared for equality, because generated passwords differ each time.
    return changed.stdout.length !== stdout.length || changed.stdout.includes(probe);
  };
  const warnings: Diagnostic[] = [];
  for (const { value, intendedKey } of unnamed.slice(0, maxSuspects)) {
    const { path } = value;
    const at = value.locate();
    if (at === undefined || (await changesOutput(path))) continue;
    // If a template may read the key without naming it, the suggested spelling must have an effect.
    // Otherwise the key may be correct, and its template only disabled. For example,
    // `ingress.enabled: false` disables a `toYaml .Values.ingress.annotations`.
    const intendedPath = [...parentOf(path), intendedKey];
    if (usage.mayReadUnnamed(path) && !(await changesOutput(intendedPath))) continue;
    warnings.push(toWarning(path, intendedKey, at, selected.nameOf));
  }
  return warnings;
}

/** Describes which values a chart reads, as far as its text shows that. */
interface ValueUsage {
  /** Whether a key occurs as `.key` or `"key"`. */
  readonly namesKey: (key: string) => boolean;
  /**
   * Whether a template may read a value although `namesKey` is false, as `toYaml .Values.resources`
   * reads all keys below `resources`.
   */
  readonly mayReadUnnamed: (path: FieldPath) => boolean;
}

function readValueUsage(run: HelmRun, values: CaseValues): ValueUsage {
  // The values files are searched too, because a value can read another one through `tpl`.
  const text = [...readTemplates(run.path), ...values.files.map((it) => it.document)]
    .map((it) => it.text)
    .join('\n');
  const namedKeys = new Set(text.match(/(?<=[."])\w[\w-]*/g));
  // Packed subcharts and the files in `files/` may have templates too, but are not part of `text`.
  const hasUnsearchedFiles = listChartFiles(run.path).some(
    (it) => isArchive(it) || it.startsWith('files'),
  );
  const subchartKeys = dependenciesOf(run.chart).map(({ name, alias }) => alias || name);
  const isPassedToSubchart = (path: FieldPath): boolean =>
    ['global', ...subchartKeys].includes(String(path[0]));
  return {
    namesKey: (key) => namedKeys.has(key),
    mayReadUnnamed: (path) =>
      hasUnsearchedFiles ||
      isPassedToSubchart(path) ||
      listValuePaths(text).some((readPath) => isWithin(path, readPath)),
  };
}

function toWarning(path: FieldPath, intended: string, at: SourceField, nameOf: Namer): Diagnostic {
  const mistake = {
    code: 'no-effect',
    message: `no template reads ${path.join('.')}`,
    hint: `did you mean "${intended}"?`,
  } as const;
  const warning = atValue(
    { ...mistake, file: at.file, severity: 'warning' },
    { ...mistake, path, isAtKey: true },
    at,
    undefined,
    nameOf,
  );
  // The report must not quote the line. A misspelled key such as `pasword` is not recognized as a
  // credential, so its value would be shown.
  return { ...warning, excerpt: undefined };
}

/**
 * Returns the key that the last key of `path` probably misspells. The candidates are its siblings
 * in the defaults that the user has not set. A path that the defaults have is not misspelled.
 */
function findIntendedKey(path: FieldPath, values: CaseValues): string | undefined {
  if (values.find(path, { isDefault: true }) !== undefined) return undefined;
  const parent = parentOf(path);
  const defaults = values.find(parent, { isDefault: true })?.value;
  if (!isJsonObject(defaults)) return undefined;
  const unset = Object.keys(defaults).filter((key) => values.find([...parent, key])?.isDefault);
  return findMisspelled(String(path.at(-1)), unset);
}
