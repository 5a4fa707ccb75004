// Finds the place at which to report a warning about Helm's output. For example, the warning about
// the quantity `1.2Gi` belongs at `size: 1.2Gi` in values.yaml, if the template prints
// `{{ .Values.size }}` there.
//
// 1. chart-outlines.ts finds the template line that has printed the field.
// 2. printed-value.ts finds the value that this line has printed, if a value can be the cause.
// 3. The warning is reported at that value, or else at the template line.
//
// This file only reads templates and values. For an error, chart-placement.ts renders the chart
// again, which is more exact. That would be too slow for warnings, because users often leave them
// unfixed, and every run may have to place one in each of a hundred renderings.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import { checkDocument } from '../../../client/diagnostics/check-file.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';
import { memberAt, type Problem } from '../../../client/diagnostics/problem.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { toDocument, type SourceField } from '../../repository/files/source-files.ts';
import { withValueAt } from '../../repository/helm/set-values.ts';
import { withFact } from '../findings/facts.ts';
import type { ChartValue } from './case-values.ts';
import type { ChartCase } from './chart-case.ts';
import { atTemplate, atValue, type Namer } from './chart-diagnostics.ts';
import { ChartOutlines } from './chart-outlines.ts';
import { otherThan, type OutputMistake } from './chart-placement.ts';
import { findPrintedValue } from './printed-value.ts';
import type { RenderedCases } from './rendered-cases.ts';
import type { PrintingLine } from './template-outline.ts';
import { textOf } from './template-text.ts';

export class WarningPlacement {
  readonly #cases: RenderedCases;
  readonly #nameOf: Namer;
  /** The outlines of each chart's templates, by the chart's directory. */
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
    // The templates of a downloaded chart are not searched, because its warnings are never shown.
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
    // The warning may now be in a values file or a helper. With this fact, the user can still
    // select, ignore and exclude the warning by the path of the object's template.
    return placed.file === nameOf(file) ? placed : withFact(placed, 'placed-outside-template');
  }

  #findCausingValue(
    { written, problem }: OutputMistake,
    printing: PrintingLine,
    chartCase: ChartCase,
    catalog: KindCatalog,
  ): ChartValue | undefined {
    if (problem === undefined) return undefined;
    // Unless an action such as `toYaml` has inserted the field, its key is literal text. A value
    // can then cause only a warning about the content, and only through an action.
    if (!printing.isInserted) {
      const hasAction = textOf(printing.line).includes('{{');
      if (!hasAction || concernsKey(problem, written, catalog)) return undefined;
    }
    const field = { path: problem.path, content: memberAt(written.value, problem.path) };
    return findPrintedValue(field, printing, this.#cases.placementOf(chartCase).values);
  }
}

/**
 * Whether a warning is about the presence of a field, and not about its content. For example, the
 * warning about a deprecated field stays whatever the field's value is.
 */
function concernsKey(
  problem: Problem,
  { value: object = null }: SourceField,
  catalog: KindCatalog,
): boolean {
  // `cluster-dependent` is about content, such as a node port outside the default range.
  if (problem.code === 'cluster-dependent') return false;
  // Apart from `server-warning`, the remaining codes are about presence, as `dropped-field` is.
  if (problem.code !== 'server-warning') return true;
  const value = memberAt(object, problem.path) ?? null;
  // A map, a list or a null is not tested, and its warning is taken to be about the key.
  if (typeof value === 'object') return true;
  // A `server-warning` is about the key if it remains when the field gets other content. A string
  // is replaced by "1", which is valid as a name, a label and a quantity.
  const changed = toDocument(withValueAt(object, problem.path, otherThan(value, '1')));
  return checkDocument('', changed, catalog, {}).diagnostics.some(
    ({ message }) => message === problem.message,
  );
}
