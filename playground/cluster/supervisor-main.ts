// The program of the supervisor's worker, which serves the page.
import assert from 'node:assert/strict';
import { providePackageFiles } from '../../apiserver/paths.ts';
import { Channel, type ChannelMessage } from './channel.ts';
import type { ClusterApi } from './protocol.ts';
import { Supervisor } from './supervisor.ts';

let starting: Promise<Supervisor> | undefined;

/** A call that arrives during startup waits for it. */
function started(): Promise<Supervisor> {
  assert(starting, 'the cluster has not been started');
  return starting;
}

const api: ClusterApi = {
  async start(assets, memberCount) {
    providePackageFiles(assets.packageFiles);
    const supervisor = new Supervisor(assets, memberCount);
    starting = supervisor.start().then(() => supervisor);
    await starting;
  },
  apiRequest: async (sink, request) =>
    (await started()).members.serving.stream('apiRequest', sink, request),
  consoleRequest: async (sink, request) => (await started()).serveConsole(sink, request),
  control: async (command) => (await started()).control(command),
  callEtcd: async (sink, call) =>
    (await started()).members.connect(call.endpoints).stream('callEtcd', sink, call),
  areControllersRunning: async () =>
    (await started()).members.all.some((member) => member.runsControllers),
  async setSuspended(isSuspended) {
    (await started()).setSuspended(isSuspended);
  },
  restoreSnapshot: async (...args) => (await started()).restore(...args),
};

const page = new Channel<object>((message) => {
  self.postMessage(message);
}, api);

export function onMessage(message: ChannelMessage): void {
  page.receive(message);
}
