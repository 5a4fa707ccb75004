// Explains why a document does not parse. A parser often fails some lines after the mistake, so
// this tries the edits of syntax-repairs.ts, and reports the one with which it gets furthest. The
// repaired document can then be checked for other mistakes.
import {
  parseDocument,
  type ParsedDocument,
} from '../../apiserver/apimachinery/document-stream.ts';
import type { Json } from '../../apiserver/apimachinery/kube-object.ts';
import {
  DocumentTooLargeError,
  type YamlSyntaxError,
} from '../../apiserver/apimachinery/yaml/syntax-error.ts';
import type { Diagnostic, DiagnosticRange } from './diagnostic.ts';
import { addsNoText, replaceLines } from './fixes.ts';
import type { Locator } from './locator.ts';
import { guessRepairs, type Repair } from './syntax-repairs.ts';
import { abbreviate } from './wording.ts';

const maxRepairs = 10;
/** The guesses for one error parse no more characters than this in total. */
const maxParsedCharacters = 2 << 20;

export interface SyntaxReport {
  readonly diagnostics: readonly Diagnostic[];
  /** It has the same line numbers. It still has an error if a mistake could not be repaired. */
  readonly repaired: ParsedDocument;
}

/** Counts the mistakes of a repaired value, to choose between repairs that all parse. */
type CountProblems = (value: Json) => number;

export function explainSyntax(
  parsed: ParsedDocument,
  locator: Locator,
  countProblems: CountProblems = () => 0,
): SyntaxReport {
  const diagnostics: Diagnostic[] = [];
  let repaired = parsed;
  while (repaired.error !== undefined && diagnostics.length < maxRepairs) {
    const { error } = repaired;
    const obstacle = findObstacle(repaired, error, locator);
    const best = obstacle === undefined ? findRepair(repaired, error, countProblems) : undefined;
    if (best === undefined) {
      diagnostics.push(obstacle ?? describeError(repaired, error, locator));
      break;
    }
    const { index, columns, message, hint, quotingHint = hint, replacement } = best.repair;
    const { title = hint.charAt(0).toUpperCase() + hint.slice(1) } = best.repair;
    const fix = replaceLines(repaired, title, index, replacement);
    const range = { line: parsed.firstLine + index, ...columns };
    diagnostics.push(
      locator.atRange(range, {
        code: 'syntax',
        message,
        hint: locator.holdsSecret ? hint : quotingHint,
        fixes: locator.holdsSecret && !addsNoText(fix) ? [] : [fix],
      }),
    );
    repaired = best.result;
  }
  return { diagnostics, repaired };
}

/** The mistakes that no edit of one document would repair. */
const obstacles = [
  {
    pattern: /^(?:--|-{4,}| +---|___|[\u2013\u2014]-*) *$/,
    message: 'invalid document separator',
    hint: 'write "---" at the start of a line',
  },
  {
    pattern: /^<{7}(?: .*)?$/,
    message: 'the file has an unresolved merge conflict',
    hint: 'keep one side, and remove the markers',
  },
  {
    pattern: /(?=\{[{%])(?<=^ *(?:- +)*(?:[^\s:#]+: +)?)\{[{%](?:.*[%}]\})?/,
    message: 'this is a template that has not been rendered',
    hint: 'render it first, as with `helm template`, or put it in quotes if it is text',
  },
  {
    pattern: /\{ \{-? [^:{}]+ \} \}/,
    message: 'the braces of a template have spaces between them',
    hint: 'write "{{" and "}}", and keep formatters away from this file',
  },
];

function findObstacle(
  parsed: ParsedDocument,
  error: YamlSyntaxError,
  locator: Locator,
): Diagnostic | undefined {
  const { text, firstLine } = parsed;
  if (error instanceof DocumentTooLargeError)
    return locator.atRange(
      { line: error.line, column: 1, endColumn: 2 },
      { code: 'too-large', message: error.reason },
    );
  const failed = error.line - firstLine;
  const lines = text.split('\n', failed + 1);
  for (const { pattern, message, hint } of obstacles)
    for (const index of [failed - 1, failed]) {
      const match = pattern.exec(lines[index]?.slice(0, 500) ?? '');
      if (match === null) continue;
      const range = {
        line: firstLine + index,
        column: match.index + 1,
        endColumn: match.index + match[0].length + 1,
      };
      return locator.atRange(range, { code: 'syntax', message, hint });
    }
  return undefined;
}

interface Attempt {
  readonly repair: Repair;
  readonly result: ParsedDocument;
  /** The line of the next error, or Infinity if the document parses. */
  readonly reach: number;
  readonly problems: number;
}

/** A small edit is likelier than a large one, and an even indentation likelier than an odd one. */
const costOf = ({ replacement }: Repair): number =>
  replacement.length + (/^(?: {2})* \S/.test(replacement[0] ?? '') ? 10 : 0);

function isBetter(a: Attempt, b: Attempt): boolean {
  if (a.reach !== b.reach) return a.reach > b.reach;
  if (a.problems !== b.problems) return a.problems < b.problems;
  return costOf(a.repair) < costOf(b.repair);
}

function findRepair(
  parsed: ParsedDocument,
  error: YamlSyntaxError,
  countProblems: CountProblems,
): Attempt | undefined {
  if (parsed.format === 'json' || parsed.text.startsWith('---')) return undefined;
  const lines = parsed.text.split('\n');
  let best: Attempt | undefined;
  let budget = maxParsedCharacters;
  for (const repair of guessRepairs(lines, error.line - parsed.firstLine)) {
    budget -= parsed.text.length;
    if (budget < 0) break;
    const text = lines
      .map((line, index) => repair.replacement[index - repair.index] ?? line)
      .join('\n');
    const result = parseDocument({ ...parsed, text });
    const reach = result.error?.line ?? Infinity;
    if (reach <= error.line) continue;
    const problems =
      reach === Infinity ? countProblems(result.value) + Number(result.overwritesKeys) : 0;
    const attempt = { repair, result, reach, problems };
    if (best === undefined || isBetter(attempt, best)) best = attempt;
    if (reach === Infinity && problems === 0 && costOf(repair) === 1) break;
  }
  return best;
}

/** Falls back on the words of the parser. */
function describeError(
  parsed: ParsedDocument,
  error: YamlSyntaxError,
  locator: Locator,
): Diagnostic {
  const lines = parsed.text.split('\n', error.line - parsed.firstLine + 1);
  const text = lines.pop() ?? '';
  const column = error.column ?? text.search(/\S|$/) + 1;
  const range = {
    line: error.line,
    column,
    endColumn: Math.max(error.column ?? text.length, column) + 1,
  };
  if (parsed.format === 'json') {
    const comma = findCommaMistake(
      [...lines, text.slice(0, column - 1)],
      text.charAt(column - 1),
      parsed.firstLine,
    );
    if (comma !== undefined)
      return locator.atRange(comma.range, { code: 'syntax', message: comma.message });
  }
  // Some reasons quote the text.
  const reason = locator.holdsSecret
    ? error.reason.replace(/["'\\].{2,}|(?<=: )\S+$/s, '...')
    : abbreviate(error.reason, 200);
  return locator.atRange(range, {
    code: 'syntax',
    message: reason,
  });
}

/** @param lines The JSON up to the character that the parser did not expect. */
function findCommaMistake(
  lines: readonly string[],
  unexpected: string,
  firstLine: number,
): { range: DiagnosticRange; message: string } | undefined {
  const index = lines.findLastIndex((line) => line.trim() !== '');
  const before = lines[index]?.trimEnd() ?? '';
  const at = (column: number): DiagnosticRange => ({
    line: firstLine + index,
    column,
    endColumn: column + 1,
  });
  if (before.endsWith(',') && /[\]}]/.test(unexpected))
    return { range: at(before.length), message: 'JSON allows no comma after the last member' };
  if (index < lines.length - 1 && /[\w"\]}]$/.test(before) && /["{]/.test(unexpected))
    return { range: at(before.length + 1), message: 'a comma is missing at the end of the line' };
  return undefined;
}
