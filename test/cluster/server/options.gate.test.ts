// Tests that an invalid argument to startCluster or a Cluster method throws a ClusterError that
// names the option and the expected value.
import { resolve } from 'node:path';
import { startCluster, type Cluster, type ClusterOptions } from '../../../cluster/index.ts';
import { systemClock, type Clock } from '../../../runtime/time/clock.ts';
import { configMap } from '../../support/objects/objects.ts';

const running: Cluster[] = [];
async function start(options?: ClusterOptions): Promise<Cluster> {
  const cluster = await startCluster(options);
  running.push(cluster);
  return cluster;
}
afterEach(async () => {
  await Promise.all(running.splice(0).map((cluster) => cluster.stop()));
});

describe('startCluster', () => {
  it('reports an unreachable etcd', async () => {
    // Speed up the clock so that a minute passes in a few milliseconds.
    const clock: Clock = {
      ...systemClock,
      monotonic: () => systemClock.monotonic() * 10_000,
      after: (delayMs, task) => systemClock.after(delayMs / 10_000, task),
    };
    const etcdServers = ['http://127.0.0.1:1'];
    await expect(start({ etcdServers, clock })).rejects.toMatchObject({
      name: 'ClusterError',
      option: 'etcdServers',
      message: 'etcdServers: no etcd answers at http://127.0.0.1:1',
    });
  });

  it('reports an unknown option and suggests the closest one', async () => {
    // Safe because JavaScript callers can pass any value.
    const mistyped = { crd: 'config/crd' } as ClusterOptions;
    await expect(start(mistyped)).rejects.toMatchObject({
      option: 'crd',
      message: 'unknown option: crd; did you mean crds?',
    });
  });

  it.each<[string, ClusterOptions, string]>([
    [
      'securePort',
      { securePort: -1 },
      'invalid value "-1" for securePort: must be between 0 and 65535',
    ],
    [
      'tlsCertFile',
      { tlsCertFile: 'a' },
      'tlsCertFile and tlsPrivateKeyFile must be specified together',
    ],
    ['dataDir', { inMemory: false }, 'dataDir is required when inMemory is false'],
    [
      'crds',
      { crds: 'nowhere' },
      `crds: no file or directory matches nowhere (${resolve('nowhere')})`,
    ],
    ['objects', { objects: { kind: 'Pod' } }, 'objects: object 1: apiVersion not set'],
    ['crds', { crds: [configMap('settings')] }, 'crds: no CustomResourceDefinition in object 1'],
    ['objects', { objects: [''] }, 'objects: a path may not be empty'],
    [
      'crds',
      { crds: new URL('https://example.com/crds') },
      'crds: expected the URL of a file, not https://example.com/crds',
    ],
  ])('reports an invalid %s', async (option, options, message) => {
    await expect(start(options)).rejects.toMatchObject({ name: 'ClusterError', option, message });
  });

  it.each<[string, unknown, string]>([
    ['dataDir', 5, 'invalid value 5 for dataDir: expected a string'],
    ['dataDir', null, 'invalid value null for dataDir: expected a string'],
    ['inMemory', 1, 'invalid value 1 for inMemory: expected true or false'],
    ['kubeconfig', ['a', 'b'], "invalid value [ 'a', 'b' ] for kubeconfig: expected a string"],
    ['securePort', true, 'invalid value "true" for securePort: expected a whole number'],
    ['log', true, 'invalid value true for log: expected a function'],
    [
      'clock',
      Date,
      'invalid value [Function: Date] for clock: expected an object with the methods now, monotonic and after',
    ],
    ['signal', 1000, 'invalid value 1000 for signal: expected an AbortSignal'],
    ['objects', null, 'objects: expected a path, the URL of a file, or an object, not null'],
  ])('reports the expected type of %s for %j', async (option, value, message) => {
    // Safe because JavaScript callers can pass any value.
    const options = { [option]: value } as ClusterOptions;
    await expect(start(options)).rejects.toMatchObject({ name: 'ClusterError', option, message });
  });

  it('rejects options, users and groups of the wrong type', async () => {
    // Safe because JavaScript callers can pass any value.
    const wrong = (value: unknown) => value as never;
    await expect(start(wrong(null))).rejects.toThrow('an options object, not null');
    const cluster = await start();
    const user = "expected a user, such as { name: 'alice' }, not 'alice'";
    await expect(cluster.addUser(wrong('alice'))).rejects.toThrow(user);
    const groups = "invalid value 'dev' for groups: expected an array of strings";
    await expect(cluster.addUser({ name: 'alice', groups: wrong('dev') })).rejects.toThrow(groups);
    expect(() => cluster.client('alice', wrong('dev'))).toThrow(groups);
    expect(() => cluster.client(wrong({ name: 'alice' }))).toThrow('expected a string');
  });

  it('loads CRDs from a directory URL', async () => {
    const crds = new URL('../../../docs/examples/operator/config', import.meta.url);
    const websites = { apiVersion: 'example.com/v1', kind: 'Website' };
    expect((await (await start({ crds })).client().list(websites)).items).toEqual([]);
  });
});
