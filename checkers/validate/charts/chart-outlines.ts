// Reads a chart's templates and helpers for template-outline.ts, which finds the line of a mistake.
import { getOrCompute } from '../../../runtime/collections.js';
import { readText } from '../../repository/files/source-files.js';
import { isArchive } from '../../repository/model/project-format.js';
import { listScopes } from './case-values.js';
import type { OutputMistake } from './chart-placement.js';
import { TemplateOutline, type PrintingLine } from './template-outline.js';
import { readTemplates, TemplateText, type TemplateLine } from './template-text.js';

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
