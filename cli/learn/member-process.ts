// One member of the `learn` cluster: a child process that can be killed, paused and restarted. It
// reports its events over the IPC channel.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  withJoinFlags,
  lastingCommands,
  type MemberControlCommand,
  type MemberLink,
} from '../../console/member-link.ts';
import type { ConsoleEvent, ListedMember, MemberState } from '../../console/events.ts';
import type { FromMember, ToMember } from '../process/ipc.ts';
import { frontdeskCommand } from '../process/own-command.ts';

export interface MemberAddresses {
  readonly name: string;
  readonly dataDir: string;
  readonly securePort: number;
  readonly peerUrl: string;
  readonly clientUrl: string;
}

/** Another program can take a free port before the member that was given it starts to listen. */
export class MemberPortInUseError extends Error {}

const stopTimeoutMs = 3_000;
/** Characters of stderr to retain. The last lines explain why a process exited. */
const maxLogTailLength = 4_000;
const maxBufferedEvents = 1_000;

export class MemberProcess implements MemberLink {
  readonly addresses: MemberAddresses;
  /** When the member last reported that it is the leader, or 0 if it has not since it started. */
  ledAt = 0;
  /** Called with each member list that the member reports. */
  onMembership: ((members: readonly ListedMember[]) => void) | undefined;
  #argv: readonly string[];
  #isErasing = false;
  readonly #onStateChange: (state: MemberState) => void;
  #child: ChildProcess | undefined;
  #onEvents: ((events: readonly ConsoleEvent[]) => void) | undefined;
  /**
   * Events received before the console subscribed. They are buffered because some, such as the
   * leader's identity, are sent only once.
   */
  #bufferedEvents: ConsoleEvent[] = [];
  #state: MemberState = 'down';
  #log = '';
  /** Active fault commands, which are sent again to a restarted process. */
  readonly #activeFaults = new Map<MemberControlCommand['type'], MemberControlCommand>();

  constructor(
    addresses: MemberAddresses,
    argv: readonly string[],
    onStateChange: (state: MemberState) => void,
  ) {
    this.addresses = addresses;
    this.#argv = argv;
    this.#onStateChange = onStateChange;
  }

  get name(): string {
    return this.addresses.name;
  }

  get state(): MemberState {
    return this.#state;
  }

  /**
   * Starts or resumes the process. Resolves when it is ready, or has found that it was removed from
   * the cluster. Rejects if it fails before that.
   */
  async start(): Promise<void> {
    if (this.#state === 'paused') {
      // The state is reported first, so that it precedes what the member does next.
      this.#setState('running');
      this.#child?.kill('SIGCONT');
      return;
    }
    if (this.#child !== undefined || this.#isErasing) return;
    const [program, ...argv] = [...frontdeskCommand(), ...this.#argv];
    const child = spawn(program, argv, { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] });
    this.#child = child;
    this.#log = '';
    this.ledAt = 0;
    this.#setState('starting');
    child.on('message', (message: FromMember) => {
      for (const event of message.events) {
        if (event.type === 'status' && event.role === 'leader') this.ledAt = event.at;
        if (event.type === 'membership') this.onMembership?.(event.members);
      }
      if (this.#onEvents) this.#onEvents(message.events);
      else
        this.#bufferedEvents = [...this.#bufferedEvents, ...message.events].slice(
          -maxBufferedEvents,
        );
    });
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#log = (this.#log + text).slice(-maxLogTailLength);
    });
    const exited = once(child, 'exit').then(() => {
      this.#child = undefined;
      this.#setState('down');
    });
    const ready = child.stdout && once(child.stdout, 'data').then(() => 'ready');
    child.stdout?.resume();
    const outcome = await Promise.race([ready, exited]);
    if (child.exitCode === 0) return;
    if (outcome !== 'ready') throw this.#startupError();
    this.#send({ type: 'follow' });
    for (const command of this.#activeFaults.values()) this.#send({ type: 'command', command });
    this.#setState('running');
  }

  /** Starts with an empty store. The certificates stay, so that the kubeconfig keeps working. */
  async join(members: readonly ListedMember[]): Promise<void> {
    this.#isErasing = true;
    try {
      await this.stop();
      await rm(join(this.addresses.dataDir, 'member'), { recursive: true, force: true });
    } finally {
      this.#isErasing = false;
    }
    this.#argv = withJoinFlags(this.#argv, members);
    await this.start();
  }

  /** Simulates a crash: the process gets no chance to clean up. */
  kill(): void {
    this.#child?.kill('SIGKILL');
  }

  /** Suspends the process. Its sockets stay open but do not respond. */
  pause(): void {
    if (this.#state !== 'running') return;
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

  subscribe(onEvents: (events: readonly ConsoleEvent[]) => void): () => void {
    this.#onEvents = onEvents;
    onEvents(this.#bufferedEvents);
    this.#bufferedEvents = [];
    return () => {
      this.#onEvents = undefined;
    };
  }

  sendCommand(command: MemberControlCommand): void {
    if (lastingCommands.includes(command.type)) this.#activeFaults.set(command.type, command);
    this.#send({ type: 'command', command });
  }

  #startupError(): Error {
    const lastLine = this.#log.trim().split('\n').at(-1) ?? '';
    // The rest of that line suggests a flag of `serve`, which `learn` does not have.
    const portInUse = /\S+ is in use by another program/.exec(lastLine)?.[0];
    return portInUse === undefined
      ? new Error(`${this.name} exited during startup: ${lastLine}`)
      : new MemberPortInUseError(`${this.name} exited during startup: ${portInUse}`);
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
