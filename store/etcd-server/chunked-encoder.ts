// Encodes a large message across several event-loop iterations. It relies on protobuf merging
// concatenated encodings of a message. Only nested messages need a length prefix.
import { BackwardsWriter } from '../../runtime/protobuf/wire-writer.ts';
import { untypedMessage } from './codec.ts';
import type { ProtoFieldDescriptor } from './schema.ts';
import { yieldToEventLoop } from '../../runtime/scheduler/yield.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The number of list elements encoded before yielding to the event loop. */
const elementsPerYield = 1_000;
const bytesPerYield = 8 * 2 ** 20;
const bytesPerElement = bytesPerYield / elementsPerYield;

export async function encodeChunked(type: string, message: object): Promise<Buffer> {
  return concatChunked(await encodeParts(type, message));
}

// Safe because messages are plain objects.
const encodeParts = (type: string, message: object): Promise<Buffer[]> =>
  Array.fromAsync(encodeFields(type, message as Fields));

/**
 * Works like Buffer.concat but yields periodically. Touching new memory costs more than the copy.
 */
export async function concatChunked(parts: readonly Buffer[]): Promise<Buffer> {
  let size = 0;
  for (const part of parts) size += part.length;
  const joined = Buffer.allocUnsafeSlow(size);
  let offset = 0;
  let nextYieldAt = bytesPerYield;
  for (const part of parts) {
    joined.set(part, offset);
    offset += part.length;
    if (offset < nextYieldAt) continue;
    nextYieldAt = offset + bytesPerYield;
    await yieldToEventLoop();
  }
  return joined;
}

async function* encodeFields(type: string, message: Fields): AsyncGenerator<Buffer, undefined> {
  const coder = untypedMessage(type);
  for (const field of coder.fields) {
    const value = message[field.name];
    if (value === undefined) continue;
    if (value instanceof Uint8Array || !isLarge(value)) yield coder.encode({ [field.name]: value });
    else if (Array.isArray(value)) yield* encodeElements(type, field, value);
    else yield* encodeNested(field, value);
  }
  return undefined;
}

async function* encodeElements(
  type: string,
  field: ProtoFieldDescriptor,
  elements: readonly unknown[],
): AsyncGenerator<Buffer, undefined> {
  for (let from = 0; from < elements.length; from += elementsPerYield) {
    const slice = elements.slice(from, from + elementsPerYield);
    if (isLarge(slice)) yield* encodeNestedList(field, slice);
    else yield untypedMessage(type).encode({ [field.name]: slice });
    await yieldToEventLoop();
  }
  return undefined;
}

async function* encodeNestedList(
  field: ProtoFieldDescriptor,
  messages: readonly unknown[],
): AsyncGenerator<Buffer, undefined> {
  let count = 0;
  for (const message of messages) {
    yield* encodeNested(field, message);
    count = countElements(message, count);
    if (count <= elementsPerYield) continue;
    count = 0;
    await yieldToEventLoop();
  }
  return undefined;
}

async function* encodeNested(
  field: ProtoFieldDescriptor,
  message: unknown,
): AsyncGenerator<Buffer, undefined> {
  // Safe because only messages are large.
  const parts = await encodeParts(field.type, message as Fields);
  const prefix = new BackwardsWriter(16);
  prefix.opening(
    field.number,
    parts.reduce((sum, { length }) => sum + length, 0),
  );
  yield prefix.takeBuffer();
  yield* parts;
  return undefined;
}

/** Reports whether the lists in a value are, in total, too large for one iteration. */
const isLarge = (value: unknown): boolean => countElements(value, 0) > elementsPerYield;

/** Adds a value's list elements to `before`, stopping at the limit. Bytes count proportionally. */
function countElements(value: unknown, before: number): number {
  if (value instanceof Uint8Array) return before + Math.floor(value.length / bytesPerElement);
  if (typeof value !== 'object' || value === null) return before;
  let count = before + (Array.isArray(value) ? value.length : 0);
  for (const each of Array.isArray(value) ? value : Object.values(value)) {
    if (count > elementsPerYield) break;
    count = countElements(each, count);
  }
  return count;
}
