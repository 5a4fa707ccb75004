import { afterAll } from '@jest/globals';
import { EtcdProcess } from '../support/programs/etcd-process.js';
import {
  embeddedStoreOperations,
  etcdOperations,
  externalEtcdOperations,
  kubernetesOperations,
  testClusterOperations,
} from './operations.js';
import { setUpServer, setUpTestCluster } from './set-up.js';
import { describeAbandonedWork } from './suite.js';

describeAbandonedWork('the Kubernetes API', setUpServer, kubernetesOperations);
describeAbandonedWork('the embedded store', setUpServer, {
  ...etcdOperations,
  ...embeddedStoreOperations,
});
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
