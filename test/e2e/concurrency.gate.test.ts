// Tests concurrent requests for the same object, name, cluster IP or node port.
import type { ApiResponse, ApiClient, Json } from '../support/clients/api-client.ts';
import { expectFailure } from '../support/clients/failure.ts';
import { ServerProcess } from '../support/servers/server-process.ts';

const flags = [
  '--in-memory',
  '--service-cluster-ip-range=10.1.0.0/23',
  '--service-node-port-range=31000-31249',
];
const configMaps = '/api/v1/namespaces/default/configmaps';
const services = '/api/v1/namespaces/default/services';

let server: ServerProcess;
let api: ApiClient;

beforeAll(async () => {
  server = await ServerProcess.start(flags);
  ({ api } = server);
});

afterAll(() => server.stop());

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));
const metadataOf = ({ json }: ApiResponse): Json => json['metadata'] as Json;
const countCodes = (responses: readonly ApiResponse[]): Record<string, number> => {
  const codes: Record<string, number> = {};
  for (const { code } of responses) codes[code] = (codes[code] ?? 0) + 1;
  return codes;
};
interface ServiceSpec {
  clusterIP: string;
  ports: { nodePort: number }[];
}
const specOf = ({ json }: ApiResponse): ServiceSpec => json['spec'] as ServiceSpec;

describe('concurrent requests', () => {
  it('one of 50 creates with the same name succeeds', async () => {
    const responses = await Promise.all(
      times(50, (at) =>
        api.post(configMaps, { metadata: { name: 'one' }, data: { by: String(at) } }),
      ),
    );
    expect(countCodes(responses)).toEqual({ 201: 1, 409: 49 });
    const winner = responses.find(({ code }) => code === 201);
    expect((await api.get(`${configMaps}/one`)).json).toEqual(winner?.json);
  });

  it('one of 50 updates with the same resourceVersion succeeds', async () => {
    const { json } = await api.post(configMaps, { metadata: { name: 'stale' }, data: { by: '' } });
    // Open all connections first, so that the updates arrive together.
    await Promise.all(times(50, () => api.get('/readyz')));
    const responses = await Promise.all(
      times(50, (at) => api.put(`${configMaps}/stale`, { ...json, data: { by: String(at) } })),
    );
    expect(countCodes(responses)).toEqual({ 200: 1, 409: 49 });
  });

  it('no update is lost when clients retry on conflict', async () => {
    await api.post(configMaps, { metadata: { name: 'counter' }, data: { n: '0' } });
    const path = `${configMaps}/counter`;
    const versions = await Promise.all(
      times(50, async () => {
        for (;;) {
          const { json } = await api.get(path);
          const { n } = json['data'] as { n: string };
          const response = await api.put(path, { ...json, data: { n: String(Number(n) + 1) } });
          if (response.code === 200) return metadataOf(response)['resourceVersion'] as string;
          expectFailure(response, '409 Conflict', 'the object has been modified');
        }
      }),
    );
    expect(new Set(versions).size).toBe(50);
    expect((await api.get(path)).json['data']).toEqual({ n: '50' });
  });

  it('all of 50 patches without a resourceVersion are applied', async () => {
    await api.post(configMaps, { metadata: { name: 'patched' } });
    const responses = await Promise.all(
      times(50, (at) =>
        api.patch(`${configMaps}/patched`, 'merge', { data: { [`k${String(at)}`]: 'v' } }),
      ),
    );
    expect(countCodes(responses)).toEqual({ 200: 50 });
    const { json } = await api.get(`${configMaps}/patched`);
    expect(Object.keys(json['data'] as object)).toHaveLength(50);
  });

  it('one of 50 deletes succeeds', async () => {
    await api.post(configMaps, { metadata: { name: 'gone' } });
    const responses = await Promise.all(times(50, () => api.delete(`${configMaps}/gone`)));
    expect(countCodes(responses)).toEqual({ 200: 1, 404: 49 });
  });

  it('generated names are unique', async () => {
    const responses = await Promise.all(
      times(100, () => api.post(configMaps, { metadata: { generateName: 'g-' } })),
    );
    expect(countCodes(responses)).toEqual({ 201: 100 });
    expect(new Set(responses.map((response) => String(metadataOf(response)['name']))).size).toBe(
      100,
    );
  });

  it('200 Services get distinct cluster IPs and node ports', async () => {
    const spec = { type: 'NodePort', ports: [{ port: 80 }] };
    const responses = await Promise.all(
      times(200, (at) => api.post(services, { metadata: { name: `many-${String(at)}` }, spec })),
    );
    expect(countCodes(responses)).toEqual({ 201: 200 });
    const specs = responses.map(specOf);
    expect(new Set(specs.map(({ clusterIP }) => clusterIP)).size).toBe(200);
    expect(new Set(specs.map(({ ports }) => ports[0]?.nodePort)).size).toBe(200);
    await Promise.all(times(200, (at) => api.delete(`${services}/many-${String(at)}`)));
  });

  it('only one Service gets a requested cluster IP and node port', async () => {
    // Both values are in the static bands of their ranges, which dynamic allocation avoids.
    const ports = [{ port: 80, nodePort: 31_005 }];
    const responses = await Promise.all(
      times(20, (at) =>
        api.post(services, {
          metadata: { name: `same-${String(at)}` },
          spec: { type: 'NodePort', clusterIP: '10.1.0.7', ports },
        }),
      ),
    );
    expect(countCodes(responses)).toEqual({ 201: 1, 422: 19 });
    const loser = responses.find(({ code }) => code === 422);
    expect(loser?.json['message']).toContain('provided IP is already allocated');
  });
});

describe('a Service IP range', () => {
  it('reports exhaustion and reuses released addresses', async () => {
    const tiny = await ServerProcess.start([
      '--in-memory',
      '--service-cluster-ip-range=10.0.0.0/29',
      '--service-node-port-range=30000-30002',
    ]);
    const post = (name: string, type = 'ClusterIP'): Promise<ApiResponse> =>
      tiny.api.post(services, { metadata: { name }, spec: { type, ports: [{ port: 80 }] } });
    // The kubernetes Service has .1, which leaves .2 to .6.
    const created = await Promise.all(
      times(5, (at) => post(`s${String(at)}`, at < 3 ? 'NodePort' : 'ClusterIP')),
    );
    expect(created.map((response) => specOf(response).clusterIP).sort()).toEqual(
      times(5, (at) => `10.0.0.${String(at + 2)}`),
    );
    const rejected = await post('late');
    expect(rejected.code).toBeGreaterThanOrEqual(400);
    expect(rejected.json['message']).toContain('range is full');
    expect((await tiny.api.delete(`${services}/s4`)).code).toBe(200);
    const portless = await post('late', 'NodePort');
    expect(portless.code).toBeGreaterThanOrEqual(400);
    const late = await post('late');
    expect(specOf(late).clusterIP).toBe(specOf(created[4] ?? late).clusterIP);
    // An ExternalName Service needs no cluster IP, so changing the type releases it.
    const external = {
      spec: {
        type: 'ExternalName',
        externalName: 'example.com',
        clusterIP: null,
        clusterIPs: null,
        ports: null,
      },
    };
    expect((await tiny.api.patch(`${services}/s0`, 'merge', external)).code).toBe(200);
    expect((await post('last', 'NodePort')).code).toBe(201);
    await tiny.stop();
  });
});
