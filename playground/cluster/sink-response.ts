// An HTTP response that writes to a Sink in place of a socket. It has the methods of Node's and
// Express's responses that the API server and the console's routes call.
import { EventEmitter } from 'node:events';
import type { OutgoingHttpHeaders } from 'node:http';
import { encodeUtf8 } from '../../runtime/text/utf8.ts';
import type { Sink } from './channel.ts';
import type { ResponsePart } from './protocol.ts';

export class SinkResponse extends EventEmitter {
  /** Resolves at the end of the response, and rejects if it is cut short. */
  readonly finished: Promise<void>;
  /** A sink accepts every chunk at once. */
  readonly writableLength = 0;
  readonly writableNeedDrain = false;
  headersSent = false;
  writableEnded = false;
  destroyed = false;
  readonly #sink: Sink<ResponsePart>;
  #code = 200;

  constructor(sink: Sink<ResponsePart>) {
    super();
    this.#sink = sink;
    this.finished = new Promise((resolve, reject) => {
      this.once('close', () => {
        if (this.writableEnded) resolve();
        else reject(new Error('the server closed the connection'));
      });
    });
    sink.signal.addEventListener('abort', () => {
      this.destroy();
    });
  }

  writeHead(code: number, headers: OutgoingHttpHeaders = {}): void {
    this.headersSent = true;
    this.#sink.push({ code, warnings: [headers['Warning'] ?? []].flat().map(String) });
  }

  flushHeaders(): void {
    if (!this.headersSent) this.writeHead(this.#code);
  }

  write(chunk: string | Uint8Array, onWritten?: () => void): boolean {
    this.flushHeaders();
    if (!this.destroyed) this.#sink.push(typeof chunk === 'string' ? encodeUtf8(chunk) : chunk);
    onWritten?.();
    return true;
  }

  end(chunk: string | Uint8Array = ''): void {
    this.write(chunk);
    this.writableEnded = true;
    // The writer may still add listeners for 'close'.
    void Promise.resolve().then(() => {
      this.destroy();
    });
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.emit('close');
  }

  status(code: number): this {
    this.#code = code;
    return this;
  }

  json(body: unknown): void {
    this.end(JSON.stringify(body));
  }

  // The page needs no content type or file name, and a write never waits.
  readonly type = (): this => this;
  readonly attachment = this.type;
}
