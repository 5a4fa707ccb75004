// Connects one terminal to the line editor and the interpreter.
import type { Screen } from '../../cli/output/screen.ts';
import { wrap } from '../../cluster/flags/parser/help.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import { continuationOf } from './completion.ts';
import { interruptedCode } from './interpreter.ts';
import { LineEditor, splitKeys } from './line-editor.ts';
import type { Input, ProgramContext } from './program.ts';
import { isIncomplete } from './syntax.ts';
import type { ApplyResult, Session, Terminal } from './types.ts';

/** The part of a command's context that belongs to its terminal. */
export type TerminalContext = Omit<ProgramContext, 'files' | 'stdin'>;

export interface SessionDeps {
  readonly clock: Clock;
  readonly run: (line: string, context: TerminalContext) => Promise<number>;
  readonly apply: (text: string, context: TerminalContext) => Promise<ApplyResult>;
  /** Resolves to the words that can replace the last one of the line. */
  readonly complete: (line: string, context: TerminalContext) => Promise<readonly string[]>;
}

export const manifestFile = 'manifest.yaml';
export const applyLine = `frontdesk apply -f ${manifestFile}`;

const ctrlC = '\u0003';
const prompts = { first: '$ ', continued: '> ' };
/** Typing is blocked meanwhile, and a cluster without a quorum does not answer. */
const completionTimeoutMs = 1500;
const maxListedCandidates = 60;

/** A pasted tab must not start a completion. One that indents a line is dropped. */
const withoutPastedTabs = (data: string): string =>
  data === '\t' ? data : data.replace(/^\t+/gm, '').replaceAll('\t', ' ');

export class TerminalSession implements Session {
  readonly #terminal: Terminal;
  readonly #deps: SessionDeps;
  readonly #editor: LineEditor;
  readonly #variables = new Map<string, string>();
  /** Keys that wait for the running command to end. */
  #pendingKeys: string[] = [];
  /** The commands that were entered and have not ended. The first one runs. */
  readonly #commands: AbortController[] = [];
  #lastCommand: Promise<unknown> = Promise.resolve();
  /** Set while the running command waits for a typed line. */
  #reader: { readonly editor: LineEditor; readonly onLine: (line: string) => void } | undefined;
  /** The lines so far of a command that continues, as with a here-document. */
  #earlierLines: string[] = [];
  #isCompleting = false;
  #isAtRowStart = true;
  #isClosed = false;

  constructor(terminal: Terminal, deps: SessionDeps) {
    this.#terminal = terminal;
    this.#deps = deps;
    this.#editor = new LineEditor(terminal, prompts.first);
    this.#editor.start();
  }

  get isBusy(): boolean {
    return this.#commands.length > 0;
  }

  get canComplete(): boolean {
    return !this.isBusy && this.#editor.textBeforeCursor.trim() !== '';
  }

  input(data: string): void {
    for (const key of splitKeys(withoutPastedTabs(data))) {
      if (key === ctrlC && this.isBusy) this.interrupt();
      else this.#pendingKeys.push(key);
      this.#handleKeys();
    }
  }

  run(line: string): Promise<number> {
    return this.#enqueue((context) => {
      if (context.signal.aborted) return Promise.resolve(interruptedCode);
      this.#editor.enter(line);
      return this.#runLine(line, context);
    });
  }

  apply(text: string): Promise<ApplyResult> {
    return this.#enqueue((context) => {
      if (context.signal.aborted)
        return Promise.resolve({ exitCode: interruptedCode, output: '', problems: [] });
      this.#editor.enter(applyLine);
      return this.#deps.apply(text, context);
    });
  }

  /** Also drops what was entered ahead, as a terminal driver does. */
  interrupt(): void {
    if (this.#commands[0]?.signal.aborted === false) this.#write('^C\n');
    this.#pendingKeys = [];
    for (const command of this.#commands) command.abort();
    this.#finishReading('');
  }

  close(): void {
    this.#isClosed = true;
    this.interrupt();
  }

  async *#typedLines(signal: AbortSignal): AsyncGenerator<string> {
    const editor = new LineEditor(this.#terminal, '');
    for (;;) {
      signal.throwIfAborted();
      editor.start();
      const line = await new Promise<string>((onLine) => {
        this.#reader = { editor, onLine };
        this.#handleKeys();
      });
      signal.throwIfAborted();
      yield `${line}\n`;
    }
  }

  #finishReading(line: string): void {
    this.#reader?.onLine(line);
    this.#reader = undefined;
  }

  #handleKeys(): void {
    while (this.#reader !== undefined) {
      const key = this.#pendingKeys.shift();
      if (key === undefined) return;
      const line = this.#reader.editor.handleKey(key);
      if (line !== undefined) this.#finishReading(line);
    }
    while (!this.isBusy && !this.#isClosed && !this.#isCompleting) {
      const key = this.#pendingKeys.shift();
      if (key === undefined) return;
      if (key === '\t') void this.#complete();
      if (key === ctrlC && this.#earlierLines.splice(0).length > 0) {
        this.#editor.handleKey(key);
        this.#editor.start(prompts.first);
        continue;
      }
      const line = this.#editor.handleKey(key);
      if (line !== undefined) this.#onLine(line);
    }
  }

  #onLine(line: string): void {
    this.#earlierLines.push(line);
    const text = this.#earlierLines.join('\n');
    if (isIncomplete(text)) this.#editor.start(prompts.continued);
    else void this.#enqueue((context) => this.#runLine(text, context));
  }

  async #runLine(line: string, context: TerminalContext): Promise<number> {
    this.#terminal.onTranscript?.(`${prompts.first}${line}\n`);
    const exitCode = await this.#deps.run(line, context);
    if (!this.#isClosed) this.#terminal.onCommandEnd?.(line, exitCode);
    return exitCode;
  }

  async #complete(): Promise<void> {
    const line = this.#editor.textBeforeCursor;
    this.#isCompleting = true;
    const lookup = new AbortController();
    const cancelTimeout = this.#deps.clock.after(completionTimeoutMs, () => {
      lookup.abort();
    });
    const context = this.#contextOf(lookup.signal);
    // As in bash, a lookup that fails has no candidates.
    const candidates = await this.#deps.complete(line, context).catch(() => []);
    cancelTimeout();
    this.#isCompleting = false;
    // A lesson's button may have entered a command meanwhile.
    if (this.isBusy || this.#isClosed) return;
    const continuation = continuationOf(line, candidates);
    if (continuation !== '') this.#editor.handleKey(continuation);
    else if (candidates.length > 1) {
      const listed = candidates.slice(0, maxListedCandidates);
      const more =
        candidates.length > listed.length ? ` and ${candidates.length - listed.length} more` : '';
      this.#editor.printBelow(wrap(listed.join(' ') + more, this.#terminal.columns).join('\n'));
    }
    this.#handleKeys();
  }

  #enqueue<T>(execute: (context: TerminalContext) => Promise<T>): Promise<T> {
    const command = new AbortController();
    if (this.#isClosed) command.abort();
    this.#earlierLines = [];
    if (this.#commands.push(command) === 1) this.#terminal.onBusyChange?.(true);
    const result = this.#lastCommand
      .then(() => execute(this.#contextOf(command.signal)))
      .finally(() => {
        this.#onCommandEnd();
      });
    this.#lastCommand = result.catch(() => undefined);
    return result;
  }

  #onCommandEnd(): void {
    this.#reader = undefined;
    this.#commands.shift();
    if (this.#isClosed) return;
    if (!this.#isAtRowStart) this.#write('\n');
    this.#editor.start(prompts.first);
    if (!this.isBusy) this.#terminal.onBusyChange?.(false);
    this.#handleKeys();
  }

  #contextOf(signal: AbortSignal): TerminalContext {
    const screen: Screen = { isTerminal: true, columns: this.#terminal.columns, hasColors: true };
    const write = (text: string): void => {
      if (!signal.aborted) this.#write(text);
    };
    const typedLines = (): Input => this.#typedLines(signal);
    return { stdout: write, stderr: write, typedLines, screen, signal, variables: this.#variables };
  }

  #write(text: string): void {
    if (text === '' || this.#isClosed) return;
    // Colors and the sequence of `clear` pass. Other control characters in an object's data could
    // change the terminal's state, or make it answer as if the user had typed.
    const safe = text.replace(
      /(\u001b\[(?:[\d;]*m|H|[23]J)|[\n\t])|\p{Cc}/gu,
      (_all, kept?: string) => kept ?? '\ufffd',
    );
    this.#isAtRowStart = safe.endsWith('\n') || safe.endsWith('\u001b[3J');
    this.#terminal.write(safe.replaceAll('\n', '\r\n'));
    this.#terminal.onTranscript?.(safe.replace(/\u001b\[[\d;]*[mHJ]/g, ''));
  }
}
