// Places a warning about Helm's output at the value that causes it, or else at the template's line.
// chart-placement.ts does that for an error by rendering the chart again. A repository may keep a
// warning in each of a hundred cases for years, so this file only reads the templates and the values.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import type { Json } from '../../../apiserver/apimachinery/kube-object.js';
import { checkDocument } from '../../../client/diagnostics/check-file.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.js';
import {
  isSamePath,
  isWithin,
  memberAt,
  parentOf,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.js';
import { getOrCompute } from '../../../runtime/collections.js';
import { readText, toDocument, type SourceField } from '../../repository/files/source-files.js';
import { withValueAt } from '../../repository/helm/set-values.js';
import { isArchive } from '../../repository/model/project-format.js';
import { withFact } from '../findings/facts.js';
import { listScopes, type CaseValues, type ChartValue } from './case-values.js';
import type { ChartCase } from './chart-case.js';
import { atTemplate, atValue, type Namer } from './chart-diagnostics.js';
import { otherThan, type OutputMistake } from './chart-placement.js';
import type { RenderedCases } from './rendered-cases.js';
import { TemplateOutline, type PrintingLine } from './template-outline.js';
import { readTemplates, TemplateText, textOf, type TemplateLine } from './template-text.js';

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

    const getValues = (): CaseValues => this.#cases.placementOf(chartCase).values;
    const value = findWarnedValue(mistake, printing, getValues, catalog);
    const at = value && this.#cases.locateValue(value, chartCase);
    const { line } = printing;
    const through = { file: nameOf(line.template.file), line: line.line };
    const placed =
      at === undefined
        ? atTemplate(warning, file, line, nameOf)
        : { ...atValue(warning, mistake.problem, at, document, nameOf), through };
    return placed.file === nameOf(file) ? placed : withFact(placed, 'placed-outside-template');
  }
}

/** Keeps the outlines of one chart's templates, which all its cases share. */
export class ChartOutlines {
  readonly #chart: string;
  readonly #outlines = new Map<string, TemplateOutline>();
  #templates: readonly TemplateText[] | undefined;

  constructor(chart: string) {
    this.#chart = chart;
  }

  findLine({ written: { file, document }, line }: OutputMistake): PrintingLine | undefined {
    if (isArchive(file)) return undefined;
    const outline = getOrCompute(
      this.#outlines,
      file,
      () =>
        new TemplateOutline(new TemplateText(file, readText(file)), (name) =>
          this.#findHelper(name),
        ),
    );
    return outline.find(document.text.split('\n'), line - document.firstLine);
  }

  #findHelper(name: string): TemplateLine[] {
    this.#templates ??= listScopes(this.#chart, []).flatMap((it) => readTemplates(it.directory));
    const definitions = this.#templates
      .filter(({ text }) => text.includes(name))
      .map((it) => it.linesOfHelper(name));
    return definitions.find((lines) => lines.length > 0) ?? [];
  }
}

/** Returns the value that a line has copied into the field of a warning, if exactly one value fits. */
function findWarnedValue(
  { written, problem }: OutputMistake,
  { line, isInserted }: PrintingLine,
  getValues: () => CaseValues,
  catalog: KindCatalog,
): ChartValue | undefined {
  if (problem === undefined || (!isInserted && !textOf(line).includes('{{'))) return undefined;
  if (!isInserted && concernsKey(problem, written, catalog)) return undefined;
  const values = getValues();
  const printed = memberAt(written.value, problem.path);
  const readPaths = listReadPaths(line, values);
  const isRead = ({ path }: ChartValue): boolean => readPaths.some((it) => isWithin(path, it));
  const hasFittingKey = ({ path }: ChartValue): boolean => {
    const key = path.at(-1);
    if (typeof key === 'number' || readPaths.some((it) => isSamePath(path, it))) return true;
    return isInserted ? key === problem.path.at(-1) : textOf(line).includes(`.${key ?? ''}`);
  };
  const equal = values.list().filter((it) => isPrintedAs(it.value, printed) && hasFittingKey(it));
  let candidates = equal.some(isRead) || !isInserted ? equal.filter(isRead) : equal;
  // `limits.memory` and `requests.memory` are often equal, so the keys above them decide.
  for (let depth = 2; candidates.length > 1 && depth <= problem.path.length; depth++)
    candidates = candidates.filter(({ path }) => path.at(-depth) === problem.path.at(-depth));
  // If one list has two equal items, the later one is the duplicate.
  const lists = new Set(candidates.map(({ path }) => parentOf(path).join('.')));
  return lists.size === 1 ? candidates.at(-1) : undefined;
}

/** A template may quote a number, or print a string without quotes. */
const isPrintedAs = (value: Json, printed: Json | undefined): boolean =>
  typeof value === 'object' || typeof printed === 'object'
    ? equalJson(value, printed)
    : String(value) === String(printed);

/** A line such as `{{ toYaml . }}` names no value, and reads that of the `with` or `range` above it. */
function listReadPaths(line: TemplateLine, values: CaseValues): FieldPath[] {
  const { template } = line;
  const own = values.listPathsIn(textOf(line), template);
  if (own.length > 0) return own;
  const opening = template.lines
    .slice(0, line.line)
    .findLast((it) => /\b(?:with|range) .*\.Values\./.test(it));
  return values.listPathsIn(opening ?? '', template);
}

/** Whether the warning would stay with another value, as that about a deprecated field does. */
function concernsKey(
  problem: Problem,
  { value: object = null }: SourceField,
  catalog: KindCatalog,
): boolean {
  if (problem.code !== 'server-warning') return problem.code !== 'cluster-dependent';
  const value = memberAt(object, problem.path) ?? null;
  if (typeof value === 'object') return true;
  // "1" is valid as a name, as a label and as a quantity.
  const changed = toDocument(withValueAt(object, problem.path, otherThan(value, '1')));
  return checkDocument('', changed, catalog, {}).diagnostics.some(
    ({ message }) => message === problem.message,
  );
}
