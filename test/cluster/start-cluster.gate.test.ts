// Tests the library entry point as an operator's test suite uses it.
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { get, type RequestOptions } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { KubeConfig } from '@kubernetes/client-node';
import { type Cluster, type LogLine } from '../../cluster/index.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import {
  credentialsOf,
  group,
  namespaces,
  objects,
  start,
  widgets,
} from '../support/servers/cluster-in-process.ts';
import { configMap, crdVersion } from '../support/objects/objects.ts';

let tempDir = '';
beforeAll(async () => {
  tempDir = await mkdtemp(join(tmpdir(), 'frontdesk-door-'));
  await mkdir(join(tempDir, 'crd', 'bases'), { recursive: true });
  await writeFile(join(tempDir, 'crd', 'bases', 'widgets.yaml'), JSON.stringify(widgets));
  await writeFile(join(tempDir, 'crd', 'kustomization.yaml'), 'resources: [bases/widgets.yaml]\n');
  await writeFile(join(tempDir, 'crd', 'patch.yaml'), '- { op: add, path: /spec/x, value: 1 }\n');
  await writeFile(join(tempDir, 'objects.yaml'), objects);
});
afterAll(() => rm(tempDir, { recursive: true }));

const codeOf = (url: string, credentials: RequestOptions): Promise<number | undefined> =>
  new Promise((resolve, reject) => {
    const options = { ...credentials, rejectUnauthorized: false, agent: false };
    get(url, options, (response) => {
      response.resume();
      resolve(response.statusCode);
    }).once('error', reject);
  });

describe('startCluster', () => {
  it('loads CRDs and objects, including status, from files, directories and values', async () => {
    const cluster = await start({
      crds: join(tempDir, 'crd'),
      objects: [`${tempDir}/obj*.yaml`, configMap('settings')],
    });
    const ref = { apiVersion: `${group}/v1`, kind: 'Widget', namespace: 'team', name: 'small' };
    expect(await cluster.client().get(ref)).toMatchObject({ status: { phase: 'Done' } });
    expect(await cluster.client().get(configMap('settings'))).toBeDefined();
  });

  it('applies objects in order, updates repeated ones and reports the first error', async () => {
    const twice = [configMap('a'), configMap('b'), { ...configMap('a'), data: { last: 'yes' } }];
    const cluster = await start({ objects: twice });
    expect(await cluster.client().get(configMap('a'))).toMatchObject({ data: { last: 'yes' } });
    const wrong = ['a', 'B', 'c', 'D'].map((name) => configMap(name));
    await expect(start({ objects: wrong })).rejects.toThrow('objects: object 2: ConfigMap B: ');
  });

  it('provides a loadable kubeconfig as a string and as a file', async () => {
    const cluster = await start();
    const config = new KubeConfig();
    config.loadFromString(cluster.kubeconfig);
    expect(config.getCurrentCluster()?.server).toBe(cluster.url);
    expect(readFileSync(cluster.kubeconfigPath, 'utf8')).toBe(cluster.kubeconfig);
  });

  it('issues a kubeconfig under the name of each added user', async () => {
    const cluster = await start();
    const config = new KubeConfig();
    config.loadFromString(await cluster.addUser({ name: 'bob', groups: ['ops'] }));
    expect(config.getCurrentUser()?.name).toBe('bob');
    // YAML would parse these names as other types if they were unquoted.
    for (const name of ['true', 'null', 'no', '1e3', 'a: "b"']) {
      config.loadFromString(await cluster.addUser({ name }));
      expect(config.getCurrentUser()?.name).toBe(name);
    }
    await expect(cluster.addUser({ name: '' })).rejects.toThrow('a user needs a name');
    expect(() => cluster.client('')).toThrow('a user needs a name');
  });

  it('adds the groups that a user name implies', async () => {
    const cluster = await start();
    const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
    const serviceAccount = cluster.client('system:serviceaccount:team:builder');
    expect(await serviceAccount.create(review)).toMatchObject({
      status: {
        userInfo: {
          groups: ['system:serviceaccounts', 'system:serviceaccounts:team', 'system:authenticated'],
        },
      },
    });
    const { cert } = credentialsOf(
      await cluster.addUser({ name: 'system:serviceaccount:team:builder' }),
    );
    const { subject } = new X509Certificate(cert);
    expect(subject).toContain('O=system:serviceaccounts\n');
    expect(subject).toContain('O=system:serviceaccounts:team\n');
    const anonymous = cluster.client('system:anonymous');
    await expect(anonymous.list(namespaces)).rejects.toMatchObject({ code: 403 });
  });

  it('shares neither objects nor users with another cluster', async () => {
    const [one, other] = await Promise.all([start(), start()]);
    await one.client().create(configMap('mine'));
    await expect(other.client().get(configMap('mine'))).rejects.toMatchObject({ code: 404 });
    const credentials = credentialsOf(one.kubeconfig);
    const codes = [one, other].map(({ url }) => codeOf(`${url}/api/v1/nodes`, credentials));
    expect(await Promise.all(codes)).toEqual([200, 401]);
  });

  it('accepts client certificates even if its clock or Date.now is faked', async () => {
    const inFortyYears = systemClock.now() + 40 * 365 * 24 * 3_600_000;
    const groups = ['system:masters'];
    const getStatusCodes = async (cluster: Cluster): Promise<unknown> => {
      const users = [cluster.kubeconfig, await cluster.addUser({ name: 'bob', groups })];
      const codes = users.map((text) => codeOf(`${cluster.url}/api/v1/nodes`, credentialsOf(text)));
      return Promise.all(codes);
    };
    const clock = { ...systemClock, now: () => inFortyYears };
    expect(await getStatusCodes(await start({ clock }))).toEqual([200, 200]);
    // As the fake timers of test frameworks do.
    const replaced = jest.spyOn(Date, 'now').mockReturnValue(inFortyYears);
    try {
      expect(await getStatusCodes(await start())).toEqual([200, 200]);
    } finally {
      replaced.mockRestore();
    }
  });

  it('removes its kubeconfig file on stop, even if stop is called twice concurrently', async () => {
    const cluster = await start();
    const path = cluster.kubeconfigPath;
    await Promise.all([cluster.stop(), cluster.stop()]);
    expect(existsSync(path)).toBe(false);
    expect(() => cluster.kubeconfigPath).toThrow('the cluster is stopped');
  });

  it('ends all in-flight requests and watches on stop', async () => {
    const cluster = await start();
    const admin = cluster.client();
    const watch = admin.watch(namespaces)[Symbol.asyncIterator]();
    await watch.next();
    const created = Promise.allSettled(
      Array.from({ length: 50 }, (_, index) => admin.create(configMap(`run-${index}`))),
    );
    await cluster.stop();
    expect(await created).toHaveLength(50);
    let last = await watch.next();
    while (last.done !== true) last = await watch.next();
  });

  it('rejects with the abort reason of its signal, even while waiting for etcd', async () => {
    const reason = new Error('no time');
    const giveUp = new AbortController();
    const starting = start({ etcdServers: ['http://127.0.0.1:1'], signal: giveUp.signal });
    giveUp.abort(reason);
    await expect(starting).rejects.toBe(reason);
  });

  it('has methods that can be destructured, as do its clients', async () => {
    const { client, addUser, reset, stop } = await start();
    const { create, get } = client();

    await create(configMap('a'));
    await addUser({ name: 'bob' });
    await reset();
    await expect(get(configMap('a'))).rejects.toMatchObject({ code: 404 });
    await stop();
  });

  it('logs each API warning once', async () => {
    const warnings: string[] = [];
    const log = ({ warning }: LogLine): void => {
      if (warning !== undefined) warnings.push(warning);
    };
    const properties = { colour: { type: 'string', format: 'colour' } };
    const schema = { openAPIV3Schema: { type: 'object', properties } };
    const versions = [{ ...crdVersion('v1'), schema }];
    const cluster = await start({ log, crds: { ...widgets, spec: { ...widgets.spec, versions } } });
    const endpoints = `${cluster.url}/api/v1/endpoints`;
    for (let count = 0; count < 2; count++)
      await codeOf(endpoints, credentialsOf(cluster.kubeconfig));
    expect(warnings).toEqual([
      'unrecognized format "colour"',
      expect.stringContaining('v1 Endpoints is deprecated'),
    ]);
  });
});
