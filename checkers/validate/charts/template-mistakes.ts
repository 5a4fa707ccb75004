// Recognizes errors in Helm's output that a template causes whatever the values are. They are
// reported at a line of the template, and not at a value. There are three:
//
// - `indent` where `nindent` is needed, as in `{{- toYaml . | indent 4 }}`
// - an `nindent` with the wrong width
// - text in a helper (a named template) that makes a name invalid, as in `printf "%s_db"`
import type { Json } from '../../../apiserver/apimachinery/kube-object.ts';
import type { Problem } from '../../../client/diagnostics/problem.ts';
import { mayBreakName } from '../deployed/delivery-causes.ts';
import { insertedIndentOf, type OutputLine } from './marked-chart.ts';
import type { TemplateText } from './template-text.ts';
import { indentOf, listIncludedNames, textOf, type TemplateLine } from './template-text.ts';

/** Matches `{{- toYaml . | indent 4 }}`, whose `{{-` joins the output to the line above. */
const indentAfterTrim = /^\s*\{\{-(?:.*[|(])? *indent\b/;
/** Matches `labels: {{ toYaml . | indent 4 }}`, and the same action after spaces. */
const indentAfterText = /^[^{]+\{\{(?:.*[|(])? *indent\b/;

/**
 * Finds an `indent` whose output starts in the middle of a line. The first line of that output then
 * gets another indentation than the rest, whatever the width is.
 *
 * The argument is the template line of a syntax error. The line below it is searched too, because
 * `{{-` there appends the output to the faulty line.
 */
export function findMisplacedIndent({
  template,
  line,
}: TemplateLine): { at: TemplateLine; hint: string } | undefined {
  const faultyLine = template.at(line);
  const nextLine = template.at(line + 1);
  const trimming = [faultyLine, nextLine].find((it) => indentAfterTrim.test(textOf(it)));
  if (trimming !== undefined) return { at: trimming, hint: 'did you mean nindent?' };
  if (!indentAfterText.test(textOf(faultyLine))) return undefined;
  return {
    at: faultyLine,
    hint: 'the text or spaces before this action shift only its first line; use "{{-" and nindent',
  };
}

/**
 * Whether the width of an action's `indent` or `nindent` explains a faulty line that the action has
 * printed. For example, `nindent 2` is too little below a `labels:` in column 2.
 * @param problem The faulty field, or undefined for a syntax error.
 */
export function isMisindented(
  action: TemplateLine,
  { document, index }: OutputLine,
  problem: Problem | undefined,
): boolean {
  const width = insertedIndentOf(action);
  const faultyText = document.lines[index] ?? '';
  // A wrong width shows at the top level of the inserted text. A deeper line has another cause.
  if (width === undefined || width !== indentOf(faultyText)) return false;
  const { column, opensBlock } = findKeyAbove(action);
  if (opensBlock) {
    // The content of a block must be indented further than its key, except for list items.
    const isListItem = faultyText.trimStart().startsWith('- ');
    return isListItem ? width < column : width <= column;
  }
  // The key above has a value, so the action may be meant to add keys at any level. Blaming the
  // width needs a further sign: broken YAML, or a field left of that key with a suggested move.
  const isSyntaxError = problem === undefined;
  const belongsElsewhere = problem?.changes?.[0]?.type === 'move';
  return isSyntaxError || (width < column && belongsElsewhere);
}

interface KeyAbove {
  readonly column: number;
  /** Whether the key has no value of its own, as `labels:`, so the action prints the value. */
  readonly opensBlock: boolean;
}

/** Describes the last key before an action, which may be on the action's own line. */
function findKeyAbove({ template, line: actionLine }: TemplateLine): KeyAbove {
  let keyLine = actionLine;
  while (keyLine > 0 && template.hasOnlyActions(keyLine)) keyLine--;
  // In `literals`, each character of an action is `\0`.
  const literal = (template.literals[keyLine - 1] ?? '').replaceAll('\0', ' ').trimEnd();
  // `literal` also ends with a colon for `name: {{ .name }}`, although that key has a value.
  const hasOtherAction = keyLine !== actionLine && textOf(template.at(keyLine)).includes('{{');
  return {
    column: /^[ -]*/.exec(literal)?.[0].length ?? 0,
    opensBlock: literal.endsWith(':') && !hasOtherAction,
  };
}

/**
 * Returns the line whose fixed text makes a field invalid as a name. The search covers `line` and
 * the helpers that `line` includes.
 * @param content The content of the faulty field, such as `web_db`.
 */
export function findCausingHelper(
  line: TemplateLine,
  content: Json | undefined,
  templates: readonly TemplateText[],
): TemplateLine | undefined {
  if (typeof content !== 'string' && typeof content !== 'number') return undefined;
  const breaksName = (fragment: string): boolean =>
    fragment !== '' && mayBreakName(fragment) && String(content).includes(fragment);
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

/**
 * Captures a string that ends up in the output: `%s_db` in `printf "%s_db"`, `_` in
 * `replace "-" "_"`.
 */
const printedArgument = /(?:printf|print|default|replace "[^"]*") +"([^"]*)"/g;

/**
 * Returns the texts that a line prints whatever the values are, such as `_db` for
 * `name: {{ .name }}_db` and for `{{ printf "%s_db" .name }}`.
 */
function listFixedTexts(line: TemplateLine): string[] {
  // In `literals`, each character of an action is `\0`. The key, such as `name: `, is removed,
  // because it is no part of the field's content.
  const afterKey = (line.template.literals[line.line - 1] ?? '').replace(/^[^\0]*: /, '');
  const outsideActions = afterKey.split(/[\0"']+/);
  const insideActions = [...textOf(line).matchAll(printedArgument)].flatMap(([, text = '']) =>
    text.split(/%\w/),
  );
  return [...outsideActions, ...insideActions].map((it) => it.trim());
}
