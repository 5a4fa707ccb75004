// A rough, line-based reader of Go templates. It serves to find the line of a mistake, and never
// decides that an object is valid.
import { join } from 'node:path';
import type { FieldPath } from '../../../client/diagnostics/problem.js';
import { readText } from '../../repository/files/source-files.js';
import { listChartFiles } from '../../repository/helm/chart-files.js';

/** Returns the templates of a chart and of its unpacked subcharts, relative to its directory. */
export const listTemplates = (chart: string): string[] =>
  listChartFiles(chart).filter((file) => /^(?:charts[\\/][^\\/]+[\\/])*templates[\\/]/.test(file));

/**
 * Matches an action, which is Go's term for `{{ … }}`. A comment comes first, as it may contain
 * `}}`.
 */
const action = /\{\{-?\s*\/\*[^]*?\*\/\s*-?\}\}|\{\{[^]*?\}\}/g;

/** A line of a template. */
export interface TemplateLine {
  readonly template: TemplateText;
  /** The line number, counted from 1. */
  readonly line: number;
}

export const textOf = ({ template, line }: TemplateLine): string => template.lines[line - 1] ?? '';
export const indentOf = (text: string): number => /^ */.exec(text)?.[0].length ?? 0;

export class TemplateText {
  /** The real path of the user's file. */
  readonly file: string;
  readonly text: string;
  readonly lines: readonly string[];
  /**
   * The lines with each character of an action replaced by `\0`, which leaves their literal text.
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

  /** Returns the line of the `define` that a line belongs to, or 0. A helper ends at the next one. */
  helperOf(line: number): number {
    return this.lines.slice(0, line).findLastIndex((text) => /\{\{-?\s*define\s/.test(text)) + 1;
  }

  /** Returns a line, and those below it that are indented further or have only actions. */
  blockAt(line: number): TemplateLine[] {
    const keyColumn = (text: string): number => /^[ -]*/.exec(text)?.[0].length ?? 0;
    const block = [this.at(line)];
    const depth = keyColumn(this.lines[line - 1] ?? '');
    for (let next = line + 1; next <= this.lines.length; next++) {
      if (!this.hasOnlyActions(next) && keyColumn(this.lines[next - 1] ?? '') <= depth) break;
      block.push(this.at(next));
    }
    return block;
  }

  /** Returns the lines of a helper, if this file defines it. */
  linesOfHelper(name: string): TemplateLine[] {
    const start =
      this.lines.findIndex((text) => /\bdefine\s+"([^"]+)"/.exec(text)?.[1] === name) + 1;
    if (start === 0) return [];
    const length = this.lines.slice(start).findIndex((text) => /\{\{-?\s*define\s/.test(text));
    const end = length < 0 ? this.lines.length : start + length;
    return Array.from({ length: end - start + 1 }, (_, index) => this.at(start + index));
  }
}

/** Returns `['image', 'tag']` for `.Values.image.tag`. */
export const listValuePaths = (text: string): FieldPath[] =>
  Array.from(text.matchAll(/\.Values\.([\w.]*\w)/g), ([, path = '']) => path.split('.'));

export const listIncludedNames = (text: string): string[] =>
  Array.from(text.matchAll(/\b(?:include|template)\s+"([^"]+)"/g), ([, name = '']) => name);

/** Reads the templates of a chart and of its unpacked subcharts. */
export const readTemplates = (chart: string): TemplateText[] =>
  listTemplates(chart)
    .map((name) => join(chart, name))
    .map((file) => new TemplateText(file, readText(file)));
