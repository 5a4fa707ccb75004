// An integer above 2^53 is a bigint, which JSON.stringify rejects.
import { startCluster } from '../../../cluster/index.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import { crd } from '../../support/objects/objects.ts';

const large = 2n ** 63n - 1n;

let cluster;
let api;
beforeAll(async () => {
  const definition = crd('pools', 'Pool');
  const properties = {
    size: { type: 'integer', default: large, enum: [large], example: large },
    limit: { type: 'integer', maximum: large },
    text: { type: 'string', maxLength: large },
  };
  Object.assign(definition.spec.versions[0], {
    schema: { openAPIV3Schema: { type: 'object', properties } },
    additionalPrinterColumns: [{ name: 'Size', type: 'integer', jsonPath: '.size' }],
  });
  cluster = await startCluster({ crds: definition });
  api = await ApiClient.fromKubeconfig(cluster.url, cluster.kubeconfigPath);
  await cluster
    .client()
    .create({ apiVersion: 'example.com/v1', kind: 'Pool', metadata: { name: 'a' } });
});
afterAll(async () => {
  api.close();
  await cluster.stop();
});

it.each([
  ['/openapi/v3', 'application/json', 'apis/example.com/v1'],
  ['/openapi/v3/apis/example.com/v1', 'application/json', `"maxLength":${large}`],
  ['/openapi/v2', 'application/json', `"maxLength":${large}`],
  ['/openapi/v2', 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf', `${large}`],
  ['/apis/example.com/v1/pools', 'application/json;as=Table;v=v1;g=meta.k8s.io', `["a",${large}]`],
  ['/apis/example.com/v1/pools', 'application/yaml', `size: ${large}`],
])('serves %s as %s with a large integer in a CRD', async (path, Accept, expected) => {
  const { code, text } = await api.get(path, { headers: { Accept } });
  expect([code, text.includes(expected)]).toEqual([200, true]);
});
