// What startCluster and its cluster are given: a mistake is a ClusterError that names the option and what it takes.
import { resolve } from 'node:path';
import { afterEach, describe, expect, it } from '@jest/globals';
import { startCluster, type Cluster, type ClusterOptions } from '../../../apiserver/index.js';
import { systemClock, type Clock } from '../../../runtime/clock.js';

const running: Cluster[] = [];
async function start(options?: ClusterOptions): Promise<Cluster> {
  const cluster = await startCluster(options);
  running.push(cluster);
  return cluster;
}
afterEach(async () => {
  await Promise.all(running.splice(0).map((cluster) => cluster.stop()));
});

const configMap = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } });

describe('startCluster', () => {
  it('says that no etcd answers', async () => {
    // A minute of waiting in a hundredth of a second.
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

  it('says which option it does not know, and which is like it', async () => {
    const mistyped = { crd: 'config/crd' } as ClusterOptions; // as: JavaScript takes anything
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
    ['crds', { crds: 'nowhere' }, `crds: there is no nowhere (${resolve('nowhere')})`],
    ['objects', { objects: { kind: 'Pod' } }, 'objects: object 1: apiVersion not set'],
    ['crds', { crds: [configMap('settings')] }, 'crds: no CustomResourceDefinition in object 1'],
    ['objects', { objects: [''] }, 'objects: a path may not be empty'],
    [
      'crds',
      { crds: new URL('https://example.com/crds') },
      'crds: expected the URL of a file, not https://example.com/crds',
    ],
  ])('says that %s is wrong', async (option, options, message) => {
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
  ])('says what %s takes, also in JavaScript: %j', async (option, value, message) => {
    const options = { [option]: value } as ClusterOptions; // as: JavaScript takes anything
    await expect(start(options)).rejects.toMatchObject({ name: 'ClusterError', option, message });
  });

  it('says what it takes itself, and what a user is', async () => {
    const wrong = (value: unknown) => value as never; // as: JavaScript takes anything
    await expect(start(wrong(null))).rejects.toThrow('an options object, not null');
    const cluster = await start();
    const user = "expected a user, such as { name: 'alice' }, not 'alice'";
    await expect(cluster.addUser(wrong('alice'))).rejects.toThrow(user);
    const groups = "invalid value 'dev' for groups: expected an array of strings";
    await expect(cluster.addUser({ name: 'alice', groups: wrong('dev') })).rejects.toThrow(groups);
    expect(() => cluster.client('alice', wrong('dev'))).toThrow(groups);
    expect(() => cluster.client(wrong({ name: 'alice' }))).toThrow('expected a string');
  });

  it('finds definitions by the URL of their folder', async () => {
    // From test/apiserver/cluster of the build folder.
    const crds = new URL('../../../../docs/examples/operator/config', import.meta.url);
    const websites = { apiVersion: 'example.com/v1', kind: 'Website' };
    expect((await (await start({ crds })).client().list(websites)).items).toEqual([]);
  });
});
