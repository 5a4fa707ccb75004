// The endpoints of the `kubernetes` Service, while real server processes freeze, resume and stop.
import { findLeader, startSimulatedMembers } from '../chaos/paused-controllers.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { EtcdProcess } from '../support/programs/etcd-process.ts';
import { ServerProcess } from '../support/servers/server-process.ts';
import { until, untilEqual } from '../support/until.ts';

const slicesPath =
  '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector=kubernetes.io/service-name=kubernetes';

/** Returns the ports in the Endpoints and those in the EndpointSlices. */
async function listedPorts({ api }) {
  const { subsets = [] } = (await api.get('/api/v1/namespaces/default/endpoints/kubernetes')).json;
  const { items = [] } = (await api.get(slicesPath)).json;
  return [subsets, items].map((groups) => groups.map(({ ports }) => ports[0].port).sort());
}

function portsOf(servers) {
  const ports = servers.map(({ url }) => Number(new URL(url).port)).sort();
  return [ports, ports];
}

const untilListed = (servers, timeoutMs) =>
  until(async () => String(await listedPorts(servers[0])) === String(portsOf(servers)), timeoutMs);

/**
 * Returns the ports that the Endpoints have listed at each revision so far. A server that read the
 * registrations just before a change can overwrite a newer list, until it reads them again.
 */
async function listPortHistory({ api }) {
  const path = '/api/v1/namespaces/default/endpoints?fieldSelector=metadata.name=kubernetes';
  const history = [];
  let { items } = (await api.get(path)).json;
  while (items.length > 0) {
    const [{ subsets, metadata }] = items;
    history.push(subsets.map(({ ports }) => ports[0].port).sort());
    const previous = `resourceVersion=${metadata.resourceVersion - 1}&resourceVersionMatch=Exact`;
    ({ items } = (await api.get(`${path}&${previous}`)).json);
  }
  return history;
}

/** The leader is the hardest to drop, because it is the one that repairs the Service. */
async function expectOnlyLiveServers(servers, leader) {
  const [first, second] = servers.filter((server) => server !== leader);
  await untilListed(servers);
  leader.child.kill('SIGSTOP');
  await untilListed([first, second], 15_000);
  leader.child.kill('SIGCONT');
  await untilListed([first, second, leader]);
  await second.stop();
  // A lease would take eight seconds to expire.
  await untilListed([first, leader], 4_000);
  await untilEqual(() => listedPorts(leader), portsOf([first, leader]));
}

it('three members are listed, apart from a frozen or stopped one', async () => {
  const { servers, close } = await startSimulatedMembers();
  onTestFinished(close);
  await expectOnlyLiveServers(servers, await findLeader(servers));
});

describeWithEtcd('three API servers on etcd', () => {
  it('are listed, apart from a frozen or stopped one', async () => {
    const etcd = await EtcdProcess.start();
    onTestFinished(() => etcd.stop());
    const servers = [];
    onTestFinished(() => Promise.all(servers.map((server) => server.kill())));
    while (servers.length < 3) {
      servers.push(await ServerProcess.start([`--etcd-servers=${etcd.endpoint}`]));
      // A server publishes its address before it is ready.
      expect(await listPortHistory(servers.at(-1))).toContainEqual(portsOf(servers)[0]);
      await untilListed(servers);
    }
    await expectOnlyLiveServers(servers, servers[0]);
  });
});
