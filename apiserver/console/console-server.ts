// Serves the web console for a cluster whose members may run in several processes. It merges the
// members' events and watches the store's keys. Recording runs only while a viewer is connected,
// unless `alwaysRecord` is set.
import { randomBytes } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { withPipelining, type Clock, type KeyValueStore } from '../../store/index.js';
import type { UserInfo } from '../apimachinery/user-info.js';
import { consoleApp } from './app.js';
import { Chronicle } from './event-buffer.js';
import { Door } from './session-auth.js';
import { Gathered } from './event-batcher.js';
import type { MemberLink } from './member-link.js';
import { Orders } from './control-commands.js';
import type { Processes } from './processes.js';
import { Registry } from './key-browser.js';
import { Sight, type SightParts } from './viewer-permissions.js';
import type { Fact, Order } from './events.js';

export interface Users extends SightParts {
  readonly userOfToken: (token: string) => Promise<UserInfo | undefined>;
}

export interface ConsoleOptions {
  /** The port to listen on, or 0 for any free port. */
  readonly port: number;
  readonly store: KeyValueStore;
  /** The key prefix of the API's objects. */
  readonly keyRoot: string;
  readonly links: readonly MemberLink[];
  readonly clock: Clock;
  /**
   * Authenticates and authorizes viewers who log in with a bearer token. If undefined, only the
   * printed link grants access.
   */
  readonly users?: Users | undefined;
  /** Allows pausing writes and injecting faults. */
  readonly mayControl: boolean;
  readonly processes?: Processes | undefined;
  /** Records from startup, even while no viewer is connected. */
  readonly remembers: boolean;
  /** The path of the administrator's kubeconfig, which the UI displays. */
  readonly kubeconfigPath?: string | undefined;
}

/**
 * The number of past revisions to replay when recording starts, so that recent changes appear on
 * the timeline.
 */
const pastRevisions = 50;
const againAfterMs = 500;
const connectionsMax = 512;

export class ConsoleServer {
  readonly #options: ConsoleOptions;
  readonly #chronicle = new Chronicle();
  readonly #registry: Registry;
  readonly #orders: Orders;
  readonly #door: Door;
  readonly #server: Server;
  #follow: AbortController | undefined;

  private constructor(options: ConsoleOptions) {
    const { store, keyRoot, users, clock } = options;
    this.#options = options;
    this.#registry = new Registry(store, keyRoot);
    this.#orders = new Orders(
      options.links,
      options.processes,
      (fact) => {
        this.#chronicle.tell([fact]);
      },
      () => clock.now(),
    );
    this.#door = new Door(
      () => randomBytes(24).toString('hex'),
      async (token) => users?.userOfToken(token),
    );
    const app = consoleApp({
      door: this.#door,
      chronicle: this.#chronicle,
      registry: this.#registry,
      sight: new Sight(users, () => clock.monotonic()),
      hello: (user) => this.#hello(user),
      give: options.mayControl ? (order) => this.#give(order) : undefined,
      now: () => clock.now(),
    });
    // Safe because an Express app is a request listener.
    this.#server = withPipelining(createServer(app as Parameters<typeof createServer>[1] & object));
    this.#server.maxConnections = connectionsMax;
  }

  /** @throws The system's error if the port cannot be bound. */
  static async listen(options: ConsoleOptions): Promise<ConsoleServer> {
    const served = new ConsoleServer(options);
    await new Promise<void>((resolve, reject) => {
      served.#server.once('error', reject);
      served.#server.listen(options.port, '127.0.0.1', resolve);
    });
    // Safe because a server that listens on TCP has an AddressInfo.
    served.#door.opensAt((served.#server.address() as AddressInfo).port);
    if (options.remembers) served.#begin();
    return served;
  }

  /** Returns a single-use login link. */
  newLink(): string {
    return this.#door.newLink();
  }

  /** Returns a session cookie for a client that is not a browser. */
  newCookie(): string {
    return this.#door.newCookie();
  }

  /**
   * Publishes an event from outside the members, such as a process state change from their
   * supervisor.
   */
  tell(fact: Fact): void {
    this.#orders.hear(fact);
    this.#chronicle.tell([fact]);
  }

  async close(): Promise<void> {
    this.#follow?.abort();
    await new Promise<void>((resolve) => {
      this.#server.close(() => {
        resolve();
      });
      this.#server.closeAllConnections();
    });
  }

  async #hello(user: UserInfo | undefined): Promise<object> {
    this.#begin();
    const { links, mayControl, processes, keyRoot, kubeconfigPath } = this.#options;
    const reach = await this.#registry.reach().catch(() => ({ oldest: 1, revision: 0 }));
    return {
      members: links.map(({ name }) => name),
      mayControl: mayControl && user === undefined,
      canKill: processes !== undefined,
      armed: this.#orders.armed,
      root: keyRoot,
      oldestRevision: reach.oldest,
      revision: reach.revision,
      now: this.#options.clock.now(),
      ...(user === undefined && kubeconfigPath !== undefined && { kubeconfig: kubeconfigPath }),
    };
  }

  async #give(order: Order): Promise<void> {
    if (order.type === 'compact') await this.#compact(order.revision);
    else if (order.type === 'restore') await this.#restore(order.file);
    else this.#orders.give(order);
  }

  async #compact(revision: number): Promise<void> {
    const { store } = this.#options;
    await store.compact(revision === 0 ? (await store.status()).revision : revision);
  }

  /**
   * Restores a snapshot and discards earlier events, because revisions and log indexes do not
   * continue across a restore.
   */
  async #restore(file: string): Promise<void> {
    const { at, revision } = await this.#orders.processes.restore(file);
    this.#chronicle.beginAt(at);
    this.tell({ type: 'restored', at: this.#options.clock.now(), member: '', revision });
  }

  /** Starts recording, unless it is already running. */
  #begin(): void {
    if (this.#follow !== undefined) return;
    const follow = new AbortController();
    this.#follow = follow;
    this.#chronicle.tell(this.#orders.troubles);
    const stops = this.#options.links.map((link) =>
      link.follow((facts) => {
        for (const fact of facts) this.#orders.hear(fact);
        this.#chronicle.tell(facts);
      }),
    );
    follow.signal.addEventListener('abort', () => {
      for (const stop of stops) stop();
    });
    void this.#followKeys(follow.signal);
    if (!this.#options.remembers) this.#endWhenAlone(follow);
  }

  #endWhenAlone(follow: AbortController): void {
    const { clock } = this.#options;
    const lookMs = 10_000;
    const look = (): void => {
      if (follow.signal.aborted) return;
      if (this.#chronicle.readers > 0) {
        clock.after(lookMs, look);
        return;
      }
      this.#orders.disarmAll();
      // Keep recording while a write is paused. Otherwise its release would be missed, and
      // deadlines would stay suspended on all members.
      if (this.#orders.isHolding) {
        clock.after(lookMs, look);
        return;
      }
      this.#follow = undefined;
      follow.abort();
      this.#chronicle.clear();
    };
    clock.after(lookMs, look);
  }

  /**
   * Watches the keys and retries after every interruption, because members are expected to fail
   * here.
   */
  async #followKeys(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const gathered = new Gathered(clock, (facts) => {
      this.#chronicle.tell(facts);
    });
    let next: number | undefined;
    while (!signal.aborted) {
      try {
        const { oldest, revision } = await this.#registry.reach();
        const first = this.#options.remembers ? oldest : revision - pastRevisions;
        next = Math.max(next ?? first, oldest, 1);
        await this.#registry.follow(
          next,
          (fact) => {
            if (fact.type === 'changed') next = fact.revision + 1;
            gathered.add(fact);
          },
          signal,
          () => clock.now(),
        );
      } catch {
        // There is no leader, or the revision was compacted. The next attempt handles both.
      }
      await new Promise<void>((resolve) => {
        clock.after(againAfterMs, resolve);
      });
    }
  }
}
