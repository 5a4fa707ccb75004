import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkReplaceable } from '../../../../cluster/server/certs/replaceable-kubeconfig.ts';
import { onTestFinished } from '../../../support/cleanup.ts';

it("checkReplaceable accepts a torn file only in a directory that has a server's keys", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'frontdesk-kubeconfig-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const path = join(dataDir, 'kubeconfig');
  writeFileSync(path, 'apiVersion: v1\nkind: Con\0\0\0\0');
  await expect(checkReplaceable(path, dataDir)).rejects.toThrow("is not frontdesk's kubeconfig");
  mkdirSync(join(dataDir, 'pki'));
  await expect(checkReplaceable(path, dataDir)).resolves.toEqual({});
});
