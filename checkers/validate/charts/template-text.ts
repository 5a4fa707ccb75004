// A rough, line-based reader of the Go templates in a Helm chart. It does not parse or evaluate
// them. It only tells literal text from actions (`{{ … }}`), and finds helpers and the values that
// a line reads. That is enough to find the line of a mistake. Whether an object is valid is always
// decided from Helm's real output.
import { join } from 'node:path';
import type { FieldPath } from '../../../client/diagnostics/problem.ts';
import { readText } from '../../repository/files/source-files.ts';
import { listChartFiles } from '../../repository/helm/chart-files.ts';

/**
 * Returns a chart's templates as relative paths, such as `templates/a.yaml` or
 * `charts/db/templates/b.yaml`.
 */
export const listTemplates = (chart: string): string[] =>
  listChartFiles(chart).filter((file) => /^(?:charts[\\/][^\\/]+[\\/])*templates[\\/]/.test(file));

/** Matches an action. The pattern for a comment comes first, because a comment may contain `}}`. */
const action = /\{\{-?\s*\/\*[^]*?\*\/\s*-?\}\}|\{\{[^]*?\}\}/g;
const defineAction = /\{\{-?\s*define\s/;
const definedName = /\bdefine\s+"([^"]+)"/;

/** A line of a template. */
export interface TemplateLine {
  readonly template: TemplateText;
  /** The line number, counted from 1. */
  readonly line: number;
}

export const textOf = ({ template, line }: TemplateLine): string => template.lines[line - 1] ?? '';
export const indentOf = (text: string): number => /^ */.exec(text)?.[0].length ?? 0;

export class TemplateText {
  readonly file: string;
  readonly text: string;
  readonly lines: readonly string[];
  /**
   * The lines with each character of an action replaced by `\0`. Only the literal text remains, in
   * its original columns: `a: {{ .b }}` becomes `a: ` and eight times `\0`.
   */
  readonly literals: readonly string[];

  constructor(file: string, content: string) {
    const text = content.replaceAll('\r\n', '\n');
    this.file = file;
    this.text = text;
    this.lines = text.split('\n');
    this.literals = text.replaceAll(action, (it) => it.replaceAll(/[^\n]/g, '\0')).split('\n');
  }

  at(line: number): TemplateLine {
    return { template: this, line };
  }

  /** Whether a line has no text outside its actions. */
  hasOnlyActions(line: number): boolean {
    return /^[\s\0]*$/.test(this.literals[line - 1] ?? '');
  }

  /**
   * Identifies a line's helper by the line number of the nearest `define` at or above the line, or
   * returns 0 if there is none. `end` is not tracked, so a helper lasts until the next `define`.
   */
  helperOf(line: number): number {
    return this.lines.slice(0, line).findLastIndex((text) => defineAction.test(text)) + 1;
  }

  /**
   * Returns the line of a YAML key, followed by the lines that make up its value: those that are
   * indented further, or that have only actions.
   */
  blockAt(line: number): TemplateLine[] {
    const keyColumn = (text: string): number => /^[ -]*/.exec(text)?.[0].length ?? 0;
    const block = [this.at(line)];
    const column = keyColumn(this.lines[line - 1] ?? '');
    for (let next = line + 1; next <= this.lines.length; next++) {
      const isInBlock = this.hasOnlyActions(next) || keyColumn(this.lines[next - 1] ?? '') > column;
      if (!isInBlock) break;
      block.push(this.at(next));
    }
    return block;
  }

  /**
   * Returns the lines from `{{ define "NAME" }}` up to the next helper or the end of the file. The
   * result is empty if this file does not define the helper.
   */
  linesOfHelper(name: string): TemplateLine[] {
    const defineIndex = this.lines.findIndex((text) => definedName.exec(text)?.[1] === name);
    if (defineIndex < 0) return [];
    const nextDefineIndex = this.lines.findIndex(
      (text, index) => index > defineIndex && defineAction.test(text),
    );
    const lineCount = (nextDefineIndex < 0 ? this.lines.length : nextDefineIndex) - defineIndex;
    const firstLine = defineIndex + 1;
    return Array.from({ length: lineCount }, (_, offset) => this.at(firstLine + offset));
  }
}

/** Returns the path of each value that a text reads: `['image', 'tag']` for `.Values.image.tag`. */
export const listValuePaths = (text: string): FieldPath[] =>
  Array.from(text.matchAll(/\.Values\.([\w.]*\w)/g), ([, path = '']) => path.split('.'));

/** Returns the helpers that a text calls, such as `web.labels` for `include "web.labels" .`. */
export const listIncludedNames = (text: string): string[] =>
  Array.from(text.matchAll(/\b(?:include|template)\s+"([^"]+)"/g), ([, name = '']) => name);

/** Reads the templates of a chart and of its unpacked subcharts. */
export const readTemplates = (chart: string): TemplateText[] =>
  listTemplates(chart)
    .map((name) => join(chart, name))
    .map((file) => new TemplateText(file, readText(file)));
