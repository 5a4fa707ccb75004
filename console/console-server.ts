// Serves the web console over HTTP on loopback, to viewers who have logged in.
import { randomBytes } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { once } from 'node:events';
import { withPipelining } from '../runtime/net/http1-pipelining.ts';
import { createConsoleApp } from './app.ts';
import { ConsoleBackend, type ConsoleBackendOptions } from './console-backend.ts';
import { SessionAuth } from './session-auth.ts';
import type { ConsoleEvent } from './events.ts';
import { withListenFlags } from '../runtime/net/listen-error.ts';
import { closeIfReserved } from '../runtime/process/file-descriptors.ts';
import { ResponseBudget } from '../runtime/memory/response-budget.ts';
import { systemTimer } from '../runtime/time/timer.ts';

export interface ConsoleOptions extends ConsoleBackendOptions {
  /** The port to listen on, or 0 for any free port. */
  readonly port: number;
  /** The budget of the server in the same process, if there is one. */
  readonly responses?: ResponseBudget;
}

const maxConnections = 512;

export class ConsoleServer {
  readonly #backend: ConsoleBackend;
  readonly #auth: SessionAuth;
  readonly #server: Server;

  private constructor(options: ConsoleOptions) {
    const { users, responses = new ResponseBudget(systemTimer) } = options;
    this.#backend = new ConsoleBackend(options, () => this.newLink());
    this.#auth = new SessionAuth(
      () => randomBytes(24).toString('hex'),
      async (token) => users?.userOfToken(token),
    );
    const app = createConsoleApp({ ...this.#backend.routeDeps, auth: this.#auth, responses });
    // Safe because an Express app is a request listener.
    this.#server = withPipelining(createServer(app as Parameters<typeof createServer>[1] & object));
    this.#server.maxConnections = maxConnections;
    this.#server.on('connection', closeIfReserved);
  }

  /** @throws The system's error if the port cannot be bound. */
  static async listen(options: ConsoleOptions): Promise<ConsoleServer> {
    const server = new ConsoleServer(options);
    await once(server.#server.listen(options.port, '127.0.0.1'), 'listening').catch(
      (error: unknown) => {
        throw withListenFlags(error, 'console-port');
      },
    );
    // Safe because a server that listens on TCP has an AddressInfo.
    server.#auth.setPort((server.#server.address() as AddressInfo).port);
    server.#backend.start();
    return server;
  }

  /** Returns a single-use login link. */
  newLink(): string {
    return this.#auth.newLink();
  }

  endSessions(): void {
    this.#auth.revokeAll();
  }

  /** Returns a session cookie for a client that is not a browser. */
  newCookie(): string {
    return this.#auth.newCookie();
  }

  /**
   * Publishes an event from outside the members, such as a process state change from their
   * supervisor.
   */
  publish(event: ConsoleEvent): void {
    this.#backend.publish(event);
  }

  async close(): Promise<void> {
    this.#backend.stop();
    const closed = once(this.#server.close(), 'close');
    this.#server.closeAllConnections();
    await closed;
  }
}
