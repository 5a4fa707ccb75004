import { symlinkSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { validateManifests } from '../../../checkers/index.ts';
import { deployment } from '../../client/diagnostics/deployment.ts';
import { useFiles } from '../../support/use-files.ts';
import { runCli } from '../in-process.ts';

const invalid = deployment.replace('512Mi', '512MB');
const inNamespace = deployment.replace('metadata:\n', '$&  namespace: other\n');
const validate = (...args) => runCli(['validate', ...args]);

describe('inputs', () => {
  const repository = {
    '.gitignore': 'out/\n',
    'app/web.yaml': deployment,
    'app/out/web.yaml': invalid,
    'chart/Chart.yaml': 'apiVersion: v2\nname: a',
    'chart/templates/web.yaml': deployment.replace('prod', '{{ .Values.mode }}'),
  };

  it('the report counts what was left out', async () => {
    useFiles(repository);
    expect(await validateManifests({ paths: '.' })).toMatchObject({
      diagnostics: [],
      counts: { objects: 1, chartTemplates: 1, otherFiles: 1 },
    });
  });

  it.each([
    ['app', 0],
    ['app/out', 1],
    ['app/out --skip deployment', 0],
    ['app/out/web.yaml --exclude out/', 0],
    ['app app/out/web.yaml --exclude app/out/*.yaml', 0],
    ['chart/templates/web.yaml', 2],
    ['chart', 2],
    ['app missing.yaml', 2],
    ['app --schema-location missing', 2],
    ['app --crds app', 2],
  ])('validate %s exits with %i', async (args, code) => {
    useFiles(repository);
    expect(await validate(...args.split(' '))).toMatchObject({ code });
  });

  it.each([
    ['an object twice', `${deployment}---\n${deployment}`, ['duplicate-object']],
    ['an object in two namespaces', `${deployment}---\n${inNamespace}`, []],
    ['an object of 250 KB', deployment.replace('prod', 'x'.repeat(250_000)), []],
    [
      'an object of 270 KB',
      deployment.replace('prod', 'x'.repeat(270_000)),
      ['too-large-to-apply'],
    ],
    [
      '50 KB that JSON escapes',
      deployment.replace('prod', '<'.repeat(50_000)),
      ['too-large-to-apply'],
    ],
  ])('a file with %s has the warnings that kubectl apply calls for', async (_, text, codes) => {
    useFiles({ 'a.yaml': text });
    const { ok, diagnostics } = await validateManifests({ paths: '.' });
    expect([ok, ...diagnostics.map(({ code }) => code)]).toEqual([true, ...codes]);
    expect(diagnostics.map(({ hint }) => hint)).toEqual(codes.map(() => expect.any(String)));
  });

  it.each([
    [
      'a.yaml',
      'apiVersion: cert-manager/v1\nkind: Certificate\nmetadata: {name: a}',
      'unknown-kind',
    ],
    ['a.yaml', deployment.replace('prod', '"prod').replaceAll(/^/gm, '    '), 'syntax'],
    ['kustomization.yaml', 'resources: [a.yaml', 'syntax'],
  ])('a faulty %s is not taken for other YAML', async (name, text, code) => {
    useFiles({ [name]: text });
    expect((await validateManifests({ paths: name })).diagnostics).toMatchObject([{ code }]);
  });

  it.each([
    ['cert-manager/v1', 'metadata: {name: a}', ['error']],
    ['v1alpha1', 'metadata: {generateName: a}', ['error']],
    ['tool/v1', 'spec: {}', ['warning']],
    ['tool/v1', 'color: red', []],
    ['skaffold/v4beta6', 'metadata: {name: a}', []],
  ])('%s, whose group has no dot, with %s yields %j', async (apiVersion, rest, severities) => {
    useFiles({ 'a.yaml': `apiVersion: ${apiVersion}\nkind: Issuer\n${rest}` });
    const { diagnostics } = await validateManifests({ paths: 'a.yaml' });
    expect(diagnostics.map((it) => it.severity)).toEqual(severities);
  });

  it('a link to a directory is followed once', async () => {
    useFiles({ 'a/web.yaml': deployment, 'b/web.yaml': deployment });
    symlinkSync('../b', 'a/link');
    symlinkSync('../a', 'b/link');
    expect((await validateManifests({ paths: 'a' })).counts.objects).toBe(2);
  });

  it('an error shows no credentials of a URL', async () => {
    useFiles({ 'a.yaml': deployment });
    const { errors } = await validateManifests({
      paths: '.',
      crds: 'http://a:hunter2@127.0.0.1/crds?token=hunter2',
    });
    expect(errors).toEqual([
      'cannot read the CRDs of http://127.0.0.1/crds: a user or a password in the URL is not supported',
    ]);
  });

  it('a file beyond a limit gets an error, and the others are still checked', async () => {
    useFiles({
      'a.yaml': '',
      'b.yaml': deployment.replace('prod', 'x'.repeat(17 << 20)),
      'c.yaml': deployment.replace('prod', 'x'.repeat(2 << 20)),
      'd.yaml': deployment.replace('prod', '['.repeat(2000) + ']'.repeat(2000)),
      'e.yaml': invalid,
    });
    truncateSync('a.yaml', 129 << 20);
    const { diagnostics } = await validateManifests({ paths: '.' });
    expect(diagnostics.map(({ code }) => code)).toEqual([
      'too-large',
      'too-large',
      'too-large',
      'syntax',
      'invalid-value',
    ]);
  });

  it('the release and its gates decide about a new field', async () => {
    useFiles({
      'a.yaml': deployment.replace('      containers:', '      hostnameOverride: a\n$&'),
    });
    const codes = async (kubernetesVersion, featureGates = []) =>
      (await validateManifests({ paths: '.', kubernetesVersion, featureGates })).diagnostics.map(
        ({ code }) => code,
      );
    expect(await codes('1.33')).toEqual(['unknown-field']);
    expect(await codes('1.34')).toEqual(['dropped-field']);
    expect(await codes('1.34', ['HostnameOverride=true'])).toEqual([]);
    expect((await validate('.', '--kubernetes-version=1.34')).stdout).toMatch(
      /\^ it .*HostnameOverride/,
    );
  });
});

it.each([
  ['text', '^^^^^ write 512M or 512Mi\n\n1 error in 1 of 1 object, for Kubernetes'],
  [
    'short',
    'a.yaml:30:23: error: resources.limits.memory of Deployment web is not a quantity; write 512M or 512Mi [invalid-value]\n',
  ],
  ['json', '"field": "spec.template.spec.containers[0].resources.limits.memory"'],
  ['junit', '<failure message="resources.limits.memory of'],
  ['sarif', '"startColumn": 23'],
  [
    'github',
    '::error file=a.yaml,line=30,col=23,endColumn=28,title=frontdesk validate%3A invalid-value::',
  ],
])('-o %s reports a file with a BOM', async (format, expected) => {
  useFiles({ 'a.yaml': `\ufeff${invalid}` });
  expect(await validate('.', '-o', format)).toEqual({
    code: 1,
    stdout: expect.stringContaining(expected),
    stderr: '',
  });
});

describe('custom resources', () => {
  const spec = {
    type: 'object',
    properties: {
      min: { type: 'integer', default: 2 },
      max: { type: 'integer' },
      color: { type: 'string' },
    },
    'x-kubernetes-validations': [{ rule: 'self.min <= self.max', message: 'min exceeds max' }],
  };
  const schema = { type: 'object', properties: { spec: { ...spec, additionalProperties: false } } };
  const files = {
    'a.yaml':
      'apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: a}\nspec: {max: "1", colour: red}',
    'catalog/example.com/widget_v1.json': schema,
    'crd.json': {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'widgets.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { kind: 'Widget', plural: 'widgets' },
        versions: [
          {
            name: 'v1',
            served: true,
            storage: true,
            schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
          },
        ],
      },
    },
  };
  const allMistakes = ['cel-rule', 'wrong-type', 'unknown-field'];

  async function run(...args) {
    const { code, stdout } = await validate('a.yaml', '-o', 'json', ...args);
    return [code, ...JSON.parse(stdout).diagnostics.map((it) => it.code)];
  }

  it.each([
    'crd.json',
    '--crds=.',
    '--schema-location=catalog',
    '--schema-location=catalog/{{.Group}}/{{ .ResourceKind }}_{{.ResourceAPIVersion}}.json',
  ])('are checked with CEL against %s', async (argument) => {
    useFiles(files);
    expect(await run(argument)).toEqual([1, ...allMistakes]);
  });

  it.each([
    ['widget', 1, 'unknown-kind'],
    ['Widgett', 0, 'missing-schema'],
  ])(
    'report the misspelled kind %s even with --ignore-missing-schemas',
    async (kind, ...expected) => {
      useFiles({
        ...files,
        'a.yaml': `apiVersion: example.com/v1\nkind: ${kind}\nmetadata: {name: a}`,
      });
      expect(await run('--crds=crd.json', '--ignore-missing-schemas')).toEqual(expected);
    },
  );

  it('have a mistake in their CRD reported in its version', async () => {
    useFiles({ 'crd.json': JSON.stringify(files['crd.json']).replace('self.max', 'self.most') });
    const { diagnostics } = await validateManifests({ paths: '.' });
    expect(diagnostics).toMatchObject([
      {
        field:
          'spec.versions[0].schema.openAPIV3Schema.properties.spec.x-kubernetes-validations[0].rule',
      },
    ]);
  });

  it.each([
    ['{max: 1, color: "${A}"}', [1, 'cel-rule']],
    ['{max: 1, min: "${A}"}', [0]],
  ])('skip a CEL rule only if it reads a variable: %s', async (content, expected) => {
    useFiles({ ...files, 'a.yaml': files['a.yaml'].replace(/\{max.*/, () => content) });
    expect(await run('crd.json')).toEqual(expected);
  });

  it('are checked against the nearest copy of their CRD', async () => {
    const widget = files['a.yaml'].replace('"1"', '3');
    const british = JSON.stringify(files['crd.json']).replace('color', 'colour');
    useFiles({
      'a/a.yaml': widget,
      'a/crd.json': british,
      'b/a.yaml': widget,
      'b/crd.json': files['crd.json'],
    });
    expect((await validateManifests({ paths: '.' })).diagnostics).toMatchObject([
      { file: join('b', 'a.yaml') },
    ]);
  });

  it('without a schema give one warning, and have their metadata checked', async () => {
    useFiles({ ...files, 'b.yaml': files['a.yaml'].replace('name: a', 'name: B') });
    expect(await run('b.yaml')).toEqual([1, 'missing-schema', 'invalid-value']);
    expect(await run()).toEqual([0, 'missing-schema']);
    expect(await run('--fail-on-warning')).toEqual([1, 'missing-schema']);
    expect(await run('--fail-on-warning', '--ignore-missing-schemas')).toEqual([0]);
  });
});

it('a violated CEL rule is an error even if its message contains a variable', async () => {
  const rule = { rule: 'self > 0', message: 'set it to ${SIZE}' };
  useFiles({
    'box.json': {
      type: 'object',
      properties: { spec: { type: 'integer', 'x-kubernetes-validations': [rule] } },
    },
    'a.yaml': { apiVersion: 'example.com/v1', kind: 'Box', metadata: { name: 'a' }, spec: 0 },
  });
  expect(await validate('a.yaml', '--schema-location', '{{.ResourceKind}}.json')).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(rule.message),
  });
});

it('rejects a gate that a server ignores with a warning, as the help of the flag says', async () => {
  useFiles({ 'a.yaml': deployment });
  expect(await validate('.', '--feature-gates=NodeSwap=false')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('NodeSwap cannot be disabled'),
  });
  const help = (await runCli(['help', 'try'])).stdout.replaceAll(/\s+/g, ' ');
  expect(help).toContain('Except in try and validate');
});
