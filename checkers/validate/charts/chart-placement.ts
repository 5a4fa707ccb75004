// Places an error in Helm's output: at the value that causes it, or else at the line of the
// template. A value is suspected because it resembles the faulty field, and is blamed only if a
// rendering with another value changes that field.
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.js';
import { equalJson, stringifyJson } from '../../../apiserver/apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import {
  isWithin,
  memberAt,
  needsQuotes,
  parentOf,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.js';
import { withValueAt } from '../../repository/helm/set-values.js';
import type { HelmRun } from '../../repository/model/rendering.js';
import { isArchive } from '../../repository/model/project-format.js';
import type { SourceField } from '../../repository/files/source-files.js';
import { mayBreakName } from '../deployed/provenance.js';
import { isUnknown, type CaseValues, type ChartValue } from './case-values.js';
import type { MarkedChart } from './marked-chart.js';
import {
  findInsertingAction,
  findOutputLine,
  insertedIndentOf,
  type MarkedDocument,
  type OutputLine,
} from './marked-chart.js';
import type { TemplateText } from './template-text.js';
import {
  indentOf,
  listIncludedNames,
  listValuePaths,
  textOf,
  type TemplateLine,
} from './template-text.js';

/** A mistake in one document of the output. */
export interface OutputMistake {
  /** The document. Its `file` is the template. */
  readonly written: SourceField;
  readonly line: number;
  /** The faulty field, or undefined for a mistake in the text, such as a syntax error. */
  readonly problem: Problem | undefined;
}

export interface Cause {
  /** The line of the template, if it is known. */
  readonly line: TemplateLine | undefined;
  readonly value?: ChartValue | undefined;
  /** Set if the mistake comes from a value that is `empty`, or that has an `unknown` variable. */
  readonly input?: 'empty' | 'unknown' | undefined;
}

/** Matches an action that reads a helper, a variable, or a member of `with` or `range`. */
const indirectInput = /\{\{[^}]*(?:\b(?:include|template|tpl)\b|\$\w|[\s(]\.(?![A-Z]))/;

/**
 * Matches a line that reads only `.Chart` or `.Release`. If its output is empty, as for the typo
 * `.Chart.name`, no missing value is the cause.
 */
const onlyBuiltInMember =
  /^[^{]*\{\{-? *\$?\.(?:Chart|Release)\.(?!AppVersion)\w+(?: *\| *quote)? *-?\}\}[^{]*$/;

/** Testing a suspected value costs one rendering. */
const maxSuspects = 3;
/** After this many trial renderings, the further errors of a case are placed in its templates. */
const maxTrialsPerCase = 30;

export class ChartPlacement {
  readonly values: CaseValues;
  readonly #run: HelmRun;
  readonly #getMarkedChart: (options: { marksHelpers: boolean }) => Promise<MarkedChart>;
  #marked: Promise<{ chart: MarkedChart; documents: MarkedDocument[] }> | undefined;
  #trialCount = 0;

  constructor(
    run: HelmRun,
    values: CaseValues,
    getMarkedChart: (options: { marksHelpers: boolean }) => Promise<MarkedChart>,
  ) {
    this.values = values;
    this.#run = run;
    this.#getMarkedChart = getMarkedChart;
  }

  /** Renders the marked copy of the chart. If that fails, it tries again without markers in the helpers. */
  renderMarked(): Promise<{ chart: MarkedChart; documents: MarkedDocument[] }> {
    const render = async (marksHelpers: boolean) => {
      const chart = await this.#getMarkedChart({ marksHelpers });
      return { chart, documents: await chart.render(this.#run) };
    };
    this.#marked ??= render(true).then((it) => (it.documents.length > 0 ? it : render(false)));
    return this.#marked;
  }

  async findCause(mistake: OutputMistake): Promise<Cause> {
    const { written, problem } = mistake;
    const built = problem && memberAt(written.value, problem.path);
    const { chart, documents } = isArchive(this.#run.path)
      ? { chart: undefined, documents: [] }
      : await this.renderMarked();
    const output = findOutputLine(documents, written, mistake.line);
    if (chart === undefined || output === undefined)
      return {
        line: undefined,
        value: problem && this.#findCopiedValue(problem.path, built),
        input: problem !== undefined && looksEmpty(built) ? 'empty' : undefined,
      };
    const own = output.document.sources[output.index];
    const action = findInsertingAction(output);
    if (action !== undefined && isMisindented(action, output, problem)) return { line: action };
    const line = own ?? action;
    if (line === undefined)
      return { line, value: problem && this.#findCopiedValue(problem.path, built) };
    const suspected = this.#classifyInput(line, own === undefined, mistake);
    const isRefuted = suspected === 'empty' && (await this.#survivesValues(line, output, mistake));
    const input = isRefuted ? undefined : suspected;
    const value = this.#findRetyped(line) ?? (await this.#findCausingValue(mistake, output, line));
    if (value !== undefined || own === undefined) return { line, value, input };
    return { line: findCausingHelper(own, built, chart.templates) ?? own, input };
  }

  /** Returns the only value with a field's key and content. It serves if the line is unknown, as in a packed chart. */
  #findCopiedValue(path: FieldPath, built: Json | undefined): ChartValue | undefined {
    const equal = this.values
      .list()
      .filter((it) => it.path.at(-1) === path.at(-1) && equalJson(it.value, built));
    return equal.length === 1 ? equal[0] : undefined;
  }

  /**
   * Whether the faulty line stays the same when the empty values that it reads are filled with
   * samples. If so, those values are not the cause.
   */
  async #survivesValues(
    line: TemplateLine,
    { document, index }: OutputLine,
    { written, problem }: OutputMistake,
  ): Promise<boolean> {
    // An empty field cannot be tested this way, because its content may appear on the lines below
    // it.
    if (problem !== undefined && looksEmpty(memberAt(written.value, problem.path))) return false;
    if (++this.#trialCount > maxTrialsPerCase) return false;
    const supplied = this.values
      .listPathsIn(textOf(line), line.template)
      .reduce<Json>((all, path) => {
        const value = this.values.find(path)?.value ?? null;
        return isEmpty(value) ? withValueAt(all, path, sampleLike(value)) : all;
      }, {});
    const { chart } = await this.renderMarked();
    const values = [...this.#run.values, { content: Buffer.from(stringifyJson(supplied)) }];
    const documents = await chart.render({ ...this.#run, values });
    return documents.some(
      ({ file, lines }) => file === document.file && lines.includes(document.lines[index] ?? ''),
    );
  }

  /** Returns a value that the line reads, and whose type differs from that of its default. */
  #findRetyped(line: TemplateLine): ChartValue | undefined {
    return this.values
      .listPathsIn(textOf(line), line.template)
      .map((path) => this.values.findRetyped(path))
      .find((it) => it !== undefined && it.value !== null);
  }

  /**
   * Decides whether the faulty line reads an empty or an unknown value.
   * @param isInserted Whether the action at `line` has written the faulty key.
   */
  #classifyInput(
    line: TemplateLine,
    isInserted: boolean,
    { written, problem }: OutputMistake,
  ): Cause['input'] {
    const built = problem && memberAt(written.value, problem.path);
    const lacksContent = problem !== undefined && (built ?? null) === null;
    const text = (lacksContent && !isInserted ? line.template.blockAt(line.line) : [line])
      .map(textOf)
      .join('\n');
    const paths = this.values.listPathsIn(textOf(line), line.template);
    const values = paths.map((path) => this.values.find(path));
    const isMisspelled = paths.some((path) => this.values.findIntended(path) !== undefined);
    if (isMisspelled || problem?.code === 'unknown-field') return undefined;
    if (values.some(isUnknown)) return 'unknown';
    const readsEmpty = values.some((it) => isEmpty(it?.value ?? null));
    if (readsEmpty && !/\bdefault\b/.test(textOf(line))) return 'empty';
    if (problem === undefined || !looksEmpty(built) || !text.includes('{{')) return undefined;
    if (onlyBuiltInMember.test(textOf(line))) return undefined;
    // `web-` looks like the result of an empty value, but is not if each value that the line reads
    // is set.
    if (!isEmpty(built ?? null) && !readsEmpty && !indirectInput.test(text)) return undefined;
    // A key that the template never writes is missing whatever the values are.
    const key = String(problem.path.at(-1));
    const mayBeWritten =
      built !== undefined ||
      isInserted ||
      text.includes(`${key}:`) ||
      memberAt(written.value, parentOf(problem.path)) === null;
    return mayBeWritten ? 'empty' : undefined;
  }

  async #findCausingValue(
    mistake: OutputMistake,
    output: OutputLine,
    line: TemplateLine,
  ): Promise<ChartValue | undefined> {
    const isInserted = output.document.sources[output.index] === undefined;
    if (!textOf(line).includes('{{')) return undefined;
    const suspects = listSuspects(mistake, this.values.list(), { text: textOf(line), isInserted });
    for (const suspect of suspects.slice(0, maxSuspects)) {
      if (++this.#trialCount > maxTrialsPerCase) return undefined;
      if (await this.#affects(suspect, output)) return suspect;
    }
    return undefined;
  }

  /** Whether a rendering with a changed value changes the faulty line. */
  async #affects({ path, value }: ChartValue, { document, index }: OutputLine): Promise<boolean> {
    const { chart, documents } = await this.renderMarked();
    const probe = 'zqprobe';
    const linesOf = (all: readonly MarkedDocument[]): string[] =>
      all.filter(({ file }) => file === document.file).flatMap(({ lines }) => lines);
    const render = async (run: HelmRun): Promise<string[]> => linesOf(await chart.render(run));
    if (isJsonObject(value) || Array.isArray(value)) {
      const key = Array.isArray(value) ? value.length : probe;
      const lines = await render(this.values.withValue([...path, key], probe));
      return lines.some((it) => it.includes(probe));
    }
    const changed = await render(this.values.withValue(path, otherThan(value, probe)));
    const count = (lines: readonly string[]): number =>
      lines.filter((it) => it === document.lines[index]).length;
    return changed.length > 0 && count(changed) < count(linesOf(documents));
  }
}

function sampleLike(empty: Json): Json {
  if (Array.isArray(empty)) return ['sample'];
  // The sample is a digit, because Helm's `int` turns a word into 0, just like an empty value.
  return isJsonObject(empty) ? { sample: 'sample' } : '1';
}

/** Returns a different value of the same type. */
export function otherThan(value: Json, text: string): Json {
  if (typeof value === 'boolean') return !value;
  return typeof value === 'number' ? value + 1 : text;
}

/** Matches what a template makes of an empty value, such as `:1.0` for an image. */
const looksEmpty = (value: Json | undefined): boolean =>
  isEmpty(value ?? null) ||
  (typeof value === 'string' && /^[-:/.]|[-:/.]$|<nil>|<no value>/.test(value));

/** Returns the values that resemble the faulty field, the closest first. */
function listSuspects(
  { written, problem }: OutputMistake,
  values: readonly ChartValue[],
  { text, isInserted }: { text: string; isInserted: boolean },
): ChartValue[] {
  if (problem === undefined) return [];
  // For a missing field, the values are compared with the map that lacks it.
  const depth = problem.path.findLastIndex(
    (_, end) => memberAt(written.value, problem.path.slice(0, end + 1)) !== undefined,
  );
  const path = problem.path.slice(0, depth + 1);
  const built = memberAt(written.value, path);
  // No value is at fault if the template has misspelled the key, or has left out `quote`.
  const isTemplatesKey =
    problem.code === 'unknown-field' && text.includes(`${String(path.at(-1))}:`);
  if (!isInserted && (isTemplatesKey || needsQuotes(problem))) return [];
  const scoreOf = (it: ChartValue): number => {
    const key = it.path.findLast((each) => typeof each === 'string') ?? '';
    const resemblance = resemblanceOf(it.value, built, problem);
    const isRelated = text.includes(`.${key}`) || countSharedKeys(it.path, path) > 0;
    if (resemblance === 0 || (looksEmpty(built) && !isRelated)) return 0;
    const isNamed = listValuePaths(text).some((named) => isWithin(it.path, named));
    return resemblance + countSharedKeys(it.path, path) + (isRelated ? 2 : 0) + (isNamed ? 4 : 0);
  };
  const scored = values
    .map((value) => ({ value, score: scoreOf(value) }))
    .filter(({ score }) => score > 0);
  return scored.sort((a, b) => b.score - a.score).map(({ value }) => value);
}

/** Scores from 0 to 6 how likely it is that a value has become the content of the faulty field. */
function resemblanceOf(value: Json, built: Json | undefined, { code }: Problem): number {
  if (equalJson(value, built)) return 6;
  // Helm may have merged a map with that of the defaults.
  if (isJsonObject(value) && isJsonObject(built))
    return Object.keys(value).length > 0 && Object.keys(value).every((key) => key in built) ? 2 : 0;
  if (typeof value === 'object' || typeof built === 'object')
    return value === '' && built === null ? 6 : 0;
  const text = String(value);
  // If a number or a boolean has become a string of the wrong type, the template has quoted it.
  if (text === String(built)) return code === 'wrong-type' && typeof value !== 'string' ? 0 : 6;
  return text !== '' && String(built).includes(text) && mayBreakName(text) ? 3 : 0;
}

/** Counts the last keys that two paths share. Any two indexes count as equal. */
function countSharedKeys(a: FieldPath, b: FieldPath): number {
  const isSame = (x: unknown, y: unknown): boolean =>
    x === y || (typeof x === 'number' && typeof y === 'number');
  const count = a.toReversed().findIndex((key, index) => !isSame(key, b.at(-1 - index)));
  return count < 0 ? a.length : count;
}

/** Whether an action's `nindent` does not fit the key above it, under which its output belongs. */
function isMisindented(
  action: TemplateLine,
  { document, index }: OutputLine,
  problem: Problem | undefined,
): boolean {
  const width = insertedIndentOf(action);
  const faulty = document.lines[index] ?? '';
  if (width === undefined || width !== indentOf(faulty)) return false;
  const { template } = action;
  let above = action.line;
  while (above > 0 && template.hasOnlyActions(above)) above--;
  const literal = (template.literals[above - 1] ?? '').replaceAll('\0', ' ').trimEnd();
  const column = /^[ -]*/.exec(literal)?.[0].length ?? 0;
  const opensBlock =
    literal.endsWith(':') && (above === action.line || !textOf(template.at(above)).includes('{{'));
  // The items of a list need no indentation.
  if (opensBlock) return faulty.trimStart().startsWith('- ') ? width < column : width <= column;
  return problem === undefined || (width < column && problem.changes?.[0]?.type === 'move');
}

/**
 * If a helper has produced an invalid name, returns the helper's line that has the invalid
 * characters.
 */
function findCausingHelper(
  line: TemplateLine,
  built: Json | undefined,
  templates: readonly TemplateText[],
): TemplateLine | undefined {
  if (typeof built !== 'string' && typeof built !== 'number') return undefined;
  // The loop also visits the lines that it adds.
  const lines = [line];
  const names = new Set<string>();
  for (const each of lines)
    for (const name of listIncludedNames(textOf(each)).filter((it) => !names.has(it))) {
      names.add(name);
      lines.push(...templates.flatMap((template) => template.linesOfHelper(name)));
    }
  const listFragments = (it: TemplateLine): string[] => [
    ...(it.template.literals[it.line - 1] ?? '').replace(/^[^\0]*: /, '').split(/[\0"']+/),
    ...Array.from(
      textOf(it).matchAll(/(?:printf|print|default|replace "[^"]*") +"([^"]*)"/g),
      ([, text = '']) => text.split(/%\w/),
    ).flat(),
  ];
  const breaks = (fragment: string): boolean =>
    fragment !== '' && mayBreakName(fragment) && String(built).includes(fragment);
  return lines.find((it) =>
    listFragments(it)
      .map((fragment) => fragment.trim())
      .some(breaks),
  );
}
