// JSON bodies: compact with a final newline, as Go's encoder ends them, or indented for people.
// Indenting works on finished text, so numbers and key order stay as they were.
import { stringifyJson } from '../../apimachinery/json/json.js';
import type { Call, Reply } from '../request-context.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const newline = 0x0a;

export function bodyOf(value: object, pretty = false): Uint8Array {
  // as: Status and documents are plain JSON, only with readonly fields.
  const text = stringifyJson(value as Parameters<typeof stringifyJson>[0]);
  return encoder.encode(pretty ? indentText(text) : `${text}\n`);
}

export const jsonReply = (call: Call, document: object, code = 200): Reply => ({
  type: 'bytes',
  code,
  contentType: 'application/json',
  body: bodyOf(document, prefersPretty(call)),
});

/** With the final newline: it stands behind finished bytes already (apiserver/storage/codec.ts), others are copied. */
export function withNewline(bytes: Uint8Array): Uint8Array {
  if (bytes.byteOffset === 0 && bytes.buffer.byteLength === bytes.length + 1) {
    const line = new Uint8Array(bytes.buffer);
    if (line[bytes.length] === newline) return line;
  }
  const copy = Buffer.allocUnsafe(bytes.length + 1);
  copy.set(bytes);
  copy[bytes.length] = newline;
  return copy;
}

export const indentBytes = (bytes: Uint8Array): Uint8Array =>
  encoder.encode(indentText(decoder.decode(bytes)));

/** People's tools get indented JSON (apiserver's isPrettyPrint): ?pretty= says so, or the User-Agent does. */
export function prefersPretty(call: Call): boolean {
  if (call.search.includes('pretty=')) {
    const value = call.query.get('pretty') ?? '';
    if (value !== '') return ['1', 't', 'true', 'TRUE', 'True', 'T'].includes(value);
  }
  const { userAgent } = call;
  return (
    userAgent.startsWith('curl') ||
    userAgent.startsWith('Wget') ||
    userAgent.startsWith('Mozilla/5.0')
  );
}

/** Strings are taken whole; brackets, commas and colons outside them get their blanks. */
const pieces = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^"{}[\],:\s]+/g;

export const indentText = (json: string): string => new Indenter().indent(json);

/** Each chunk begins and ends between two tokens. */
export function* indentChunks(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  const indenter = new Indenter();
  for (const chunk of chunks) yield encoder.encode(indenter.indent(decoder.decode(chunk)));
}

/** Of one long text; each part is made when the last was taken. */
export function* indentParts(json: Uint8Array): Generator<Uint8Array> {
  for (const part of new Indenter().parts(decoder.decode(json))) yield encoder.encode(part);
}

/** Some milliseconds' work. */
const piecesPerPart = 20_000;

/** Takes one text in any number of parts. */
class Indenter {
  #depth = 0;
  #opened = false;

  indent(json: string): string {
    return [...this.parts(json)].join('');
  }

  *parts(json: string): Generator<string> {
    let out: string[] = [];
    const breakLine = (): void => {
      out.push('\n', '  '.repeat(this.#depth));
    };
    for (const [piece] of json.matchAll(pieces)) {
      const closes = piece === '}' || piece === ']';
      if (closes) this.#depth--;
      // Between an opening bracket and its closing one there is a line break only around members.
      if (closes ? !this.#opened : this.#opened) breakLine();
      this.#opened = false;
      out.push(piece === ':' ? ': ' : piece);
      if (piece === '{' || piece === '[') {
        this.#depth++;
        this.#opened = true;
      } else if (piece === ',') breakLine();
      if (out.length < piecesPerPart) continue;
      yield out.join('');
      out = [];
    }
    yield out.join('');
  }
}
