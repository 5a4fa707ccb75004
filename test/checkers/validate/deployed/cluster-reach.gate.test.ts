import { runValidate } from '../../../../checkers/validate/run.ts';
import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { check } from '../check.ts';

putProgramsOnPath();

const kustomization = (name: string, spec: object): object => ({
  apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
  kind: 'Kustomization',
  metadata: { name, namespace: 'flux-system' },
  spec: { sourceRef: { kind: 'GitRepository', name: 'flux-system' }, ...spec },
});

const configMap = (data: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'a', namespace: 'flux-system' },
  data,
});

const named = 'apps/one/map.yaml';

describe('a run on one file', () => {
  it('builds no cluster whose variables lead to other directories', async () => {
    const cluster = (name: string): object => ({
      [`clusters/${name}/kustomization.yaml`]: 'resources: [top.yaml]',
      [`clusters/${name}/top.yaml`]: kustomization('top', {
        path: 'teams',
        postBuild: { substitute: { SITE: name } },
      }),
      [`apps/${name}/map.yaml`]: configMap(),
    });
    useFiles({
      ...cluster('one'),
      ...cluster('two'),
      'teams/web.yaml': kustomization('web', { path: 'apps/${SITE}' }),
    });
    const activities: string[] = [];
    await runValidate({ paths: named }, String, { onProgress: (it) => activities.push(it) });
    expect(activities.filter((it) => it.startsWith('building'))).toEqual([
      'building clusters/one',
      'building teams',
      'building apps/one',
    ]);
  });

  const patching = (patch: object): object => ({
    patches: [{ target: { name: 'web' }, patch: JSON.stringify(patch) }],
  });
  const replacement = {
    source: { kind: 'ConfigMap', fieldPath: 'data.PATH' },
    targets: [{ select: { name: 'web' }, fieldPaths: ['spec.path'] }],
  };

  it.each([
    ['a merge patch', { top: patching(kustomization('web', { path: 'apps/one' })) }],
    ['a JSON patch', { top: patching([{ op: 'replace', path: '/spec/path', value: 'apps/one' }]) }],
    [
      'a replacement',
      {
        files: {
          'teams/kustomization.yaml': {
            resources: ['web.yaml', '../cluster/map.yaml'],
            replacements: [replacement],
          },
        },
      },
    ],
    [
      'a replacement of the whole spec',
      {
        cause: 'teams/kustomization.yaml',
        files: {
          'teams/model.yaml': {
            ...kustomization('model', { path: 'apps/one', targetNamespace: 'Wrong' }),
            apiVersion: 'example.com/v1',
            kind: 'Model',
          },
          'teams/kustomization.yaml': {
            resources: ['web.yaml', 'model.yaml'],
            replacements: [
              {
                source: { kind: 'Model', fieldPath: 'spec' },
                targets: [{ select: { name: 'web' }, fieldPaths: ['spec'] }],
              },
            ],
          },
        },
      },
    ],
    [
      'the default of a variable',
      { top: { postBuild: { substitute: { A: 'b' } } }, web: { path: 'apps/${SITE:=one}' } },
    ],
    [
      'a variable of a ConfigMap',
      {
        top: { postBuild: { substituteFrom: [{ kind: 'ConfigMap', name: 'a' }] } },
        web: { path: 'apps/${SITE}', postBuild: { substitute: { SITE: 'two' } } },
      },
    ],
    [
      'a transformer',
      {
        web: { path: 'one' },
        files: {
          'teams/kustomization.yaml': 'resources: [web.yaml]\ntransformers: [prefix.yaml]',
          'teams/prefix.yaml': {
            apiVersion: 'builtin',
            kind: 'PrefixTransformer',
            metadata: { name: 'a' },
            prefix: 'apps/',
            fieldSpecs: [{ path: 'spec/path' }],
          },
        },
      },
    ],
    [
      'an excluded patch',
      {
        top: { path: 'excluded' },
        files: {
          'excluded/site/kustomization.yaml': {
            resources: ['../../teams/web.yaml'],
            ...patching(kustomization('web', { path: 'apps/one' })),
          },
        },
      },
    ],
    [
      'a patch file of an excluded kustomization',
      {
        top: { path: 'excluded/site' },
        files: {
          'excluded/site/kustomization.yaml': {
            resources: ['../../teams/web.yaml'],
            patches: [{ target: { name: 'web' }, path: '../../patches/path.yaml' }],
          },
          'patches/path.yaml': '- { op: replace, path: /spec/path, value: apps/one }',
        },
      },
    ],
    ['a base', { files: { 'apps/two/kustomization.yaml': 'resources: [../one/map.yaml]' } }],
    [
      'a component',
      {
        web: { components: ['../one'] },
        files: { 'apps/one/kustomization.yaml': 'kind: Component\nresources: [map.yaml]' },
      },
    ],
  ])('finds the delivery that reaches the file through %s', async (_way, given) => {
    const { top, web, files, cause = 'teams/web.yaml' } = given;
    useFiles({
      'cluster/top.yaml': kustomization('top', { path: 'teams', ...top }),
      'cluster/map.yaml': configMap({ SITE: 'one', PATH: 'apps/one' }),
      'cluster/kustomization.yaml': 'resources: [top.yaml, map.yaml]',
      'teams/web.yaml': kustomization('web', {
        path: 'apps/two',
        targetNamespace: 'Wrong',
        ...web,
      }),
      'apps/two/account.yaml': {
        apiVersion: 'v1',
        kind: 'ServiceAccount',
        metadata: { name: 'a' },
      },
      [named]: configMap(),
      ...files,
    });
    expect(await check({ paths: named, exclude: 'excluded' })).toContain(
      `${cause}:1 invalid-value`,
    );
  });
});
