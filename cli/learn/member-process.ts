// One member of the `learn` cluster: a child process that can be killed, paused and restarted. It
// reports its events over the IPC channel.
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { MemberLink, MemberOrder } from '../../apiserver/console/member-link.js';
import type { Fact } from '../../apiserver/console/events.js';
import type { FromMember, ToMember } from '../process/ipc.js';

export type MemberState = Extract<Fact, { type: 'state' }>['state'];

export interface MemberPlaces {
  readonly name: string;
  readonly dataDir: string;
  readonly securePort: number;
  readonly peerUrl: string;
  readonly clientUrl: string;
}

const stopMaxMs = 3_000;
/** Characters of stderr to retain. The last lines explain why a process exited. */
const logTailMax = 4_000;
const earlyFactsMax = 1_000;

export class MemberProcess implements MemberLink {
  readonly places: MemberPlaces;
  readonly #argv: readonly string[];
  readonly #changed: (state: MemberState) => void;
  #child: ChildProcess | undefined;
  #tell: ((facts: readonly Fact[]) => void) | undefined;
  /**
   * Events received before the console subscribed. They are buffered because some, such as the
   * leader's identity, are sent only once.
   */
  #early: Fact[] = [];
  #state: MemberState = 'gone';
  #log = '';
  /** Active fault commands, which are sent again to a restarted process. */
  readonly #standing = new Map<MemberOrder['type'], MemberOrder>();

  constructor(
    places: MemberPlaces,
    argv: readonly string[],
    changed: (state: MemberState) => void,
  ) {
    this.places = places;
    this.#argv = argv;
    this.#changed = changed;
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
      this.#become('runs');
      return;
    }
    if (this.#child !== undefined) return;
    const [program = '', ...argv] = this.#argv;
    const child = fork(program, argv, { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });
    this.#child = child;
    this.#log = '';
    this.#become('starts');
    child.on('message', (message: FromMember) => {
      if (this.#tell) this.#tell(message.facts);
      else this.#early = [...this.#early, ...message.facts].slice(-earlyFactsMax);
    });
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#log = (this.#log + text).slice(-logTailMax);
    });
    const ended = once(child, 'exit').then(() => {
      this.#child = undefined;
      this.#become('gone');
    });
    const ready = new Promise<'ready'>((resolve) => {
      child.stdout?.once('data', () => {
        resolve('ready');
      });
    });
    child.stdout?.resume();
    if ((await Promise.race([ready, ended])) !== 'ready')
      throw new Error(
        `${this.name} exited during startup: ${this.#log.trim().split('\n').at(-1) ?? ''}`,
      );
    this.#send({ type: 'follow' });
    for (const order of this.#standing.values()) this.#send({ type: 'order', order });
    this.#become('runs');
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
    this.#become('paused');
  }

  async stop(): Promise<void> {
    const child = this.#child;
    if (child === undefined) return;
    const ended = once(child, 'exit');
    child.kill('SIGTERM');
    // A stopped process handles SIGTERM only after SIGCONT, which Windows does not have.
    if (this.#state === 'paused') child.kill('SIGCONT');
    const killer = setTimeout(() => child.kill('SIGKILL'), stopMaxMs);
    await ended;
    clearTimeout(killer);
  }

  follow(tell: (facts: readonly Fact[]) => void): () => void {
    this.#tell = tell;
    tell(this.#early);
    this.#early = [];
    return () => {
      this.#tell = undefined;
    };
  }

  order(order: MemberOrder): void {
    if (order.type === 'cut' || order.type === 'slow') this.#standing.set(order.type, order);
    this.#send({ type: 'order', order });
  }

  #send(message: ToMember): void {
    // Messages to a dead process are dropped. Active faults are sent again when it restarts.
    if (this.#child?.connected === true) this.#child.send(message, () => undefined);
  }

  #become(state: MemberState): void {
    if (state === this.#state) return;
    this.#state = state;
    this.#changed(state);
  }
}
