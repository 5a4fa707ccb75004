// One member of the `learn` cluster: a child process that can be killed, paused and restarted. It
// reports its events over the IPC channel.
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { MemberLink, MemberControlCommand } from '../../apiserver/console/member-link.js';
import type { ConsoleEvent } from '../../apiserver/console/events.js';
import type { FromMember, ToMember } from '../process/ipc.js';

export type MemberState = Extract<ConsoleEvent, { type: 'state' }>['state'];

export interface MemberAddresses {
  readonly name: string;
  readonly dataDir: string;
  readonly securePort: number;
  readonly peerUrl: string;
  readonly clientUrl: string;
}

const stopTimeoutMs = 3_000;
/** Characters of stderr to retain. The last lines explain why a process exited. */
const maxLogTailLength = 4_000;
const maxBufferedEvents = 1_000;

export class MemberProcess implements MemberLink {
  readonly places: MemberAddresses;
  readonly #argv: readonly string[];
  readonly #onStateChange: (state: MemberState) => void;
  #child: ChildProcess | undefined;
  #onEvents: ((facts: readonly ConsoleEvent[]) => void) | undefined;
  /**
   * Events received before the console subscribed. They are buffered because some, such as the
   * leader's identity, are sent only once.
   */
  #bufferedEvents: ConsoleEvent[] = [];
  #state: MemberState = 'gone';
  #log = '';
  /** Active fault commands, which are sent again to a restarted process. */
  readonly #activeFaults = new Map<MemberControlCommand['type'], MemberControlCommand>();

  constructor(
    places: MemberAddresses,
    argv: readonly string[],
    onStateChange: (state: MemberState) => void,
  ) {
    this.places = places;
    this.#argv = argv;
    this.#onStateChange = onStateChange;
  }

  get name(): string {
    return this.places.name;
  }

  get state(): MemberState {
    return this.#state;
  }

  get log(): string {
    return this.#log;
  }

  /**
   * Starts or resumes the process. Resolves when it is ready, and rejects if it exits before that.
   */
  async start(): Promise<void> {
    if (this.#state === 'paused') {
      this.#child?.kill('SIGCONT');
      this.#setState('runs');
      return;
    }
    if (this.#child !== undefined) return;
    const [program = '', ...argv] = this.#argv;
    const child = fork(program, argv, { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });
    this.#child = child;
    this.#log = '';
    this.#setState('starts');
    child.on('message', (message: FromMember) => {
      if (this.#onEvents) this.#onEvents(message.facts);
      else
        this.#bufferedEvents = [...this.#bufferedEvents, ...message.facts].slice(
          -maxBufferedEvents,
        );
    });
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#log = (this.#log + text).slice(-maxLogTailLength);
    });
    const exited = once(child, 'exit').then(() => {
      this.#child = undefined;
      this.#setState('gone');
    });
    const ready = new Promise<'ready'>((resolve) => {
      child.stdout?.once('data', () => {
        resolve('ready');
      });
    });
    child.stdout?.resume();
    if ((await Promise.race([ready, exited])) !== 'ready')
      throw new Error(
        `${this.name} exited during startup: ${this.#log.trim().split('\n').at(-1) ?? ''}`,
      );
    this.#send({ type: 'follow' });
    for (const order of this.#activeFaults.values()) this.#send({ type: 'order', order });
    this.#setState('runs');
  }

  /** Simulates a crash: the process gets no chance to clean up. */
  kill(): void {
    this.#child?.kill('SIGKILL');
  }

  /** Suspends the process. Its sockets stay open but do not respond. */
  pause(): void {
    if (this.#state !== 'runs') return;
    if (process.platform === 'win32') throw new Error('Windows cannot pause a process');
    this.#child?.kill('SIGSTOP');
    this.#setState('paused');
  }

  async stop(): Promise<void> {
    const child = this.#child;
    if (child === undefined) return;
    const exited = once(child, 'exit');
    child.kill('SIGTERM');
    // A stopped process handles SIGTERM only after SIGCONT, which Windows does not have.
    if (this.#state === 'paused') child.kill('SIGCONT');
    const killTimer = setTimeout(() => child.kill('SIGKILL'), stopTimeoutMs);
    await exited;
    clearTimeout(killTimer);
  }

  follow(onEvents: (facts: readonly ConsoleEvent[]) => void): () => void {
    this.#onEvents = onEvents;
    onEvents(this.#bufferedEvents);
    this.#bufferedEvents = [];
    return () => {
      this.#onEvents = undefined;
    };
  }

  order(order: MemberControlCommand): void {
    if (order.type === 'cut' || order.type === 'slow') this.#activeFaults.set(order.type, order);
    this.#send({ type: 'order', order });
  }

  #send(message: ToMember): void {
    // Messages to a dead process are dropped. Active faults are sent again when it restarts.
    if (this.#child?.connected === true) this.#child.send(message, () => undefined);
  }

  #setState(state: MemberState): void {
    if (state === this.#state) return;
    this.#state = state;
    this.#onStateChange(state);
  }
}
