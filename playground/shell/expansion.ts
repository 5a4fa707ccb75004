// Expands words to arguments, in bash's order: braces, then variables and $(…), then field splitting,
// then `*`.
import { ShellError, type List, type Word, type WordPart } from './syntax.ts';

export interface ExpansionDeps {
  readonly valueOf: (variable: string) => string;
  readonly outputOf: (list: List) => Promise<string>;
  readonly expandPattern: (pattern: string) => string[];
}

const maxBraceResults = 10_000;

export async function expandWords(words: readonly Word[], deps: ExpansionDeps): Promise<string[]> {
  const fields: string[] = [];
  for (const word of words.flatMap(expandBraces)) {
    const isPattern = word.some(
      (part) => part.type === 'text' && !part.isQuoted && part.text.includes('*'),
    );
    const add = (text: string) => fields.push(...(isPattern ? deps.expandPattern(text) : [text]));
    // A field exists once it has a character or a quoted part.
    let field: string | undefined;
    for (const part of word) {
      const text = await expandPart(part, deps);
      const isSplit = part.type !== 'text' && !part.isQuoted;
      for (const [index, piece] of (isSplit ? text.split(/[ \t\n]+/) : [text]).entries()) {
        if (index > 0 && field !== undefined) add(field);
        if (index > 0) field = undefined;
        if (piece !== '' || part.isQuoted) field = (field ?? '') + piece;
      }
    }
    if (field !== undefined) add(field);
  }
  return fields;
}

/** Expands the value of an assignment or the file of a redirection, which is never split. */
export async function expandText(word: Word, deps: ExpansionDeps): Promise<string> {
  let text = '';
  for (const part of word) text += await expandPart(part, deps);
  return text;
}

async function expandPart(part: WordPart, deps: ExpansionDeps): Promise<string> {
  if (part.type === 'text') return part.text;
  if (part.type === 'variable') return deps.valueOf(part.name);
  return (await deps.outputOf(part.list)).replace(/(?<!\n)\n+$/, '');
}

/** Expands `{a,b}` and `{1..5}` within unquoted text. */
function expandBraces(word: Word): Word[] {
  let words: Word[] = [[]];
  for (const part of word) {
    const pieces =
      part.type === 'text' && !part.isQuoted
        ? part.text.split(/(\{[^{},]*,[^{}]*\}|\{\d+\.\.\d+\})/)
        : undefined;
    // `split` puts the braces at the odd indexes.
    const choices = pieces?.map((piece, index) =>
      (index % 2 === 0 ? [piece] : alternativesOf(piece.slice(1, -1))).map((text): WordPart => ({
        type: 'text',
        text,
        isQuoted: false,
      })),
    );
    for (const parts of choices ?? [[part]]) {
      checkCount(words.length * parts.length);
      words = words.flatMap((start) => parts.map((next) => [...start, next]));
    }
  }
  return words;
}

function alternativesOf(content: string): string[] {
  if (content.includes(',')) return content.split(',');
  const [first = 0, last = 0] = content.split('..').map(Number);
  const length = Math.abs(last - first) + 1;
  checkCount(length);
  return Array.from({ length }, (_, index) => String(first + index * Math.sign(last - first)));
}

function checkCount(count: number): void {
  if (count > maxBraceResults)
    throw new ShellError(`braces may expand to at most ${maxBraceResults} words`);
}
