// Finds the template line that has printed a line of Helm's output. Helm names only the template's
// file, so the line is found with a marked copy of the chart:
//
// 1. Each key in the copy's templates gets a marker with its position. For example, `image:` in
//    line 12 of template 3 becomes `zq3x12qzimage:`.
// 2. Helm renders the copy, and the markers in its output show where each line comes from.
// 3. `findOutputLine` finds a line of the real output in the marked output.
// 4. A line without a marker comes from an action (`{{ … }}`) that prints whole lines, such as
//    `toYaml`. `findInsertingAction` finds that action.
//
// A YAML comment would not work as a marker, because it would change the effect of `{{-`, and be
// lost in `fromYaml`.
import { rmSync, writeFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { basename, join, sep } from 'node:path';
import { maxBy } from '../../../runtime/collections/collections.ts';
import { copyChart, listChartFiles } from '../../repository/helm/chart-files.ts';
import { withoutAddedSuffix } from '../../repository/helm/dependencies.ts';
import { runHelmTemplate } from '../../repository/helm/helm-template.ts';
import { isTemplateFile, TemplateFiles } from '../../repository/helm/template-files.ts';
import type { RenderContext } from '../../repository/model/delivery.ts';
import type { HelmRun } from '../../repository/model/rendering.ts';
import { readText, type SourceField } from '../../repository/files/source-files.ts';
import { realPathOf } from '../survey.ts';
import {
  indentOf,
  listTemplates,
  TemplateText,
  textOf,
  type TemplateLine,
} from './template-text.ts';

/** Captures the template's index and the line number: 3 and 12 in `zq3x12qz`. */
const marker = /zq(\d+)x(\d+)qz/;
const markers = new RegExp(marker, 'g');

/**
 * Matches the indentation and the dashes before a key: `  - ` in `  - name: web`. The key may be an
 * action, whose characters are `\0` in `TemplateText.literals`.
 */
const beforeKey = /^ *(?:- +)*(?=(?:[\w./-]|\0)+:(?:[ \0]|$))/;

/** The output of one template for one object. */
export interface MarkedDocument {
  /** The real path of the template. */
  readonly file: string;
  /** The lines of the output, with the markers removed. */
  readonly lines: readonly string[];
  /**
   * For each of `lines`, the template line that has its key. The entry is undefined if the line has
   * no marker, as when `toYaml` has printed it.
   */
  readonly sources: readonly (TemplateLine | undefined)[];
}

export class MarkedChart {
  /** The user's own templates. A marker has an index into this list. */
  readonly templates: readonly TemplateText[];
  /** The directory of the marked copy. */
  readonly #path: string;
  readonly #files: TemplateFiles;
  readonly #context: RenderContext;

  private constructor(
    path: string,
    templates: readonly TemplateText[],
    files: TemplateFiles,
    context: RenderContext,
  ) {
    this.templates = templates;
    this.#path = path;
    this.#files = files;
    this.#context = context;
  }

  /**
   * Creates the marked copy in a temporary directory.
   * @param marksHelpers Whether to mark files such as `_helpers.tpl` too. That breaks a chart which
   *   parses a helper's output and looks up keys in it, as in `(include "a" . | fromYaml).port`.
   */
  static async create(
    run: HelmRun,
    context: RenderContext,
    { marksHelpers }: { marksHelpers: boolean },
  ): Promise<MarkedChart> {
    const files = new TemplateFiles(run.chart);
    const copy = await mkdtemp(join(context.directory, 'chart-'));
    await copyChart(run.path, copy);
    // The schemas are removed, because they would reject the test values of chart-placement.ts.
    for (const name of listChartFiles(copy))
      if (basename(name) === 'values.schema.json') rmSync(join(copy, name));
    const templates: TemplateText[] = [];
    for (const name of listTemplates(copy)) {
      const position = files.locate(toSourceName(name));
      // A template that the user has only inside an archive is not marked.
      if (!isTemplateFile(position)) continue;
      templates.push(new TemplateText(realPathOf(position.file), readText(position.file)));
      const isHelperFile = basename(name).startsWith('_');
      if (isHelperFile && !marksHelpers) continue;
      const copied = new TemplateText(name, readText(join(copy, name)));
      writeFileSync(join(copy, name), addMarkers(copied, templates.length - 1));
    }
    return new MarkedChart(copy, templates, files, context);
  }

  /** Renders the copy with the values of `run`. The result is empty if a template fails. */
  async render(run: HelmRun): Promise<MarkedDocument[]> {
    // With --debug, Helm prints its output even if that is not valid YAML.
    const markedRun = { ...run, path: this.#path, args: [...run.args, '--debug'] };
    const { stdout } = await runHelmTemplate(markedRun, this.#context);
    // Each part of the output starts with a line such as `# Source: web/templates/a.yaml`.
    const sections = stdout.split(/^# Source: /m).slice(1);
    return sections.flatMap((section) => {
      const [sourceName = '', ...lines] = section.split('\n');
      const file = realPathOf(this.#files.locate(sourceName)?.file ?? sourceName);
      const documents = lines.join('\n').split(/^---.*\n?/m);
      return documents.map((text) => this.#toDocument(file, text));
    });
  }

  #toDocument(file: string, text: string): MarkedDocument {
    const lines = text.split('\n');
    const sources = lines.map((line) => {
      const [, templateIndex, lineNumber] = marker.exec(line) ?? [];
      return this.templates[Number(templateIndex)]?.at(Number(lineNumber));
    });
    return { file, lines: lines.map((line) => line.replaceAll(markers, '')), sources };
  }
}

/**
 * Turns a path in the copy into the form of Helm's `# Source:` lines. For example,
 * `charts/redis-added-0/templates/a.yaml` becomes `chart/charts/redis/templates/a.yaml`. A
 * directory has the `-added-` suffix if its dependency was added to the chart for the rendering.
 */
function toSourceName(pathInCopy: string): string {
  const portablePath = pathInCopy.split(sep).join('/');
  return `chart/${withoutAddedSuffix(portablePath)}`;
}

function addMarkers({ lines, literals }: TemplateText, templateIndex: number): string {
  const mark = (text: string, index: number): string => {
    const indentation = beforeKey.exec(literals[index] ?? '')?.[0];
    if (indentation === undefined) return text;
    const fromKey = text.slice(indentation.length);
    // A key that starts with an action is marked only if the action prints a value, as
    // `{{ $key }}:` does. A marker before any other action, such as `{{- if`, would change the
    // output.
    const startsWithAction = literals[index]?.[indentation.length] === '\0';
    if (startsWithAction && !/^\{\{\s*[$.(]/.test(fromKey)) return text;
    return `${indentation}zq${templateIndex}x${index + 1}qz${fromKey}`;
  };
  return lines.map(mark).join('\n');
}

/** A line of a marked document. `index` counts from 0. */
export interface OutputLine {
  readonly document: MarkedDocument;
  readonly index: number;
}

/**
 * Finds a line of Helm's real output in the marked output. The two may differ in random values and
 * in the order of objects and keys, so the most similar document and line are chosen.
 */
export function findOutputLine(
  documents: readonly MarkedDocument[],
  { file, document: { text, firstLine } }: SourceField,
  line: number,
): OutputLine | undefined {
  const realLines = text.split('\n');
  const realLineSet = new Set(realLines);
  const similarityOf = ({ lines }: MarkedDocument): number =>
    lines.reduce((score, markedLine) => score + (realLineSet.has(markedLine) ? 1 : -1), 0);
  const document = maxBy(
    documents.filter((it) => it.file === file),
    similarityOf,
  );
  if (document === undefined) return undefined;

  const wanted = realLines[line - firstLine] ?? '';
  const keyOf = (lineText: string): string => lineText.replace(/:.*/s, '');
  const indexesWith = (matches: (lineText: string) => boolean): number[] =>
    document.lines.flatMap((lineText, index) => (matches(lineText) ? index : []));
  const equal = indexesWith((it) => it === wanted);
  // A line with a random value has no equal, so the lines with the same key are tried next.
  const candidates = equal.length > 0 ? equal : indexesWith((it) => keyOf(it) === keyOf(wanted));
  // The real output starts with `---` and `# Source:`, which the marked lines do not have.
  const headerLength = realLines.findIndex((it) => !/^(?:---|# Source: )/.test(it));
  const expectedIndex = line - firstLine - headerLength;
  const nearest = maxBy(candidates, (index) => -Math.abs(index - expectedIndex));
  return nearest === undefined ? undefined : { document, index: nearest };
}

/** Matches a line that can print several lines, such as `{{ toYaml . }}` or `- {{ . }}`. */
const insertingAction = /\{\{.*\b(?:toYaml|toJson|include|template|tpl|n?indent)\b|^\s*- .*\{\{/;

/**
 * Returns the action that has inserted a line of the output, such as a `toYaml` or an `include`.
 *
 * The markers around the output line narrow the search. If they are from lines 10 and 14 of one
 * body (a template or a helper), the action is in lines 10 to 13. If none is found there, the
 * search goes on with the nearest marker above that is from another body.
 *
 * If the output line has a marker itself, its own body is skipped, to find the caller's `include`.
 */
export function findInsertingAction({ document, index }: OutputLine): TemplateLine | undefined {
  const { sources, lines } = document;
  const visited = [sources[index]];
  for (let above = index - 1; above >= 0; above--) {
    const keyAbove = sources[above];
    if (keyAbove === undefined || visited.some((it) => isInSameBody(keyAbove, it))) continue;
    visited.push(keyAbove);
    const keyBelow = sources.slice(index).find((it) => isInSameBody(keyAbove, it));
    const actions = listActionsBetween(keyAbove, keyBelow);
    // The best action has an `nindent` equal to the least indentation of the output.
    const indents = lines
      .slice(above + 1, index + 1)
      .filter((it) => it.trim() !== '')
      .map(indentOf);
    const found = actions.find((it) => insertedIndentOf(it) === Math.min(...indents)) ?? actions[0];
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Whether two lines are in the same `define` of one file, or are both outside any. */
const isInSameBody = (a: TemplateLine, b: TemplateLine | undefined): boolean =>
  a.template === b?.template && a.template.helperOf(a.line) === b.template.helperOf(b.line);

/**
 * Returns the inserting actions from `start` up to the line before `end`. Without a later `end`, it
 * searches the rest of the body. `end` can be an earlier line when a `range` repeats.
 */
function listActionsBetween(start: TemplateLine, end: TemplateLine | undefined): TemplateLine[] {
  const { template } = start;
  const endLine = end !== undefined && end.line > start.line ? end.line : template.lines.length + 1;
  return Array.from({ length: endLine - start.line }, (_, offset) =>
    template.at(start.line + offset),
  ).filter((it) => isInSameBody(start, it) && insertingAction.test(textOf(it)));
}

/** Returns the width of a line's `indent` or `nindent`, such as 4 for `nindent 4`. */
export function insertedIndentOf(action: TemplateLine): number | undefined {
  const width = /\bn?indent\s+(\d+)/.exec(textOf(action))?.[1];
  return width === undefined ? undefined : Number(width);
}
