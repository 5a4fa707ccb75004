// Runs the ResourceStorage contract on a member with a data directory and on a real etcd.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from '@jest/globals';
import { connectEtcd, openMember } from '../../store/index.js';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.js';
import { EtcdProcess } from '../support/programs/etcd-process.js';
import { resourceStorageContract } from './resource-storage.js';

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
