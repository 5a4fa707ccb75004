import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { testCluster } from '../../../cluster/testing/index.js';
import { useFiles } from '../../support/use-files.js';
import { runCli } from '../in-process.js';

const cluster = testCluster();
const save = (file, kubeconfig = cluster.kubeconfigPath) =>
  runCli(['snapshot', 'save', file, `--kubeconfig=${kubeconfig}`]);

it.each(['kind: Service\n', 'apiVersion: v1\n'.repeat(1000)])(
  'snapshot save refuses to replace another file, before it connects (%#)',
  async (text) => {
    useFiles({ 'a.yaml': text });
    expect(await save('a.yaml', 'missing')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('a.yaml exists and is not a snapshot'),
    });
    expect(readFileSync('a.yaml', 'utf8')).toBe(text);
  },
);

it('snapshot save replaces an empty file, and a whole, truncated or damaged snapshot', async () => {
  useFiles({ 'a.db': '' });
  expect(await save('a.db')).toMatchObject({ code: 0 });
  const whole = readFileSync('a.db');
  const damaged = Buffer.from(whole).fill(0xff, 0, 512);
  for (const bytes of [whole, whole.subarray(0, 12), whole.subarray(0, 100), damaged]) {
    writeFileSync('a.db', bytes);
    expect(await save('a.db')).toMatchObject({ code: 0 });
  }
});
