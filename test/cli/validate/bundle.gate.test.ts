// `validate` has its own bundle, which includes js-yaml and loads some of Node.js's modules late.
import { spawnSync } from 'node:child_process';
import { delimiter, dirname } from 'node:path';
import { rootCertificates } from 'node:tls';
import { findProgram } from '../../support/programs/kubectl.ts';
import { program } from '../../support/program.ts';
import { useFiles } from '../../support/use-files.ts';
import { runCli } from '../in-process.ts';

it('reports what the source does, with certificates, kustomize and a syntax error', async () => {
  process.env.PATH = dirname(await findProgram('kubectl')) + delimiter + process.env.PATH;
  useFiles({
    'trust-bundle.json': JSON.stringify({
      apiVersion: 'certificates.k8s.io/v1beta1',
      kind: 'ClusterTrustBundle',
      metadata: { name: 'roots' },
      spec: { trustBundle: rootCertificates[0] },
    }),
    'app/kustomization.yaml': 'namePrefix: Invalid_\nresources: [config.yaml]\n',
    'app/config.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: config}\n',
    'broken.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: [}\n',
  });
  const args = ['validate', '.', '-o', 'sarif'];
  const { status, stdout } = spawnSync(process.execPath, [program, ...args], { encoding: 'utf8' });
  expect(status).toBe(1);
  expect(stdout).toContain('Invalid_config');
  expect(stdout).toContain('broken.yaml');
  expect(stdout).toBe((await runCli(args)).stdout);
});
