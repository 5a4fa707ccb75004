import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { readCredentials } from '../../../apiserver/kubeconfig/connection.ts';
import { readKubeconfig } from '../../../apiserver/kubeconfig/kubeconfig.ts';
import { Command } from '../../../checkers/command.ts';
import { startCluster } from '../../../cluster/index.ts';
import {
  maxInputBytes,
  maxSettingsBytes,
  readInputFile,
  readInputStream,
} from '../../../runtime/files/read-input.ts';
import { useCli } from '../../cli/in-process.ts';
import { TestServer } from '../../support/servers/running-server.ts';

const directory = mkdtempSync(join(tmpdir(), 'frontdesk-input-'));
afterAll(() => {
  rmSync(directory, { recursive: true });
});

function sparseFile(name, size) {
  const path = join(directory, name);
  writeFileSync(path, '');
  truncateSync(path, size);
  return path;
}

const tooLarge = sparseFile('dump.json', maxInputBytes + 1);
const refusal = `${tooLarge} is larger than 128 MiB`;

describe('a kubeconfig or a configuration file', () => {
  const path = sparseFile('settings', maxSettingsBytes + 1);
  const message = `${path} is larger than 16 MiB`;

  it.each([
    'token-auth-file',
    'client-ca-file',
    'audit-policy-file',
    'authentication-config',
    'authorization-config',
    'admission-control-config-file',
    'encryption-provider-config',
    'authentication-token-webhook-config-file',
  ])('is refused above 16 MiB in --%s', async (flag) => {
    await expect(TestServer.start([`--${flag}=${path}`])).rejects.toThrow(message);
  });

  it('is refused above 16 MiB by a client', async () => {
    await expect(readKubeconfig(path)).rejects.toThrow(message);
    await expect(readCredentials({ tokenFile: path })).rejects.toThrow(message);
  });
});

describe('readInputFile', () => {
  it.each([0, maxInputBytes])('reads a file of %i bytes', (size) => {
    expect(readInputFile(sparseFile('allowed', size)).length).toBe(size);
  });

  it('names a directory', () => {
    expect(() => readInputFile(directory)).toThrow(`${directory} is a directory`);
  });

  it('refuses a device without an end', () => {
    expect(() => readInputFile('/dev/zero')).toThrow('/dev/zero is larger than 128 MiB');
  });
});

it('readInputStream refuses a stream without an end, and destroys it', async () => {
  const chunk = Buffer.alloc(1 << 20);
  const stream = new Readable({ read: () => stream.push(chunk) });
  await expect(readInputStream(stream, 'the pipe')).rejects.toThrow(
    'the pipe is larger than 128 MiB',
  );
  expect(stream.destroyed).toBe(true);
});

it('Command stops a program whose captured output has no end', async () => {
  const options = { env: process.env, output: { type: 'capture' } };
  expect(await new Command(['yes'], options).ended).toMatchObject({
    exitCode: 137,
    description: 'was stopped, because the output of yes is larger than 128 MiB',
  });
});

describe('a file that is too large', () => {
  const cli = useCli();

  it.each([
    'apply -f',
    'diff -f',
    'create -f',
    'replace -f',
    'delete -f',
    'get -f',
    'patch namespace default --patch-file',
    'create configmap settings --from-file',
    'create secret generic settings --from-env-file',
  ])('fails %s with its name and the limit', async (command) => {
    const { code, stderr } = await cli.run(...command.split(' '), tooLarge);
    expect(stderr).toContain(refusal);
    expect(code).toBeGreaterThan(0);
  });

  it('fails startCluster with its name and the limit', async () => {
    await expect(startCluster({ objects: [tooLarge] })).rejects.toThrow(refusal);
  });
});
