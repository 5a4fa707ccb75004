// Tests the contract for starting a server from other languages (docs/testing.md): how it reports
// its address and when it exits.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { runCommand } from '../support/server-process.js';
import { program } from '../support/program.js';

let dir = '';
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'frontdesk-contract-'));
});
afterAll(() => rm(dir, { recursive: true, force: true }));

const serve = 'serve --in-memory --secure-port=0 --ready-format=json --exit-with-stdin'.split(' ');

interface Ready {
  readonly url: string;
  readonly kubeconfig: string;
  readonly pid: number;
}

it('the server prints its address as one JSON line and exits when stdin closes', async () => {
  const server = spawn(process.execPath, [program, ...serve, `--data-dir=${dir}`]);
  const ended = once(server, 'close');
  const lines: string[] = [];
  for await (const line of createInterface({ input: server.stdout })) {
    lines.push(line);
    server.stdin.end('what is said to it does not matter\n');
  }
  expect(lines).toHaveLength(1);
  // Safe because the assertion below checks the format.
  const ready = JSON.parse(lines[0] ?? '') as Ready;
  expect(ready).toEqual({
    url: expect.stringMatching(/^https:\/\/127\.0\.0\.1:\d+$/) as unknown,
    kubeconfig: join(dir, 'kubeconfig'),
    pid: server.pid,
  });
  expect(await readFile(ready.kubeconfig, 'utf8')).toContain(`server: ${ready.url}\n`);
  expect(await ended).toEqual([0, null]);
});

it("a server started through a shell exits when the shell's parent is killed", async () => {
  // The server inherits the parent's stdout and holds it open until it exits.
  const started = `require('node:child_process').spawn('sh', ['-c', '"$0" "$@"; true', ...process.argv.slice(1)], {
    stdio: ['pipe', 'inherit', 'inherit'],
  })`;
  const command = [process.execPath, program, ...serve, `--data-dir=${dir}`];
  const starter = spawn(process.execPath, ['-e', started, ...command]);
  const serverEnded = once(starter.stdout, 'end');
  await once(starter.stdout, 'data');
  starter.kill('SIGKILL');
  await serverEnded;
});

it('--exit-with-stdin is rejected if stdin is not a pipe', async () => {
  // A shell gives the same kind of stdin to a command started with &.
  expect(await runCommand(serve)).toMatchObject({
    code: 2,
    stderr: 'frontdesk: --exit-with-stdin needs a pipe as standard input\n',
  });
});
