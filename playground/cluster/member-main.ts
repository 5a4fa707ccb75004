// The program of a member's worker: one real server, in the browser's host.
//
// The worker talks only to the supervisor, which is the member's network and disk, and passes on the
// calls of the page. The supervisor first calls `start`. It can also pause the member, as SIGSTOP
// pauses a process.
import assert from 'node:assert/strict';
import { providePackageFiles } from '../../apiserver/paths.js';
import { parseFlags } from '../../cluster/flags/config.js';
import { startServer, type RunningServer } from '../../cluster/server/server.js';
import { systemClock } from '../../runtime/time/clock.js';
import { errorMessage } from '../../runtime/text/error-message.js';
import { FaultInjector } from '../../store/index.js';
import { browserHost } from './browser-host.js';
import { Channel, type ChannelMessage } from './channel.js';
import { diskStorage } from './disk-storage.js';
import { serveEtcdCall } from './etcd-service.js';
import { PauseGate } from './pause-gate.js';
import { PeerTransport } from './peer-transport.js';
import type { MemberApi, MemberSignal, MemberStart, SupervisorApi } from './protocol.js';
import { suspendableClock } from './suspendable-clock.js';
import { formatEncryptionConfig } from '../../console/lessons/encryption-config.js';

/** Holds back every message and timer while the member is paused. */
const gate = new PauseGate();
/** Stands still while the whole cluster is suspended. */
const clusterClock = suspendableClock(systemClock);
/** The server's only source of timers, so that none of them bypasses the gate. */
const clock = gate.wrap(clusterClock);

/** Sends calls to the supervisor. The supervisor's own calls arrive in `createApi`. */
const supervisor = new Channel<SupervisorApi>((message) => {
  self.postMessage(message);
}, createApi());
/** Carries Raft messages to and from the other members, through the supervisor. */
const transport = new PeerTransport(supervisor, clock);

/** Undefined until `start` has finished, which needs a quorum. */
let server: RunningServer | undefined;
/** Undefined until the server listens, which is shortly before that. */
let serveRequest: MemberApi['apiRequest'] | undefined;

/** Receives each message of the supervisor. A signal bypasses the gate, or no pause would end. */
export function onMessage(message: ChannelMessage | MemberSignal): void {
  if (message === 'pause') gate.pause();
  else if (message === 'resume') gate.resume();
  else if (message === 'stop-clock') clusterClock.setSuspended(true);
  else if (message === 'start-clock') clusterClock.setSuspended(false);
  else
    gate.run(() => {
      supervisor.receive(message);
    });
}

function createApi(): MemberApi {
  return {
    start,

    // The other members call these, also while this one is starting.
    setReachablePeers: (urls) => {
      transport.setReachable(urls);
    },
    receiveFromPeer: (messages) => {
      transport.receive(messages);
    },
    answerPeer: (call) => transport.answer(call),

    // The shell's kubectl and etcdctl call these.
    apiRequest(sink, request) {
      assert(serveRequest, 'the member has not started');
      return serveRequest(sink, request);
    },
    callEtcd: (sink, call) => serveEtcdCall(running().member, running().trace, sink, call),

    // The console injects faults and browses the keys with these.
    command: (command) => server?.link.sendCommand(command),
    range: (query) => running().member.storeFor().range(query),
    status: () => running().member.storeFor().status(),
    compact: (revision) => running().member.storeFor().compact(revision),
    async watch({ push, signal }, query) {
      for await (const batch of running().member.storeFor().watch(query, signal)) push(batch);
    },
  };
}

async function start({ flags, disk, packageFiles }: MemberStart): Promise<void> {
  providePackageFiles(packageFiles);
  const storage = diskStorage(disk, {
    write: (change) => {
      supervisor.notify('writeDisk', change);
    },
    sync: () => supervisor.call('syncDisk'),
  });
  server = await startServer(parseFlags(flags), undefined, {
    host: browserHost({ transport, storage, onListening: (serve) => (serveRequest = serve) }),
    clock,
    encryptionConfig: formatEncryptionConfig({ encrypts: false }),
    faultInjector: new FaultInjector(clock),
    log: (...entry) => {
      console.info(self.name, ...entry);
    },
  });
  server.failed.catch((error: unknown) => {
    supervisor.notify('exit', errorMessage(error));
  });
  server.link.subscribe((events) => {
    supervisor.notify('record', events);
  });
}

/** Returns the server's member of the store, and the trace that the console records. */
function running() {
  const { node: member, trace } = server?.recorderSource ?? {};
  assert(member && trace, 'the member has not started');
  return { member, trace };
}
