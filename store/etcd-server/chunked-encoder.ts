// Encodes a large message across several event-loop iterations. It relies on protobuf merging
// concatenated encodings of a message. Only nested messages need a length prefix.
import { setImmediate } from 'node:timers';
import { untypedMessage } from './codec.js';
import type { FieldRow } from './schema.js';
import { WireWriter, wireTypes } from './wire.js';

type Fields = Readonly<Record<string, unknown>>;

/** The number of list elements encoded before yielding to the event loop. */
const elementsPerTurn = 1_000;
const bytesPerTurn = 8 * 2 ** 20;
const bytesPerElement = bytesPerTurn / elementsPerTurn;

export async function encodeLong(type: string, message: object): Promise<Buffer> {
  const parts: Buffer[] = [];
  // Safe because messages are plain objects.
  for await (const part of partsOf(type, message as Fields)) parts.push(part);
  return joinLong(parts);
}

/**
 * Works like Buffer.concat but yields periodically. Touching new memory costs more than the copy.
 */
export async function joinLong(parts: readonly Buffer[]): Promise<Buffer> {
  let size = 0;
  for (const part of parts) size += part.length;
  const joined = Buffer.allocUnsafeSlow(size);
  let at = 0;
  let turnEnd = bytesPerTurn;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
    if (at < turnEnd) continue;
    turnEnd = at + bytesPerTurn;
    await new Promise(setImmediate);
  }
  return joined;
}

async function* partsOf(type: string, message: Fields): AsyncGenerator<Buffer, undefined> {
  const coder = untypedMessage(type);
  for (const field of coder.fields) {
    const value = message[field.name];
    if (value === undefined) continue;
    if (value instanceof Uint8Array || !isLong(value)) yield coder.encode({ [field.name]: value });
    else if (Array.isArray(value)) yield* elementsOf(type, field, value);
    else yield* nested(field, value);
  }
  return undefined;
}

async function* elementsOf(
  type: string,
  field: FieldRow,
  elements: readonly unknown[],
): AsyncGenerator<Buffer, undefined> {
  for (let from = 0; from < elements.length; from += elementsPerTurn) {
    const slice = elements.slice(from, from + elementsPerTurn);
    if (isLong(slice)) yield* nestedOf(field, slice);
    else yield untypedMessage(type).encode({ [field.name]: slice });
    await new Promise(setImmediate);
  }
  return undefined;
}

async function* nestedOf(
  field: FieldRow,
  messages: readonly unknown[],
): AsyncGenerator<Buffer, undefined> {
  let count = 0;
  for (const message of messages) {
    yield* nested(field, message);
    count = elementsIn(message, count);
    if (count <= elementsPerTurn) continue;
    count = 0;
    await new Promise(setImmediate);
  }
  return undefined;
}

async function* nested(field: FieldRow, message: unknown): AsyncGenerator<Buffer, undefined> {
  // Safe because only messages are large.
  const inner = await encodeLong(field.type, message as Fields);
  const head = new WireWriter();
  head.varint(inner.length);
  head.varint(field.number * 8 + wireTypes.bytes);
  yield head.take();
  yield inner;
  return undefined;
}

/** Reports whether the lists in a value are, in total, too large for one iteration. */
const isLong = (value: unknown): boolean => elementsIn(value, 0) > elementsPerTurn;

/** Adds a value's list elements to `before`, stopping at the limit. Bytes count proportionally. */
function elementsIn(value: unknown, before: number): number {
  if (value instanceof Uint8Array) return before + Math.floor(value.length / bytesPerElement);
  if (typeof value !== 'object' || value === null) return before;
  let count = before + (Array.isArray(value) ? value.length : 0);
  for (const each of Array.isArray(value) ? value : Object.values(value)) {
    if (count > elementsPerTurn) break;
    count = elementsIn(each, count);
  }
  return count;
}
