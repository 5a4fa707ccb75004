import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openBbolt } from '../../../store/backup/bbolt-reader.ts';
import { bufferSource } from '../backup/buffer-source.ts';
import { openMember, restoreBackup, saveSnapshot } from '../../../store/index.ts';
import { describeWithEtcd } from '../../support/programs/describe-with-etcd.ts';
import { EtcdProcess, etcdctl } from '../../support/programs/etcd-process.ts';

const dir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-long-names-'));
afterAll(() => {
  fs.rmSync(dir, { recursive: true });
});

const open = (name: string) =>
  openMember({
    dataDir: join(dir, name),
    onFatal: (error) => {
      throw error;
    },
  });

// The names are sorted, lie on both sides of LMDB's limit, and share a prefix longer than it.
const names = [1977, 1978, 1979, 2000, 2001, 32_768].map((length) => 'r'.repeat(length));

it('users and roles with names over the LMDB key limit survive a restart', async () => {
  const member = await open('restart');
  for (const name of names) {
    await member.auth.addRole(name);
    await member.auth.addUser(name, undefined, undefined);
    await member.auth.grantRole(name, name);
  }
  await member.auth.deleteRole(names[3]);
  await member.close();
  const reopened = await open('restart');
  expect(await reopened.auth.listRoles()).toEqual(names.toSpliced(3, 1));
  expect(await reopened.auth.listUsers()).toEqual(names);
  expect(await reopened.auth.getUser(names[4])).toEqual([names[4]]);
  const tooLong = 'ü'.repeat(16_385);
  const error = { code: 'name-too-long' };
  await expect(reopened.auth.addRole(tooLong)).rejects.toMatchObject(error);
  await expect(reopened.auth.addUser(tooLong, undefined, undefined)).rejects.toMatchObject(error);
  await reopened.close();
});

describeWithEtcd('a snapshot with long role names', () => {
  it('from etcd is restored, and saved again with the full names as keys', async () => {
    const [fromEtcd, toEtcd] = [join(dir, 'from-etcd.db'), join(dir, 'to-etcd.db')];
    const source = await EtcdProcess.start();
    try {
      for (const name of names) await etcdctl(['role', 'add', name], [source.endpoint]);
      await etcdctl(['snapshot', 'save', fromEtcd], [source.endpoint]);
    } finally {
      await source.stop();
    }
    await restoreBackup({
      file: fromEtcd,
      dataDir: join(dir, 'restored'),
      name: 'default',
      initialCluster: [{ name: 'default', peerUrls: ['http://127.0.0.1:2380'] }],
      clusterToken: 'token',
      skipHashCheck: false,
      bumpRevision: 0,
    });
    const member = await open('restored');
    expect(await member.auth.listRoles()).toEqual(names);
    await saveSnapshot(toEtcd, await member.maintenance.snapshot());
    await member.close();
    const file = openBbolt(bufferSource(fs.readFileSync(toEtcd)));
    expect(Array.from(file.entries('authRoles'), ({ key }) => Buffer.from(key).toString())).toEqual(
      names,
    );
  });
});
