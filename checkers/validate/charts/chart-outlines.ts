// Finds the template line that has printed a line of Helm's output, for any template of one chart.
// template-outline.ts does the search, by comparing the indentation structure (the outline) of the
// template with that of the output. This file reads the templates, looks up the helpers that they
// include, and caches the outlines.
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { readText } from '../../repository/files/source-files.ts';
import { isArchive } from '../../repository/model/project-format.ts';
import { listScopes } from './case-values.ts';
import type { OutputMistake } from './chart-placement.ts';
import { TemplateOutline, type PrintingLine } from './template-outline.ts';
import { readTemplates, TemplateText, type TemplateLine } from './template-text.ts';

/** One instance serves all renderings of a chart, because an outline does not depend on values. */
export class ChartOutlines {
  readonly #chart: string;
  /** The outline of each template that has been searched so far, by its path. */
  readonly #outlines = new Map<string, TemplateOutline>();
  #templates: readonly TemplateText[] | undefined;

  constructor(chart: string) {
    this.#chart = chart;
  }

  /** Returns undefined if no line fits, or if the template is inside a `.tgz` archive. */
  findLine({ written: { file, document }, line }: OutputMistake): PrintingLine | undefined {
    if (isArchive(file)) return undefined;
    const outline = getOrCompute(this.#outlines, file, () => {
      const template = new TemplateText(file, readText(file));
      return new TemplateOutline(template, (name) => this.#findHelper(name));
    });
    const indexInDocument = line - document.firstLine;
    return outline.find(document.text.split('\n'), indexInDocument);
  }

  /** Returns the lines of `{{ define "NAME" }}` from the chart or a subchart, or none. */
  #findHelper(name: string): TemplateLine[] {
    this.#templates ??= listScopes(this.#chart, []).flatMap((it) => readTemplates(it.directory));
    const definitions = this.#templates
      .filter(({ text }) => text.includes(name))
      .map((it) => it.linesOfHelper(name));
    return definitions.find((lines) => lines.length > 0) ?? [];
  }
}
