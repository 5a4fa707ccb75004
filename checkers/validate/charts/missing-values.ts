// Finds out whether a mistake in Helm's output comes from something that only a real installation
// has: a value, a dependency or the release's name.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.js';
import { isJsonObject, stringOrEmpty } from '../../../apiserver/apimachinery/kube-object.js';
import { checkFile } from '../../../client/diagnostics/check-file.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.js';
import { memberAt, type FieldPath } from '../../../client/diagnostics/problem.js';
import type { SourceFiles } from '../../repository/files/source-files.js';
import type { CompleteChart } from '../../repository/model/chart.js';
import { LacksDependency } from '../../repository/model/not-rendered.js';
import type { HelmRun } from '../../repository/model/rendering.js';
import { dummyValue, variable } from '../findings/placeholders.js';
import { CaseValues, type ChartValue } from './case-values.js';
import type { ChartCase } from './chart-case.js';
import type { Cause, OutputMistake } from './chart-placement.js';
import { textOf } from './template-text.js';

/**
 * Whether a value is a list item that the case sets. Helm replaces a list as a whole, so no other
 * values file can add a missing field to it.
 */
const isGivenItem = ({ isDefault, path, value }: ChartValue): boolean =>
  !isDefault &&
  path.some((key) => typeof key === 'number') &&
  isJsonObject(value) &&
  !isEmpty(value);

/** Whether a mistake comes from a value that another values file, or an absent chart, would supply. */
export function needsFurtherValues({ input, value }: Cause, chartCase: ChartCase): boolean {
  const { isPartial = false, lacksChart = false, hasUnknownValues = false } = chartCase;
  if (value !== undefined && isGivenItem(value)) return false;
  if (input === 'empty') return isPartial || lacksChart;
  if (!isPartial || value === undefined) return false;
  // A default such as `port: 0` stands for a number that the other cases give.
  if (value.value === 0 && chartCase.isOptional === true) return true;
  return (hasUnknownValues && value.isDefault) || dummyValue.test(stringOrEmpty(value.value));
}

/**
 * Whether the faulty line has a placeholder such as `$HOST`, which a pipeline replaces before Helm
 * runs.
 */
export function needsSubstitution(
  { code }: Diagnostic,
  output: string,
  { isPartial = false }: ChartCase,
  values: CaseValues,
): boolean {
  if (!isPartial || code === 'unknown-field') return false;
  return values
    .listGiven()
    .map(({ value }) => stringOrEmpty(value))
    .some((text) => output.includes(text) && variable.test(text));
}

/** Whether a name is too long only because of the release name that `helm template` invents. */
export function dependsOnReleaseName(
  { code, field }: Diagnostic,
  chartCase: ChartCase,
  document: ParsedDocument,
  catalog: KindCatalog,
): boolean {
  const mayBeAboutLength = code === 'invalid-value' || code === 'server-warning';
  if (!mayBeAboutLength || (chartCase.owner ?? chartCase.tree) !== undefined) return false;
  const text = document.text.replaceAll(/release-name-(?=[a-z])/g, '');
  return (
    text !== document.text &&
    !checkFile('', text, catalog).diagnostics.some((it) => it.field === field)
  );
}

/** Returns the reason for the first missing dependency that the values do not disable. */
export function findMissingDependency(
  { chart, values }: Pick<HelmRun, 'chart' | 'values'>,
  { omitted = [] }: CompleteChart,
  sources: SourceFiles,
): LacksDependency | undefined {
  if (omitted.length === 0) return undefined;
  const run = { chart, path: chart, args: [], values };
  const given = new CaseValues({ run }, sources, () => undefined);
  const needed = omitted.find(({ condition }) => !given.disables(condition));
  return needed && new LacksDependency(needed.reason);
}

/** Returns the paths of the values that may cause an error by being empty or incomplete. */
export function listCausingPaths(
  { value, input, line }: Cause,
  { written, problem }: OutputMistake,
  values: CaseValues,
): FieldPath[] {
  if (value !== undefined && problem?.code !== 'unknown-field') return [value.path];
  if (input !== 'empty' || line === undefined) return [];
  const named = values.listPathsIn(textOf(line), line.template);
  const content = stringOrEmpty(problem && memberAt(written.value, problem.path));
  if (named.length > 0 || content === '') return named;
  // A line such as `host: {{ . }}` names no value, so the value is recognized by its content.
  return values
    .listGiven()
    .filter((it) => it.value === content)
    .map(({ path }) => path);
}
