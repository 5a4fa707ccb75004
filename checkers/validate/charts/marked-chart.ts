// Finds the line of a template that has written a line of Helm's output. Helm does not say, so a
// copy of the chart is rendered in which each key has a marker: `image:` in line 12 of template 3
// becomes `zq3x12qzimage:`. A YAML comment would not work, because it would change the effect of
// `{{-`, and be lost in `fromYaml`.
import { rmSync, writeFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { basename, join, sep } from 'node:path';
import { maxBy } from '../../../runtime/collections.js';
import { copyChart, listChartFiles } from '../../repository/helm/chart-files.js';
import { runHelmTemplate } from '../../repository/helm/helm-template.js';
import { isTemplateFile, TemplateFiles } from '../../repository/helm/template-files.js';
import type { RenderContext } from '../../repository/model/delivery.js';
import type { HelmRun } from '../../repository/model/rendering.js';
import { readText, type SourceField } from '../../repository/files/source-files.js';
import { realPathOf } from '../survey.js';
import {
  indentOf,
  listTemplates,
  TemplateText,
  textOf,
  type TemplateLine,
} from './template-text.js';

const marker = /zq(\d+)x(\d+)qz/;
const markers = new RegExp(marker, 'g');

/** Matches the start of a line up to its key, which is a word or the output of an action. */
const beforeKey = /^ *(?:- +)*(?=(?:[\w./-]|\0)+:(?:[ \0]|$))/;

/** The output of one template for one object. */
export interface MarkedDocument {
  /** The real path of the template. */
  readonly file: string;
  /** The lines of the output, with the markers removed. */
  readonly lines: readonly string[];
  /** The template line of each of `lines`. There is none if an action, such as `toYaml`, has written its key. */
  readonly sources: readonly (TemplateLine | undefined)[];
}

export class MarkedChart {
  readonly templates: readonly TemplateText[];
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
   * Creates the marked copy.
   * @param marksHelpers Whether to mark `_*.tpl` too, which breaks a chart that looks up keys in a
   *   helper's output.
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
      // A dependency that the renderer has added is in a directory with the suffix `-added-N`.
      const position = files.locate(
        `chart/${name
          .split(sep)
          .join('/')
          .replaceAll(/-added-\d+\//g, '/')}`,
      );
      if (!isTemplateFile(position)) continue;
      const written = new TemplateText(realPathOf(position.file), readText(position.file));
      templates.push(written);
      if (!marksHelpers && basename(name).startsWith('_')) continue;
      const copied = new TemplateText(name, readText(join(copy, name)));
      writeFileSync(join(copy, name), addMarkers(copied, templates.length - 1));
    }
    return new MarkedChart(copy, templates, files, context);
  }

  /** The result is empty if the templates fail. With --debug, Helm also prints invalid YAML. */
  async render(run: HelmRun): Promise<MarkedDocument[]> {
    const marked = { ...run, path: this.#path, args: [...run.args, '--debug'] };
    const { stdout } = await runHelmTemplate(marked, this.#context);
    return stdout
      .split(/^# Source: /m)
      .slice(1)
      .flatMap((output) => {
        const [name = '', ...rest] = output.split('\n');
        const file = realPathOf(this.#files.locate(name)?.file ?? name);
        return rest
          .join('\n')
          .split(/^---.*\n?/m)
          .map((text) => this.#toDocument(file, text));
      });
  }

  #toDocument(file: string, text: string): MarkedDocument {
    const lines = text.split('\n');
    const sources = lines.map((line) => {
      const [, index, number] = marker.exec(line) ?? [];
      return this.templates[Number(index)]?.at(Number(number));
    });
    return { file, lines: lines.map((line) => line.replaceAll(markers, '')), sources };
  }
}

function addMarkers({ lines, literals }: TemplateText, fileIndex: number): string {
  const mark = (text: string, index: number): string => {
    const start = beforeKey.exec(literals[index] ?? '')?.[0];
    if (start === undefined) return text;
    const rest = text.slice(start.length);
    // A key that starts with an action is marked only if that prints a value, as `{{ $key }}:`
    // does. A marker before any other action, such as `{{- if`, would change the output.
    const startsWithAction = literals[index]?.[start.length] === '\0';
    if (startsWithAction && !/^\{\{\s*[$.(]/.test(rest)) return text;
    return `${start}zq${fileIndex}x${index + 1}qz${rest}`;
  };
  return lines.map(mark).join('\n');
}

/** A line of a marked document. `index` counts from 0. */
export interface OutputLine {
  readonly document: MarkedDocument;
  readonly index: number;
}

/** Finds a line of the real output in the marked one, which may differ in random values and in order. */
export function findOutputLine(
  documents: readonly MarkedDocument[],
  { file, document: { text, firstLine } }: SourceField,
  line: number,
): OutputLine | undefined {
  const lines = text.split('\n');
  const known = new Set(lines);
  const scoreOf = (it: MarkedDocument): number =>
    it.lines.reduce((score, each) => score + (known.has(each) ? 1 : -1), 0);
  const document = maxBy(
    documents.filter((it) => it.file === file),
    scoreOf,
  );
  if (document === undefined) return undefined;
  // The real output starts with `---` and `# Source:`, which the marked lines do not have.
  const expected = line - firstLine - lines.findIndex((it) => !/^(?:---|# Source: )/.test(it));
  const wanted = lines[line - firstLine] ?? '';
  const keyOf = (it: string): string => it.replace(/:.*/s, '');
  const indexesWith = (matches: (it: string) => boolean): number[] =>
    document.lines.flatMap((it, index) => (matches(it) ? index : []));
  const equal = indexesWith((it) => it === wanted);
  const candidates = equal.length > 0 ? equal : indexesWith((it) => keyOf(it) === keyOf(wanted));
  const index = maxBy(candidates, (it) => -Math.abs(it - expected));
  return index === undefined ? undefined : { document, index };
}

const writingAction = /\{\{.*\b(?:toYaml|toJson|include|template|tpl|n?indent)\b|^\s*- .*\{\{/;

/**
 * Returns the action that has inserted a line, such as a `toYaml` or an `include`. It goes up to
 * the nearest key that another template or helper has written, and searches that template from
 * there to its next key.
 */
export function findInsertingAction({ document, index }: OutputLine): TemplateLine | undefined {
  const { sources, lines } = document;
  const isSameHelper = (a: TemplateLine, b: TemplateLine | undefined): boolean =>
    a.template === b?.template && a.template.helperOf(a.line) === b.template.helperOf(b.line);
  const visited = [sources[index]];
  for (let above = index - 1; above >= 0; above--) {
    const start = sources[above];
    if (start === undefined || visited.some((it) => isSameHelper(start, it))) continue;
    visited.push(start);
    const { template } = start;
    const next = sources.slice(index).find((it) => isSameHelper(start, it))?.line ?? 0;
    const end = next > start.line ? next : template.lines.length + 1;
    const actions = Array.from({ length: end - start.line }, (_, offset) =>
      template.at(start.line + offset),
    ).filter((it) => isSameHelper(start, it) && writingAction.test(textOf(it)));
    // Choose the action whose indentation equals that of the line's block.
    const indents = lines
      .slice(above + 1, index + 1)
      .filter((it) => it.trim() !== '')
      .map(indentOf);
    const found = actions.find((it) => insertedIndentOf(it) === Math.min(...indents)) ?? actions[0];
    if (found !== undefined) return found;
  }
  return undefined;
}

export function insertedIndentOf(action: TemplateLine): number | undefined {
  const width = /\bn?indent\s+(\d+)/.exec(textOf(action))?.[1];
  return width === undefined ? undefined : Number(width);
}
