import { readFileSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { validateManifests } from '../../../checkers/index.ts';
import { validateOptionTable } from '../../../checkers/validate/option-table.ts';
import { expandSchemaLocation } from '../../../checkers/validate/schema-location.ts';
import { runCli } from '../../cli/in-process.ts';
import { useFiles } from '../../support/use-files.ts';

const configMap = (name, rest = '') =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}, namespace: prod}\n${rest}`;
const invalid = configMap('web', 'data: {a: 1}');
const validate = (...args) => runCli(['validate', ...args]);

describe('.frontdesk.yaml', () => {
  it('has a setting for each option that does not choose the inputs or permit a download', () => {
    const schemaUrl = new URL('../../../schemas/config.schema.json', import.meta.url);
    const { properties } = JSON.parse(readFileSync(schemaUrl, 'utf8')).properties.validate;
    const downloads = ['download', 'downloadFrom', 'chartCache', 'source'];
    expect(
      [
        ...Object.keys(properties),
        ...downloads,
        'paths',
        'kustomize',
        'signal',
        'writeBaseline',
        'pruneBaseline',
        'noBaseline',
      ].sort(),
    ).toEqual(Object.keys(validateOptionTable).sort());
  });

  it('gives the release unless a flag does, and never that of `cluster`', async () => {
    const settings = "cluster: {kubernetesVersion: '1.31'}\nvalidate: {kubernetesVersion: '1.32'}";
    useFiles({ '.frontdesk.yaml': settings, 'a.yaml': configMap('a') });
    expect((await validate('.')).stdout).toContain('for Kubernetes 1.32');
    expect((await validate('.', '--kubernetes-version=1.33')).stdout).toContain('Kubernetes 1.33');
  });

  it('makes a warning fail, also in JUnit, unless a flag says otherwise', async () => {
    useFiles({
      '.frontdesk.yaml': 'validate: {failOnWarning: true}',
      'box.yaml': 'apiVersion: example.com/v1\nkind: Box\nmetadata: {name: a}',
    });
    expect(await validate('.', '-o', 'junit')).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('<failure'),
    });
    expect(await validate('.', '--fail-on-warning=false')).toMatchObject({ code: 0 });
  });

  it.each([
    ['.', []],
    ['shop', []],
    ['shop/bad/a.yaml', ['shop/bad/a.yaml']],
    ['shop/bad', ['shop/bad/a.yaml', 'shop/bad/b.yaml']],
    ['shop/ok.yaml shop/bad/a.*', ['shop/bad/a.yaml']],
    ['shop/bad --exclude shop/bad/**', ['shop/bad/a.yaml', 'shop/bad/b.yaml']],
    ['shop shop/old.yaml', ['shop/old.yaml']],
    ['shop/bad/a.yaml shop/ok.yaml --check-named-paths=false', []],
    ['shop/bad --exclude bad/ --exclude b.yaml', ['shop/bad/a.yaml']],
  ])('with checkNamedPaths, makes `validate %s` report %j', async (args, expected) => {
    useFiles({
      'shop/.frontdesk.yaml': 'validate: {exclude: [/bad/, old.yaml], checkNamedPaths: true}',
      'shop/bad/a.yaml': configMap('a', 'data: {a: 1}'),
      'shop/bad/b.yaml': configMap('b', 'data: {a: 1}'),
      'shop/old.yaml': invalid,
      'shop/ok.yaml': configMap('ok'),
    });
    const { stdout } = await validate(...args.split(' '), '-o', 'json');
    expect(JSON.parse(stdout)).toMatchObject({
      errors: [],
      diagnostics: expected.map((file) => ({ file })),
    });
  });

  it('has paths that are relative to it, from any working directory', async () => {
    useFiles({
      '.frontdesk.yaml': 'validate: {exclude: [/app/testdata/], schemaLocation: schemas}',
      'schemas/example.com/box_v1.json': { properties: { spec: { type: 'integer' } } },
      'app/testdata/a.yaml': invalid,
      'app/box.yaml': 'apiVersion: example.com/v1\nkind: Box\nmetadata: {name: a}\nspec: a',
    });
    const root = resolve();
    for (const [directory, paths] of [
      [root, '.'],
      [resolve('app'), '.'],
      [root, ['app/testdata/a.yaml', 'app/box.yaml']],
      [tmpdir(), root],
    ]) {
      process.chdir(directory);
      const { diagnostics } = await validateManifests({ paths });
      expect(diagnostics).toMatchObject([{ code: 'wrong-type', object: { kind: 'Box' } }]);
    }
  });

  it.each([
    ['crds: https://example.com/crds.yaml', 'not a URL'],
    ['schemaLocation: [ecosystem, "http://example.com"]', 'not a URL'],
    ['crds: ../crds', 'it leaves the repository'],
    ['crds: link', 'it leaves the repository'],
    ['kubernetesVersion: 1.30', 'a release in quotes'],
    ['ignore: [wrong-typ]', 'did you mean wrong-type'],
    ['exlude: a', 'exlude'],
  ])('is rejected at the line of %s', async (setting, reason) => {
    useFiles({ '.frontdesk.yaml': `validate:\n  ${setting}\n`, 'a.yaml': configMap('a') });
    symlinkSync('..', 'link');
    const { code, stderr } = await validate('a.yaml');
    expect(code).toBe(2);
    expect(stderr).toContain('.frontdesk.yaml, line 2: ');
    expect(stderr).toContain(reason);
  });

  it.each(['crds: [.git/*.json]', 'schemaLocation: [".git/{{.ResourceKind}}.json"]'])(
    'cannot read the files of git through %s',
    async (setting) => {
      useFiles({
        '.frontdesk.yaml': `validate:\n  ${setting}\n`,
        '.git/box.json': {},
        'a.yaml': 'apiVersion: example.com/v1\nkind: Box\nmetadata: {name: a}',
      });
      const { errors } = await validateManifests({ paths: 'a.yaml' });
      expect(errors).toEqual([expect.stringContaining('it leaves the repository')]);
    },
  );

  it('cannot put a path into a schema location through the release', () => {
    const name = { group: '', version: 'v1', kind: 'Box' };
    const expand = (release) =>
      expandSchemaLocation('{{.NormalizedKubernetesVersion}}', name, release);
    expect(expand('1.34.2-eks.1')).toEqual(['v1.34.2-eks.1', 'v1.34.0', 'master']);
    expect(expand('1.34.0-a/../..')).toEqual(['v1.34.0', 'master']);
  });

  it.each([
    ['projects: [', ''],
    ['validate:', ''],
    ['validate: {ignore: }', ''],
  ])('with only %s does not stop validate', async (text, stderr) => {
    useFiles({ '.frontdesk.yaml': text, 'a.yaml': configMap('a') });
    expect(await validate('.')).toMatchObject({ code: 0, stderr });
  });

  it.each([
    ['.frontdesk.yaml', 'failOnUnchecked: true', 'which belongs under "validate"'],
    ['.frontdesk.yaml', 'validte: {}', 'did you mean "validate"?'],
    ['.frontdesk.yml', 'validate: {}', 'rename .frontdesk.yml to .frontdesk.yaml'],
  ])('is rejected if %s has %s, which would have no effect', async (file, text, message) => {
    useFiles({ [file]: text, 'a.yaml': configMap('a') });
    expect(await validate('.')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(message),
    });
  });

  it('with only `validate` does not change what try does', async () => {
    useFiles({});
    const withoutFile = await runCli(['try']);
    useFiles({ '.frontdesk.yaml': 'validate: {failOnWarning: true}' });
    expect(await runCli(['try'])).toEqual(withoutFile);
  });
});

describe('--ignore', () => {
  it.each([
    ['wrong-type', 0],
    ['wrong-type:ConfigMap/web', 0],
    ['wrong-type:cm/prod/w*', 0],
    ['syntax,wrong-type', 0],
    ['wrong-type:ConfigMap/other', 1],
    ['invalid-value', 1],
    ['wrong-type:web', 1],
  ])('%s exits with %i', async (pattern, code) => {
    useFiles({ 'a.yaml': invalid });
    expect(await validate('a.yaml', '--ignore', pattern)).toMatchObject({ code });
  });

  it('counts what it accepts, and warns about an unused pattern only in a whole run', async () => {
    useFiles({
      '.frontdesk.yaml': 'validate: {ignore: [wrong-type, "not-built:app", syntax]}',
      'a.yaml': invalid,
      'app/kustomization.yaml': 'helmCharts: [{name: a}]',
    });
    expect(await validate('.', '--fail-on-warning')).toEqual({
      code: 0,
      stdout: expect.stringContaining('No errors in 1 object (2 ignored), for'),
      stderr: 'frontdesk: warning: the ignore pattern syntax matches nothing\n',
    });
    expect(await validate('a.yaml')).toMatchObject({ code: 0, stderr: '' });
  });
});
