import { symlinkSync } from 'node:fs';
import { configMap, object } from '../objects.ts';
import { putProgramsOnPath } from '../programs-on-path.ts';
import { chartFile, enterRepository } from '../repository-files.ts';
import { runTry, writeFiles } from '../run-try.ts';
import {
  gitRepository,
  helmRelease,
  kustomization,
  namesOf,
  source,
  sourceRef,
} from './flux-objects.ts';

putProgramsOnPath();

it('try renders nothing that is remote or outside the repository, and gives each reason', async () => {
  const outside = writeFiles({
    'a.yaml': [configMap('outside')],
    'kustomization.yaml': [{ resources: ['a.yaml'] }],
  });
  enterRepository({
    '.git/config': '[remote "origin"]\n\turl = git@git.example.com:team/fleet.git\n',
    'chart/Chart.yaml': chartFile('shop'),
    'chart/templates/map.yaml': configMap('inside'),
    'cluster.yaml': [
      source,
      gitRepository('upstream', { url: 'https://user:token@git.example.com/other/project' }),
      kustomization('remote', { path: 'chart', sourceRef: { ...sourceRef, name: 'upstream' } }),
      kustomization('no-source', {
        path: 'chart',
        sourceRef: { ...sourceRef, name: 'elsewhere' },
      }),
      ...['..', 'link', 'linked-file', 'linked-base', 'remote-base', 'remote-bsae'].map((path) =>
        kustomization(path.replace('..', 'parent'), { path }),
      ),
      helmRelease('linked-template', 'chart'),
      helmRelease('dependency', 'umbrella'),
    ],
    'linked-file/.keep': '',
    'linked-base/kustomization.yaml': { resources: ['../link'] },
    'remote-base/kustomization.yaml': { resources: ['http://127.0.0.1:1/a.yaml'] },
    'umbrella/Chart.yaml': chartFile('umbrella', {
      dependencies: [{ name: 'db', version: '1.0.0' }],
    }),
  });
  symlinkSync(outside, 'link');
  for (const link of ['linked-file/a.yaml', 'chart/templates/a.yaml'])
    symlinkSync(`${outside}/a.yaml`, link);
  const report = await runTry('cluster.yaml', '--phases', 'install');
  const reasons = report.notRendered.map(({ object, reason }) => [object.name, reason]);
  expect(Object.fromEntries(reasons)).toEqual({
    remote: 'its source https://git.example.com/other/project is remote',
    'no-source': 'its source, GitRepository "elsewhere", is not in the project',
    // Flux takes `..` for the root of its source, which has this link.
    parent: 'chart/templates/a.yaml leads out of the repository',
    link: 'link leads out of the repository',
    'linked-file': 'linked-file/a.yaml leads out of the repository',
    'linked-base': 'link leads out of the repository',
    'remote-base': 'its resource http://127.0.0.1:1/a.yaml is remote',
    'remote-bsae': 'the repository has no remote-bsae',
    'linked-template': 'chart/templates/a.yaml leads out of the repository',
    dependency: 'its dependency db is missing: it has no repository, and is not in charts/',
  });
  expect(namesOf(report, 'ConfigMap')).toEqual([]);
  expect(report.lines).toEqual([
    'missing-path Kustomization/remote-bsae: the repository has no remote-bsae; did you mean "remote-base"?',
    expect.stringMatching(/^source-not-rendered HelmRelease\/dependency/),
  ]);
  // The missing dependency leaves no workload to check.
  expect(report.code).toBe(1);
});

it('try gives Helm the value of a Secret with targetPath, but not in its arguments', async () => {
  const password = "Hun=ter2'Hunter2";
  enterRepository({
    'chart/Chart.yaml': chartFile('shop'),
    'chart/templates/map.yaml': '{{ fail (print "length " (len .Values.a)) }}',
    'cluster.yaml': [
      source,
      object('v1', 'Secret')('db', { stringData: { password } }),
      helmRelease('shop', 'chart', {
        valuesFrom: [{ kind: 'Secret', name: 'db', valuesKey: 'password', targetPath: 'a' }],
      }),
    ],
  });
  const [error] = (await runTry('cluster.yaml', '--phases', 'install')).errors;
  expect(error).toContain(`length ${password.length}`);
  expect(error).toMatch(
    /run: helm template shop chart --values INLINE-VALUES-1.yaml --namespace default --debug$/,
  );
});
