// Places an error in Helm's output: at the value that causes it, or else at the line of the
// template. A value is suspected because it resembles the faulty field, and is blamed only if a
// rendering with another value changes that field.
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.js';
import { equalJson, stringifyJson } from '../../../apiserver/apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import {
  memberAt,
  parentOf,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.js';
import { withValueAt } from '../../repository/helm/set-values.js';
import type { HelmRun } from '../../repository/model/rendering.js';
import { isArchive } from '../../repository/model/project-format.js';
import type { SourceField } from '../../repository/files/source-files.js';
import { isUnknown, type CaseValues, type ChartValue } from './case-values.js';
import type { MarkedChart } from './marked-chart.js';
import {
  findInsertingAction,
  findOutputLine,
  type MarkedDocument,
  type OutputLine,
} from './marked-chart.js';
import { listSuspects, looksEmpty } from './suspected-values.js';
import { findCausingHelper, isMisindented } from './template-mistakes.js';
import { textOf, type TemplateLine } from './template-text.js';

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
    // A packed chart cannot be marked, so the template's line is unknown.
    if (isArchive(this.#run.path)) return this.#guessCauseFromField(mistake);
    const { chart, documents } = await this.renderMarked();
    const output = findOutputLine(documents, mistake.written, mistake.line);
    if (output === undefined) return this.#guessCauseFromField(mistake);

    // A line of the output has its key either from a line of the template, or from an action such
    // as `toYaml`, which inserts whole lines.
    const keyLine = output.document.sources[output.index];
    const action = findInsertingAction(output);
    if (action !== undefined && isMisindented(action, output, mistake.problem))
      return { line: action };
    const line = keyLine ?? action;
    if (line === undefined) return { line: undefined, value: this.#findCopiedValue(mistake) };

    const input = await this.#findMissingInput(mistake, output, line);
    const value = this.#findRetyped(line) ?? (await this.#findCausingValue(mistake, output, line));
    if (value !== undefined || isInsertedLine(output)) return { line, value, input };

    // No value is at fault, so the mistake is in the line or in a helper that it includes.
    const helperLine = findCausingHelper(line, faultyContentOf(mistake), chart.templates);
    return { line: helperLine ?? line, input };
  }

  #guessCauseFromField(mistake: OutputMistake): Cause {
    return {
      line: undefined,
      value: this.#findCopiedValue(mistake),
      input: isInEmptyField(mistake) ? 'empty' : undefined,
    };
  }

  /** Like `#classifyInput`, but rules out an empty value if filling it in changes nothing. */
  async #findMissingInput(
    mistake: OutputMistake,
    output: OutputLine,
    line: TemplateLine,
  ): Promise<Cause['input']> {
    const suspected = this.#classifyInput(line, isInsertedLine(output), mistake);
    if (suspected !== 'empty') return suspected;
    return (await this.#persistsWithSamples(line, output, mistake)) ? undefined : 'empty';
  }

  /** Returns the value with the faulty field's key and content, if there is exactly one. */
  #findCopiedValue(mistake: OutputMistake): ChartValue | undefined {
    if (mistake.problem === undefined) return undefined;
    const { path } = mistake.problem;
    const built = faultyContentOf(mistake);
    const equal = this.values
      .list()
      .filter((it) => it.path.at(-1) === path.at(-1) && equalJson(it.value, built));
    return equal.length === 1 ? equal[0] : undefined;
  }

  /**
   * Whether the faulty line stays the same when the empty values that it reads are filled with
   * samples. If so, those values are not the cause.
   */
  async #persistsWithSamples(
    line: TemplateLine,
    { document, index }: OutputLine,
    mistake: OutputMistake,
  ): Promise<boolean> {
    // An empty field cannot be tested this way, because its content may appear on the lines below
    // it.
    if (isInEmptyField(mistake)) return false;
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
    const paths = this.values.listPathsIn(textOf(line), line.template);
    const values = paths.map((path) => this.values.find(path));
    const isMisspelled = paths.some((path) => this.values.findIntended(path) !== undefined);
    if (isMisspelled || problem?.code === 'unknown-field') return undefined;
    if (values.some(isUnknown)) return 'unknown';
    const readsEmpty = values.some((it) => isEmpty(it?.value ?? null));
    if (readsEmpty && !/\bdefault\b/.test(textOf(line))) return 'empty';
    if (problem === undefined) return undefined;
    return suggestsEmptyValue(written.value, problem.path, { line, isInserted, readsEmpty })
      ? 'empty'
      : undefined;
  }

  async #findCausingValue(
    { written, problem }: OutputMistake,
    output: OutputLine,
    line: TemplateLine,
  ): Promise<ChartValue | undefined> {
    const isInserted = isInsertedLine(output);
    if (problem === undefined || !textOf(line).includes('{{')) return undefined;
    const suspects = listSuspects(written.value, problem, this.values.list(), {
      text: textOf(line),
      isInserted,
    });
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

const faultyContentOf = ({ written, problem }: OutputMistake): Json | undefined =>
  problem && memberAt(written.value, problem.path);

const isInEmptyField = (mistake: OutputMistake): boolean =>
  mistake.problem !== undefined && looksEmpty(faultyContentOf(mistake));

/** Whether an action such as `toYaml` has printed the whole line, including its key. */
const isInsertedLine = ({ document, index }: OutputLine): boolean =>
  document.sources[index] === undefined;

/** Whether a field's content points to an empty value, which the line may read through a helper or a variable. */
function suggestsEmptyValue(
  object: Json | undefined,
  path: FieldPath,
  {
    line,
    isInserted,
    readsEmpty,
  }: { line: TemplateLine; isInserted: boolean; readsEmpty: boolean },
): boolean {
  const built = memberAt(object, path);
  if (!looksEmpty(built) || onlyBuiltInMember.test(textOf(line))) return false;
  // The content of a null or missing field would come from the lines below its key.
  const lines = (built ?? null) === null && !isInserted ? line.template.blockAt(line.line) : [line];
  const text = lines.map(textOf).join('\n');
  if (!text.includes('{{')) return false;
  // `web-` looks incomplete, but is not if each value that the line reads is set.
  if (!isEmpty(built ?? null)) return readsEmpty || indirectInput.test(text);
  // A key that the template never writes is missing whatever the values are.
  return (
    built !== undefined ||
    isInserted ||
    text.includes(`${String(path.at(-1))}:`) ||
    memberAt(object, parentOf(path)) === null
  );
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
