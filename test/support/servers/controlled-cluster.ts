// One cluster for a test file of the test controls, with an HTTPS client. It is reset before each
// test.
import { startCluster, type Cluster, type ClusterOptions } from '../../../cluster/index.ts';
import { ApiClient } from '../clients/api-client.ts';
import { until } from '../until.ts';

export const configMaps = '/api/v1/namespaces/default/configmaps';

export function controlledCluster(options: ClusterOptions = {}) {
  const state = {} as { cluster: Cluster; api: ApiClient };
  beforeAll(async () => {
    state.cluster = await startCluster({ log: () => undefined, ...options });
    state.api = new ApiClient(state.cluster.url, state.cluster.kubeconfig);
  });
  beforeEach(async () => {
    // A watch that the previous test closed must not use up a rule of this one.
    await until(() => state.cluster.requests({ verb: 'watch' }).every(({ open }) => !open));
    await state.cluster.reset();
  });
  afterAll(async () => {
    state.api.close();
    await state.cluster.stop();
  });
  return state;
}
