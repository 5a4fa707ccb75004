import { readFileSync } from 'node:fs';
import { startCluster } from '../../../../cluster/index.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { ApiClient } from '../../../support/clients/api-client.ts';

it('a version that --runtime-config enables in vain gets an error other than NotFound', async () => {
  const runtimeConfig = ['resource.k8s.io/v1beta2=true', 'resource.k8s.io/v1beta1=false'];
  const cluster = await startCluster({ runtimeConfig, log: () => undefined });
  onTestFinished(() => cluster.stop());
  const api = new ApiClient(cluster.url, readFileSync(cluster.kubeconfigPath, 'utf8'));
  onTestFinished(() => api.close());
  const codeOf = async (path) => (await api.get(`/apis/resource.k8s.io/${path}`)).code;

  const { code, text } = await api.get('/apis/resource.k8s.io/v1beta2/deviceclasses/a');
  expect([code, JSON.parse(text).message]).toEqual([
    501,
    'frontdesk does not serve resource.k8s.io/v1beta2, which --runtime-config enables',
  ]);
  expect([await codeOf('v1beta2'), await codeOf('v1beta1'), await codeOf('v1')]).toEqual([
    501, 404, 200,
  ]);
});
