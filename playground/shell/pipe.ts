// Connects the output of one command to the input of the next.
import { maxStoredBytes } from './files.ts';
import { ShellError } from './syntax.ts';

/** A write never waits, so the text that the reader has not taken yet is limited. */
export class Pipe implements AsyncIterable<string> {
  #unread = '';
  #isClosed = false;
  #wakeReader: (() => void) | undefined;

  readonly write = (text: string): void => {
    if (this.#unread.length + text.length > maxStoredBytes)
      throw new ShellError('a pipe may hold at most 64 MiB');
    this.#unread += text;
    this.#wakeReader?.();
  };

  close(): void {
    this.#isClosed = true;
    this.#wakeReader?.();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<string> {
    while (this.#unread !== '' || !this.#isClosed) {
      const text = this.#unread;
      this.#unread = '';
      if (text !== '') yield text;
      else await new Promise<void>((resolve) => (this.#wakeReader = resolve));
    }
  }
}

export async function readAll(input: AsyncIterable<string> | Iterable<string>): Promise<string> {
  let text = '';
  for await (const chunk of input) text += chunk;
  return text;
}

/** Yields each line as soon as it is complete, without its line break. */
export async function* linesOf(
  input: AsyncIterable<string> | Iterable<string>,
): AsyncGenerator<string> {
  let partialLine = '';
  for await (const text of input) {
    const lines = (partialLine + text).split('\n');
    partialLine = lines.pop() ?? '';
    yield* lines;
  }
  if (partialLine !== '') yield partialLine;
}
