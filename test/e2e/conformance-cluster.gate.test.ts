// Tests the bootstrap objects of a new cluster, and RuntimeClass admission.
import type { ApiClient, Json } from '../support/clients/api-client.ts';
import { expectFailure } from '../support/clients/failure.ts';
import { ServerProcess } from '../support/servers/server-process.ts';

const pods = '/api/v1/namespaces/default/pods';
const classes = '/apis/node.k8s.io/v1/runtimeclasses';

let server: ServerProcess;
let api: ApiClient;

beforeAll(async () => {
  server = await ServerProcess.start(['--in-memory']);
  ({ api } = server);
});

afterAll(() => server.stop());

const pod = (name: string, spec: Json): Json => ({
  metadata: { name },
  spec: { containers: [{ name: 'c', image: 'nginx' }], ...spec },
});

describe('a new cluster', () => {
  it('has the default FlowSchemas and their priority levels', async () => {
    const base = '/apis/flowcontrol.apiserver.k8s.io/v1';
    // Safe because the response is a list.
    const schemas = (await api.get(`${base}/flowschemas`)).json['items'] as Json[];
    expect(schemas).toHaveLength(11);
    for (const { metadata, spec } of schemas) {
      // Safe because these fields are required.
      const level = (spec as Json)['priorityLevelConfiguration'] as Json;
      const found = await api.get(`${base}/prioritylevelconfigurations/${String(level['name'])}`);
      expect(found.code).toBe(200);
      const { name } = metadata as Json; // Safe because every object has metadata.
      const same = await api.patch(`${base}/flowschemas/${String(name)}`, 'merge', {
        metadata: { labels: { seen: 'yes' } },
      });
      expect([name, same.code]).toEqual([name, 200]);
    }
  });

  it('returns the FlowSchema and priority level UIDs in response headers', async () => {
    const { headers } = await api.get(pods);
    const base = '/apis/flowcontrol.apiserver.k8s.io/v1';
    // Safe because every object has metadata.
    const schema = (await api.get(`${base}/flowschemas/exempt`)).json['metadata'] as Json;
    const level = (await api.get(`${base}/prioritylevelconfigurations/exempt`)).json;
    expect(headers['x-kubernetes-pf-flowschema-uid']).toBe(schema['uid']);
    expect(headers['x-kubernetes-pf-prioritylevel-uid']).toBe((level['metadata'] as Json)['uid']);
  });

  it('has the default ServiceCIDR', async () => {
    const { json } = await api.get('/apis/networking.k8s.io/v1/servicecidrs/kubernetes');
    expect(json).toMatchObject({
      spec: { cidrs: ['10.0.0.0/24'] },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    });
  });
});

describe('a Pod with a runtimeClassName', () => {
  it('is rejected if the RuntimeClass does not exist', async () => {
    expectFailure(
      await api.post(pods, pod('lost', { runtimeClassName: 'missing' })),
      '403 Forbidden',
      'pods "lost" is forbidden: pod rejected: RuntimeClass "missing" not found',
    );
  });

  it('gets the overhead, node selector and tolerations of its class', async () => {
    const toleration = { key: 'sandbox', operator: 'Exists' };
    await api.post(classes, {
      metadata: { name: 'sandboxed' },
      handler: 'h',
      overhead: { podFixed: { cpu: '10m', memory: '8Mi' } },
      scheduling: { nodeSelector: { sandbox: 'yes' }, tolerations: [toleration] },
    });
    const created = await api.post(
      pods,
      pod('boxed', { runtimeClassName: 'sandboxed', nodeSelector: { disk: 'ssd' } }),
    );
    expect(created.json['spec']).toMatchObject({
      overhead: { cpu: '10m', memory: '8Mi' },
      nodeSelector: { disk: 'ssd', sandbox: 'yes' },
      tolerations: expect.arrayContaining([toleration]),
    });
    expectFailure(
      await api.post(
        pods,
        pod('other', { runtimeClassName: 'sandboxed', overhead: { cpu: '20m' } }),
      ),
      '403 Forbidden',
      "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead",
    );
    expectFailure(
      await api.post(
        pods,
        pod('torn', { runtimeClassName: 'sandboxed', nodeSelector: { sandbox: 'no' } }),
      ),
      '403 Forbidden',
      'conflict: runtimeClass.scheduling.nodeSelector[sandbox] = yes',
    );
  });

  it('is required for a Pod that sets overhead', async () => {
    expectFailure(
      await api.post(pods, pod('free', { overhead: { cpu: '20m' } })),
      '403 Forbidden',
      'pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead',
    );
  });
});
