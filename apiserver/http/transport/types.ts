// What the pipeline needs of a request and its response, whichever protocol carries them. HTTP/1.1's are node's own objects as they
// are; those of HTTP/2 are made in http2-adapter.ts.
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { Writable } from 'node:stream';

export interface HttpRequest {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly headers: IncomingHttpHeaders;
  /** Repeated headers apart, in the order sent. */
  readonly headersDistinct: NodeJS.Dict<string[]>;
  readonly socket: Socket;
  /** The whole body was read. */
  readonly complete: boolean;
  on(event: 'data', listener: (chunk: Buffer) => void): unknown;
  once(event: 'end' | 'error' | 'close', listener: () => void): unknown;
  /** Ends this request's stream and no other. Absent: the connection carries one answer at a time. */
  reset?(): void;
}

export interface HttpResponse extends Writable {
  readonly headersSent: boolean;
  /** Absent, or null: the connection is busy with another response. */
  readonly socket?: Socket | null;
  /** What it answers. Absent: that does not share its connection. */
  readonly req?: Pick<HttpRequest, 'complete'>;
  /** False: the connection ends behind it, and it says so. */
  shouldKeepAlive?: boolean;
  /** Ends the response where its status or method allows no body. */
  writeHead(code: number, headers: OutgoingHttpHeaders): unknown;
  flushHeaders(): void;
}
