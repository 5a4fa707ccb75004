// Sweeps small controllers that have the habits of kubebuilder projects.
import { dirname } from 'node:path';
import { probeSandbox } from '../../../../checkers/test-controller/pod/sandbox.ts';
import { writeFiles } from '../../../support/mock-servers/backend-server.ts';
import { findProgram } from '../../../support/programs/kubectl.ts';
import { sweepReport } from '../sweep.ts';
import { itNeeding } from '../../../support/needing.ts';

const itInSandbox = itNeeding('a working bwrap', (await probeSandbox()).isAvailable);
const PATH = `${dirname(await findProgram('kubectl'))}:${process.env.PATH}`;

/** Paths in the line start at `TOYS`. */
function sweep(line) {
  const words = line.replaceAll('TOYS', '../pod/toys').split(' ');
  return sweepReport(['--as-pod', '--quiet-period', '1s', ...words], { PATH });
}

itInSandbox(
  'a sample that the kustomization does not list is not applied, and is named',
  async () => {
    const { result, coverage } = await sweep(
      '-f TOYS/install.yaml --sample TOYS/samples --faults downtime -- node TOYS/set-once.mjs',
    );
    expect(result).toBe('passed');
    expect(coverage.notChecked).toContainEqual(expect.stringContaining('samples/disk.yaml'));
  },
);

itInSandbox('an apply that may not restore a deleted object is no finding', async () => {
  const { result, notes } = await sweep(
    '-f TOYS/install-no-create.yaml --sample TOYS/app.yaml --faults overlap -- node TOYS/apply-only.mjs',
  );
  expect(result).toBe('passed');
  expect(notes.map(({ assumption }) => assumption)).toContain('object-stays-deleted');
});

itInSandbox(
  'an apply that may not create its object is a finding that names `create`',
  async () => {
    const { findings } = await sweep(
      '-f TOYS/install-no-create.yaml --sample TOYS/app.yaml --replay clean -- node TOYS/apply-child.mjs',
    );
    expect(findings.map(({ summary }) => summary)).toEqual(['RBAC denied "create configmaps"']);
  },
);

itInSandbox(
  '--fill-volume supplies the files of an init container, and a hint names it',
  async () => {
    const inputs = '-f TOYS/install-init.yaml --sample TOYS/app.yaml --replay clean';
    const command = '-- node TOYS/needs-init.mjs';
    const { diagnosis } = await sweep(`${inputs} ${command}`);
    expect(diagnosis.details.join('\n')).toContain('add --fill-volume v=DIRECTORY');
    const directory = (await writeFiles({ greeting: 'hello' }))('');
    expect((await sweep(`${inputs} --fill-volume v=${directory} ${command}`)).result).toBe(
      'passed',
    );
  },
);
