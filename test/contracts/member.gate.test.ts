import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openMember } from '../../store/index.ts';
import { keyValueStoreContract } from './key-value-store.ts';

const root = fs.mkdtempSync(join(tmpdir(), 'frontdesk-contract-'));
let created = 0;
const onFatal = (error: unknown): never => {
  throw error;
};

afterAll(() => {
  fs.rmSync(root, { recursive: true, force: true });
});

keyValueStoreContract('Member on disk', async () => {
  const member = await openMember({ dataDir: join(root, String(++created)), onFatal });
  return member.store;
});
keyValueStoreContract('Member in memory', async () => (await openMember({ onFatal })).store);
