// The expected results are those of kube-apiserver 1.34.3 with etcd's default limits.
import { startCluster, type Cluster } from '../../../cluster/index.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster({ allowPrivileged: false });
});
afterAll(() => cluster.stop());

const create = (kind: string, fields: object, apiVersion = 'v1') =>
  cluster.client().create({ apiVersion, kind, metadata: { name: 'a' }, ...fields });

describe('an object that fits into etcd as protobuf is accepted', () => {
  it('a Secret of 1,040,000 bytes with an annotation of 200 KB', async () => {
    const data = { a: Buffer.alloc(1_040_000, 1).toString('base64') };
    const metadata = { name: 'a', annotations: { a: 'x'.repeat(200_000) } };
    const created = await create('Secret', { metadata, data });
    expect((await cluster.client().get(created))['data']).toEqual(data);
    expect(await cluster.client().delete(created)).toBeUndefined();
  });

  it('a ConfigMap of 400,000 control characters', async () => {
    const data = { a: '\u0001'.repeat(400_000) };
    const created = await create('ConfigMap', { data });
    const patched = await cluster.client().patch(created, { data: { b: 'c' } });
    expect(patched['data']).toEqual({ ...data, b: 'c' });
  });

  it('a Service with 200 node ports', async () => {
    const ports = Array.from({ length: 200 }, (_, i) => ({ name: `p${i}`, port: i + 1 }));
    const { spec } = await create('Service', { spec: { type: 'NodePort', ports } });
    expect(new Set(spec.ports.map(({ nodePort }) => nodePort)).size).toBe(200);
  });
});

it('an object that is too large as protobuf too is rejected', async () => {
  const spec = { containers: [{ name: 'c', image: 'i', args: ['x'.repeat(1_600_000)] }] };
  await expect(create('PodTemplate', { template: { spec } })).rejects.toMatchObject({ code: 413 });
});

describe('allowPrivileged: false', () => {
  const plain = { name: 'c', image: 'i' };
  const privileged = { name: 'p', image: 'i', securityContext: { privileged: true } };
  const forbidden = (list: string) =>
    `${list}[0].securityContext.privileged: Forbidden: disallowed by cluster policy`;

  it('rejects privileged containers in Pods and templates', async () => {
    const spec = { containers: [plain], initContainers: [privileged], restartPolicy: 'Never' };
    await expect(create('Pod', { spec })).rejects.toThrow(forbidden('spec.initContainers'));
    const cronJob = { spec: { schedule: '@daily', jobTemplate: { spec: { template: { spec } } } } };
    await expect(create('CronJob', cronJob, 'batch/v1')).rejects.toThrow(
      forbidden('spec.jobTemplate.spec.template.spec.initContainers'),
    );
  });

  it('rejects hostProcess containers', async () => {
    const securityContext = { windowsOptions: { hostProcess: true } };
    const spec = { containers: [plain], hostNetwork: true, securityContext };
    await expect(create('Pod', { spec })).rejects.toThrow(
      'spec: Forbidden: hostProcess containers are disallowed by cluster policy',
    );
  });

  it('accepts an unprivileged Pod, but no privileged ephemeral container for it', async () => {
    const pod = await create('Pod', { spec: { containers: [plain] } });
    const patch = { spec: { ephemeralContainers: [privileged] } };
    await expect(
      cluster.client().patch(pod, patch, { subresource: 'ephemeralcontainers' }),
    ).rejects.toThrow(forbidden('spec.ephemeralContainers'));
  });
});
