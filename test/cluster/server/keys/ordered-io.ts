// Delivers the results of real file and Web Crypto calls one at a time, in the order of the calls, so
// that the speed of the thread pool cannot change the course of a simulation.
import fsPromises from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { nextIteration } from '../../../store-simulation/world.ts';
import { onTestFinished } from '../../../support/cleanup.ts';

const hasImmediate = (): boolean => process.getActiveResourcesInfo().includes('Immediate');

/** Until the test ends, such a call settles only during `finish`. */
export class OrderedIo {
  readonly #deliveries: (() => Promise<void>)[] = [];

  constructor() {
    onTestFinished(syncBuiltinESMExports);
    for (const name of ['readFile', 'rename', 'rm', 'writeFile']) this.#hold(fsPromises, name);
    for (const name of Object.keys(SubtleCrypto.prototype))
      this.#hold(SubtleCrypto.prototype, name);
    syncBuiltinESMExports();
    onTestFinished(() => this.finish());
  }

  get isPending(): boolean {
    return this.#deliveries.length > 0 || hasImmediate();
  }

  async finish(): Promise<void> {
    do {
      if (!hasImmediate()) await this.#deliveries.shift()?.();
      await nextIteration();
    } while (this.isPending);
  }

  #hold(owner: object, name: string): void {
    const original = owner[name];
    const deliveries = this.#deliveries;
    owner[name] = function (...args) {
      const result = original.apply(this, args);
      const settled = Promise.allSettled([result]);
      return new Promise((resolve) => {
        deliveries.push(() => settled.then(() => resolve(result)));
      });
    };
    onTestFinished(() => (owner[name] = original));
  }
}
