// Runs the ResourceStorage contract on a member with a data directory and on a real etcd.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectEtcd, openMember } from '../../store/index.ts';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { EtcdProcess } from '../support/programs/etcd-process.ts';
import { resourceStorageContract } from './resource-storage.ts';

const dataDir = mkdtempSync(join(tmpdir(), 'frontdesk-contract-'));
const onFatal = (error: unknown): never => {
  throw error;
};
afterAll(() => {
  rmSync(dataDir, { recursive: true, force: true });
});

resourceStorageContract(
  'a Member on disk',
  async () => (await openMember({ dataDir, onFatal })).store,
);

describeWithEtcd('a real etcd', () => {
  let etcd: EtcdProcess;
  beforeAll(async () => {
    etcd = await EtcdProcess.start();
  });
  afterAll(() => etcd.stop());
  resourceStorageContract('its client', () => connectEtcd({ endpoints: [etcd.endpoint] }), true);
});
