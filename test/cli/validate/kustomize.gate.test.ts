import { once } from 'node:events';
import { chmodSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { execFileSync } from 'node:child_process';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import { basename, delimiter, dirname, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { validateManifests } from '../../../checkers/index.ts';
import { RenderCache } from '../../../checkers/repository/model/render-cache.ts';
import { buildTree } from '../../../checkers/repository/overlay/build-tree.ts';
import { KnownSecrets } from '../../../checkers/repository/secrets/known-secrets.ts';
import { KustomizationIndex } from '../../../checkers/repository/kustomize/kustomization-index.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { findProgram } from '../../support/programs/kubectl.ts';
import { useFiles } from '../../support/use-files.ts';
import { runCli } from '../in-process.ts';

const originalPath = process.env.PATH;
beforeEach(async () => {
  process.env.PATH = originalPath;
  process.env.PATH = dirname(await findProgram('kubectl')) + delimiter + originalPath;
});

function removePrograms() {
  process.env.PATH = '';
}

const lacksKustomize = expect.stringContaining('needs kubectl or kustomize on PATH');

const deployment = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
        - name: web
          image: web
          env:
            - name: A
              value: a
`;
const withoutImage = deployment.replace('          image: web\n', '');

/** The first line of the container is line 9. */
const patchOf = (...lines) => `apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  template:
    spec:
      containers:
${lines.map((line) => `        ${line}\n`).join('')}`;

const configMap = (name, rest = '') =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n${rest}`;

const accountAndBinding = (name) => `{apiVersion: v1, kind: ServiceAccount, metadata: {name: web}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: web}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{kind: ServiceAccount, name: ${name}}]`;

const fluxKustomization = (spec) =>
  `{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, metadata: {name: a}, spec: ${spec}}`;

const component = 'apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\n';

const repository = {
  'base/kustomization.yaml': 'resources: [web.yaml]',
  'base/web.yaml': deployment,
  'prod/kustomization.yaml': 'resources: [../base]\nnamePrefix: prod-\npatches: [{path: web.yaml}]',
  'prod/web.yaml': patchOf('- name: web', '  env:', '    - {name: B, value: b}'),
  'staging/kustomization.yaml': 'resources: [../base]\nnamePrefix: staging-',
};

/** Returns lines such as `base/web.yaml:13 missing-field`, with `warning` after a warning. */
async function check(options = {}) {
  const { diagnostics, errors } = await validateManifests({ paths: '.', ...options });
  return [
    ...diagnostics.map(({ file, range, code, severity }) =>
      `${file}:${range.line} ${code} ${severity === 'warning' ? severity : ''}`.trim(),
    ),
    ...errors,
  ];
}

const withOverlay = (fields) => ({
  'prod/kustomization.yaml': `resources: [../base]\n${fields}`,
  'prod/web.yaml': '',
});

describe('a built object', () => {
  it('has the first value of a key that its patch repeats, so the hint names neither', async () => {
    useFiles({
      ...repository,
      'prod/web.yaml': patchOf('- name: web', '  image: a', '  image: b'),
    });
    expect((await validateManifests({ paths: 'prod' })).diagnostics).toMatchObject([
      { code: 'repeated-key', hint: 'only one value counts; remove or merge one of them' },
    ]);
  });

  it('is counted once, and its mistake is reported once with its roots', async () => {
    useFiles({ ...repository, 'base/web.yaml': withoutImage });
    expect(await runCli(['validate', '.'])).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(
        /^base\/web.yaml:13:11: error: containers\[0\].image of [^]*\n {2}in prod and staging\n\n1 error in 1 of 1 object, from 2 kustomizations, for/,
      ),
    });
  });

  it.each([
    ['nothing', {}, []],
    [
      'a patch that names the wrong container',
      { 'prod/web.yaml': patchOf('- name: wbe', '  args: [a]') },
      ['prod/web.yaml:9 missing-field'],
    ],
    [
      'a value that a patch replaces',
      { 'prod/web.yaml': patchOf('- name: web', '  env:', '    - {name: A, value: 1}') },
      ['prod/web.yaml:11 wrong-type'],
    ],
    [
      'an item of the base that a patch moves down',
      { 'base/web.yaml': deployment.replace('value: a', 'valu: a') },
      ['base/web.yaml:17 unknown-field'],
    ],
    [
      'a field that a patch removes',
      { 'prod/web.yaml': patchOf('- name: web', '  image: null') },
      ['prod/web.yaml:10 missing-field'],
    ],
    [
      'an inline patch',
      withOverlay(
        'patches:\n  - patch: |\n      apiVersion: apps/v1\n      kind: Deployment\n      metadata: {name: web}\n      spec:\n        replicas: -1\n',
      ),
      ['prod/kustomization.yaml:8 invalid-value'],
    ],
    [
      'an item that a JSON patch appends',
      withOverlay(
        'patches:\n  - target: {kind: Deployment}\n    patch: |\n      - op: add\n        path: /spec/template/spec/containers/0/env/-\n        value:\n          name: C\n          valu: c\n',
      ),
      ['prod/kustomization.yaml:9 unknown-field'],
    ],
    [
      'a field that a JSON patch removes',
      {
        ...withOverlay('patches: [{path: web.yaml, target: {name: w.*}}]'),
        'prod/web.yaml': '- op: remove\n  path: /spec/template/spec/containers/0/image\n',
      },
      ['prod/web.yaml:2 missing-field'],
    ],
    [
      'an item of the base that moves up, because a JSON patch removes another',
      {
        ...withOverlay('patches: [{path: web.yaml, target: {name: web}}]'),
        'base/web.yaml': `${deployment}            - value: b\n`,
        'prod/web.yaml': '- {op: remove, path: /spec/template/spec/containers/0/env/0}',
      },
      ['base/web.yaml:18 missing-field'],
    ],
    [
      'a JSON patch without a value',
      {
        ...withOverlay('patches: [{path: web.yaml, target: {name: web}}]'),
        'prod/web.yaml': '- {op: add, path: /spec/template/spec/containers/0/env/-}',
      },
      ['prod/web.yaml:1 missing-field'],
    ],
    [
      "a transformer's patch",
      {
        ...withOverlay('transformers: [patch.yaml]'),
        'prod/patch.yaml':
          '{apiVersion: builtin, kind: PatchTransformer, metadata: {name: a}, path: web.yaml}',
        'prod/web.yaml': patchOf('- name: web', '  imagePullPolicy: always'),
      },
      ['prod/web.yaml:10 invalid-value'],
    ],
    [
      "a Component's patch",
      {
        ...withOverlay('components: [../part]'),
        'part/kustomization.yaml': `${component}patches: [{path: web.yaml}]`,
        'part/web.yaml': patchOf('- name: sidecar'),
      },
      ['part/web.yaml:9 missing-field'],
    ],
    ...[
      ['a namespace', 'namespace: Prod', 2],
      ['a prefix', 'namePrefix: Prod_', 2],
      ['a label', 'labels:\n  - pairs:\n      team: a b', 4],
      ['a number of replicas', 'replicas:\n  - name: web\n    count: -1', 4],
      ['a generator', 'configMapGenerator:\n  - name: good\n  - name: Bad', 4],
      [
        'a replacement',
        'replacements:\n  - source: {kind: Deployment, fieldPath: kind}\n    targets:\n      - select: {kind: Deployment}\n        fieldPaths:\n          - spec.template.spec.containers.0.name',
        7,
      ],
    ].map(([title, fields, line]) => [
      title,
      withOverlay(fields),
      [`prod/kustomization.yaml:${line} invalid-value`],
    ]),
  ])('has its error at %s', async (_, files, expected) => {
    useFiles({ ...repository, ...files });
    expect(await check()).toEqual(expected);
    expect(await check({ paths: [], kustomize: 'prod' })).toEqual(expected);
  });

  it('may be completed by each overlay, but not if -k names its base', async () => {
    useFiles({
      ...repository,
      'base/web.yaml': withoutImage,
      'prod/web.yaml': patchOf('- {name: web, image: web}'),
      'staging/kustomization.yaml': 'resources: [../prod]',
    });
    expect(await check()).toEqual([]);
    expect(await check({ paths: 'base' })).toEqual([]);
    expect(await check({ paths: [], kustomize: 'base' })).toEqual([
      'base/web.yaml:13 missing-field',
    ]);
  });

  it('is checked only through the roots that reach a named file', async () => {
    useFiles({ ...repository, 'prod/web.yaml': patchOf('- name: wbe') });
    expect(await check({ paths: 'staging/kustomization.yaml' })).toEqual([]);
    for (const paths of ['prod/web.yaml', 'base/web.yaml'])
      expect(await check({ paths })).toEqual(['prod/web.yaml:9 missing-field']);
  });

  it('has the CRD of another root, even if only its own file is named', async () => {
    useFiles({
      'crds/kustomization.yaml': 'resources: [box.yaml]',
      'crds/box.yaml': `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: boxes.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Box, plural: boxes}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]`,
      'samples/kustomization.yaml': 'resources: [a.yaml]',
      'samples/a.yaml': 'apiVersion: example.com/v1\nkind: Box\nmetadata: {name: a}\nsize: 1',
    });
    const [paths, expected] = ['samples/a.yaml', ['samples/a.yaml:4 unknown-field']];
    expect(await check()).toEqual(expected);
    expect(await check({ paths })).toEqual(expected);
    expect(await check({ paths, exclude: basename(resolve()) })).toEqual(expected);
    writeFileSync('vendor.yaml', readFileSync('crds/box.yaml', 'utf8').replaceAll('.com', '.org'));
    writeFileSync('.frontdesk.yaml', 'validate: {crds: vendor.yaml}');
    expect(await check({ paths })).toEqual(expected);
  });

  it.each([
    ['web', []],
    ['other', ['app/a.yaml:7 missing-field']],
    ['p-web', ['app/a.yaml:7 missing-field']],
  ])("with a prefix, Flux's targetNamespace and the subject %s has %j", async (name, expected) => {
    useFiles({
      'app/kustomization.yaml': 'resources: [a.yaml]\nnamePrefix: p-',
      'app/a.yaml': accountAndBinding(name),
      'flux/kustomization.yaml': 'resources: [app.yaml]',
      'flux/app.yaml': fluxKustomization('{path: ./app, targetNamespace: prod}'),
    });
    expect(await check({ ignoreMissingSchemas: true })).toEqual(expected);
  });

  it('is not reported in an excluded file', async () => {
    useFiles({ ...repository, 'base/web.yaml': withoutImage, 'a.yaml': configMap('a') });
    expect(await check({ exclude: 'base/web.yaml' })).toEqual([]);
  });

  it('is reported in an excluded file if an overlay has broken it', async () => {
    useFiles({ ...repository, ...withOverlay(`namePrefix: ${'a'.repeat(260)}`) });
    expect(await check({ exclude: 'base' })).toEqual(['base/web.yaml:4 invalid-value']);
  });

  it('has the fixes that fit its patch', async () => {
    const patch = patchOf('- name: web', '  imagePullPolicy: always', '  Args: [a]');
    useFiles({ ...repository, 'prod/web.yaml': patch });
    const { diagnostics } = await validateManifests({ paths: '.' });
    expect(diagnostics.flatMap(({ fixes = [] }) => fixes)).toEqual(
      expect.arrayContaining([
        {
          title: 'Rename to args',
          edits: [{ line: 11, column: 11, endLine: 11, endColumn: 15, text: 'args' }],
        },
        expect.objectContaining({ title: 'Change to Always' }),
      ]),
    );
  });

  it('is found if the temporary directory is inside its root', async () => {
    useFiles({ ...repository, 'prod/web.yaml': patchOf('- name: wbe'), 'prod/tmp/a': '' });
    const { env } = process;
    const before = env.TMPDIR;
    env.TMPDIR = resolve('prod/tmp');
    onTestFinished(() => (before === undefined ? delete env.TMPDIR : (env.TMPDIR = before)));
    expect(await check()).toEqual(['prod/web.yaml:9 missing-field']);
  });
});

describe('a kustomization', () => {
  it.each([
    ['an unknown field', 'resources: [a.yaml]\nnamepsace: a', 'kustomization.yaml:2 unknown-field'],
    ['a missing file', 'resources:\n  - a.yaml\n  - b.yaml', 'kustomization.yaml:3 missing-file'],
    ['a wrong type', 'resources: [a.yaml]\nnamespace: 1', 'kustomization.yaml:2 wrong-type'],
    ['a wrong kind', 'resources: [a.yaml]\nkind: Kustomize', 'kustomization.yaml:2 invalid-value'],
    ['a syntax error', 'resources: [a.yaml', 'kustomization.yaml:1 syntax'],
    ['a cycle', 'resources:\n  - a.yaml\n  - .', 'kustomization.yaml:3 build-failed'],
  ])('with %s fails without a program', async (_, text, expected) => {
    useFiles({ 'kustomization.yaml': text, 'a.yaml': configMap('a') });
    removePrograms();
    expect(await check()).toEqual([expected]);
  });

  it.each([
    [
      'a nested unknown field',
      'patches:\n  - pth: p.yaml',
      '',
      'kustomization.yaml:3 build-failed',
    ],
    ['a patch of no object', 'patches: [{path: p.yaml}]', configMap('b'), 'p.yaml:4 build-failed'],
    ['a patch that does not parse', 'patches: [{path: p.yaml}]', 'a: [', 'p.yaml:1 syntax'],
    [
      'a JSON patch of no field',
      'patches: [{path: p.yaml, target: {name: a}}]',
      '- op: add\n  path: /a/b\n  value: c',
      'p.yaml:2 build-failed',
    ],
    [
      'a JSON patch that adds to missing annotations',
      'patchesJson6902: [{path: p.yaml, target: {version: v1, kind: ConfigMap, name: a}}]',
      '- op: add\n  path: /metadata/annotations/a\n  value: c',
      'p.yaml:2 build-failed',
    ],
    ...[
      ['an unknown operation', '- path: /data\n  op: ad'],
      ['an operation without a path', '- {op: remove, path: /kind}\n- {op: add, pth: /data}'],
    ].map(([title, patch]) => [
      title,
      'patches: [{path: p.yaml, target: {name: a}}]',
      patch,
      'p.yaml:2 build-failed',
    ]),
    ['an object twice', 'bases: [p.yaml]', configMap('a'), 'p.yaml:4 build-failed'],
  ])('fails at the line of %s', async (_, fields, patch, expected) => {
    useFiles({
      'kustomization.yaml': `resources: [a.yaml]\n${fields}`,
      'a.yaml': configMap('a'),
      'p.yaml': patch,
    });
    expect(await check()).toEqual([expected]);
  });

  it.each([
    'secretGenerator: [{name: a, literals: [hunter2]}]',
    'resources: [port.yaml]',
    'secretGenerator: [{name: A, literals: [a=hunter2]}]',
    "resources: [a.yaml]\npatches: [{patch: 'stringData: {a: hunter2}'}]",
    'resources: [a.yaml]\npatches: [{path: p.yaml, target: {kind: Secret}}]',
  ])('shows no value of a Secret in %s', async (text) => {
    useFiles({
      'kustomization.yaml': text,
      'a.yaml': 'apiVersion: v1\nkind: Secret\nmetadata: {name: a}',
      'port.yaml': 'apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData: {80: hunter2}',
      'p.yaml': '- op: add\n  path: /data\n  value: {a: hunter2!}',
    });
    const { code, stdout } = await runCli(['validate', 'kustomization.yaml', '-o', 'json']);
    expect(code).toBe(1);
    expect(stdout).not.toContain('hunter2');
  });

  it.each([
    ['contains its overlay', { 'prod/kustomization.yaml': 'resources: [..]' }, 'prod/'],
    ['has a second one beside it', { 'kustomization.yml': 'resources: [a.yaml]' }, ''],
  ])('that %s fails without a program', async (_, files, directory) => {
    useFiles({ 'kustomization.yaml': 'resources: [a.yaml]', 'a.yaml': configMap('a'), ...files });
    removePrograms();
    expect(await check()).toEqual([`${directory}kustomization.yaml:1 build-failed`]);
  });

  it.each([
    ['images: [{name: web, newTag: 1.27}]', 'a value of newTag must be a string; put it in quotes'],
    ['configMapGenerator: [{name: a, literals: [a: b]}]', 'a literal must have the form KEY=VALUE'],
    ['patches: [a.yaml]', 'an entry of patches must be a map, such as "path: FILE"'],
    [
      'patches: [{patch: "op: add"}]',
      'a patch must be a list of operations, or an object with a kind and a name',
    ],
    ['resources: [a.yaml]', 'a key must be a string; put it in quotes'],
    [
      'configMapGenerator: [{name: a, behavior: merge}]',
      'ConfigMap "a" does not exist; cannot merge or replace',
    ],
  ])("with %s is explained without Go's types", async (text, reason) => {
    useFiles({ 'kustomization.yaml': text, 'a.yaml': configMap('a', 'data: {80: a}') });
    const { diagnostics } = await validateManifests({ paths: 'kustomization.yaml' });
    expect(diagnostics).toMatchObject([{ message: `kustomize fails: ${reason}` }]);
  });

  it.each([
    ['namepsace: a', [{ line: 1, column: 1, endLine: 1, endColumn: 10, text: 'namespace' }]],
    ['namepsace: [a]', undefined],
    ['namepsace: a\nnamespace: b', undefined],
  ])('with %j has a fix only if the intended field fits', async (text, edits) => {
    useFiles({ 'kustomization.yaml': text });
    const { diagnostics } = await validateManifests({ paths: '.' });
    expect(diagnostics[0].fixes?.[0].edits).toEqual(edits);
  });

  it.each(['.', './'])('has only the named code ignored by the path %s', async (path) => {
    useFiles({ 'kustomization.yaml': 'resources: [., a.yaml]' });
    expect(await check({ ignore: `build-failed:${path}` })).toEqual([
      'kustomization.yaml:1 missing-file',
    ]);
  });

  it('is not built if git ignores its missing file', async () => {
    useFiles({
      '.gitignore': '.env',
      'app/kustomization.yaml': 'secretGenerator: [{name: a, envs: [.env]}]',
    });
    expect(await check()).toEqual(['app/kustomization.yaml:1 not-built warning']);
  });

  it('fails if only the new name of a renamed file is given', async () => {
    useFiles({ 'kustomization.yaml': 'resources: [old.yaml]', 'new.yaml': configMap('a') });
    expect(await check({ paths: 'new.yaml' })).toEqual(['kustomization.yaml:1 missing-file']);
  });

  it('may name a file outside its directory only for Flux', async () => {
    const files = { 'app/kustomization.yaml': 'resources: [../a.yaml]', 'a.yaml': configMap('a') };
    const finding = 'app/kustomization.yaml:1 load-restriction';
    useFiles(files);
    expect(await check()).toEqual([`${finding} warning`]);
    expect(await check({ paths: [], kustomize: 'app' })).toEqual([finding]);
    useFiles({
      ...files,
      'flux/kustomization.yaml': 'resources: [app.yaml]',
      'flux/app.yaml':
        '{apiVersion: kustomize.toolkit.fluxcd.io/v1, kind: Kustomization, metadata: {name: a}}',
    });
    expect(await check({ ignoreMissingSchemas: true })).toEqual([]);
  });

  it('is not blamed for a kubectl that cannot run', async () => {
    useFiles({ ...repository, 'bin/kubectl': '#!/bin/sh\necho No version is set >&2; exit 126' });
    chmodSync('bin/kubectl', 0o755);
    process.env.PATH = resolve('bin');
    expect(await check()).toEqual(['prod/kustomization.yaml:1 not-built warning', lacksKustomize]);
  });

  it('gets the bare error of a kubectl that logs it on several lines', async () => {
    const log = 'E0102 10:00:00.000000 1 run.go:72] "command failed" err=<\n\tfirst\n\tsecond\n >';
    const script = `#!/bin/sh\ncase "$*" in *--help*|version*) exit;; esac\necho '${log}' >&2; exit 1`;
    useFiles({ ...repository, 'bin/kubectl': script });
    chmodSync('bin/kubectl', 0o755);
    process.env.PATH = resolve('bin');
    const { diagnostics } = await validateManifests({ kustomize: 'prod' });
    expect(diagnostics).toMatchObject([{ message: 'kustomize fails: first second' }]);
  });

  it('whose build hangs gets an error', async () => {
    useFiles({ ...repository, 'bin/kubectl': '#!/bin/sh\nsleep 100' });
    chmodSync('bin/kubectl', 0o755);
    process.env.PATH = resolve('bin') + delimiter + originalPath;
    const bounds = { root: resolve(), trustsBases: false };
    const index = new KustomizationIndex(bounds, ['prod/kustomization.yaml']);
    const context = {
      index,
      directory: resolve('bin'),
      cache: new RenderCache(),
      secrets: new KnownSecrets(),
      timeoutMs: 50,
    };
    await expect(buildTree(index.listTrees()[0], context)).rejects.toMatchObject({
      reason: 'the build did not end within 0.05 s',
    });
  });
});

describe('a root that only lists files', () => {
  it('needs no program, and its files must be complete', async () => {
    useFiles({
      'kustomization.yaml': 'namespace: prod\nresources: [app, namespace.yaml]',
      'namespace.yaml': 'apiVersion: v1\nkind: Namespace\nmetadata: {name: _, annotations: {a: 1}}',
      'app/kustomization.yaml': 'resources: [web.yaml]',
      'app/web.yaml': withoutImage,
    });
    removePrograms();
    expect(await check()).toEqual(['app/web.yaml:13 missing-field']);
  });

  it.each([
    ['data: {a: yes}', []],
    [`---\n${deployment}          command: [yes]`, []],
    ['data:\n  9000: web', ['a.yaml:6 build-failed']],
    ['immutable: yes', ['a.yaml:5 wrong-type']],
  ])('is built if kustomize reads %s differently', async (rest, expected) => {
    useFiles({ 'kustomization.yaml': 'resources: [a.yaml]', 'a.yaml': configMap('a', rest) });
    expect(await check()).toEqual(expected);
    removePrograms();
    expect(await check()).toEqual(['kustomization.yaml:1 not-built warning', lacksKustomize]);
  });

  it.each([
    ['web', []],
    ['other', ['a.yaml:7 missing-field']],
  ])('is built if its namespace may complete the subject %s', async (name, expected) => {
    useFiles({
      'kustomization.yaml': 'namespace: prod\nresources: [a.yaml]',
      'a.yaml': accountAndBinding(name),
    });
    expect(await check()).toEqual(expected);
    removePrograms();
    expect(await check()).toEqual(['kustomization.yaml:1 not-built warning', lacksKustomize]);
  });

  it.each([
    ['web', '{path: ./app, targetNamespace: prod}', []],
    ['web', '{path: ./app}', ['app/a.yaml:7 missing-field']],
    ['web', '{path: ./other, targetNamespace: prod}', ['app/a.yaml:7 missing-field']],
    ['other', '{path: ./app, targetNamespace: prod}', ['app/a.yaml:7 missing-field']],
  ])('with the subject %s, which Flux applies with %s, has %j', async (name, spec, expected) => {
    useFiles({
      'app/kustomization.yaml': 'resources: [a.yaml]',
      'app/a.yaml': accountAndBinding(name),
      'flux/kustomization.yaml': 'resources: [app.yaml]',
      'flux/app.yaml': fluxKustomization(spec),
    });
    expect(await check({ ignoreMissingSchemas: true })).toEqual(expected);
  });

  it.each([
    ['cluster/app.yaml', []],
    ['tenants/team/app.yml', []],
    ['cluster/flux-system/app.yaml', ['app/a.yaml:7 missing-field']],
    ['unused/app.yaml', ['app/a.yaml:7 missing-field']],
  ])('with a targetNamespace in the unlisted file %s has %j', async (file, expected) => {
    useFiles({
      'app/kustomization.yaml': 'resources: [a.yaml]',
      'app/a.yaml': accountAndBinding('web'),
      'cluster/flux-system/kustomization.yaml': 'resources: [sync.yaml]',
      'cluster/flux-system/sync.yaml': fluxKustomization('{path: ./cluster}'),
      'cluster/tenants.yaml': fluxKustomization('{path: ./tenants}'),
      [file]: fluxKustomization('{path: ./app, targetNamespace: prod}'),
    });
    expect(await check({ ignoreMissingSchemas: true })).toEqual(expected);
  });

  it.each([
    ['apiVersion: example.com/v1\nkind: Box\nmetdata: {name: a}', 'a.yaml:2 build-failed'],
    ['apiVersion: v1\nkind: ConfigMap\nmetadata: {}', 'a.yaml:3 missing-field'],
  ])('has one error for an object without a name: %j', async (text, expected) => {
    useFiles({ 'kustomization.yaml': 'resources: [a.yaml]', 'a.yaml': text });
    expect(await check()).toEqual([expected]);
  });
});

describe('a root that is not built', () => {
  it.each(['text', 'short', 'json', 'junit', 'sarif', 'github'])('is in -o %s', async (format) => {
    useFiles(repository);
    removePrograms();
    expect(await runCli(['validate', '.', '-o', format])).toMatchObject({
      code: 2,
      stdout: expect.stringContaining('not built, because neither kubectl nor kustomize'),
    });
  });

  it('has its own warning for Helm, and fails if -k names it', async () => {
    const chart = 'helmCharts: [{name: a}]';
    useFiles({ 'a/kustomization.yaml': chart, 'b/kustomization.yaml': chart });
    expect(await check()).toEqual([
      'a/kustomization.yaml:1 not-built warning',
      'b/kustomization.yaml:1 not-built warning',
    ]);
    expect(await runCli(['validate', '-k', 'a'])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('cannot build a, because helmCharts needs Helm'),
    });
  });

  it('has the errors that no edit can cure', async () => {
    useFiles({
      'kustomization.yaml': `resources: [web.yaml]
patches: [{path: patch.yaml}]
vars: [{name: ACCOUNT, objref: {apiVersion: apps/v1, kind: Deployment, name: web}}]`,
      'web.yaml': `${withoutImage.replace('value: a', 'value: 1')}      serviceAccountName: $(ACCOUNT)\n      dnsPolicy: none\n`,
      'patch.yaml': patchOf('- {name: web, env: [{name: A, value: a}]}'),
    });
    removePrograms();
    expect(await check()).toEqual([
      'kustomization.yaml:1 not-built warning',
      'web.yaml:18 invalid-value',
      lacksKustomize,
    ]);
  });

  it('still has its other parts built if it only collects them', async () => {
    useFiles({
      ...repository,
      'kustomization.yaml': 'resources: [prod, chart]',
      'chart/kustomization.yaml': 'helmCharts: [{name: a}]',
      'prod/web.yaml': patchOf('- name: wbe'),
    });
    expect(await check()).toEqual([
      'chart/kustomization.yaml:1 not-built warning',
      'prod/web.yaml:9 missing-field',
    ]);
  });

  it.each([
    'resources: [URL]',
    'components: [URL]',
    'patches: [{path: URL}]',
    'ConfigMapGenerator: [{name: a, files: [a=URL]}]',
    'transformers: ["{apiVersion: builtin, kind: PatchTransformer, metadata: {name: a}, path: URL}"]',
  ])('opens no connection for %s', async (text) => {
    let connections = 0;
    const server = createServer((socket) => {
      connections++;
      socket.destroy();
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => server.close());
    const url = `http://127.0.0.1:${server.address().port}/a/b`;
    useFiles({ 'kustomization.yaml': text.replace('URL', url) });
    expect(await check()).toEqual(['kustomization.yaml:1 not-built warning']);
    expect(connections).toBe(0);
  });

  it.each([
    'resources: [../outside]',
    'resources: [../outside/a.yaml]',
    'resources: [link]',
    'resources: [/link/../a.yaml]',
    'configMapGenerator: [{name: a, files: [.git/HEAD]}]',
    'generators: ["{apiVersion: example.com/v1, kind: Script, metadata: {name: a}}"]',
  ])('reads nothing else and runs no plugin for %s', async (text) => {
    useFiles({
      'inside/.git/HEAD': '',
      'inside/kustomization.yaml': text,
      'outside/kustomization.yaml': 'resources: [a.yaml]',
      'outside/a.yaml': configMap('Private'),
    });
    process.chdir('inside');
    symlinkSync('../outside', 'link');
    expect(await check({ paths: 'kustomization.yaml' })).toEqual([
      'kustomization.yaml:1 not-built warning',
    ]);
  });

  it.each([
    ['../../base', 'did you mean "../base"?'],
    ['../../../base/web.yaml', 'did you mean "../base/web.yaml"?'],
    ['../../other', expect.stringMatching(/^its files are checked alone/)],
    ['../../link', expect.stringMatching(/^its files are checked alone/)],
  ])('has a hint for the base %s, outside the repository', async (path, hint) => {
    useFiles({
      'inside/.git/HEAD': '',
      'inside/base/kustomization.yaml': 'resources: [web.yaml]',
      'inside/base/web.yaml': deployment,
      'inside/prod/kustomization.yaml': `resources: [${path}]`,
      'outside/a.yaml': '',
    });
    process.chdir('inside');
    symlinkSync('../outside', 'link');
    expect((await validateManifests({ paths: 'prod' })).diagnostics).toMatchObject([
      { code: 'not-built', hint },
    ]);
  });
});

describe('-k with a base outside the repository', () => {
  const checkRoot = () => check({ paths: [], kustomize: '.' });
  const objects = [deployment, configMap('Bad'), configMap('Worse')].join('---\n');

  beforeEach(() => {
    useFiles({
      'inside/.git/HEAD': '',
      'inside/own.yaml': configMap('own'),
      'inside/patch.yaml': patchOf('- name: wbe'),
      'outside/kustomization.yaml': 'resources: [all.yaml]',
      'outside/all.yaml': objects,
    });
    process.chdir('inside');
  });

  async function serveFile(status = 200) {
    const server = createHttpServer((_, response) => response.writeHead(status).end(objects));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => server.close());
    return `http://127.0.0.1:${server.address().port}/all.yaml`;
  }

  function commitBase() {
    const settings = ['user.name=test', 'user.email=test@example.com', 'commit.gpgsign=false'];
    const flags = ['-C', '../outside', ...settings.flatMap((setting) => ['-c', setting])];
    for (const command of [
      ['init', '--quiet'],
      ['add', '.'],
      ['commit', '-m', 'Add the base'],
    ])
      execFileSync('git', [...flags, ...command]);
    return pathToFileURL('../outside').href;
  }

  it.each([
    ['a directory', () => '../outside'],
    ['the URL of a file', serveFile],
    ['the URL of a git repository', commitBase],
  ])('reports each mistake in %s at its entry or its patch', async (_, provideBase) => {
    const resources = `resources:\n- own.yaml\n- ${await provideBase()}\n`;
    writeFileSync('kustomization.yaml', `${resources}patches: [{path: patch.yaml}]`);
    expect(await checkRoot()).toEqual([
      'kustomization.yaml:3 invalid-value',
      'kustomization.yaml:3 invalid-value',
      'patch.yaml:9 missing-field',
    ]);
  });

  it('passes without a warning if the objects are valid, and counts each', async () => {
    writeFileSync('../outside/all.yaml', `${configMap('a')}---\n${configMap('b')}`);
    writeFileSync('kustomization.yaml', 'resources: [own.yaml, ../outside]');
    expect(await validateManifests({ kustomize: '.' })).toMatchObject({
      diagnostics: [],
      counts: { objects: 3 },
    });
  });

  it('keeps the load restrictor, so that it reads no single file from there', async () => {
    useFiles({
      'inside/.git/HEAD': '',
      'inside/own.yaml': configMap('own'),
      'inside/app/kustomization.yaml': 'resources: [../own.yaml, ../../private.yaml]',
      'private.yaml': configMap('Private'),
    });
    process.chdir('inside/app');
    expect(await checkRoot()).toEqual(['kustomization.yaml:1 load-restriction']);
  });

  it("gives git's reason for a missing ref", async () => {
    writeFileSync('kustomization.yaml', `resources: ['${commitBase()}?ref=v9']`);
    expect((await validateManifests({ kustomize: '.' })).diagnostics).toMatchObject([
      { message: expect.stringMatching(/^kustomize fails: git fetch: .*v9/) },
    ]);
  });

  it('is not turned on by the name of a file that pre-commit passes', async () => {
    useFiles({ '-ka.geojson': configMap('Bad') });
    expect(await runCli(['validate', '-ka.geojson'])).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('-ka.geojson:4:'),
    });
  });

  it('fails if the base cannot be fetched, without the password in its message', async () => {
    const url = (await serveFile(404)).replace('//', '//user:hunter2@');
    writeFileSync('kustomization.yaml', `resources: ['${url}']`);
    expect(await validateManifests({ kustomize: '.' })).toMatchObject({
      ok: false,
      diagnostics: [{ code: 'build-failed', message: expect.not.stringContaining('hunter2') }],
    });
  });
});

describe('a file that is not sent as it is written', () => {
  const partial = 'apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\n';

  it.each([
    [
      'a patch with a target and no apiVersion',
      {
        'kustomization.yaml': 'resources: [a.yaml]\npatches: [{path: p.yaml, target: {name: a}}]',
        'p.yaml': 'kind: ConfigMap\nmetadata: {name: a}\ndata: {a: b}',
      },
    ],
    [
      'a patch that a comment switches off',
      {
        'kustomization.yaml': 'resources: [a.yaml]\n#patches:\n#- path: p.yaml',
        'p.yaml': partial,
      },
    ],
    ['an unused patch', { 'kustomization.yaml': 'resources: [a.yaml]', 'patches/p.yaml': partial }],
    [
      'an unused JSON patch',
      {
        'kustomization.yaml': 'resources: [a.yaml]',
        'a-patch.yaml': '- {op: remove, path: /data}',
      },
    ],
    [
      "a generator's file",
      {
        'kustomization.yaml': 'configMapGenerator: [{name: b, files: [p.yaml]}]',
        'p.yaml': partial,
      },
    ],
    [
      'a kustomization.yaml with the objects of Flux',
      {
        'kustomization.yaml': `${configMap('b')}---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: a}`,
        '.frontdesk.yaml': 'validate: {ignoreMissingSchemas: true}',
      },
    ],
    [
      'a resource of a Component that no root includes',
      { 'kustomization.yaml': `${component}resources: [p.yaml]`, 'p.yaml': partial },
    ],
    [
      'a Namespace with labels that its kustomization renames',
      {
        'kustomization.yaml': 'resources: [p.yaml]\nnamespace: prod\nnamePrefix: a-',
        'p.yaml': 'apiVersion: v1\nkind: Namespace\nmetadata: {name: _, labels: {a: b}}',
      },
    ],
    [
      'a patch that removes an unknown field',
      {
        'kustomization.yaml': 'resources: [a.yaml]\npatches: [{path: p.yaml}]',
        'p.yaml': configMap('a', 'spec: null'),
      },
    ],
    ["a chart's values", { 'Chart.yaml': 'name: a', 'values.yaml': partial }],
  ])('has no error if it is %s, with or without a program', async (_, files) => {
    useFiles({ 'a.yaml': configMap('a'), ...files });
    const listErrors = async () =>
      (await validateManifests({ paths: '.' })).diagnostics.filter((it) => it.severity === 'error');
    expect(await listErrors()).toEqual([]);
    removePrograms();
    expect(await listErrors()).toEqual([]);
  });

  it.each([
    ['patchs: [{path: web.yaml}]', 'unknown-field'],
    ['patches: [{path: web.yml}]', 'missing-file'],
    ['patches: [{path: web.yaml}', 'syntax'],
    ['patches: [web.yaml]', 'build-failed'],
  ])('is not blamed for %s in its kustomization', async (fields, code) => {
    useFiles({ ...repository, ...withOverlay(fields), 'prod/web.yaml': partial });
    for (const paths of ['prod', 'prod/web.yaml'])
      expect(await check({ paths })).toEqual([`prod/kustomization.yaml:2 ${code}`]);
  });

  it('may have "patch" within its name if a kustomization lists its object', async () => {
    useFiles({ ...repository, 'prod/web-patch-old.yaml': partial });
    expect(await check({ paths: 'prod/web-patch-old.yaml' })).toEqual([]);
  });

  it('may be an unused patch for an object of a chart', async () => {
    useFiles({ 'kustomization.yaml': 'helmCharts: [{name: a}]', 'web-patch.yaml': partial });
    expect(await check()).toEqual(['kustomization.yaml:1 not-built warning']);
  });

  it('gets a warning for a mistake if it is an unused patch', async () => {
    useFiles({
      'kustomization.yaml': 'resources: [web.yaml]',
      'web.yaml': deployment,
      'patch.yaml': `${partial}sepc: {}`,
    });
    expect(await check()).toEqual(['patch.yaml:4 unknown-field warning']);
  });

  it.each([
    'patch-operator/a.yaml',
    'jobs/os-patch.yaml',
    'os-patch-job.yaml',
    'os-patch.yaml',
    'patch-job.yaml',
    'patch/job.yaml',
  ])('is not %s', async (file) => {
    useFiles({ 'kustomization.yaml': 'resources: []', [file]: withoutImage });
    expect(await check({ paths: file })).toEqual([`${file}:13 missing-field`]);
  });

  it('is checked if another kustomization lists it as a resource', async () => {
    useFiles({
      'a/kustomization.yaml': 'resources: [a.yaml]',
      'a/a.yaml': configMap('Bad'),
      'z/kustomization.yaml': 'configMapGenerator: [{name: z, files: [../a/a.yaml]}]',
    });
    expect(await check({ ignore: 'load-restriction' })).toEqual(['a/a.yaml:4 invalid-value']);
  });
});

it('.gitignore hides no file that git tracks, or that a nearer pattern includes again', async () => {
  useFiles({
    '.gitignore': 'build/\n*secret*\n',
    'app/.gitignore': '!build/\n',
    'app/build/a.yaml': configMap('Bad'),
    'build/a.yaml': configMap('Bad'),
    'sealed-secret.yaml': configMap('Bad'),
    'untracked-secret.yaml': configMap('Bad'),
    '.git/HEAD': 'ref: refs/heads/main\n',
  });
  execFileSync('git', ['init', '--quiet']);
  execFileSync('git', ['add', '--force', 'sealed-secret.yaml']);
  expect(await check()).toEqual([
    'app/build/a.yaml:4 invalid-value',
    'sealed-secret.yaml:4 invalid-value',
  ]);
});
