// A test webhook: an HTTPS server with its own CA and a response that the test controls.
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createCa, createServerCertificate } from '../../../apiserver/pki/certificates.ts';

export interface Review {
  readonly apiVersion: string;
  readonly request: {
    readonly uid: string;
    readonly operation: string;
    readonly name?: string;
    readonly object: {
      readonly metadata: Record<string, unknown>;
      readonly [field: string]: unknown;
    } | null;
    readonly oldObject: object | null;
    readonly [field: string]: unknown;
  };
}

/**
 * Returns the `response` of the review without its UID, a string to send unchanged, or undefined to
 * never respond. It can also return a promise of one of these.
 */
export type WebhookHandler = (review: Review, path: string) => object | string | undefined;

export interface WebhookServer {
  readonly url: string;
  /** The CA certificate in the Base64 format of clientConfig. */
  readonly caBundle: string;
  /** The serving certificate, in PEM. */
  readonly certificate: string;
  readonly reviews: Review[];
  /** The text of each review. */
  readonly bodies: string[];
  /** The Authorization header of the latest request. */
  authorization: string | undefined;
  /**
   * Closes a keep-alive connection when it is reused, like a server whose idle timeout has just
   * expired.
   */
  closesReusedConnections: boolean;
  /** Responds with an unsolicited 101 Switching Protocols. */
  switchesProtocol: boolean;
  respond: WebhookHandler;
  close(): Promise<void>;
}

/** An unsolicited protocol upgrade response. */
export const switching =
  'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n';

const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };

export async function startWebhook(respond: WebhookHandler): Promise<WebhookServer> {
  const authority = createCa('webhook-ca', valid);
  const { certificate, key } = createServerCertificate(authority, 'webhook', ['127.0.0.1'], valid);
  const reviews: Review[] = [];
  const used = new WeakSet<object>();
  const server: Server = createServer({ cert: certificate, key }, (request, response) => {
    if (webhook.closesReusedConnections && used.has(request.socket)) {
      request.socket.destroy();
      return;
    }
    used.add(request.socket);
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', async () => {
      const body = Buffer.concat(chunks).toString();
      webhook.bodies.push(body);
      // Safe because the API server sends reviews in this format.
      const review = JSON.parse(body) as Review;
      reviews.push(review);
      webhook.authorization = request.headers.authorization;
      if (webhook.switchesProtocol) {
        request.socket.write(switching);
        return;
      }
      const result = await webhook.respond(review, request.url ?? '');
      if (result === undefined) return;
      if (typeof result === 'string') {
        response.end(result);
        return;
      }
      const { apiVersion, request: admissionRequest } = review;
      const responseBody = {
        apiVersion,
        kind: 'AdmissionReview',
        response: { uid: admissionRequest.uid, ...result },
      };
      response.end(JSON.stringify(responseBody));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  // Safe because the server is listening on a TCP port.
  const { port } = server.address() as AddressInfo;
  const webhook: WebhookServer = {
    url: `https://127.0.0.1:${port}`,
    caBundle: Buffer.from(authority.certificate).toString('base64'),
    certificate,
    reviews,
    bodies: [],
    authorization: undefined,
    closesReusedConnections: false,
    switchesProtocol: false,
    respond,
    close: () =>
      new Promise((resolve) => {
        server.closeAllConnections();
        server.close(() => {
          resolve();
        });
      }),
  };
  return webhook;
}
