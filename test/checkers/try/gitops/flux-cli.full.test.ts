// Compares builds, variables and the tables of fields with the real flux CLI. Without it on PATH,
// these tests are skipped, except in CI.
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { devNull } from 'node:os';
import { dump, loadAll } from 'js-yaml';
import { resolveOptions } from '../../../../checkers/try/input/options.ts';
import { fluxHelmRelease } from '../../../../checkers/repository/flux/flux-helm-release.ts';
import { fluxKustomization } from '../../../../checkers/repository/flux/flux-kustomization.ts';
import { expandPaths } from '../../../../checkers/repository/model/spec-fields.ts';
import { runTry as runEngine } from '../../../../checkers/try/run.ts';
import { findProgram } from '../../../../runtime/process/programs.ts';
import { app, configMap } from '../objects.ts';
import { putProgramsOnPath } from '../programs-on-path.ts';
import { enterRepository } from '../repository-files.ts';
import { fixture, runTry, write } from '../run-try.ts';
import { expansions, invalidExpressions, variables } from '../../repository/flux/expressions.ts';
import { kustomization, source } from './flux-objects.ts';
import { describeNeeding } from '../../../support/needing.ts';

putProgramsOnPath();

const describeWithFlux = describeNeeding('flux', findProgram('flux') !== undefined);

function flux(args: string[], input = '') {
  const env = { PATH: process.env['PATH'], KUBECONFIG: devNull, ...variables };
  const result = spawnSync('flux', args, { env, input, encoding: 'utf8', maxBuffer: 2 ** 26 });
  if (result.error) throw result.error;
  return result;
}

const readCrds = () =>
  loadAll(flux(['install', '--export']).stdout).filter(
    (it) => it?.kind === 'CustomResourceDefinition',
  );

/** Leaves out what only one side adds: Flux's own labels, and empty maps of metadata. */
function comparable(objects) {
  return objects
    .map(({ metadata: { labels = {}, annotations = {}, name, namespace }, ...rest }) => {
      const own = Object.entries(labels).filter(([key]) => !key.startsWith('kustomize.toolkit'));
      return {
        ...rest,
        metadata: { name, namespace, annotations, labels: Object.fromEntries(own) },
      };
    })
    .sort((a, b) => (a.kind + a.metadata.name).localeCompare(b.kind + b.metadata.name));
}

/** Each side gives its objects, or `failed`. */
async function buildBoth(files: object, spec: object) {
  const object = kustomization('apps', { interval: '1m', prune: true, ...spec });
  enterRepository({ ...files, 'sync.yaml': [source, object], 'one.yaml': object });
  const args = ['--path=apps', '--kustomization-file=one.yaml', '--namespace=default', '--dry-run'];
  const { status, stdout } = flux(['build', 'kustomization', 'apps', ...args]);
  const real = status === 0 ? comparable(loadAll(stdout).filter(Boolean)) : 'failed';
  let ours;
  await runEngine(resolveOptions({ path: 'sync.yaml', phases: [] }, String), {
    onReport: async ({ coverage }, { origins }) => {
      const delivered = origins.listManifests().filter((it) => !it.apiVersion.includes('fluxcd'));
      const distinct = new Map(delivered.map((it) => [it.kind + it.metadata.name, it]));
      const isBuilt = coverage.checked.some((line) => line.startsWith('Kustomization'));
      ours = isBuilt ? comparable([...distinct.values()]) : 'failed';
    },
  });
  return { real, ours };
}

const web = { 'apps/web.yaml': app('web') };
const replicas = (value: number) => ({
  target: { kind: 'Deployment' },
  patch: `- {op: add, path: /spec/replicas, value: ${value}}`,
});
const substitute = { A: 'web', COUNT: '2', QUOTE: 'a"b\\c', LINES: 'a\nb' };

const builds: Record<string, [object, object]> = {
  'hidden, empty and JSON files, and a nested kustomization': [
    {
      ...web,
      'apps/.hidden/a.yaml': configMap('hidden'),
      'apps/empty.yaml': '# Nothing.',
      'apps/b.json': JSON.stringify(configMap('json')),
      'apps/sub/kustomization.yaml': { namePrefix: 'sub-', resources: ['a.yaml'] },
      'apps/sub/a.yaml': configMap('a'),
      'apps/sub/unlisted.yaml': configMap('unlisted'),
    },
    { commonMetadata: { labels: { team: 'a' }, annotations: { owner: 'b' } } },
  ],
  "fields that replace or follow the directory's own": [
    {
      ...web,
      'apps/kustomization.yaml': {
        namespace: 'own',
        namePrefix: 'own-',
        resources: ['web.yaml'],
        images: [{ name: 'nginx', newName: 'other' }],
        patches: [replicas(2)],
      },
    },
    { namePrefix: 'flux-', images: [{ name: 'nginx', newTag: '2' }], patches: [replicas(3)] },
  ],
  'a generator and a component with files outside the directory': [
    {
      'apps/kustomization.yaml': {
        resources: ['../shared/web.yaml'],
        configMapGenerator: [{ name: 'settings', files: ['a.conf=../shared/a.conf'] }],
        patches: [{ target: { name: 'extra' }, patch: '- {op: add, path: /data, value: {a: b}}' }],
      },
      'shared/web.yaml': app('web'),
      'shared/a.conf': 'name = ${A}\n',
      'part/kustomization.yaml': { kind: 'Component', resources: ['a.yaml'] },
      'part/a.yaml': configMap('extra'),
    },
    {
      components: ['../part', '../absent'],
      ignoreMissingComponents: true,
      postBuild: { substitute },
    },
  ],
  'an unknown field and an unquoted tag': [
    {
      ...web,
      'apps/kustomization.yaml':
        'resources: [web.yaml]\nfoo: 1\nimages: [{name: nginx, newTag: 1.2}]',
    },
    {},
  ],
  'a transformer with a file of its own': [
    {
      ...web,
      'apps/kustomization.yaml': { resources: ['web.yaml'], transformers: ['patcher.yaml'] },
      'apps/patcher.yaml': {
        apiVersion: 'builtin',
        kind: 'PatchTransformer',
        metadata: { name: 'a' },
        target: { kind: 'Deployment' },
        path: 'patch.txt',
      },
      'apps/patch.txt': replicas(4).patch,
    },
    {},
  ],
  'variables in quoted, plain and block strings': [
    {
      'apps/a.yaml': [
        configMap('a', {
          data: {
            quoted: '*.${QUOTE}',
            colon: 'a: ${QUOTE}',
            plain: '${QUOTE}',
            lines: '${LINES}',
            script: 'cd $${HOME}\necho "${QUOTE}" ${B:-${A}}\n',
            number: '${COUNT}',
          },
        }),
        configMap(
          'b',
          { data: { kept: '${A}' } },
          { annotations: { 'kustomize.toolkit.fluxcd.io/substitute': 'disabled' } },
        ),
      ],
    },
    { postBuild: { substitute } },
  ],
};

const failingBuilds: Record<string, [object, object]> = {
  'a file that is no manifest': [{ ...web, 'apps/values.yaml': { a: 1 } }, {}],
  'an object in two files': [{ ...web, 'apps/copy.yaml': app('web') }, {}],
  'a missing component': [web, { components: ['../absent'] }],
  'an invalid kustomization.yaml': [{ 'apps/kustomization.yaml': 'resources: [' }, {}],
  'an invalid name of a variable': [web, { postBuild: { substitute: { 'a-b': 'c' } } }],
  'a value that breaks the YAML': [
    { 'apps/a.yaml': configMap('a', { data: { a: '*.${A}' } }) },
    { postBuild: { substitute: { A: "it's" } } },
  ],
};

describeWithFlux('the flux CLI', () => {
  it('expands the expressions as the table says', () => {
    const { stdout } = flux(['envsubst'], Object.keys(expansions).join('\n'));
    expect(stdout.replace(/\n$/, '').split('\n')).toEqual(Object.values(expansions));
    for (const [text, message] of Object.entries(invalidExpressions))
      expect([text, flux(['envsubst'], text).stderr]).toEqual([
        text,
        expect.stringContaining(message),
      ]);
  });

  it.each(Object.entries(builds))('builds the same objects for %s', async (_, [files, spec]) => {
    const { real, ours } = await buildBoth(files, spec);
    expect(real).not.toBe('failed');
    expect(ours).toEqual(real);
  });

  it.each(Object.entries(failingBuilds))('fails too for %s', async (_, [files, spec]) => {
    expect(await buildBoth(files, spec)).toEqual({ real: 'failed', ours: 'failed' });
  });

  it.each([fluxKustomization, fluxHelmRelease])(
    'has no field of $kind that the table lacks',
    ({ kind, fields }) => {
      const paths = expandPaths(Object.values(fields).join(' '));
      const findMissing = (schema, path: string): string[] => {
        if (paths.includes(path)) return [];
        const { properties } = schema.items ?? schema;
        if (properties === undefined) return [path];
        return Object.entries(properties).flatMap(([name, it]) =>
          findMissing(it, path ? `${path}.${name}` : name),
        );
      };
      const [version] = readCrds().find(({ spec }) => spec.names.kind === kind).spec.versions;
      expect(findMissing(version.schema.openAPIV3Schema.properties.spec, '')).toEqual([]);
    },
  );

  it.each([
    ['misspelled', /unknown field "spec\.value"/],
    ['retired', /v2beta1/],
    ['incomplete', /spec\.prune: Required value/],
  ])(
    'has CRDs with which the %s object is rejected',
    async (name, message) => {
      const crds = write();
      writeFileSync(
        crds,
        readCrds()
          .map((it) => dump(it))
          .join('---\n'),
      );
      const path = fixture(`inputs/gitops/invalid-flux-object/repo/${name}`);
      const { code, errors } = await runTry(path, '-f', crds, '--phases=install');
      expect({ code, errors }).toEqual({ code: 1, errors: [expect.stringMatching(message)] });
    },
    120_000,
  );
});
