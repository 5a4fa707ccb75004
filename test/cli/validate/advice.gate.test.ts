import { putProgramsOnPath } from '../../checkers/try/programs-on-path.ts';
import { useFiles } from '../../support/use-files.ts';
import { runCli } from '../in-process.ts';

putProgramsOnPath();

it.each([
  ['1.34', 'use'],
  ['1.36', 'use admissionregistration.k8s.io/v1, or'],
])('a beta API that %s can enable passes with the flag of its hint', async (release, start) => {
  const apiVersion = 'admissionregistration.k8s.io/v1beta1';
  const kind = 'MutatingAdmissionPolicy';
  useFiles({ 'a.yaml': { apiVersion, kind, metadata: { name: 'a' } } });
  const args = ['validate', '.', '-o', 'short', '--kubernetes-version', release];
  expect(await runCli(args)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(`; ${start} --skip ${apiVersion}/${kind} if`),
  });
  expect(await runCli([...args, '--skip', `${apiVersion}/${kind}`])).toMatchObject({ code: 0 });
});

it('a path that the directory of --source lacks is not blamed on the repository', async () => {
  useFiles({
    'team/README.md': '',
    'web.yaml': {
      apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
      kind: 'Kustomization',
      metadata: { name: 'web', namespace: 'apps' },
      spec: { path: 'staging', sourceRef: { kind: 'GitRepository', name: 'team' } },
    },
  });
  const { stdout } = await runCli(['validate', '.', '--source', 'apps/team=team']);
  expect(stdout).toContain('error: the directory of --source has no staging');
});

it.each([
  ['before', '# flux bootstrap fills this file.\n', false],
  ['after', '{apiVersion: v1, kind: Namespace, metadata: {name: flux-system}}', true],
])(
  'an unmatched patch of Flux gets a warning only once it is bootstrapped: %s',
  async (_when, components, warns) => {
    useFiles({
      'shop.yaml': '{apiVersion: v1, kind: Namespace, metadata: {name: shop}}',
      'flux-system/gotk-components.yaml': components,
      'flux-system/kustomization.yaml': {
        resources: ['gotk-components.yaml'],
        patches: [
          { target: { kind: 'Deployment' }, patch: '- {op: remove, path: /spec/replicas}' },
        ],
      },
    });
    const { code, stdout } = await runCli(['validate', '.', '-o', 'short']);
    expect([code, stdout.includes('[no-effect]')]).toEqual([0, warns]);
  },
);
