// Generated kustomizations, against the program on PATH. PROPERTY_SEED chooses other ones, and
// COUNT sets their number.
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { listPrograms } from '../../../../checkers/repository/kustomize/choose-program.ts';
import {
  builtInPluginPaths,
  kustomizationPaths,
} from '../../../../checkers/repository/kustomize/fields.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { ManifestFuzzer } from '../../../support/objects/manifest-fuzzer.ts';
import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { check, validate } from '../check.ts';
import { seed as firstSeed } from '../../../support/seeds.ts';

putProgramsOnPath();

const object = (apiVersion, kind, name, namespace?) => ({
  apiVersion,
  kind,
  metadata: { name, namespace },
});
const configMap = (name, namespace?) => object('v1', 'ConfigMap', name, namespace);
const role = (namespace?) => object('rbac.authorization.k8s.io/v1', 'ClusterRole', 'a', namespace);

/** Each is valid for the API server, so only kustomize can be the reason for an error. */
const objects = [
  ...['a', 'b', 'c'].flatMap((name) =>
    [undefined, 'default', 'shop'].map((it) => configMap(name, it)),
  ),
  ...[undefined, 'shop', 'mail'].map(role),
  ...['shop', 'mail'].map((name) => object('v1', 'Namespace', name)),
  ...[undefined, 'shop'].map((it) => object('example.com/v1', 'Widget', 'a', it)),
];

const fields = [
  ...Array.from({ length: 12 }, () => ({})),
  ...['shop', 'mail', ''].map((namespace) => ({ namespace })),
  ...['fifo', 'FIFO', 'legacy'].map((order) => ({ sortOptions: { order } })),
  ...['originAnnotations', 'origin'].map((it) => ({ buildMetadata: [it] })),
  ...['a', 'z'].flatMap((name) => [
    { patches: [{ patch: JSON.stringify({ ...configMap(name), data: { key: 'value' } }) }] },
    { configMapGenerator: [{ name, behavior: 'merge' }] },
    { configMapGenerator: [{ name }] },
    { replicas: [{ name, count: 1 }] },
  ]),
  { namePrefix: 'x-' },
  { nameSufix: '-x' },
  { metadata: { name: 'x' } },
  { metadata: { nmae: 'x' } },
  { kind: 'Kustomization' },
  { apiVersion: 'kustomize.config.k8s.io/v1' },
  { labels: [{ pairs: { a: 'b' } }] },
  { images: [{ name: 'a', newTag: 1 }] },
  { patches: [{ patch: '- {op: add, path: /metadata/annotations/a, value: b}', target: {} }] },
];

function generate(seed) {
  const random = new ManifestFuzzer(seed);
  const files = {};
  const addLayer = (directory, bases) => {
    const names = Array.from(
      { length: random.below(3) + 1 - bases.length },
      (_, it) => `${it}.yaml`,
    );
    for (const name of names) files[`${directory}/${name}`] = random.pick(objects);
    const resources = [...bases, ...names, ...(random.below(20) === 0 ? ['0.yaml'] : [])];
    files[`${directory}/kustomization.yaml`] = { resources, ...random.pick(fields) };
  };
  const hasBase = random.below(2) === 0;
  if (hasBase) addLayer('base', []);
  addLayer('root', hasBase ? ['../base'] : []);
  return files;
}

describe('a generated kustomization', () => {
  const seeds = Array.from(
    { length: Number(process.env['COUNT'] ?? 20) },
    (_, it) => firstSeed + it,
  );

  it.each(seeds)('passes if and only if the program builds it (seed %d)', async (seed) => {
    const files = generate(seed);
    useFiles(files);
    const [
      {
        build: [program, verb],
      },
    ] = await listPrograms(process.env);
    const { ok } = await validate();
    expect({ files, ok }).toEqual({ files, ok: spawnSync(program, [verb, 'root']).status === 0 });
  });
});

/** Returns a value in which a member such as `patches.path` names a file. */
function naming(member, file) {
  const [name, key] = member.split('.');
  const isSingle = (it) => ['path', 'env', 'valuesFile', 'targetFilePath'].includes(it);
  if (key === undefined) return { [name]: isSingle(name) ? file : [file] };
  const entry = { [key]: isSingle(key) ? file : [file] };
  return { [name]: name === 'openapi' ? entry : [entry] };
}

describe.each(['../outside/a.yaml', 'link.yaml'])('%s is not read through', (path) => {
  const plugin = (member) => ({
    ...object('builtin', 'PatchTransformer', 'a'),
    ...naming(member, path),
  });
  it.each([
    ...Object.keys(kustomizationPaths).map((it) => [it, naming(it, path), {}]),
    ...Object.keys(builtInPluginPaths).map((it) => [
      `a plugin's ${it}`,
      { transformers: ['plugin.yaml'] },
      plugin(it),
    ]),
  ])('%s', async (_, kustomization, configuration) => {
    useFiles({
      'inside/.git/HEAD': '',
      'inside/kustomization.yaml': kustomization,
      'inside/plugin.yaml': configuration,
      'outside/a.yaml': 'PRIVATE: [',
    });
    process.chdir('inside');
    symlinkSync('../outside/a.yaml', 'link.yaml');
    const report = await validate({ paths: 'kustomization.yaml' });
    expect(JSON.stringify(report)).toContain('leads out of the repository');
    expect(JSON.stringify(report)).not.toContain('PRIVATE');
  });
});

describe('the program', () => {
  /** Each program fails, and prints its name and then `message`. */
  function usePrograms(versions, message = '') {
    mkdirSync('bin');
    for (const [name, version] of Object.entries(versions)) {
      writeFileSync(
        `bin/${name}`,
        `#!/bin/sh
case "$*" in version*|*--help) echo '"kustomizeVersion": "v${version}"'; exit;; esac
echo 'error: from ${name} ${message}' >&2; exit 1`,
      );
      chmodSync(`bin/${name}`, 0o755);
    }
    const previous = process.env['PATH'];
    process.env['PATH'] = `${resolve('bin')}${delimiter}${previous}`;
    onTestFinished(() => {
      process.env['PATH'] = previous;
    });
  }

  it.each([
    ['5.0.4', '5.8.1', 'the program is "kustomize build", with kustomize 5.8.1'],
    ['5.10.0', '5.8.1', 'the program is "kubectl kustomize", with kustomize 5.10.0'],
  ])('is the newer of kubectl with %s and kustomize %s', async (kubectl, kustomize, hint) => {
    useFiles({ 'kustomization.yaml': 'namePrefix: a' });
    usePrograms({ kubectl, kustomize });
    expect((await validate()).diagnostics).toMatchObject([{ code: 'build-failed', hint }]);
  });

  it('may repeat a Secret in an unknown message, which the report does not', async () => {
    useFiles({
      'kustomization.yaml': `patches: [{path: secret.yaml}]
secretGenerator: [{name: b, literals: [A=second-password], envs: [b.env]}]`,
      'secret.yaml': { ...object('v1', 'Secret', 'a'), stringData: { a: 'first-password' } },
      'b.env': 'B=third-password',
    });
    usePrograms({ kubectl: '6.0.0' }, 'first-password second-password third-password');
    expect((await validate()).diagnostics[0].message).toBe(
      'kustomize fails: from kubectl <hidden> <hidden> <hidden>',
    );
  });
});

it.each([
  ['an order that only a top kustomization is asked for', { sortOptions: { order: 'FIFO' } }, []],
  ['a cluster-scoped object in two namespaces', {}, ['b.yaml']],
])('fails for %s', async (_, rest, more) => {
  useFiles({
    'kustomization.yaml': { resources: ['a.yaml', ...more], ...rest },
    'a.yaml': role('shop'),
    'b.yaml': role('mail'),
  });
  expect(await check()).toEqual([expect.stringContaining('build-failed')]);
});
