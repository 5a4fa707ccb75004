import fs from 'node:fs';
import { expect, it } from '@jest/globals';
import { onTestFinished } from '../../../support/cleanup.js';
import { useFiles } from '../../../support/use-files.js';
import { RawClient } from '../raw-client.js';
import { runEtcd } from '../running-etcd.js';

it('a failed defragmentation names its cause, and the next one succeeds', async () => {
  await useFiles({});
  const etcd = await runEtcd({}, { dataDir: 'data' });
  onTestFinished(() => etcd.close());
  const client = new RawClient(etcd.url);
  onTestFinished(() => client.close());
  const defragment = () => client.request('etcdserverpb.Maintenance/Defragment', {});

  fs.mkdirSync('data/member/snap/db.defrag');
  await expect(defragment()).rejects.toThrow(/directory.*db\.defrag/);
  fs.rmdirSync('data/member/snap/db.defrag');
  expect(await defragment()).toEqual({});
});
