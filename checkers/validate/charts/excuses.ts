// Recognizes a mistake in Helm's output that a real installation of the chart would not have.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { stringOrEmpty } from '../../../apiserver/apimachinery/kube-object.js';
import { checkFile } from '../../../client/diagnostics/check-file.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.js';
import type { ChartCase } from './chart-case.js';
import type { Cause } from './chart-placement.js';

/** Matches a default that only asks to be replaced, such as `CHANGE_ME` or `<your-domain>`. */
const dummyValue = /^<.*>$|(?:change|replace)[ _-]?me|^todo$/i;

/** Whether a mistake comes from a value that another layer, or an absent chart, would supply. */
export function awaitsValue({ input, value }: Cause, chartCase: ChartCase): boolean {
  const { isPartial = false, lacksChart = false, hasUnknownValues = false } = chartCase;
  if (input === 'empty') return isPartial || lacksChart;
  if (!isPartial || value === undefined) return false;
  return (hasUnknownValues && value.isDefault) || dummyValue.test(stringOrEmpty(value.value));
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
