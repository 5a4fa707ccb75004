// Finds the cause of an error in Helm's output, so that the error can be reported in the user's
// files. For example, the output has the invalid `type: Clusterip`:
//
// 1. A marked copy of the chart (marked-chart.ts) shows the template line that has printed the
//    field: `type: {{ .Values.service.type }}`.
// 2. The values that resemble the field are suspects (suspected-values.ts), such as `service.type`.
// 3. Helm renders the chart with one suspect changed. If the faulty line changes too, that value is
//    the cause. If no suspect passes this test, the cause is the template line or a helper.
//
// A value of the wrong type is blamed without steps 2 and 3. The result also says whether the line
// reads an empty value or a placeholder, because the caller may then excuse the error.
// An action is Go's term for `{{ … }}`, and a helper is a named template.
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.ts';
import { equalJson, stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  memberAt,
  parentOf,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.ts';
import { withValueAt } from '../../repository/helm/set-values.ts';
import type { HelmRun } from '../../repository/model/rendering.ts';
import { isArchive } from '../../repository/model/project-format.ts';
import type { SourceField } from '../../repository/files/source-files.ts';
import { isUnknown, type CaseValues, type ChartValue } from './case-values.ts';
import type { MarkedChart } from './marked-chart.ts';
import {
  findInsertingAction,
  findOutputLine,
  type MarkedDocument,
  type OutputLine,
} from './marked-chart.ts';
import { listSuspects, looksEmpty } from './suspected-values.ts';
import { findCausingHelper, isMisindented } from './template-mistakes.ts';
import { textOf, type TemplateLine } from './template-text.ts';

/** A mistake in one document of the output. */
export interface OutputMistake {
  /** The document. Its `file` is the template. */
  readonly written: SourceField;
  /** The number of the faulty line in Helm's output. */
  readonly line: number;
  /** The faulty field, or undefined for a mistake in the text, such as a syntax error. */
  readonly problem: Problem | undefined;
}

export interface Cause {
  /** The line of the template, if it is known. */
  readonly line: TemplateLine | undefined;
  /** The value at fault, if there is one. */
  readonly value?: ChartValue | undefined;
  /**
   * What is wrong with the values that the line reads, if anything. One of them is `empty`, or its
   * real content is `unknown` because of a placeholder such as `${NAME}`.
   */
  readonly input?: 'empty' | 'unknown' | undefined;
}

/**
 * Matches an action that may read a value without naming it, such as `{{ include "host" . }}`,
 * `{{ $host }}`, or `{{ .host }}` inside a `with`. It does not match `{{ .Values.host }}`.
 */
const indirectInput = /\{\{[^}]*(?:\b(?:include|template|tpl)\b|\$\w|[\s(]\.(?![A-Z]))/;

/**
 * Matches a line that reads only `.Chart` or `.Release`, such as `app: {{ .Chart.name | quote }}`.
 * No missing value can make such a line empty. The optional `.Chart.AppVersion` is not matched.
 */
const onlyBuiltInMember =
  /^[^{]*\{\{-? *\$?\.(?:Chart|Release)\.(?!AppVersion)\w+(?: *\| *quote)? *-?\}\}[^{]*$/;

/** Testing a suspected value costs one rendering. */
const maxSuspects = 3;
/** After this many test renderings, further errors are reported at their template lines. */
const maxTrialsPerCase = 30;

/** Finds the causes of the errors in one case, which is one chart with one set of values. */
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

  /**
   * Renders the marked copy of the chart, once. Markers in helpers break some charts, so a failed
   * rendering is repeated without them.
   */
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

    // The key of the faulty line is either written in the template (`keyLine`), or inserted by an
    // action such as `toYaml`.
    const keyLine = output.document.sources[output.index];
    const action = findInsertingAction(output);
    if (action !== undefined && isMisindented(action, output, mistake.problem))
      return { line: action };
    const line = keyLine ?? action;
    if (line === undefined) return { line: undefined, value: this.#findCopiedValue(mistake) };

    const input = await this.#findMissingInput(mistake, output, line);
    const value =
      this.#findValueOfWrongType(line) ?? (await this.#findCausingValue(mistake, output, line));
    // If an action has inserted the whole line, that action is the best known place. The search
    // below finds only text that a helper adds to a field's content.
    if (value !== undefined || isInsertedLine(output)) return { line, value, input };

    // No value is at fault, so the mistake is in the line or in a helper that it includes.
    const helperLine = findCausingHelper(line, faultyContentOf(mistake), chart.templates);
    return { line: helperLine ?? line, input };
  }

  /** Returns what the faulty field alone suggests, for a mistake whose template line is unknown. */
  #guessCauseFromField(mistake: OutputMistake): Cause {
    return {
      line: undefined,
      value: this.#findCopiedValue(mistake),
      input: isInEmptyField(mistake) ? 'empty' : undefined,
    };
  }

  /**
   * Decides whether an empty value, or one with a placeholder, causes the mistake. The guess
   * `empty` is withdrawn if a test rendering with samples still prints the faulty line.
   */
  async #findMissingInput(
    mistake: OutputMistake,
    output: OutputLine,
    line: TemplateLine,
  ): Promise<Cause['input']> {
    const suspected = this.#suspectMissingInput(mistake, output, line);
    if (suspected !== 'empty') return suspected;
    return (await this.#persistsWithSamples(line, output, mistake)) ? undefined : 'empty';
  }

  /** Returns the value with the faulty field's key and content, if there is exactly one. */
  #findCopiedValue(mistake: OutputMistake): ChartValue | undefined {
    if (mistake.problem === undefined) return undefined;
    const { path } = mistake.problem;
    const content = faultyContentOf(mistake);
    const equal = this.values
      .list()
      .filter((it) => it.path.at(-1) === path.at(-1) && equalJson(it.value, content));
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
    // An empty field cannot be tested this way. A line such as `labels:` stays the same even if the
    // samples add content below it.
    if (isInEmptyField(mistake)) return false;
    if (++this.#trialCount > maxTrialsPerCase) return false;
    let samples: Json = {};
    for (const path of this.values.listPathsIn(textOf(line), line.template)) {
      const value = this.values.find(path)?.value ?? null;
      if (isEmpty(value)) samples = withValueAt(samples, path, sampleLike(value));
    }
    const { chart } = await this.renderMarked();
    const values = [...this.#run.values, { content: Buffer.from(stringifyJson(samples)) }];
    const documents = await chart.render({ ...this.#run, values });
    return documents.some(
      ({ file, lines }) => file === document.file && lines.includes(document.lines[index] ?? ''),
    );
  }

  /** Returns a value of the wrong type that the line reads. A null counts as empty instead. */
  #findValueOfWrongType(line: TemplateLine): ChartValue | undefined {
    return this.values
      .listPathsIn(textOf(line), line.template)
      .map((path) => this.values.findRetyped(path))
      .find((it) => it !== undefined && it.value !== null);
  }

  /** Guesses from the text of the faulty line whether it prints an empty or an unknown value. */
  #suspectMissingInput(
    { written, problem }: OutputMistake,
    output: OutputLine,
    line: TemplateLine,
  ): Cause['input'] {
    const paths = this.values.listPathsIn(textOf(line), line.template);
    const values = paths.map((path) => this.values.find(path));
    // No further value would correct a typo such as `.Values.imgae`, or an unknown field.
    const isMisspelled = paths.some((path) => this.values.findIntended(path) !== undefined);
    if (isMisspelled || problem?.code === 'unknown-field') return undefined;
    if (values.some(isUnknown)) return 'unknown';
    const readsEmpty = values.some((it) => isEmpty(it?.value ?? null));
    const hasFallback = /\bdefault\b/.test(textOf(line));
    // With `| default "a"`, an empty value proves nothing, so the field's content decides below.
    if (readsEmpty && !hasFallback) return 'empty';
    if (problem === undefined) return undefined;
    const printing = { line, isInserted: isInsertedLine(output), readsEmpty };
    return suggestsEmptyValue(written.value, problem.path, printing) ? 'empty' : undefined;
  }

  /** Returns the first suspected value that a test rendering shows to reach the faulty line. */
  async #findCausingValue(
    { written, problem }: OutputMistake,
    output: OutputLine,
    line: TemplateLine,
  ): Promise<ChartValue | undefined> {
    const isInserted = isInsertedLine(output);
    // A syntax error has no field to compare the values with, and a line without `{{` reads none.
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
    const linesOfTemplate = (all: readonly MarkedDocument[]): string[] =>
      all.filter(({ file }) => file === document.file).flatMap(({ lines }) => lines);
    const render = async (run: HelmRun): Promise<string[]> =>
      linesOfTemplate(await chart.render(run));
    // A map or a list gets one more entry, which must then appear in the template's output.
    if (isJsonObject(value) || Array.isArray(value)) {
      const newKey = Array.isArray(value) ? value.length : probe;
      const lines = await render(this.values.withValue([...path, newKey], probe));
      return lines.some((it) => it.includes(probe));
    }
    // A scalar is replaced, and the faulty line must then occur less often. Equal lines from other
    // values may remain. An empty output proves nothing, because Helm may have failed.
    const changed = await render(this.values.withValue(path, otherThan(value, probe)));
    const countFaulty = (lines: readonly string[]): number =>
      lines.filter((it) => it === document.lines[index]).length;
    return changed.length > 0 && countFaulty(changed) < countFaulty(linesOfTemplate(documents));
  }
}

const faultyContentOf = ({ written, problem }: OutputMistake): Json | undefined =>
  problem && memberAt(written.value, problem.path);

const isInEmptyField = (mistake: OutputMistake): boolean =>
  mistake.problem !== undefined && looksEmpty(faultyContentOf(mistake));

/** Whether an action such as `toYaml` has printed the whole line, including its key. */
const isInsertedLine = ({ document, index }: OutputLine): boolean =>
  document.sources[index] === undefined;

/** The template line that has printed a faulty field. */
interface FaultyLine {
  readonly line: TemplateLine;
  /** Whether an action has printed the field's key too. */
  readonly isInserted: boolean;
  /** Whether one of the values that the line names is empty. */
  readonly readsEmpty: boolean;
}

/**
 * Whether a field's content suggests that an empty value was printed, as the image `:1.0` does.
 * This covers the values that a line reads through a helper or a variable, without naming them.
 */
function suggestsEmptyValue(
  object: Json | undefined,
  path: FieldPath,
  { line, isInserted, readsEmpty }: FaultyLine,
): boolean {
  const content = memberAt(object, path);
  if (!looksEmpty(content) || onlyBuiltInMember.test(textOf(line))) return false;
  // The content of a null or missing field would come from the lines below the key.
  const isNullOrMissing = content === null || content === undefined;
  const lines = isNullOrMissing && !isInserted ? line.template.blockAt(line.line) : [line];
  const templateText = lines.map(textOf).join('\n');
  if (!templateText.includes('{{')) return false;
  // A text such as `web-` only looks incomplete. An empty value can be its cause only if the line
  // names one, or may read one indirectly.
  if (!isEmpty(content ?? null)) return readsEmpty || indirectInput.test(templateText);
  // The field exists but is empty, and an action has printed it.
  if (content !== undefined) return true;
  // The field is missing. Other values could add it in three cases: an action inserts whole lines
  // here, the template has the key (as inside an `if`), or nothing was printed below the parent.
  const hasKeyInTemplate = templateText.includes(`${String(path.at(-1))}:`);
  const isParentNull = memberAt(object, parentOf(path)) === null;
  return isInserted || hasKeyInTemplate || isParentNull;
}

/** Returns a value of the same type that is not empty. */
function sampleLike(empty: Json): Json {
  if (Array.isArray(empty)) return ['sample'];
  // The sample is a digit, because Helm's `int` turns a word into 0, just like an empty value.
  return isJsonObject(empty) ? { sample: 'sample' } : '1';
}

/** Returns another value: the opposite of a boolean, the next number, or else `text`. */
export function otherThan(value: Json, text: string): Json {
  if (typeof value === 'boolean') return !value;
  return typeof value === 'number' ? value + 1 : text;
}
