// Tests the log message about token file users that have no role binding.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TestServer } from '../../../support/servers/running-server.ts';

it('suggests a binding to the edit role, not to cluster-admin', async () => {
  const tempDir = await mkdtemp(join(tmpdir(), 'frontdesk-'));
  const tokens = join(tempDir, 'tokens.csv');
  await writeFile(tokens, 'secret,alice,alice\nother,bob,bob\n');
  const logged: unknown[] = [];
  const log = (message: string, fields?: object): void => {
    if (message === 'users of --token-auth-file have no role') logged.push(fields);
  };
  const server = await TestServer.start([`--token-auth-file=${tokens}`], { log });
  await server.stop();
  await rm(tempDir, { recursive: true });
  const command =
    'kubectl create clusterrolebinding token-users --clusterrole=edit --user=alice --user=bob';
  expect(logged).toEqual([{ users: 'alice, bob', command }]);
});
