// One HTTPS server that stands for a kubelet, a Pod, an extension API server and every webhook. It
// holds each request until the test releases or drops it.
import { once } from 'node:events';
import { createServer } from 'node:https';
import { root, serverOf } from '../support/certificates/ca-hierarchy.ts';
import { converted } from '../support/mock-servers/converted-hosts.ts';
import { switching } from '../support/mock-servers/webhook-server.ts';

/** More than the socket buffers between the server and a client can hold. */
export const largeBytes = 6_000_000;

const firstBytes = { idle: Buffer.from('\n'), flooding: Buffer.alloc(largeBytes, 'x') };

const webhooks = {
  '/admit': ({ request, ...review }) =>
    JSON.stringify({ ...review, response: { uid: request.uid, allowed: true } }),
  '/authenticate': (review) =>
    JSON.stringify({ ...review, status: { authenticated: true, user: { username: 'alice' } } }),
  '/authorize': (review) => JSON.stringify({ ...review, status: { allowed: true } }),
  '/convert': converted,
};

export class Backend {
  /** A silent backend sends nothing before its release. The others send headers and `firstBytes`. */
  mode: 'silent' | 'idle' | 'flooding' = 'silent';
  /** Maps the socket of each open request to a function that completes its response. */
  readonly open = new Map();
  readonly #server = createServer(serverOf(root));

  async listen() {
    this.#server.on('request', (request, response) => this.#serve(request, response));
    this.#server.on('upgrade', (_, socket) => {
      socket.on('error', () => undefined).on('end', () => socket.destroy());
      const isSilent = this.mode === 'silent';
      if (!isSilent) socket.write(switching);
      this.#hold(socket.resume(), socket, () => socket.end(isSilent ? switching : ''));
    });
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return this.#server.address().port;
  }

  #serve(request, response) {
    const [path] = request.url.split('?');
    // Idle connections would make the server's count of descriptors vary.
    response.setHeader('Connection', 'close');
    if (path.endsWith('.html')) response.setHeader('Content-Type', 'text/html');
    if (/^\/apis\/[^/]+\/v1$/.test(path)) response.end('{"resources":[]}');
    else if (/^\/(apis$|openapi)/.test(path)) response.writeHead(404).end();
    else {
      const body = request.toArray().then(Buffer.concat, () => undefined);
      this.#hold(request.socket, response, async () => {
        const bytes = await body;
        response.end(bytes && webhooks[path]?.(JSON.parse(bytes)));
      });
    }
  }

  #hold(socket, output, complete) {
    this.open.set(socket, complete);
    socket.once('close', () => this.open.delete(socket));
    if (this.mode !== 'silent') output.write(firstBytes[this.mode]);
  }

  release() {
    for (const [socket, complete] of this.open) {
      this.open.set(socket, () => undefined);
      complete();
    }
  }

  drop() {
    for (const socket of this.open.keys()) socket.destroy();
  }

  close() {
    this.drop();
    this.#server.close();
  }
}
