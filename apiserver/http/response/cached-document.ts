// A serialized document that clients request repeatedly, such as discovery or OpenAPI. Its ETag and
// gzip encoding are each computed once, and conditional requests get 304.
import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { gzip, gzipSync } from 'node:zlib';
import { acceptsGzip } from './util.ts';
import type { Headers, Reply } from '../request-context.ts';

export interface DocumentRequest {
  readonly accept?: string | undefined;
  readonly acceptEncoding?: string | readonly string[] | undefined;
  readonly ifNoneMatch?: string | undefined;
}

export type DocumentReply = Extract<Reply, { type: 'bytes' }>;

/** As for other responses, smaller bodies are not worth compressing. */
const minGzipBytes = 128 * 1024;

const emptyBody = new Uint8Array(0);
const gzipAsync = promisify(gzip);

export class CachedDocument {
  readonly bytes: Uint8Array;
  readonly contentType: string;
  #hash: string | undefined;
  #compressed: Uint8Array | undefined;
  #compressing: Promise<Uint8Array> | undefined;

  /** `hash` is the value of the `hash` getter, if it has already been computed. */
  constructor(bytes: Uint8Array, contentType: string, hash?: string) {
    this.bytes = bytes;
    this.contentType = contentType;
    this.#hash = hash;
  }

  /** The SHA-512 in upper-case hex, as used for `hash` in /openapi/v3 URLs. */
  get hash(): string {
    this.#hash ??= createHash('sha512').update(this.bytes).digest('hex').toUpperCase();
    return this.#hash;
  }

  /** Compresses a large document off the event loop. Call it before `reply` or `replyTagged`. */
  async prepare(request: DocumentRequest): Promise<this> {
    if (this.#compressed === undefined && this.#shouldCompress(request))
      this.#compressed = await (this.#compressing ??= gzipAsync(this.bytes));
    return this;
  }

  /** Builds a response without an ETag, which is never a 304. */
  reply(request: DocumentRequest, headers: Headers = {}): DocumentReply {
    const useGzip = this.#shouldCompress(request);
    return {
      type: 'bytes',
      code: 200,
      contentType: this.contentType,
      body: useGzip ? this.#gzip() : this.bytes,
      headers: useGzip ? { ...headers, 'Content-Encoding': 'gzip' } : headers,
    };
  }

  replyTagged(request: DocumentRequest, headers: Headers = {}): DocumentReply {
    const tag = `"${this.hash}"`;
    const allHeaders = { Vary: 'Accept', ETag: tag, ...headers };
    if (!matchesTag(request.ifNoneMatch, tag)) return this.reply(request, allHeaders);
    return {
      type: 'bytes',
      code: 304,
      contentType: this.contentType,
      body: emptyBody,
      headers: allHeaders,
    };
  }

  /** Builds a 301 redirect, for a request that names an outdated hash. */
  movedTo(url: string): DocumentReply {
    const headers = { Vary: 'Accept', ETag: `"${this.hash}"`, Location: url };
    return { type: 'bytes', code: 301, contentType: this.contentType, body: emptyBody, headers };
  }

  #shouldCompress({ acceptEncoding }: DocumentRequest): boolean {
    return this.bytes.length >= minGzipBytes && acceptsGzip(acceptEncoding);
  }

  #gzip(): Uint8Array {
    this.#compressed ??= gzipSync(this.bytes);
    return this.#compressed;
  }
}

/** Evaluates If-None-Match with weak comparison (RFC 9110 §13.1.2). */
function matchesTag(ifNoneMatch: string | undefined, tag: string): boolean {
  if (ifNoneMatch === undefined) return false;
  return ifNoneMatch
    .split(',')
    .some((item) => item.trim() === '*' || item.trim().replace(/^W\//, '') === tag);
}
