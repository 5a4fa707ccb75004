// Decides whether a mistake in Helm's output is only a result of how `validate` has rendered the
// chart. A real installation may have things that the rendering lacks: further values, a
// dependency, or a shorter release name. For example, `image: ":1.0"` is no mistake if the defaults
// leave `image.repository` empty for the chart's user to set.
//
// The callers leave out a mistake that is explained here, or report the case as not checked.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject, stringOrEmpty } from '../../../apiserver/apimachinery/kube-object.ts';
import { checkFile } from '../../../client/diagnostics/check-file.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';
import { memberAt, type FieldPath } from '../../../client/diagnostics/problem.ts';
import type { SourceFiles } from '../../repository/files/source-files.ts';
import type { CompleteChart } from '../../repository/model/chart.ts';
import { LacksDependency } from '../../repository/model/not-rendered.ts';
import type { HelmRun } from '../../repository/model/rendering.ts';
import { dummyValue, variable } from '../findings/placeholders.ts';
import { CaseValues, type ChartValue } from './case-values.ts';
import type { ChartCase } from './chart-case.ts';
import type { Cause, OutputMistake } from './chart-placement.ts';
import { textOf } from './template-text.ts';

/**
 * Whether a value is a map inside a list that the user has set, such as `{name: http}` in `ports`.
 * Helm replaces a list as a whole, so no other values file can add a missing field to the map.
 */
const isGivenItem = ({ isDefault, path, value }: ChartValue): boolean =>
  !isDefault &&
  path.some((key) => typeof key === 'number') &&
  isJsonObject(value) &&
  !isEmpty(value);

/**
 * Whether further values may correct a mistake. They can come from another values file
 * (`isPartial`), or from a dependency or parent chart that the rendering lacks (`lacksChart`).
 */
export function needsFurtherValues({ input, value }: Cause, chartCase: ChartCase): boolean {
  const { isPartial = false, lacksChart = false, hasUnknownValues = false } = chartCase;
  if (value !== undefined && isGivenItem(value)) return false;
  const isFromEmptyValue = input === 'empty';
  if (isFromEmptyValue) return isPartial || lacksChart;
  if (!isPartial || value === undefined) return false;
  // Three kinds of non-empty values are expected to be replaced too. The first is a zero, such as
  // `port: 0`, if other cases check the chart (`isOptional`).
  const isUnsetNumber = value.value === 0 && chartCase.isOptional === true;
  // The second is any default, if the chart is also installed with unknown values, as by an
  // ApplicationSet.
  const mayBeOverridden = hasUnknownValues && value.isDefault;
  // The third is a dummy text such as `CHANGE_ME`.
  return isUnsetNumber || mayBeOverridden || dummyValue.test(stringOrEmpty(value.value));
}

/**
 * Whether the faulty line of Helm's output has a placeholder from a values file, such as `$HOST`. A
 * pipeline is expected to replace it before Helm runs. An unknown field is never excused, because
 * its key stays wrong whatever the value becomes.
 */
export function needsSubstitution(
  { code }: Diagnostic,
  outputLine: string,
  { isPartial = false }: ChartCase,
  values: CaseValues,
): boolean {
  if (!isPartial || code === 'unknown-field') return false;
  return values
    .listGiven()
    .map(({ value }) => stringOrEmpty(value))
    .some((text) => outputLine.includes(text) && variable.test(text));
}

/**
 * Whether a field is too long only because of the made-up release name. The object is checked again
 * with a text such as `release-name-web` shortened to `web`, to see whether the field becomes
 * valid.
 */
export function dependsOnReleaseName(
  { code, field }: Diagnostic,
  chartCase: ChartCase,
  document: ParsedDocument,
  catalog: KindCatalog,
): boolean {
  const mayBeAboutLength = code === 'invalid-value' || code === 'server-warning';
  // A HelmRelease, an Application or an entry of `helmCharts` gives the real name of the release.
  const hasRealName = (chartCase.owner ?? chartCase.tree) !== undefined;
  if (!mayBeAboutLength || hasRealName) return false;
  const shortened = document.text.replaceAll(/release-name-(?=[a-z])/g, '');
  if (shortened === document.text) return false;
  return !checkFile('', shortened, catalog).diagnostics.some((it) => it.field === field);
}

/**
 * Returns the reason why a chart is not fully checked, if it was rendered without a dependency. A
 * dependency does not count if the values disable it, as with `redis.enabled: false`.
 */
export function findMissingDependency(
  { chart, values }: Pick<HelmRun, 'chart' | 'values'>,
  { omitted = [] }: CompleteChart,
  sources: SourceFiles,
): LacksDependency | undefined {
  if (omitted.length === 0) return undefined;
  const run = { chart, path: chart, args: [], values };
  const caseValues = new CaseValues({ run }, sources, () => undefined);
  const needed = omitted.find(({ condition }) => !caseValues.disables(condition));
  return needed && new LacksDependency(needed.reason);
}

/**
 * Returns the paths of the values that may have caused an error. empty-defaults.ts tests whether
 * they come from an empty default of the chart that renders the case's Application. For example,
 * `host: .example.com` may come from `host: {{ .Values.name }}.example.com`.
 */
export function listCausingPaths(
  { value, input, line }: Cause,
  { written, problem }: OutputMistake,
  values: CaseValues,
): FieldPath[] {
  // The key of an unknown field is wrong whatever the value is.
  if (value !== undefined && problem?.code !== 'unknown-field') return [value.path];
  if (input !== 'empty' || line === undefined) return [];
  const namedPaths = values.listPathsIn(textOf(line), line.template);
  const content = stringOrEmpty(problem && memberAt(written.value, problem.path));
  if (namedPaths.length > 0 || content === '') return namedPaths;
  // A line such as `host: {{ . }}` names no value, so the value is recognized by its content.
  return values
    .listGiven()
    .filter((it) => it.value === content)
    .map(({ path }) => path);
}
