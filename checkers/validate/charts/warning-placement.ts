// Places a warning about Helm's output at the value that causes it, or else at the template's line.
// chart-placement.ts does that for an error by rendering the chart again. A repository may keep a
// warning in each of a hundred cases for years, so this file only reads the templates and the values.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { checkDocument } from '../../../client/diagnostics/check-file.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.js';
import { memberAt, type Problem } from '../../../client/diagnostics/problem.js';
import { getOrCompute } from '../../../runtime/collections.js';
import { toDocument, type SourceField } from '../../repository/files/source-files.js';
import { withValueAt } from '../../repository/helm/set-values.js';
import { withFact } from '../findings/facts.js';
import type { ChartValue } from './case-values.js';
import type { ChartCase } from './chart-case.js';
import { atTemplate, atValue, type Namer } from './chart-diagnostics.js';
import { ChartOutlines } from './chart-outlines.js';
import { otherThan, type OutputMistake } from './chart-placement.js';
import { findPrintedValue } from './printed-value.js';
import type { RenderedCases } from './rendered-cases.js';
import type { PrintingLine } from './template-outline.js';
import { textOf } from './template-text.js';

export class WarningPlacement {
  readonly #cases: RenderedCases;
  readonly #nameOf: Namer;
  readonly #outlines = new Map<string, ChartOutlines>();

  constructor(cases: RenderedCases, nameOf: Namer) {
    this.#cases = cases;
    this.#nameOf = nameOf;
  }

  place(
    warning: Diagnostic,
    mistake: OutputMistake,
    { chartCase, document }: { chartCase: ChartCase; document: ParsedDocument },
    catalog: KindCatalog,
  ): Diagnostic {
    const nameOf = this.#nameOf;
    const { file } = mistake.written;
    const { chart } = chartCase.run;
    const outlines = getOrCompute(this.#outlines, chart, () => new ChartOutlines(chart));
    // The warnings of a pulled chart are never shown.
    const printing = chartCase.isPulled === true ? undefined : outlines.findLine(mistake);
    if (printing === undefined) return atTemplate(warning, file, undefined, nameOf);

    const value = this.#findCausingValue(mistake, printing, chartCase, catalog);
    const at = value && this.#cases.locateValue(value, chartCase);
    const { line } = printing;
    const through = { file: nameOf(line.template.file), line: line.line };
    const placed =
      at === undefined
        ? atTemplate(warning, file, line, nameOf)
        : { ...atValue(warning, mistake.problem, at, document, nameOf), through };
    return placed.file === nameOf(file) ? placed : withFact(placed, 'placed-outside-template');
  }

  #findCausingValue(
    { written, problem }: OutputMistake,
    printing: PrintingLine,
    chartCase: ChartCase,
    catalog: KindCatalog,
  ): ChartValue | undefined {
    if (problem === undefined) return undefined;
    // If the template spells out the key, a value can be at fault only for the field's content.
    if (!printing.isInserted) {
      const hasAction = textOf(printing.line).includes('{{');
      if (!hasAction || concernsKey(problem, written, catalog)) return undefined;
    }
    const field = { path: problem.path, content: memberAt(written.value, problem.path) };
    return findPrintedValue(field, printing, this.#cases.placementOf(chartCase).values);
  }
}

/** Whether the warning would stay with another value, as that about a deprecated field does. */
function concernsKey(
  problem: Problem,
  { value: object = null }: SourceField,
  catalog: KindCatalog,
): boolean {
  // A value such as a node port is outside the default range.
  if (problem.code === 'cluster-dependent') return false;
  // The other codes, such as `dropped-field`, are about a field's presence.
  if (problem.code !== 'server-warning') return true;
  const value = memberAt(object, problem.path) ?? null;
  if (typeof value === 'object') return true;
  // The API server has warnings of both types, so the object is checked again with another value.
  // "1" is valid as a name, as a label and as a quantity.
  const changed = toDocument(withValueAt(object, problem.path, otherThan(value, '1')));
  return checkDocument('', changed, catalog, {}).diagnostics.some(
    ({ message }) => message === problem.message,
  );
}
