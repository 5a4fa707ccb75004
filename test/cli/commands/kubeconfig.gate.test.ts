// Tests `frontdesk kubeconfig` for the admin and for other users.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readClientConfig } from '../../../client/transport/kubeconfig-loader.ts';
import { formatKubeconfig } from '../../../cli/client/kubeconfig-writer.ts';
import { TestServer } from '../../support/servers/running-server.ts';
import { runCommand } from '../../support/servers/server-process.ts';

let server: TestServer;
beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

const kubeconfig = (...args: string[]): ReturnType<typeof runCommand> =>
  runCommand(['kubeconfig', `--data-dir=${server.folder}`, ...args]);

async function generate(...args: string[]): ReturnType<typeof readClientConfig> {
  const path = join(server.folder, 'made');
  await writeFile(path, (await kubeconfig(...args)).stdout);
  return readClientConfig(path);
}

const pem = (label: string): string => `-----BEGIN ${label}-----\nTUlJ\n-----END ${label}-----\n`;

describe('frontdesk kubeconfig', () => {
  it('prints the admin kubeconfig', async () => {
    expect((await kubeconfig()).stdout).toBe(server.server.kubeconfigs.forAdmin());
  });

  it('reads the file of --kubeconfig in preference to the data directory', async () => {
    const path = join(server.folder, 'elsewhere');
    const cluster = { server: 'https://127.0.0.1:1' };
    const text = formatKubeconfig({ cluster, user: { token: 'mine' }, namespace: 'a' }, 'a');
    await writeFile(path, text);
    expect(await kubeconfig(`--kubeconfig=${path}`)).toMatchObject({ code: 0, stdout: text });
    expect((await generate(`--kubeconfig=${path}`, '--token=hers')).cluster).toEqual(cluster);
  });

  it('generates a kubeconfig for another user without the admin credentials', async () => {
    const cluster = {
      server: server.server.url,
      'certificate-authority-data': server.authority.toString('base64'),
    };
    expect(await generate('--token=no', '-n', 'ada')).toEqual({
      cluster,
      user: { token: 'no' },
      namespace: 'ada',
    });
    const certificate = join(server.folder, 'bob.crt');
    await writeFile(certificate, `${pem('PRIVATE KEY')}${pem('CERTIFICATE')}`);
    const url = 'https://desk.example.com';
    expect(await generate(`--client-certificate=${certificate}`, `--server=${url}`)).toEqual({
      cluster: { ...cluster, server: url, 'tls-server-name': 'kubernetes' },
      user: { 'client-certificate-data': Buffer.from(pem('CERTIFICATE')).toString('base64') },
      namespace: 'default',
    });
  });

  it('uses the server of $KUBECONFIG', async () => {
    const ca = join(server.folder, 'ca.crt');
    await writeFile(ca, server.authority);
    const path = join(server.folder, 'of-the-laptop');
    const cluster = { server: server.server.url, 'certificate-authority': 'ca.crt' };
    const mine = { cluster, user: { token: 'mine' }, namespace: 'default' };
    await writeFile(path, formatKubeconfig(mine, 'laptop'));
    const env = { ...process.env, KUBECONFIG: path };
    const { stdout } = await runCommand(['kubeconfig', '--token=hers'], env);
    expect(stdout).not.toContain('mine');
    expect(stdout).toContain(server.server.url);
    expect(stdout).toContain(server.authority.toString('base64'));
  });

  it('rejects a file that contains no certificate', async () => {
    const file = join(server.folder, 'bob');
    for (const content of ['', pem('PRIVATE KEY'), pem('CERTIFICATE REQUEST')]) {
      await writeFile(file, content);
      expect(await kubeconfig(`--client-certificate=${file}`)).toMatchObject({
        code: 1,
        stdout: '',
        stderr: `frontdesk: there is no certificate in ${file}: has it been issued already?\n`,
      });
    }
  });

  it('does not fall back to the admin credentials when user credentials are missing', async () => {
    const empty = await kubeconfig('--token=');
    expect(empty).toMatchObject({ code: 2, stdout: '' });
    expect(empty.stderr).toContain('--token: must not be empty');
    expect(await kubeconfig('--namespace=ada')).toMatchObject({
      code: 2,
      stdout: '',
      stderr: 'frontdesk: --namespace and --server need --token or --client-certificate\n',
    });
  });
});
