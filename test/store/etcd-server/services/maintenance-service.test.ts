import fs from 'node:fs';
import { onTestFinished } from '../../../support/cleanup.ts';
import { useFiles } from '../../../support/use-files.ts';
import { RawClient } from '../raw-client.ts';
import { runEtcd } from '../running-etcd.ts';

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
