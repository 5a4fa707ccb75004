import { dirname } from 'node:path';
import {
  findSampleConflicts,
  readSample,
} from '../../../../checkers/test-controller/input/samples.ts';
import { findProgram } from '../../../support/programs/kubectl.ts';
import { root } from '../sweep.ts';

const toys = `${root}test/checkers/test-controller/pod/toys`;
let kubectlDirectory;
beforeAll(async () => {
  kubectlDirectory = dirname(await findProgram('kubectl'));
});

it.each([
  ['samples', { disk: 'none' }, 'disk.yaml'],
  ['samples-extra', { size: '1' }, 'settings.yaml'],
])('readSample takes from %s what its kustomization lists', async (name, data, unlisted) => {
  process.env.PATH = kubectlDirectory;
  const sample = await readSample(`${toys}/${name}`);
  expect(sample).toMatchObject({
    manifests: [{ object: { data } }],
    unlistedFiles: [`${toys}/${name}/${unlisted}`],
    notes: [],
  });
  expect(findSampleConflicts([sample], [], 'default')).toEqual([]);
});

it('without kubectl, readSample reads all files, and notes name the cause and the duplicate', async () => {
  process.env.PATH = '/nonexistent';
  const sample = await readSample(`${toys}/samples`);
  expect(sample.manifests).toHaveLength(2);
  expect([...sample.notes, ...findSampleConflicts([sample], [], 'default')]).toEqual([
    { assumption: 'kustomization-not-rendered', message: expect.stringContaining('needs kubectl') },
    {
      assumption: 'sample-defined-twice',
      message: expect.stringMatching(/disk\.yaml.*plain\.yaml/),
    },
  ]);
});

it('findSampleConflicts notes a sample that -f installs, but not one that a later step updates', async () => {
  const sample = await readSample(`${toys}/app.yaml`);
  expect(findSampleConflicts([sample, sample], [], 'default')).toEqual([]);
  expect(findSampleConflicts([sample], sample.manifests, 'default')).toEqual([
    {
      assumption: 'sample-already-installed',
      message: expect.stringContaining('ConfigMap app of'),
    },
  ]);
});
