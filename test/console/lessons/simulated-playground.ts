// The playground's cluster and shell in one thread, on a fake clock. The members are the real
// servers. Time jumps to the next timer whenever the thread has nothing else to do.
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import { iterate } from '../../../playground/cluster/channel.ts';
import { MemberProgram } from '../../../playground/cluster/member-main.ts';
import { Supervisor } from '../../../playground/cluster/supervisor.ts';
import { Shell } from '../../../playground/shell/shell.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

const hasPendingWork = (): boolean =>
  process.getActiveResourcesInfo().some((name) => /^(?:Immediate|FSReq|CloseReq)/.test(name));

class SkippingClock extends SteppedClock {
  /** Lets time pass until the condition holds, and resolves to false after the timeout. */
  async runUntil(isDone: () => boolean, timeoutMs: number): Promise<boolean> {
    const deadlineMs = this.now() + timeoutMs;
    for (;;) {
      do await new Promise(setImmediate);
      while (hasPendingWork());
      if (isDone()) return true;
      if (this.now() >= deadlineMs) return false;
      this.advanceTo(Math.min(deadlineMs, this.nextDueMs));
    }
  }
}

class InThreadWorker {
  onmessage;
  readonly #program: MemberProgram;
  #isTerminated = false;

  constructor(_url: string, { name }) {
    const postMessage = (message) => this.#deliver(message, (data) => this.onmessage({ data }));
    this.#program = new MemberProgram({ name, postMessage });
  }

  postMessage(message): void {
    this.#deliver(message, this.#program.onMessage);
  }

  terminate(): void {
    this.#isTerminated = true;
    this.#program.onMessage('pause');
  }

  #deliver(message, receive): void {
    const copy = structuredClone(message);
    setImmediate(() => this.#isTerminated || receive(copy));
  }
}

/** Replaces properties, and returns a function that restores them. */
function replace(target: object, properties: object): () => void {
  const originals = Object.keys(properties).map((name) => [name, target[name]]);
  Object.assign(target, properties);
  return () => Object.assign(target, Object.fromEntries(originals));
}

export class SimulatedPlayground {
  readonly clock = new SkippingClock(systemClock.now());
  readonly supervisor: Supervisor;
  readonly shell: Shell;
  readonly #restores: (() => void)[];
  readonly #closed = new AbortController();

  /** Until `stop`, all clocks of the process are fake. */
  constructor() {
    const { clock } = this;
    const now = () => clock.now();
    const sleep = (ms, _value, { signal }: { signal?: AbortSignal } = {}) =>
      new Promise((resolve, reject) => {
        clock.after(ms, () => resolve(undefined));
        signal?.addEventListener('abort', () => reject(signal.reason));
      });
    this.#restores = [
      replace(systemClock, { now, monotonic: now, after: clock.after.bind(clock) }),
      replace(Date, { now }),
      replace(timers, { setTimeout: sleep }),
      replace(globalThis, { Worker: InThreadWorker }),
      // The members write their logs there.
      replace(console, { info: () => undefined }),
    ];
    syncBuiltinESMExports();
    this.supervisor = new Supervisor({ workerScript: new Blob([]), packageFiles: undefined }, 3);
    this.shell = new Shell(this.#createHost(), undefined, undefined);
  }

  /** Resolves to the promise's value, or rejects if it takes more than a minute of fake time. */
  async finish<T>(promise: Promise<T>): Promise<T> {
    let hasEnded = false;
    const onEnd = () => (hasEnded = true);
    promise.then(onEnd, onEnd);
    if (!(await this.clock.runUntil(() => hasEnded, 60_000))) throw new Error('timed out');
    return promise;
  }

  async wait(ms: number): Promise<void> {
    await this.clock.runUntil(() => false, ms);
  }

  /** Yields the chunks of the response of one of the console's routes. */
  async *readConsole(path: string): AsyncGenerator<string> {
    const request = { method: 'GET', path, headers: {}, body: undefined };
    const parts = iterate(
      (sink) => this.supervisor.serveConsole(sink, request),
      this.#closed.signal,
    );
    for await (const part of parts)
      if (part instanceof Uint8Array) yield Buffer.from(part).toString();
  }

  stop(): void {
    this.#closed.abort();
    for (const member of this.supervisor.members.all) member.kill();
    for (const restore of this.#restores) restore();
    syncBuiltinESMExports();
  }

  #createHost() {
    const { supervisor } = this;
    const { members } = supervisor;
    return {
      async request({ signal, ...request }) {
        const body = iterate(
          async (sink) => members.serving.stream('apiRequest', sink, request),
          signal,
        );
        const { value: head } = await body.next();
        return { ...(head as object), body };
      },
      control: (command) => supervisor.control(command),
      callEtcd: (call, signal) =>
        iterate(
          async (sink) => members.connect(call.endpoints).stream('callEtcd', sink, call),
          signal,
        ),
      areControllersRunning: async () => members.all.some((member) => member.runsControllers),
      restoreSnapshot: (snapshot, name, options) => supervisor.restore(snapshot, name, options),
    };
  }
}
