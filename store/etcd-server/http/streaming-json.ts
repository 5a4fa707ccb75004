// Streams large gateway responses. They arrive protobuf-encoded and are converted to JSON element
// by element, yielding to the event loop and respecting backpressure.
import type { ServerResponse } from 'node:http';
import type { Call } from '../handler-types.ts';
import { untypedMessage } from '../codec.ts';
import { WireReader, wireType } from '../../../runtime/protobuf/wire-reader.ts';
import { messageToJson } from './json-messages.ts';
import { yieldToEventLoop } from '../../../runtime/scheduler/yield.ts';

/** Smaller messages are converted in one step. */
const minStreamedBytes = 16 * 1024;
const chunkCharacters = 64 * 1024;
const elementsPerYield = 10_000;
/** Text that waits for the client exists as a string and as bytes. */
export const copiesOfText = 2;

/**
 * Yields `JSON.stringify(messageToJson(…))` in pieces. Undefined marks a point at which the caller
 * should yield to the event loop.
 */
export function* jsonPieces(name: string, bytes: Uint8Array): Generator<string | undefined> {
  const type = untypedMessage(name);
  if (bytes.length < minStreamedBytes) {
    yield JSON.stringify(messageToJson(name, type.decode(bytes)));
    return;
  }
  const { messages, rest } = yield* split(name, bytes);
  const plain = messageToJson(name, type.decode(rest));
  let separator = '{';
  for (const field of type.fields) {
    const found = messages.get(field.number);
    if (found === undefined && !Object.hasOwn(plain, field.name)) continue;
    yield `${separator}${JSON.stringify(field.name)}:`;
    separator = ',';
    if (found === undefined) yield JSON.stringify(plain[field.name]);
    else if (field.isRepeated) yield* listPieces(field.type, found);
    else yield* jsonPieces(field.type, joined(found));
  }
  yield separator === '{' ? '{}' : '}';
}

/** Merges the occurrences of a singular message field, which protobuf does by concatenation. */
function joined(parts: readonly Uint8Array[]): Uint8Array {
  const [only, ...others] = parts;
  return only !== undefined && others.length === 0 ? only : Buffer.concat(parts);
}

function* listPieces(type: string, list: readonly Uint8Array[]): Generator<string | undefined> {
  let separator = '[';
  for (const each of list) {
    yield separator;
    separator = ',';
    yield* jsonPieces(type, each);
  }
  yield ']';
}

interface SplitMessage {
  /** The encoded message-typed fields, by field number. */
  readonly messages: ReadonlyMap<number, readonly Uint8Array[]>;
  /** The encoding of all other fields. */
  readonly rest: Uint8Array;
}

function* split(name: string, bytes: Uint8Array): Generator<undefined, SplitMessage> {
  const numbers = new Set(
    untypedMessage(name).fields.flatMap(({ kind, number }) => (kind === 'message' ? [number] : [])),
  );
  const messages = new Map<number, Uint8Array[]>();
  const rest: Uint8Array[] = [];
  const reader = new WireReader(bytes);
  for (let count = 1; !reader.isAtEnd; count++) {
    const start = reader.at;
    const tag = reader.number();
    const number = Math.floor(tag / 8);
    if (tag % 8 === wireType.bytes && numbers.has(number)) {
      const list = messages.get(number);
      if (list === undefined) messages.set(number, [reader.bytes()]);
      else list.push(reader.bytes());
    } else {
      reader.skip(tag % 8);
      rest.push(bytes.subarray(start, reader.at));
    }
    if (count % elementsPerYield === 0) yield undefined;
  }
  return { messages, rest: Buffer.concat(rest) };
}

export async function writeStreamingJson(
  response: ServerResponse,
  name: string,
  bytes: Uint8Array,
  { signal, hold }: Pick<Call, 'signal' | 'hold'>,
): Promise<void> {
  let text = '';
  for (const piece of jsonPieces(name, bytes)) {
    text += piece ?? '';
    if (piece !== undefined && text.length < chunkCharacters) continue;
    if (text === '' || response.write(text)) await yieldToEventLoop();
    else {
      hold.beginWait(copiesOfText * text.length);
      await drained(response);
      hold.endWait();
    }
    if (signal.aborted) return;
    text = '';
  }
  response.end(text);
  hold.beginWait(copiesOfText * text.length);
}

/** Resolves when the client has read the buffered data or has disconnected. */
export function drained(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off('drain', done).off('close', done);
      resolve();
    };
    response.on('drain', done).on('close', done);
  });
}
