// The protocol-independent request and response interfaces that the filter chain uses. Node's
// HTTP/1.1 objects satisfy them directly, and HTTP/2 streams go through an adapter.
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { Writable } from 'node:stream';

export interface HttpRequest {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly headers: IncomingHttpHeaders;
  /** The values of repeated headers, separately and in the order sent. */
  readonly headersDistinct: NodeJS.Dict<string[]>;
  readonly socket: Socket;
  /** True once the whole body has been read. */
  readonly complete: boolean;
  /** True once the whole body has arrived. Absent for HTTP/1.1, where `complete` says that. */
  readonly hasArrived?: boolean;
  /** The size of the part of the body that has arrived and has not been read. */
  readonly readableLength: number;
  on(event: 'data', listener: (chunk: Buffer) => void): unknown;
  once(event: 'end' | 'error' | 'close', listener: () => void): unknown;
  pipe(destination: Writable): unknown;
  resume(): unknown;
  /** Resets only this request's stream. Absent for HTTP/1.1, which has no multiplexing. */
  reset?(): void;
  /** Sends GOAWAY, which lets the connection's open streams finish. Absent for HTTP/1.1. */
  goAway?(): void;
}

export interface UpgradeRequest {
  readonly request: IncomingMessage;
  /** Any bytes that were received after the request, as in Node's 'upgrade' event. */
  readonly head: Buffer;
}

export interface HttpResponse extends Writable {
  /** Present if the client asks for another protocol and the socket can be taken over. */
  readonly upgrade?: UpgradeRequest;
  readonly headersSent: boolean;
  /** Absent for HTTP/2. Null while the connection is busy with an earlier response. */
  readonly socket?: Socket | null;
  /** The corresponding request. Absent for HTTP/2. */
  readonly req?: Pick<HttpRequest, 'complete'>;
  /** If false, the response sends `Connection: close` and the connection closes after it. */
  shouldKeepAlive?: boolean;
  /** Also ends the response if its status or method allows no body. */
  writeHead(code: number, headers: OutgoingHttpHeaders): unknown;
  flushHeaders(): void;
}
