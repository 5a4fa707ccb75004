// Simulates a full disk with a 17 MiB file size limit, which a WAL segment (16 MiB) stays under and
// the backend database exceeds. The process must exit, log the cause and lose no acknowledged
// write.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { ApiClient } from '../support/api-client.js';
import { ServerProcess } from '../support/server-process.js';
import { program as main } from '../support/program.js';

/** The limit in 512-byte blocks, as POSIX specifies. */
const maxFileBlocks = (17 * 2 ** 20) / 512;
const configmaps = '/api/v1/namespaces/default/configmaps';

let dir = '';
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-disk-'));
});
afterAll(() => rm(dir, { recursive: true, force: true }));

const configmap = (name: string): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data: { filler: 'x'.repeat(900_000) },
});

it('the server logs a fatal error and exits on a full disk, and loses no acknowledged write', async () => {
  const data = join(dir, 'data');
  // bash counts in 1024-byte blocks unless it is invoked as sh.
  const script = `ulimit -f ${maxFileBlocks}; exec "$0" "$1" serve --secure-port=0 --data-dir="$2"`;
  const child = spawn('sh', ['-c', script, process.execPath, main, data], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const exited = once(child, 'close');
  const log = text(child.stderr);
  const [line] = (await once(createInterface({ input: child.stdout }), 'line')) as [string];
  const [, url = ''] = /^frontdesk is ready: (\S+)/.exec(line) ?? [];
  const client = await ApiClient.fromKubeconfig(url, join(data, 'kubeconfig'));
  const acknowledged: string[] = [];
  try {
    for (let i = 0; i < 60; i++) {
      const { code } = await client.post(configmaps, configmap(`big-${i}`));
      if (code !== 201) break;
      acknowledged.push(`big-${i}`);
    }
  } catch {
    // The connection is reset when the process exits.
  }
  expect((await exited)[0]).toBe(1);
  client.close();
  const fatal = (await log)
    .split('\n')
    .filter((entry) => entry.startsWith('{'))
    // Safe because the server's log lines have this format.
    .map((entry) => JSON.parse(entry) as { level: string });
  expect(fatal.map(({ level }) => level)).toContain('fatal');
  expect(acknowledged.length).toBeGreaterThan(5);

  const again = await ServerProcess.start([], data);
  const reader = await ApiClient.fromKubeconfig(again.url, again.kubeconfigPath);
  for (const name of acknowledged) {
    expect((await reader.get(`${configmaps}/${name}`)).code).toBe(200);
  }
  reader.close();
  await again.stop();
});
