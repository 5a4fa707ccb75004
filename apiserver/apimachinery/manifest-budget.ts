// A command holds all its manifests in memory. Input that cannot fit is refused before it is
// parsed, because V8 aborts the process without a usable message when its heap is full.
import { createRequire } from 'node:module';
import type * as V8 from 'node:v8';
import { comma, newline, openBrace, openBracket } from './json/char-codes.ts';
import type { AliasExpansion } from './yaml/alias-limit.ts';

// These costs include the parser's events, and the server's responses that a dry run keeps.
const heapBytesPerByte = 6;
const heapBytesPerValue = 300;

/** Less than this is assumed to fit, which saves most commands the loading of node:v8. */
const minBudgetBytes = 32 << 20;

function readHeapLimitBytes(): number {
  // Safe because the type is the module's own declaration.
  const v8 = createRequire(import.meta.url)('node:v8') as typeof V8;
  return v8.getHeapStatistics().heap_size_limit;
}

/** Estimates the number of values from the characters that can start one. */
function countValues(bytes: Uint8Array): number {
  let count = 0;
  // An iterator would take several times as long.
  for (let index = bytes.length - 1; index >= 0; index--) {
    const byte = bytes[index];
    if (byte === newline || byte === comma || byte === openBrace || byte === openBracket) count++;
  }
  return count;
}

/** The heap that the manifests of one command will need. Each method throws if they do not fit. */
export class ManifestBudget {
  readonly #readLimitBytes: () => number;
  #neededBytes = 0;

  constructor(readLimitBytes = readHeapLimitBytes) {
    this.#readLimitBytes = readLimitBytes;
  }

  addFile(name: string, bytes: Uint8Array): this {
    this.#add(name, bytes.length, 0);
    this.#add(name, 0, countValues(bytes));
    return this;
  }

  addAliases(name: string, { values, characters }: AliasExpansion): void {
    this.#add(name, characters, values);
  }

  #add(name: string, bytes: number, values: number): void {
    this.#neededBytes += bytes * heapBytesPerByte + values * heapBytesPerValue;
    if (this.#neededBytes <= minBudgetBytes) return;
    const limitBytes = this.#readLimitBytes();
    if (this.#neededBytes <= limitBytes) return;
    throw new Error(
      `${name}: the manifests are ${describeExcess(limitBytes, 'read fewer at a time')}`,
    );
  }
}

const describeExcess = (limitBytes: number, advice: string): string =>
  `too large for the heap limit of ${Math.round(limitBytes / 2 ** 20)} MiB; ${advice}, or raise the limit with NODE_OPTIONS=--max-old-space-size=MIB`;

/** A check that reports a mistake holds the position of each node of that document. */
const heapBytesPerLocatedNode = 1000;
const heapBytesPerKeptNode = 200;

/** Returns why a document cannot be parsed and checked within the heap, or undefined if it can. */
export const explainOversizedDocument = (text: string): string | undefined =>
  explainOversized('the document', text, heapBytesPerLocatedNode);

/** Returns why the heap cannot hold all documents of a file at once, or undefined if it can. */
export const explainOversizedFile = (text: string): string | undefined =>
  explainOversized('the file', text, heapBytesPerKeptNode);

function explainOversized(subject: string, text: string, bytesPerNode: number): string | undefined {
  if (text.length * bytesPerNode <= minBudgetBytes) return undefined;
  const nodeStart = /[\n,:[{]|[-?] /g;
  let neededBytes = text.length * heapBytesPerByte;
  while (nodeStart.test(text)) neededBytes += bytesPerNode;
  if (neededBytes <= minBudgetBytes) return undefined;
  const limitBytes = readHeapLimitBytes();
  if (neededBytes <= limitBytes) return undefined;
  return `${subject} is ${describeExcess(limitBytes, 'split it')}`;
}
