// The common mistakes in YAML syntax. Each is a guess, with an edit that would correct it.
// syntax.ts believes a guess only if the parser gets further after that edit.
import type { DiagnosticRange } from './diagnostic.ts';
import { findUnindentedText, type UnindentedText } from './unindented-text.ts';

export interface Repair {
  /** The index of the line with the mistake. */
  readonly index: number;
  readonly columns: Omit<DiagnosticRange, 'line'>;
  /** Neither the message nor the hint repeats the text, which may be a Secret's. */
  readonly message: string;
  readonly hint: string;
  /** A more exact hint, which repeats the text. */
  readonly quotingHint?: string;
  /** The title of the fix, if the hint does not describe the edit. */
  readonly title?: string;
  /** They replace as many lines, from `index` on. */
  readonly replacement: readonly string[];
}

interface LineMistake {
  /** The groups are the text before the mistake, the text to mark, and the rest of the line. */
  readonly pattern: RegExp;
  readonly message: string;
  readonly hint: string;
  /** Returns the correct form of the marked text. */
  readonly correct: (marked: string) => string;
  /** Whether the parser may notice the mistake only many lines later. */
  readonly isDistant?: boolean;
}

const atKey = ({ source }: RegExp): RegExp => new RegExp(`^( *(?:- +)*)(${source})(.*)$`);
/** The pattern must match a whole value, up to a comment. */
const atValue = ({ source }: RegExp): RegExp =>
  new RegExp(`^( *(?:- +)*(?:[^\\s:#]+: +|- +))(${source})( +#.*| *)$`);

const inQuotes = (text: string): string =>
  /["\\]/.test(text) ? `'${text.replaceAll("'", "''")}'` : `"${text}"`;
const needsQuotes = { hint: 'put the whole value in quotes', correct: inQuotes };

const unclosed = (name: string, closer: string, value: RegExp): LineMistake => ({
  pattern: atValue(value),
  message: `the ${name} that opens here is not closed`,
  hint: `add the closing ${closer}`,
  correct: (text) =>
    (name === 'quote' ? text.replace(/(?<=.)["'\u201d\u2019]$/, '') : text) + closer,
  isDistant: true,
});

const lineMistakes: readonly LineMistake[] = [
  // Example: a: "b
  unclosed('quote', '"', /"(?:[^"\\]|\\.)*?/),
  // Example: a: 'b
  unclosed('quote', "'", /'(?:[^']|'')*?/),
  // Example: args: ["a, "b"]
  {
    pattern: /^([^"]*[[{][^"]*(?:"[^"]*"[^"]*)*?)("[^",\]}]*)([,\]}][^"]*(?:"[^"]*"[^"]*)*)$/,
    message: 'the quote that opens here is not closed',
    hint: 'add the closing "',
    correct: (text) => `${text}"`,
    isDistant: true,
  },
  // Example: args: [*]
  {
    pattern: /^(.*[[,] *)(\*[^\s,\]]*|\$\{[^}]*\})( *[,\]].*)$/,
    message: 'this item must be in quotes inside [ ]',
    ...needsQuotes,
  },
  // Example: image: nginx: 1.27
  {
    pattern: /^([ -]*image: +)([\w./-]+: +[\w.-]+)( *)$/,
    message: 'an image has no space before its tag',
    hint: 'remove the space',
    correct: (text) => text.replaceAll(' ', ''),
  },
  // Example: args: [a, b
  unclosed('bracket', ']', /\[.*?[^\s,]/),
  // Example: data: { a: b
  unclosed('brace', '}', /\{.*?[^\s,]/),
  // Example: args: ["a" "b"]
  {
    pattern: /^(.*[[,] *)("[^"]*"|'[^']*')( +["'].*)$/,
    message: 'a comma is missing after this item',
    hint: 'add a comma',
    correct: (text) => `${text},`,
  },
  // Example: a:<U+00A0>b
  {
    pattern: atKey(/[^\s:]*:?\xa0\s*/),
    message: 'the line has a non-breaking space (U+00A0)',
    hint: 'replace it with an ordinary space',
    correct: (text) => text.replaceAll('\xa0', ' '),
  },
  // Example: -b
  {
    pattern: atKey(/-[^\s-]\S*/),
    message: 'the "-" of a list item needs a space after it',
    hint: 'add a space',
    correct: (text) => text.replace('-', '- '),
  },
  // Example: a:b
  {
    pattern: atKey(/[\w./-]+:\S+/),
    message: 'the colon after a key needs a space after it',
    hint: 'add a space',
    correct: (text) => text.replace(':', ': '),
  },
  // Example: a=b
  {
    pattern: atKey(/\w[\w./-]* *[=;\uff1a] *\S*/),
    message: 'a key and its value must be separated by a colon',
    hint: 'write "key: value"',
    correct: (text) => text.replace(/ *[=;\uff1a] */, ': '),
  },
  // Example: data
  {
    pattern: atKey(/\w[\w./-]*(?= |$)(?!.*: )/),
    message: 'the colon after a key is missing',
    hint: 'add a colon',
    correct: (text) => `${text}:`,
  },
  // Example: // A comment.
  {
    pattern: atKey(/\/\//),
    message: 'a comment starts with "#"',
    hint: 'write #',
    correct: () => '#',
  },
  // Example: a: "C:\dir"
  {
    pattern: atValue(/".*\\.*"/),
    message: 'a backslash in double quotes starts an escape sequence, and this one is invalid',
    hint: 'use single quotes, or write each backslash twice',
    correct: (text) => inQuotes(text.slice(1, -1)),
  },
  // Example: a: "b",
  {
    pattern: atValue(/["'].*["'],/),
    message: 'a comma may follow a value only inside [] or {}',
    hint: 'remove the comma',
    correct: (text) => text.slice(0, -1),
  },
  // Example: a: "say "hi""
  {
    pattern: atValue(/".*".*"|'.*'.*'/),
    message: 'a quote inside this string ends it early',
    hint: 'use the other kind of quotes around it',
    correct: (text) => inQuotes(text.slice(1, -1)),
  },
  // Example: a: "b" c
  {
    pattern: atValue(/(?:".*"|'.*').+?/),
    message: 'text follows the closing quote',
    ...needsQuotes,
  },
  // Example: a: *b
  {
    pattern: atValue(/\*[\w-]+/),
    message: 'this alias has no anchor (&name) above it in the same document',
    ...needsQuotes,
  },
  // Example: a: @b
  {
    pattern: atValue(/[*&!%@`,].*?|[|>][^\s].*?/),
    message: 'a value that starts with a reserved character must be in quotes',
    ...needsQuotes,
  },
  // Example: a: | b
  {
    pattern: atValue(/[|>][-+]? +[^\s#].*?/),
    message: 'the text after "|" or ">" must start on the next line',
    ...needsQuotes,
  },
  // Example: args: - a
  {
    pattern: /^(.*?: +)(- .*)()$/,
    message: 'a list must start on the line after its key',
    hint: 'move the item to the next line',
    correct: (text) => `[${text.slice(2)}]`,
  },
  // Example: a: b: c
  {
    pattern: /^( *(?:- +)*[^\s:#]+: +)([^\s"'[{#][^#]*?:(?: .*?)?)( +#.*| *)$/,
    message: 'a value that contains ": " or ends in ":" must be in quotes',
    ...needsQuotes,
  },
];

/** The patterns are not tried on longer lines, on which they would be slow. */
const maxLineLength = 500;
const maxDistance = 200;

const hasContent = (line: string): boolean => /^\s*[^\s#]/.test(line);
const indentOf = (line: string): number => line.search(/[^ ]|$/);
const contentAbove = (lines: readonly string[], index: number): number =>
  lines.findLastIndex((line, above) => above < index && hasContent(line));

/** Yields the guesses for an error at the line with the index `failed`, the likeliest first. */
export function* guessRepairs(lines: readonly string[], failed: number): Generator<Repair> {
  // The line is in UTF-16, which the parser's own message explains.
  if (lines[failed]?.includes('\0')) return;
  const previous = contentAbove(lines, failed);
  const text = findUnindentedText(lines, failed);
  if (text !== undefined) yield indentText(lines, text);
  // Any other repair would change the script.
  if (text?.isPartOfScript === true) return;
  if (/^ *\t/.test(lines[failed] ?? '')) {
    yield* replaceTabs(lines, failed);
    return;
  }
  for (const { pattern, message, hint, correct, isDistant = false } of lineMistakes)
    for (
      let index = failed;
      index >= Math.max(isDistant ? failed - maxDistance : previous, 0);
      index--
    ) {
      const line = lines[index] ?? '';
      const [, before = '', marked, after = ''] =
        (line.length > maxLineLength ? null : pattern.exec(line)) ?? [];
      if (marked === undefined) continue;
      const corrected = correct(marked);
      const isShown = !isDistant && /^\S.{0,60}\S$/.test(corrected);
      yield {
        index,
        columns: { column: before.length + 1, endColumn: before.length + marked.length + 1 },
        message,
        hint,
        ...(isShown && {
          quotingHint: `write \`${corrected}\``,
        }),
        replacement: [before + corrected + after],
      };
    }
  yield* separateFirstKeys(lines, failed);
  yield* reindent(lines, failed);
  if (previous >= 0) yield* reindent(lines, previous);
  // The first key of a map sets its indentation, so the parser fails only at the second.
  const failedIndent = indentOf(lines[failed] ?? '');
  const parent = lines.findLastIndex(
    (line, index) => index < failed && hasContent(line) && indentOf(line) < failedIndent,
  );
  const firstChild = lines.findIndex((line, index) => index > parent && hasContent(line));
  for (const index of [firstChild, parent])
    if (index >= 0 && index < previous) yield* reindent(lines, index);
}

function indentText(lines: readonly string[], { start, end, indent }: UnindentedText): Repair {
  const text = lines.slice(start, end);
  const [first = ''] = text;
  const width = text.reduce(
    (max, line) => (line.trim() === '' ? max : Math.max(max, indent - indentOf(line))),
    0,
  );
  const subject = text.length === 1 ? 'it' : `these ${text.length} lines`;
  return {
    index: start,
    columns: { column: indentOf(first) + 1, endColumn: first.trimEnd().length + 1 },
    message: 'the line is indented too little for the block of text above it',
    hint: `indent ${subject} by ${width} more ${width === 1 ? 'space' : 'spaces'}`,
    replacement: text.map((line) => (line === '' ? line : ' '.repeat(width) + line)),
  };
}

/** The parser reads `apiVersion:v1` and `kind:Pod` below it as one string, and fails after them. */
function* separateFirstKeys(lines: readonly string[], failed: number): Generator<Repair> {
  const index = lines.findIndex(hasContent);
  const joinedKey = /^(\w+:)(?=\S)/;
  const [marked] = /^\w+:\S+/.exec(lines[index] ?? '') ?? [];
  if (marked === undefined || index >= failed) return;
  yield {
    index,
    columns: { column: 1, endColumn: marked.length + 1 },
    message: 'the colon after a key needs a space after it',
    hint: 'add a space',
    replacement: lines.slice(index, failed + 1).map((line) => line.replace(joinedKey, '$1 ')),
  };
}

function* replaceTabs(lines: readonly string[], index: number): Generator<Repair> {
  const line = lines[index] ?? '';
  const [indentation = ''] = /^[ \t]*/.exec(line) ?? [];
  const tab = {
    index,
    columns: { column: line.indexOf('\t') + 1, endColumn: indentation.lastIndexOf('\t') + 2 },
    message: 'the line is indented with a tab',
    hint: 'YAML allows only spaces here',
    title: 'Indent with spaces',
  };
  // One diagnostic covers all the tabs of the document, if they have the same width.
  for (const width of [2, 4, 8, 1]) {
    const expand = (text: string): string => text.replaceAll('\t', ' '.repeat(width));
    yield {
      ...tab,
      replacement: lines.slice(index).map((each) => each.replace(/^[ \t-]+/, expand)),
    };
  }
  for (const indent of nearbyIndents(lines, index))
    yield { ...tab, replacement: [' '.repeat(indent) + line.trimStart()] };
}

/** Returns the indentations of the collections that are open at a line, and of the next line. */
function nearbyIndents(lines: readonly string[], index: number): number[] {
  const above = lines.slice(0, index).filter(hasContent).reverse();
  const indents = new Set<number>();
  let limit = Infinity;
  for (const line of above) {
    if (indentOf(line) > limit) continue;
    limit = indentOf(line);
    indents.add(line.search(/[^ -]|$/)).add(limit);
  }
  const next = lines.slice(index + 1).find(hasContent);
  if (next !== undefined) indents.add(indentOf(next));
  if (/(?::|[|>][-+]?)\s*$/.test(above[0] ?? '')) indents.add((above[0] ?? '').search(/[^ -]/) + 2);
  return [...indents];
}

/** Moves a line alone, with its children, or with its children and the siblings below it. */
function* reindent(lines: readonly string[], index: number): Generator<Repair> {
  const line = lines[index] ?? '';
  const actual = indentOf(line);
  const endOfBlock = (minIndent: number): number => {
    const end = lines.findIndex(
      (each, at) => at > index && hasContent(each) && indentOf(each) < minIndent,
    );
    return end < 0 ? lines.length : end;
  };
  const targets = nearbyIndents(lines, index)
    .filter((indent) => indent !== actual)
    .sort((a, b) => Math.abs(a - actual) - Math.abs(b - actual));
  const columns = { column: actual + 1, endColumn: line.search(/:(?: |$)|\s*$/) + 1 };
  for (const indent of targets.slice(0, 4))
    for (const end of new Set([index + 1, endOfBlock(actual + 1), endOfBlock(actual)])) {
      const shift = (each: string): string =>
        ' '.repeat(Math.max(indentOf(each) + indent - actual, 0)) + each.trimStart();
      const block = lines.slice(index, end);
      const others = block.filter(hasContent).length > 1 ? ', and move the lines below it too' : '';
      yield {
        index,
        columns,
        message: `the line is indented too ${indent < actual ? 'much' : 'little'}`,
        hint: `indent it by ${indent} ${indent === 1 ? 'space' : 'spaces'}, not ${actual}${others}`,
        replacement: block.map(shift),
      };
    }
  for (const indent of [actual - 2, actual])
    if (indent >= 0 && !line.startsWith('-', actual)) {
      const replacement = [`${' '.repeat(indent)}- ${line.trimStart()}`];
      yield {
        index,
        columns,
        message: 'the "-" of a list item is missing',
        hint: 'start the item with "- "',
        replacement,
      };
    }
}
