// Starts and stops the controllers of a process, with their Lease, informers and probes.
import { once, setMaxListeners } from 'node:events';
import { forwardAbort } from '../../runtime/concurrency/forward-abort.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';
import type { Client } from '../connect.ts';
import { printError } from '../list-watch/errors.ts';
import { Controller } from './controller.ts';
import { startHealthServer } from './health-server.ts';
import { LeaderElection } from './leader-election.ts';
import type { ControllerDefinition, ManagerOptions } from './options.ts';
import { SharedInformers } from './shared-informers.ts';

export class Manager {
  readonly #options: ManagerOptions;
  /** Aborts at the caller's signal, or with the error that ends the controllers. */
  readonly #stopping = new AbortController();
  /** Aborts when all work has ended, or with the loss of the Lease. Until then, it is renewed. */
  readonly #finished = new AbortController();
  readonly #informers: SharedInformers;
  readonly #election: LeaderElection | undefined;
  readonly #controllers: readonly Controller[];
  #state: 'starting' | 'standby' | 'running' = 'starting';
  #leaseLoss: Error | undefined;

  constructor(
    client: Client,
    definitions: readonly ControllerDefinition[],
    options: ManagerOptions,
  ) {
    const { clock = systemClock, leaderElection } = options;
    const { signal } = this.#stopping;
    // Each running request listens to the signal.
    setMaxListeners(0, signal);
    const onError = this.#reportTo(options.onError);
    this.#options = options;
    this.#informers = new SharedInformers(client, { onError, signal, clock });
    this.#election =
      leaderElection &&
      new LeaderElection(leaderElection, {
        client,
        clock,
        onError,
        onLost: this.#onLeaseLost,
        onStandby: (message) => {
          this.#state = 'standby';
          console.error(message);
        },
      });
    this.#controllers = definitions.map(
      (definition) =>
        new Controller(definition, {
          client,
          clock,
          informers: this.#informers,
          mayWork: () => this.#election?.confirmLeadership() !== false,
          onError: this.#reportTo(definition.onError ?? options.onError),
          signal,
          finished: this.#finished.signal,
        }),
    );
  }

  async run(): Promise<void> {
    const { healthPort } = this.#options;
    const isReady = (): boolean => this.#state !== 'starting' && !this.#stopping.signal.aborted;
    const stopHealthServer =
      healthPort === undefined ? undefined : await startHealthServer(healthPort, isReady);
    try {
      await this.#runUntilStopped();
    } finally {
      this.#election?.close();
      await stopHealthServer?.();
    }
  }

  async #runUntilStopped(): Promise<void> {
    const { signal } = this.#options;
    const stopped = once(this.#stopping.signal, 'abort');
    const finished = once(this.#finished.signal, 'abort');
    const unlink = signal && forwardAbort(signal, this.#stopping);
    this.#start().catch((error: unknown) => {
      this.#stopping.abort(error);
    });
    await keepProcessAlive(stopped);
    unlink?.();
    // After the loss of the Lease, a call that ignores its signal must not keep the process running.
    await Promise.race([Promise.all(this.#controllers.map((it) => it.drain())), finished]);
    this.#finished.abort();
    if (this.#leaseLoss !== undefined) throw this.#leaseLoss;
    await this.#election?.release();
    const reason: unknown = this.#stopping.signal.reason;
    if (reason !== signal?.reason) throw reason;
  }

  /**
   * Work starts only after every list, because an owned object that is created and deleted before
   * its kind is listed would cause no event. The lists follow the election, so they have all writes
   * of the previous leader.
   */
  async #start(): Promise<void> {
    await this.#election?.acquire(this.#stopping.signal);
    this.#state = 'starting';
    void this.#election?.keepRenewing(this.#finished.signal);
    await this.#informers.start();
    this.#state = 'running';
    await Promise.all(this.#controllers.map((controller) => controller.start()));
  }

  readonly #onLeaseLost = (error: Error): void => {
    this.#leaseLoss ??= error;
    this.#stopping.abort(error);
    this.#finished.abort(error);
  };

  /** If `onError` throws, the controllers end with that error. */
  #reportTo(onError = printError): (error: Error) => void {
    return (error) => {
      try {
        onError(error);
      } catch (thrown) {
        this.#stopping.abort(thrown);
      }
    };
  }
}
