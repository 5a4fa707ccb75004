// Builds JSON response bodies, either compact with a trailing newline (like Go's encoder) or
// pretty-printed. Pretty-printing works on serialized JSON, so it preserves numbers and key order.
import { encodeUtf8, decodeUtf8 } from '../../../runtime/text/utf8.ts';
import { stringifyJson } from '../../apimachinery/json/json.ts';
import type { RequestContext, Reply } from '../request-context.ts';

const newline = 0x0a;

export function encodeJsonBody(value: object, pretty = false): Uint8Array {
  const json = stringifyJson(value);
  return encodeUtf8(pretty ? indentJson(json) : `${json}\n`);
}

export const jsonReply = (context: RequestContext, document: object): Reply => ({
  type: 'bytes',
  code: 200,
  contentType: 'application/json',
  body: encodeJsonBody(document, prefersPretty(context)),
});

/**
 * Appends a newline. Bytes from the storage codec already have one after them in their buffer, so
 * they need no copy.
 */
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
  encodeUtf8(indentJson(decodeUtf8(bytes)));

/**
 * Returns true if ?pretty= or the User-Agent calls for indented JSON, like kube-apiserver's
 * isPrettyPrint.
 */
export function prefersPretty(context: RequestContext): boolean {
  if (context.search.includes('pretty=')) {
    const value = context.query.get('pretty') ?? '';
    if (value !== '') return ['1', 't', 'true', 'TRUE', 'True', 'T'].includes(value);
  }
  const { userAgent } = context;
  return (
    userAgent.startsWith('curl') ||
    userAgent.startsWith('Wget') ||
    userAgent.startsWith('Mozilla/5.0')
  );
}

/** Matches one JSON token. Strings match whole, so punctuation inside them is not reformatted. */
const tokenPattern = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^"{}[\],:\s]+/g;

export const indentJson = (json: string): string => new Indenter().indent(json);

/** Indents a sequence of chunks, which must be split at token boundaries. */
export function* indentChunks(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  const indenter = new Indenter();
  for (const chunk of chunks) yield encodeUtf8(indenter.indent(decodeUtf8(chunk)));
}

/** Indents one large document lazily, one part at a time. */
export function* indentParts(json: Uint8Array): Generator<Uint8Array> {
  for (const part of new Indenter().parts(decodeUtf8(json))) yield encodeUtf8(part);
}

/** About a few milliseconds of work. */
const tokensPerPart = 20_000;

/** Indents one JSON document, which may be supplied in several parts. */
class Indenter {
  #depth = 0;
  #isAfterOpeningBracket = false;

  indent(json: string): string {
    return [...this.parts(json)].join('');
  }

  *parts(json: string): Generator<string> {
    let out: string[] = [];
    const breakLine = (): void => {
      out.push('\n', '  '.repeat(this.#depth));
    };
    for (const [token] of json.matchAll(tokenPattern)) {
      const isClosing = token === '}' || token === ']';
      if (isClosing) this.#depth--;
      // Empty objects and arrays stay on one line.
      if (isClosing ? !this.#isAfterOpeningBracket : this.#isAfterOpeningBracket) breakLine();
      this.#isAfterOpeningBracket = false;
      out.push(token === ':' ? ': ' : token);
      if (token === '{' || token === '[') {
        this.#depth++;
        this.#isAfterOpeningBracket = true;
      } else if (token === ',') breakLine();
      if (out.length < tokensPerPart) continue;
      yield out.join('');
      out = [];
    }
    yield out.join('');
  }
}
