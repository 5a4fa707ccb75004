// The first member starts without its data. Its peers use the cluster's CA, which it no longer has.
import fs from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from '../../support/cleanup.ts';
import { JoinedCluster } from './joined-cluster.ts';
import { until } from '../../support/until.ts';

const configMaps = '/api/v1/namespaces/default/configmaps';
const refusal = 'another member expects a member of its cluster at this peer URL';

it('an empty first member stops for its peers, whenever they call, and can then join', async () => {
  const cluster = new JoinedCluster();
  onTestFinished(() => cluster.close());
  const members = [];
  for (const name of ['a', 'b', 'c']) {
    const member = await cluster.define(name);
    member.peerUrl = member.peerUrl.replace('http:', 'https:');
    members.push(await member.start());
  }
  const [a, b, c] = members;
  await a.api('POST', configMaps, { metadata: { name: 'kept' } });
  await Promise.all([a.loseDisk(), b.stop(), c.stop()]);

  await a.start();
  await a.api('POST', configMaps, { metadata: { name: 'stray' } });
  b.launch('-join');
  expect(await a.exits()).toBe(1);
  expect(a.output).toContain(refusal);
  expect(a.output).toContain(`only in that directory: "frontdesk open ${a.dataDir}"`);
  await until(() => b.output.includes('has probably lost its data'));
  // Only a clean stop removes the lock, and leaves every acknowledged write in the database.
  expect(fs.readdirSync(a.dataDir).filter((name) => name.startsWith('lock-'))).toEqual([]);

  // A supervisor restarts it while its peers are down again.
  await b.stop();
  await a.start();
  await a.api('GET', `${configMaps}/stray`);
  await Promise.all([b.start('-join'), c.start('-join')]);
  expect(await a.exits()).toBe(1);

  await a.loseDisk();
  await expect(a.start()).rejects.toThrow(`this server has no data, but ${refusal}`);
  expect(['member', 'pki'].filter((name) => fs.existsSync(join(a.dataDir, name)))).toEqual([]);
  await a.start(`--join=${(await b.run('member', 'token')).stdout.trim()}`);
  expect(await a.api('GET', `${configMaps}/kept`)).toMatchObject({ metadata: { name: 'kept' } });
}, 240_000);
