// Recognizes errors that a template causes whatever its values are: a wrong indentation of an
// action's output, and invalid characters in a helper.
import type { Json } from '../../../apiserver/apimachinery/kube-object.js';
import type { Problem } from '../../../client/diagnostics/problem.js';
import { mayBreakName } from '../deployed/delivery-causes.js';
import { insertedIndentOf, type OutputLine } from './marked-chart.js';
import type { TemplateText } from './template-text.js';
import { indentOf, listIncludedNames, textOf, type TemplateLine } from './template-text.js';

/** Matches `{{- toYaml . | indent 4 }}`, whose `{{-` joins the output to the line above. */
const indentAfterTrim = /^\s*\{\{-(?:.*[|(])? *indent\b/;
/** Matches `labels: {{ toYaml . | indent 4 }}`, and the same action after spaces. */
const indentAfterText = /^[^{]+\{\{(?:.*[|(])? *indent\b/;

/** Finds an `indent` whose output does not start a line. No other width would correct that. */
export function findMisplacedIndent({
  template,
  line,
}: TemplateLine): { at: TemplateLine; hint: string } | undefined {
  const [own, next] = [template.at(line), template.at(line + 1)];
  const trimmed = [own, next].find((it) => indentAfterTrim.test(textOf(it)));
  if (trimmed !== undefined) return { at: trimmed, hint: 'did you mean nindent?' };
  if (!indentAfterText.test(textOf(own))) return undefined;
  return {
    at: own,
    hint: 'the text or spaces before this action shift only its first line; use "{{-" and nindent',
  };
}

/** Whether an action's `nindent` does not fit the key above it, under which its output belongs. */
export function isMisindented(
  action: TemplateLine,
  { document, index }: OutputLine,
  problem: Problem | undefined,
): boolean {
  const width = insertedIndentOf(action);
  const faulty = document.lines[index] ?? '';
  if (width === undefined || width !== indentOf(faulty)) return false;
  const { column, opensBlock } = findKeyAbove(action);
  // The items of a list need no indentation.
  if (opensBlock) return faulty.trimStart().startsWith('- ') ? width < column : width <= column;
  const isSyntaxError = problem === undefined;
  const belongsElsewhere = problem?.changes?.[0]?.type === 'move';
  return isSyntaxError || (width < column && belongsElsewhere);
}

/** Describes the last key before an action. It opens a block if it has no value, as `labels:`. */
function findKeyAbove({ template, line }: TemplateLine): { column: number; opensBlock: boolean } {
  let above = line;
  while (above > 0 && template.hasOnlyActions(above)) above--;
  const literal = (template.literals[above - 1] ?? '').replaceAll('\0', ' ').trimEnd();
  return {
    column: /^[ -]*/.exec(literal)?.[0].length ?? 0,
    opensBlock:
      literal.endsWith(':') && (above === line || !textOf(template.at(above)).includes('{{')),
  };
}

/**
 * If a helper has produced an invalid name, returns the helper's line that has the invalid
 * characters.
 */
export function findCausingHelper(
  line: TemplateLine,
  built: Json | undefined,
  templates: readonly TemplateText[],
): TemplateLine | undefined {
  if (typeof built !== 'string' && typeof built !== 'number') return undefined;
  const breaksName = (fragment: string): boolean =>
    fragment !== '' && mayBreakName(fragment) && String(built).includes(fragment);
  return withIncludedLines(line, templates).find((it) => listFixedTexts(it).some(breaksName));
}

/** Returns a line, and the lines of all helpers that it includes directly or indirectly. */
function withIncludedLines(line: TemplateLine, templates: readonly TemplateText[]): TemplateLine[] {
  // The loop also visits the lines that it adds.
  const lines = [line];
  const names = new Set<string>();
  for (const each of lines)
    for (const name of listIncludedNames(textOf(each)).filter((it) => !names.has(it))) {
      names.add(name);
      lines.push(...templates.flatMap((template) => template.linesOfHelper(name)));
    }
  return lines;
}

/** Captures a string argument that ends up in the output, such as the format of `printf`. */
const printedArgument = /(?:printf|print|default|replace "[^"]*") +"([^"]*)"/g;

/** Returns the texts that a line adds to a value, such as `_db` for `{{ printf "%s_db" .name }}`. */
function listFixedTexts(line: TemplateLine): string[] {
  // In `literals`, each character of an action is `\0`.
  const afterKey = (line.template.literals[line.line - 1] ?? '').replace(/^[^\0]*: /, '');
  const outsideActions = afterKey.split(/[\0"']+/);
  const insideActions = [...textOf(line).matchAll(printedArgument)].flatMap(([, text = '']) =>
    text.split(/%\w/),
  );
  return [...outsideActions, ...insideActions].map((it) => it.trim());
}
