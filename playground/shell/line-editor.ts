// Edits one command line in a terminal emulator, with the common keys of readline.
import type { Terminal } from './types.ts';

const maxHistory = 500;

/** Splits a terminal's input into escape sequences, control characters and runs of text. */
export const splitKeys = (data: string): readonly string[] =>
  data.match(/\u001b(?:\[[\d;]*[@-~]|O.|.)?|\r\n|\p{Cc}|\P{Cc}+/gsu) ?? [];

/** The keys that have the effect of a control character or of Alt with a letter. */
const synonyms: Readonly<Record<string, string>> = {
  '\u001b[A': '^P',
  '\u001b[B': '^N',
  '\u001b[C': '^F',
  '\u001b[D': '^B',
  '\u001b[H': '^A',
  '\u001b[F': '^E',
  '\u001b[3~': '^D',
  '\u001b[1;5D': '\u001bb',
  '\u001b[1;5C': '\u001bf',
  '\u007f': '^H',
  '\r\n': '^M',
  '\n': '^M',
};

/** Names a control character in caret notation, such as `^A`. */
const keyNameOf = (key: string): string =>
  synonyms[key] ?? (key.length === 1 ? `^${String.fromCharCode(key.charCodeAt(0) + 64)}` : key);

/** East Asian characters take two columns. */
const wideCharacter = /[\p{Script=Han}\u3000-\u30ff\uac00-\ud7a3\uff01-\uff60]/u;

export class LineEditor {
  readonly #terminal: Terminal;
  #prompt: string;
  readonly #history: string[] = [];
  #historyIndex = 0;
  /** The line that was being typed when the user went back in the history. */
  #draft = '';
  #before = '';
  #after = '';
  /** The row of the cursor, from the row of the prompt. */
  #cursorRow = 0;

  constructor(terminal: Terminal, prompt: string) {
    this.#prompt = prompt;
    this.#terminal = terminal;
  }

  /** Prints the prompt. The cursor must be at the start of a row. */
  start(prompt = this.#prompt): void {
    this.#prompt = prompt;
    this.#cursorRow = 0;
    this.#historyIndex = this.#history.length;
    this.#show(this.#before, this.#after);
  }

  get textBeforeCursor(): string {
    return this.#before;
  }

  /** Prints the text below the line, and then the line again. */
  printBelow(text: string): void {
    const [before, after] = [this.#before, this.#after];
    this.#show(before + after, '');
    this.#terminal.write(`\r\n${text.replaceAll('\n', '\r\n')}\r\n`);
    this.#cursorRow = 0;
    this.#show(before, after);
  }

  /** Enters a line as if it were typed. What the user has typed returns with the next prompt. */
  enter(line: string): void {
    const typed = [this.#before, this.#after] as const;
    this.#finish(line);
    [this.#before, this.#after] = typed;
  }

  /** Returns the line when the key is Enter. */
  handleKey(key: string): string | undefined {
    const [before, after] = [this.#before, this.#after];
    if (!/^\p{Cc}/u.test(key)) this.#show(before + key, after);
    else if (keyNameOf(key) !== '^M') this.#edit(keyNameOf(key), before, after);
    // A pasted command often continues on the next line.
    else if (/(?<!\\)\\$/.test(before) && after === '') this.#show(before.slice(0, -1), '');
    else return this.#finish(before + after);
    return undefined;
  }

  #edit(name: string, before: string, after: string): void {
    const previous = /.$/su.exec(before)?.[0] ?? '';
    const next = /^./su.exec(after)?.[0] ?? '';
    const previousWord = /(?<!\S)\S+\s*$/.exec(before)?.[0] ?? before;
    const nextWord = /^\s*\S*/.exec(after)?.[0] ?? '';
    const without = (end: string): string => before.slice(0, before.length - end.length);
    const edits: Readonly<Record<string, readonly [string, string]>> = {
      '^A': ['', before + after],
      '^E': [before + after, ''],
      '^B': [without(previous), previous + after],
      '^F': [before + next, after.slice(next.length)],
      '\u001bb': [without(previousWord), previousWord + after],
      '\u001bf': [before + nextWord, after.slice(nextWord.length)],
      '^H': [without(previous), after],
      '^D': [before, after.slice(next.length)],
      '^W': [without(previousWord), after],
      '^U': ['', after],
      '^K': [before, ''],
    };
    const edit = edits[name];
    if (edit !== undefined) this.#show(...edit);
    else if (name === '^P' || name === '^N') this.#recall(name === '^P' ? -1 : 1);
    else if (name === '^C' || name === '^L') {
      if (name === '^C') this.#show(before + after, '');
      if (name === '^C') this.#before = '';
      this.#terminal.write(name === '^C' ? '^C\r\n' : '\u001b[H\u001b[2J');
      this.start();
    }
  }

  #recall(step: number): void {
    const index = this.#historyIndex + step;
    if (index < 0 || index > this.#history.length) return;
    if (this.#historyIndex === this.#history.length) this.#draft = this.#before + this.#after;
    this.#historyIndex = index;
    this.#show(this.#history[index] ?? this.#draft, '');
  }

  #finish(line: string): string {
    this.#show(line, '');
    if (line === '' || this.#positionAfter(line).column > 0) this.#terminal.write('\r\n');
    this.#before = '';
    if (line.trim() !== '' && line !== this.#history.at(-1)) this.#history.push(line);
    if (this.#history.length > maxHistory) this.#history.shift();
    return line;
  }

  /** Redraws the line, which may wrap, with the cursor between its two parts. */
  #show(before: string, after: string): void {
    const end = this.#positionAfter(before + after);
    const cursor = this.#positionAfter(before);
    const move = (count: number, direction: string): string =>
      count === 0 ? '' : `\u001b[${count}${direction}`;
    const erase = `${move(this.#cursorRow, 'A')}\r\u001b[J`;
    // After a full row, the cursor stays in that row until another character is printed.
    const wrap = end.column === 0 ? ' ' : '';
    const place = `${move(end.row - cursor.row, 'A')}\r${move(cursor.column, 'C')}`;
    this.#terminal.write(erase + this.#prompt + before + after + wrap + place);
    this.#before = before;
    this.#after = after;
    this.#cursorRow = cursor.row;
  }

  #positionAfter(text: string): { readonly row: number; readonly column: number } {
    const { columns } = this.#terminal;
    let cells = 0;
    for (const character of this.#prompt + text) {
      if (!wideCharacter.test(character)) cells += /\p{M}/u.test(character) ? 0 : 1;
      // A wide character does not start in the last column.
      else cells += cells % columns === columns - 1 ? 3 : 2;
    }
    return { row: Math.floor(cells / columns), column: cells % columns };
  }
}
