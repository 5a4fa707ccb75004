// Reads the one message of a unary gRPC request. On the wire it follows a prefix with a compression
// flag and its length: https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md
import { promisify } from 'node:util';
import { gunzip, inflate } from 'node:zlib';
import { hardLimitFactor, messageTooLarge } from './grpc-call.ts';
import { CallError, statusCode } from './handler-types.ts';

export const prefixBytes = 5;

const decompressors = new Map([
  ['gzip', promisify(gunzip)],
  ['deflate', promisify(inflate)],
]);

/** Collects the chunks of a request body. Its methods throw a CallError for a malformed body. */
export class UnaryRequest {
  readonly #path: string;
  readonly #maxBytes: number;
  #chunks: Buffer[] = [];
  #receivedBytes = 0;
  /** The length of the whole body, which is known once the prefix has arrived. */
  #expectedBytes: number | undefined;

  constructor(path: string, maxBytes: number) {
    this.#path = path;
    this.#maxBytes = maxBytes;
  }

  /** Rejects an oversized message by its prefix, so that none of it is buffered. */
  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#receivedBytes += chunk.length;
    if (this.#receivedBytes < prefixBytes) return;
    if (this.#expectedBytes === undefined) {
      const start = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
      const length = start.readUInt32BE(1);
      if (length > this.#maxBytes) throw messageTooLarge(length, this.#maxBytes);
      this.#expectedBytes = prefixBytes + length;
    }
    if (this.#receivedBytes > this.#expectedBytes) throw this.#wrongMessageCount('a second');
  }

  /** Returns the message of a body that has ended, as a promise only if it is compressed. */
  finish(encoding = 'identity'): Buffer | Promise<Buffer> {
    if (this.#receivedBytes !== this.#expectedBytes) throw this.#wrongMessageCount('no');
    // One chunk is copied too. It is a view of a socket read, which a stored key would keep alive.
    const body = Buffer.concat(this.#chunks);
    this.#chunks = [];
    const flag = body.readUInt8(0);
    if (flag > 1)
      throw new CallError(statusCode.internal, `grpc: received unexpected payload format ${flag}`);
    const message = body.subarray(prefixBytes);
    return flag === 0 || encoding === 'identity' ? message : this.#decompress(message, encoding);
  }

  async #decompress(message: Buffer, encoding: string): Promise<Buffer> {
    const decompress = decompressors.get(encoding);
    if (!decompress) {
      const details = `Received message compressed with unsupported encoding "${encoding}"`;
      throw new CallError(statusCode.unimplemented, details);
    }
    const maxOutputLength = this.#maxBytes * hardLimitFactor;
    try {
      return await decompress(message, { maxOutputLength });
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE'))
        throw new CallError(statusCode.internal, 'Failed to decompress message');
      const details = `Received message that decompresses to a size larger than ${maxOutputLength}`;
      throw new CallError(statusCode.resourceExhausted, details);
    }
  }

  /** The status and the text are those of grpc-js, which serves the streaming calls. */
  #wrongMessageCount(count: 'no' | 'a second'): CallError {
    const details = `Received ${count} request message for server streaming method ${this.#path}`;
    return new CallError(statusCode.unimplemented, details);
  }
}
