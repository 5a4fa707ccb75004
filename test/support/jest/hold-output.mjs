// With --silent, what a test file prints is shown only if the file fails. Many tests cause errors on
// purpose, and their logs would make a passing run look broken.
import { Console } from 'node:console';

/** Collects the output of the process. Returns a function that stops that, and returns the text. */
export function holdOutput() {
  const chunks = [];
  const streams = [process.stdout, process.stderr];
  const writes = streams.map((stream) => stream.write);
  for (const stream of streams)
    stream.write = (chunk, ...rest) => {
      chunks.push(Buffer.from(chunk));
      const onWritten = rest.at(-1);
      if (typeof onWritten === 'function') process.nextTick(onWritten);
      return true;
    };
  globalThis.console = new Console(process.stdout, process.stderr);
  return () => {
    for (const [index, stream] of streams.entries()) stream.write = writes[index];
    return Buffer.concat(chunks).toString();
  };
}
