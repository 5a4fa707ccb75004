import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openMember } from '../../../store/index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { put, valueOf } from '../member/test-nodes.ts';
import { fixturePath } from './server.ts';

it('a data directory of 6aae9dd opens with every acknowledged write, and reopens after more writes', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'frontdesk-upgrade-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  execFileSync('tar', ['-xzf', fixturePath('folder-6aae9dd.tgz'), '-C', dataDir]);
  const failures: unknown[] = [];
  const open = () => openMember({ dataDir, onFatal: (error) => failures.push(error) });
  const first = await open();
  expect(await valueOf(first, 'k0')).toBeUndefined();
  for (const i of [1, 3, 19, 24]) expect(await valueOf(first, `k${i}`)).toBe(`v${i}`);
  expect(await first.store.leases()).toEqual([7n]);
  const { revision } = await put(first, 'new');
  expect(revision).toBe(28);
  await first.close();
  const second = await open();
  expect(await valueOf(second, 'new')).toBe('v');
  await second.close();
  expect(failures).toEqual([]);
});
