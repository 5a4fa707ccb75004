import { tmpdir } from 'node:os';
import { Kubectl } from '../../support/programs/kubectl.ts';
import { runCli, useCli } from '../in-process.ts';

const cli = useCli();

it('config current-context prints the name without a server, and fails if none is set', async () => {
  const run = async (config: object) =>
    runCli(['config', 'current-context', '--kubeconfig', await cli.write('config', config)]);
  expect(await run({ 'current-context': 'staging' })).toEqual({
    code: 0,
    stdout: 'staging\n',
    stderr: '',
  });
  expect(await run({})).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('current-context is not set'),
  });
});

it("cluster-info prints kubectl's addresses", async () => {
  const ports = { dns: { name: 'dns', port: 53 }, plain: { port: 80 }, secure: { port: 443 } };
  for (const [name, port] of Object.entries(ports)) {
    const labels = {
      'kubernetes.io/cluster-service': 'true',
      ...(name === 'dns' && { 'kubernetes.io/name': 'CoreDNS' }),
    };
    const metadata = { name, namespace: 'kube-system', labels };
    await cli
      .client()
      .create({ apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [port] } });
  }
  const kubectl = await Kubectl.newest(cli.kubeconfigPath(), tmpdir());
  const [addresses] = (await kubectl.run(['cluster-info'])).stdout.split(/(?<=\n)\n/);
  expect(addresses).toContain('CoreDNS is running at');
  expect(await cli.run('cluster-info')).toEqual({ code: 0, stdout: addresses, stderr: '' });
});

it('cluster-info claims nothing if the request fails', async () => {
  expect(await cli.run('cluster-info', '--as=ann')).toMatchObject({ code: 1, stdout: '' });
});
