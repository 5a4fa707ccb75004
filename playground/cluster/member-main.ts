// The program of a member's worker: one real server, in the browser's host.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { providePackageFiles } from '../../apiserver/paths.js';
import { parseFlags } from '../../cluster/flags/config.js';
import { startServer, type RunningServer } from '../../cluster/server/server.js';
import { systemClock } from '../../runtime/clock.js';
import { errorMessage } from '../../runtime/error-message.js';
import { FaultInjector } from '../../store/index.js';
import { browserHost } from './browser-host.js';
import { Channel, type ChannelMessage } from './channel.js';
import { diskStorage } from './disk-storage.js';
import { PauseGate } from './pause-gate.js';
import { PeerTransport } from './peer-transport.js';
import type { MemberApi, MemberSignal, MemberStart, SupervisorApi } from './protocol.js';

const gate = new PauseGate();
const clock = gate.wrap(systemClock);
let server: RunningServer | undefined;
let serveRequest: MemberApi['apiRequest'] | undefined;

function storeMember() {
  const member = server?.recorderSource.node;
  assert(member, 'the member has not started');
  return member;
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

/** Returns the file that `etcdctl snapshot save` would write: the database and its SHA-256. */
async function saveSnapshot(): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of (await storeMember().maintenance.snapshot()).chunks)
    chunks.push(new Uint8Array(chunk));
  const database = Buffer.concat(chunks);
  return Buffer.concat([database, createHash('sha256').update(database).digest()]);
}

const api: MemberApi = {
  start,
  saveSnapshot,
  setReachablePeers: (urls) => {
    transport.setReachable(urls);
  },
  receiveFromPeer: (messages) => {
    transport.receive(messages);
  },
  answerPeer: (call) => transport.answer(call),
  command: (command) => server?.link.sendCommand(command),
  apiRequest(sink, request) {
    assert(serveRequest, 'the member has not started');
    return serveRequest(sink, request);
  },
  range: (query) => storeMember().storeFor().range(query),
  status: () => storeMember().storeFor().status(),
  compact: (revision) => storeMember().storeFor().compact(revision),
  async watch({ push, signal }, query) {
    for await (const batch of storeMember().storeFor().watch(query, signal)) push(batch);
  },
};

const supervisor = new Channel<SupervisorApi>((message) => {
  self.postMessage(message);
}, api);
const transport = new PeerTransport(supervisor, clock);

export function onMessage(message: ChannelMessage | MemberSignal): void {
  if (typeof message === 'string') gate[message]();
  else
    gate.run(() => {
      supervisor.receive(message);
    });
}
