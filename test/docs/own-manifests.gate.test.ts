// Runs the README's `validate` commands in this repository, where its .frontdesk.yaml applies.
import { validateManifests } from '../../checkers/index.ts';
import { putProgramsOnPath } from '../checkers/try/programs-on-path.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { root } from './pages.ts';

putProgramsOnPath();

beforeEach(() => {
  const [directory, path] = [process.cwd(), process.env.PATH];
  process.chdir(root);
  onTestFinished(() => {
    process.chdir(directory);
    process.env.PATH = path;
  });
});

const passed = {
  ok: true,
  diagnostics: [],
  files: expect.arrayContaining([
    'manifests/examples/pod.yaml',
    'docs/examples/operator/samples/small.yaml',
  ]),
};

it('`validate .` passes our manifests, examples and charts', async () => {
  const report = await validateManifests({ paths: '.', failOnUnchecked: true });
  expect(report).toMatchObject(passed);
  expect(report.files).toContainEqual(expect.stringContaining('manifests/charts/wiki/templates/'));
});

it("the README's manifests need neither kubectl nor Helm", async () => {
  process.env.PATH = '';
  expect(await validateManifests({ paths: 'manifests/examples' })).toMatchObject({ ok: true });
});

it('the invalid Pod fails when it is named', async () => {
  const file = 'manifests/invalid/pod.yaml';
  expect(await validateManifests({ paths: file })).toMatchObject({
    ok: false,
    diagnostics: [{ file, code: 'invalid-value' }],
  });
});
