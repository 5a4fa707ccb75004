// Finds misspelled keys in a values file, such as `replicaCont`. A key is a suspect if it resembles
// one of the defaults, but neither the defaults nor a template has it. It is reported if a
// rendering with another value gives the same output.
import { isJsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import { isWithin, parentOf, type FieldPath } from '../../../client/diagnostics/problem.js';
import { findMisspelled } from '../../../client/diagnostics/wording.js';
import type { SourceField } from '../../repository/files/source-files.js';
import { dependenciesOf } from '../../repository/helm/chart-dependencies.js';
import { listChartFiles } from '../../repository/helm/chart-files.js';
import { runHelmTemplate } from '../../repository/helm/helm-template.js';
import type { ChartRendering } from '../../repository/helm/render-chart.js';
import { isArchive } from '../../repository/model/project-format.js';
import type { CaseValues } from './case-values.js';
import type { ChartChecksDeps } from './chart-checks.js';
import { atValue, type Namer } from './chart-diagnostics.js';
import { listValuePaths, readTemplates } from './template-text.js';

/** Testing a key costs up to two renderings. */
const maxSuspects = 5;
const probe = 'zqprobe-of-an-unusual-length';

export async function findUnreadValues(
  { run, stdout }: ChartRendering,
  values: CaseValues,
  { context, selected }: ChartChecksDeps,
): Promise<Diagnostic[]> {
  const suspects = values.listGiven().flatMap((value) => {
    const intended = findIntendedKey(value.path, values);
    return intended === undefined ? [] : { value, intended };
  });
  if (suspects.length === 0 || isArchive(run.path)) return [];
  // The values files are searched too, because a value can read another one through `tpl`.
  const text = [...readTemplates(run.path), ...values.files.map((it) => it.document)]
    .map((it) => it.text)
    .join('\n');
  const words = new Set(text.match(/(?<=[."])\w[\w-]*/g));
  const hasUnreadText = listChartFiles(run.path).some(
    (it) => isArchive(it) || it.startsWith('files'),
  );
  const dependencies = dependenciesOf(run.chart).map(({ name, alias }) => alias || name);
  // A disabled template may use the key without naming it, by copying its parent with `toYaml`.
  const mayBeCopied = (path: FieldPath): boolean =>
    hasUnreadText ||
    ['global', ...dependencies].includes(String(path[0])) ||
    listValuePaths(text).some((it) => isWithin(path, it));
  const changesOutput = async (path: FieldPath): Promise<boolean> => {
    const changed = await runHelmTemplate(values.withValue(path, probe), context);
    // Only the lengths are compared, because random values differ in each rendering.
    return changed.stdout.length !== stdout.length || changed.stdout.includes(probe);
  };
  const warnings: Diagnostic[] = [];
  const unread = suspects.filter(({ value }) => !words.has(String(value.path.at(-1))));
  for (const {
    value: { path, locate },
    intended,
  } of unread.slice(0, maxSuspects)) {
    const at = locate();
    if (at === undefined || (await changesOutput(path))) continue;
    // If the intended key has no effect either, the template that reads both may just be disabled.
    if (mayBeCopied(path) && !(await changesOutput([...parentOf(path), intended]))) continue;
    warnings.push(toWarning(path, intended, at, selected.nameOf));
  }
  return warnings;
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
  // There is no excerpt, because a misspelled key such as `pasword` is not recognized as a
  // credential.
  return { ...warning, excerpt: undefined };
}

/** Returns a similar key of the defaults that the case does not set, if the defaults lack the path. */
function findIntendedKey(path: FieldPath, values: CaseValues): string | undefined {
  if (values.find(path, { isDefault: true }) !== undefined) return undefined;
  const parent = parentOf(path);
  const defaults = values.find(parent, { isDefault: true })?.value;
  if (!isJsonObject(defaults)) return undefined;
  const unset = Object.keys(defaults).filter((key) => values.find([...parent, key])?.isDefault);
  return findMisspelled(String(path.at(-1)), unset);
}
