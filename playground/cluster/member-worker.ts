// The supervisor's handle on one member: a Web Worker that can be killed, paused and restarted, and
// the disk that outlives it.
import type { ConsoleEvent, ListedMember, MemberState } from '../../console/events.ts';
import {
  withJoinFlags,
  lastingCommands,
  type MemberControlCommand,
  type MemberLink,
} from '../../console/member-link.ts';
import { StoreError } from '../../store/errors.ts';
import { Channel, type ChannelMessage } from './channel.ts';
import { applyChange, emptyDisk } from './disk-image.ts';
import type { MemberApi, MemberSignal, MemberStart, SupervisorApi } from './protocol.ts';

export interface MemberWorkerDeps extends Omit<MemberStart, 'disk'> {
  readonly scriptUrl: string;
  /** Returns the channel of the member that accepts peer messages at this URL. */
  readonly findPeer: (url: string) => Channel<MemberApi> | undefined;
  readonly onStateChange: (state: MemberState) => void;
  /** Called when `isReachable` or `ledAt` may have changed. */
  readonly onChange: () => void;
}

export class MemberWorker implements MemberLink {
  readonly name: string;
  readonly peerUrl: string;
  disk = emptyDisk();
  state: MemberState = 'down';
  /** When the member last reported that it is the leader, or 0 if it has not since it started. */
  ledAt = 0;
  /** Undefined while the member is down. */
  channel: Channel<MemberApi> | undefined;
  readonly #deps: MemberWorkerDeps;
  #worker: Worker | undefined;
  #flags: readonly string[];
  #isListening = false;
  #onEvents: ((events: readonly ConsoleEvent[]) => void) | undefined;
  /** The events before the console subscribed. Some, such as the member's role, are sent only once. */
  readonly #earlyEvents: ConsoleEvent[] = [];
  /** These commands are sent again to a restarted member. */
  readonly #activeFaults = new Map<MemberControlCommand['type'], MemberControlCommand>();

  constructor(name: string, peerUrl: string, deps: MemberWorkerDeps) {
    this.name = name;
    this.peerUrl = peerUrl;
    this.#deps = deps;
    this.#flags = deps.flags;
  }

  get isReachable(): boolean {
    return this.#isListening && this.state !== 'paused';
  }

  get runsControllers(): boolean {
    const command = this.#activeFaults.get('controllers');
    return command?.type === 'controllers' && command.isRunning;
  }

  /** Starts or resumes the member. Resolves when it is ready, and rejects if it ends before that. */
  async start(): Promise<void> {
    if (this.state === 'paused') this.#signal('resume', 'running');
    if (this.#worker) return;
    const { scriptUrl, packageFiles } = this.#deps;
    const worker = new Worker(scriptUrl, { name: this.name });
    const channel = new Channel<MemberApi>((message) => {
      worker.postMessage(message);
    }, this.#supervisorApi());
    worker.onmessage = ({ data }: MessageEvent<ChannelMessage>) => {
      channel.receive(data);
    };
    // An uncaught exception would end a process too.
    worker.onerror = ({ message }) => {
      this.kill(`${this.name} failed: ${message}`);
    };
    this.#worker = worker;
    this.channel = channel;
    this.#setState('starting');
    try {
      await channel.call('start', { flags: this.#flags, packageFiles, disk: this.disk });
    } catch (error) {
      if (this.channel === channel) this.kill();
      throw error;
    }
    for (const command of this.#activeFaults.values()) channel.notify('command', command);
    this.#setState('running');
  }

  /** Starts with an empty disk, as a new member of this cluster. */
  join(members: readonly ListedMember[]): Promise<void> {
    this.kill();
    this.disk = emptyDisk();
    this.#flags = withJoinFlags(this.#flags, members);
    return this.start();
  }

  /** The member gets no chance to clean up, and changes that have not reached the disk are lost. */
  kill(reason = `the connection to ${this.name} was lost`): void {
    this.#worker?.terminate();
    this.channel?.close(new Error(reason));
    this.#worker = undefined;
    this.channel = undefined;
    this.#isListening = false;
    this.ledAt = 0;
    this.#setState('down');
  }

  pause(): void {
    if (this.state === 'running') this.#signal('pause', 'paused');
  }

  setSuspended(isSuspended: boolean): void {
    const signal: MemberSignal = isSuspended ? 'stop-clock' : 'start-clock';
    this.#worker?.postMessage(signal);
  }

  subscribe(onEvents: (events: readonly ConsoleEvent[]) => void): () => void {
    this.#onEvents = onEvents;
    onEvents(this.#earlyEvents.splice(0));
    return () => {
      this.#onEvents = undefined;
    };
  }

  sendCommand(command: MemberControlCommand): void {
    if (lastingCommands.includes(command.type)) this.#activeFaults.set(command.type, command);
    this.channel?.notify('command', command);
  }

  #supervisorApi(): SupervisorApi {
    const { findPeer, onChange } = this.#deps;
    return {
      writeDisk: (change) => {
        applyChange(this.disk, change);
      },
      syncDisk: () => undefined,
      listen: () => {
        this.#isListening = true;
        onChange();
      },
      sendToPeer: (url, messages) => findPeer(url)?.notify('receiveFromPeer', messages),
      callPeer: (url, call) =>
        findPeer(url)?.call('answerPeer', call) ?? Promise.reject(new StoreError('timeout')),
      record: (events) => {
        const led = events.findLast((event) => event.type === 'status' && event.role === 'leader');
        if (led) {
          this.ledAt = led.at;
          onChange();
        }
        if (this.#onEvents) this.#onEvents(events);
        else this.#earlyEvents.push(...events);
      },
      exit: (reason) => {
        console.error(`${this.name} failed: ${reason}`);
        this.kill();
      },
    };
  }

  #signal(signal: MemberSignal, state: MemberState): void {
    // The state is reported first, so that it precedes what the member does next.
    this.#setState(state);
    this.#worker?.postMessage(signal);
  }

  #setState(state: MemberState): void {
    if (state === this.state) return;
    this.state = state;
    this.#deps.onStateChange(state);
    this.#deps.onChange();
  }
}
