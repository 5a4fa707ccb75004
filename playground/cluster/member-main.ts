// The program of a member's worker: one real server, in the browser's host.
//
// The worker talks only to the supervisor, which is the member's network and disk, and passes on the
// calls of the page. The supervisor first calls `start`. It can also pause the member, as SIGSTOP
// pauses a process.
import assert from 'node:assert/strict';
import { providePackageFiles } from '../../apiserver/paths.ts';
import { parseFlags } from '../../cluster/flags/config.ts';
import { startServer, type RunningServer } from '../../cluster/server/server.ts';
import { systemClock, type Clock } from '../../runtime/time/clock.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { FaultInjector } from '../../store/index.ts';
import { browserHost } from './browser-host.ts';
import { Channel, type ChannelMessage } from './channel.ts';
import { diskStorage } from './disk-storage.ts';
import { serveEtcdCall } from './etcd-service.ts';
import { PauseGate } from './pause-gate.ts';
import { PeerTransport } from './peer-transport.ts';
import type { MemberApi, MemberSignal, MemberStart, SupervisorApi } from './protocol.ts';
import { suspendableClock, type SuspendableClock } from './suspendable-clock.ts';
import { formatEncryptionConfig } from '../../console/lessons/encryption-config.ts';

interface WorkerScope {
  readonly name: string;
  postMessage(message: ChannelMessage): void;
}

export class MemberProgram {
  readonly #name: string;
  /** Holds back every message and timer while the member is paused. */
  readonly #gate = new PauseGate();
  /** Stands still while the whole cluster is suspended. */
  readonly #clusterClock: SuspendableClock = suspendableClock(systemClock);
  /** The server's only source of timers, so that none of them bypasses the gate. */
  readonly #clock: Clock = this.#gate.wrap(this.#clusterClock);
  /** Sends calls to the supervisor. The supervisor's own calls arrive in `#createApi`. */
  readonly #supervisor: Channel<SupervisorApi>;
  /** Carries Raft messages to and from the other members, through the supervisor. */
  readonly #transport: PeerTransport;
  /** Undefined until `start` has finished, which needs a quorum. */
  #server: RunningServer | undefined;
  /** Undefined until the server listens, which is shortly before that. */
  #serveRequest: MemberApi['apiRequest'] | undefined;

  constructor(scope: WorkerScope) {
    this.#name = scope.name;
    this.#supervisor = new Channel<SupervisorApi>((message) => {
      scope.postMessage(message);
    }, this.#createApi());
    this.#transport = new PeerTransport(this.#supervisor, this.#clock);
  }

  /** Receives each message of the supervisor. A signal bypasses the gate, or no pause would end. */
  readonly onMessage = (message: ChannelMessage | MemberSignal): void => {
    if (message === 'pause') this.#gate.pause();
    else if (message === 'resume') this.#gate.resume();
    else if (message === 'stop-clock') this.#clusterClock.setSuspended(true);
    else if (message === 'start-clock') this.#clusterClock.setSuspended(false);
    else
      this.#gate.run(() => {
        this.#supervisor.receive(message);
      });
  };

  #createApi(): MemberApi {
    const store = () => this.#running().member.storeFor();
    return {
      start: (start) => this.#start(start),

      // The other members call these, also while this one is starting.
      setReachablePeers: (urls) => {
        this.#transport.setReachable(urls);
      },
      receiveFromPeer: (messages) => {
        this.#transport.receive(messages);
      },
      answerPeer: (call) => this.#transport.answer(call),

      // The shell's kubectl and etcdctl call these.
      apiRequest: (sink, request) => {
        assert(this.#serveRequest, 'the member has not started');
        return this.#serveRequest(sink, request);
      },
      callEtcd: (sink, call) => {
        const { member, trace } = this.#running();
        return serveEtcdCall(member, trace, sink, call);
      },

      // The console injects faults and browses the keys with these.
      command: (command) => this.#server?.link.sendCommand(command),
      range: (query) => store().range(query),
      status: () => store().status(),
      compact: (revision) => store().compact(revision),
      async watch({ push, signal }, query) {
        for await (const batch of store().watch(query, signal)) push(batch);
      },
    };
  }

  async #start({ flags, disk, packageFiles }: MemberStart): Promise<void> {
    const [supervisor, transport, clock] = [this.#supervisor, this.#transport, this.#clock];
    providePackageFiles(packageFiles);
    const storage = diskStorage(disk, {
      write: (change) => {
        supervisor.notify('writeDisk', change);
      },
      sync: () => supervisor.call('syncDisk'),
    });
    this.#server = await startServer(parseFlags(flags), undefined, {
      host: browserHost({
        transport,
        storage,
        onListening: (serve) => (this.#serveRequest = serve),
      }),
      clock,
      encryptionConfig: formatEncryptionConfig({ encrypts: false }),
      faultInjector: new FaultInjector(clock),
      log: (...entry) => {
        console.info(this.#name, ...entry);
      },
    });
    this.#server.failed.catch((error: unknown) => {
      supervisor.notify('exit', errorMessage(error));
    });
    this.#server.link.subscribe((events) => {
      supervisor.notify('record', events);
    });
  }

  /** Returns the server's member of the store, and the trace that the console records. */
  #running() {
    const { node: member, trace } = this.#server?.recorderSource ?? {};
    assert(member && trace, 'the member has not started');
    return { member, trace };
  }
}
