import { EtcdProcess } from '../support/programs/etcd-process.ts';
import {
  embeddedStoreOperations,
  etcdOperations,
  externalEtcdOperations,
  keyOperations,
  kubernetesOperations,
  testClusterOperations,
} from './operations.ts';
import { setUpManagedKeys, setUpServer, setUpTestCluster } from './set-up.ts';
import { describeAbandonedWork } from './suite.ts';

describeAbandonedWork('the Kubernetes API', setUpServer, kubernetesOperations);
describeAbandonedWork('the embedded store', setUpServer, {
  ...etcdOperations,
  ...embeddedStoreOperations,
});
describeAbandonedWork('the keys commands', setUpManagedKeys, keyOperations);
describeAbandonedWork('a test cluster', setUpTestCluster, testClusterOperations);

let etcd;
afterAll(() => etcd?.stop());

async function setUpWithEtcd(server) {
  etcd = await EtcdProcess.start();
  server.externalEtcd = etcd;
  await setUpServer(server, etcd.endpoint);
}

describeAbandonedWork('a server with --etcd-servers', setUpWithEtcd, {
  ...kubernetesOperations,
  ...externalEtcdOperations,
});
