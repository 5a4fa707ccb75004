// Writes a streaming response as one JSON object per line.
import type { ServerResponse } from 'node:http';
import type { ResponseStream } from '../handler-types.ts';
import type { MessageType } from '../codec.ts';
import { sendGatewayError, errorLine, isDisconnected, toGatewayStatus } from './http-status.ts';
import { messageToJson } from './json-messages.ts';
import { copiesOfText } from './streaming-json.ts';
import type { ResponseHold } from '../../../runtime/memory/response-hold.ts';

export class JsonLines implements ResponseStream<unknown> {
  readonly #response: ServerResponse;
  readonly #type: MessageType<unknown>;
  readonly #hold: ResponseHold;
  readonly #report: (error: unknown) => void;
  #isEnded = false;

  constructor(
    response: ServerResponse,
    type: MessageType<unknown>,
    hold: ResponseHold,
    report: (error: unknown) => void,
  ) {
    this.#hold = hold;
    this.#report = report;
    this.#response = response;
    this.#type = type;
  }

  send(message: unknown): boolean {
    if (this.#isEnded || isDisconnected(this.#response)) return true;
    this.#begin();
    const decoded = Buffer.isBuffer(message) ? this.#type.decode(message) : message;
    const result = messageToJson(this.#type.name, decoded);
    if (this.#response.write(`${JSON.stringify({ result })}\n`)) return true;
    this.#hold.beginWait(copiesOfText * this.#response.writableLength);
    return false;
  }

  /** A stream that fails before its first message gets an ordinary error response. */
  end(error?: unknown): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    if (error === undefined) {
      if (isDisconnected(this.#response)) return;
      this.#begin();
      this.#response.end();
      return;
    }
    const status = toGatewayStatus(error, this.#report);
    if (this.#response.headersSent) this.#response.end(errorLine(status));
    else sendGatewayError(this.#response, status);
  }

  #begin(): void {
    if (!this.#response.headersSent)
      this.#response.writeHead(200, { 'Content-Type': 'application/json' });
  }
}
