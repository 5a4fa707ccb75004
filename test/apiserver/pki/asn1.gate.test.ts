// Runs the built library under Jest's own module loader, which this repository's tests do not use.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../../checkers/test-controller/sweep.ts';
import { certificateRequest } from '../../support/certificates/certificate-request.ts';
import { useFiles } from '../../support/use-files.ts';

const testFile = `
  const { startCluster } = require(${JSON.stringify(join(root, 'dist/bundle/commonjs/index.js'))});
  it('issues a certificate', async () => {
    const cluster = await startCluster();
    try {
      const client = cluster.client();
      const request = require('node:fs').readFileSync('request', 'utf8');
      const csr = await client.create({
        apiVersion: 'certificates.k8s.io/v1',
        kind: 'CertificateSigningRequest',
        metadata: { name: 'bob' },
        spec: { request, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['client auth'] },
      });
      const status = { conditions: [{ type: 'Approved', status: 'True' }] };
      await client.patch(csr, { status }, { subresource: 'approval' });
      while (!(await client.get(csr)).status.certificate)
        await new Promise((resolve) => setTimeout(resolve, 20));
    } finally {
      await cluster.stop();
    }
  }, 30_000);`;

it('a cluster signs a CSR under Jest without --experimental-vm-modules', () => {
  const { request } = certificateRequest('bob', 'developers', ['bob.example']);
  useFiles({ 'a.test.js': testFile, request });
  const jest = [join(root, 'node_modules/jest/bin/jest.js'), '--config={"transform":{}}'];
  const env = { PATH: process.env.PATH };
  const { status, stderr } = spawnSync(process.execPath, jest, { env, encoding: 'utf8' });
  expect([status, stderr]).toEqual([0, expect.stringContaining('1 passed')]);
}, 120_000);
