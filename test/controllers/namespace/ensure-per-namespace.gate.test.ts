// Tests the default ServiceAccount and the kube-root-ca.crt ConfigMap of each namespace.
import { X509Certificate } from 'node:crypto';
import { ApiError, type KubeObject, type LocalClient } from '../../../cluster/index.ts';
import { namespaces, start } from '../../support/servers/cluster-in-process.ts';

const serviceAccount = (namespace: string) => ({
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  metadata: { name: 'default', namespace },
});
const rootCa = (namespace: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'kube-root-ca.crt', namespace },
});

/** Resolves with the object once it exists and satisfies the predicate. */
async function until(
  client: LocalClient,
  ref: ReturnType<typeof serviceAccount>,
  predicate: (object: KubeObject) => boolean = () => true,
): Promise<KubeObject> {
  for (;;) {
    try {
      const object = await client.get(ref);
      if (predicate(object)) return object;
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 404) throw error;
    }
    await new Promise((resolve) => setImmediate(resolve));
  }
}

describe('every namespace', () => {
  it('has the default ServiceAccount and root CA; system namespaces have them at startup', async () => {
    const cluster = await start();
    const admin = cluster.client();
    for (const name of ['default', 'kube-system', 'kube-public', 'kube-node-lease']) {
      expect(await admin.get(serviceAccount(name))).toBeDefined();
      const { data } = await admin.get<{ data: Record<string, string> }>(rootCa(name));
      expect(new X509Certificate(data['ca.crt'] ?? '').ca).toBe(true);
    }
    await admin.create({ ...namespaces, metadata: { name: 'team' } });
    await until(admin, serviceAccount('team'));
    expect(await until(admin, rootCa('team'))).toMatchObject({
      data: (await admin.get(rootCa('default')))['data'],
    });
  });

  it('gets them back after a deletion, a change or a cluster reset', async () => {
    const cluster = await start();
    const admin = cluster.client();
    const { metadata } = await admin.get(serviceAccount('default'));
    await admin.delete(serviceAccount('default'));
    await until(admin, serviceAccount('default'), (now) => now.metadata.uid !== metadata.uid);
    const { data } = await admin.get(rootCa('default'));
    await admin.patch(rootCa('default'), { data: { 'ca.crt': 'mine', more: 'x' } });
    await until(admin, rootCa('default'), (now) => !('more' in (now['data'] as object)));
    await admin.delete(rootCa('default'));
    expect(await until(admin, rootCa('default'))).toMatchObject({ data });
    await admin.delete(rootCa('default'));
    await cluster.reset();
    expect(await admin.get(rootCa('default'))).toMatchObject({ data });
    expect(await admin.get(serviceAccount('default'))).toMatchObject({
      metadata: { uid: metadata.uid },
    });
  });

  it('has no default ServiceAccount when the controller is disabled', async () => {
    const cluster = await start({ controllers: ['*', '-serviceaccount-controller'] });
    await expect(cluster.client().get(serviceAccount('default'))).rejects.toMatchObject({
      code: 404,
    });
  });
});
