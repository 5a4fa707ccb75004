import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { check, edit } from '../check.ts';

putProgramsOnPath();

const [generator, delivery, pod] = [
  'prod/generator.yaml',
  'prod/web.yaml',
  'apps/shop/Web/pod.yaml',
];
const kustomization = (metadata, sourceRef, path) => `apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {${metadata}}
spec:
  sourceRef: {${sourceRef}}
  path: ${path}
`;
const fleet = {
  '.git/config': '[remote "origin"]\nurl = https://git.example.com/acme/fleet',
  'prod/flux-system/gotk-sync.yaml': kustomization(
    'name: flux-system, namespace: flux-system',
    'kind: GitRepository, name: flux-system',
    './prod',
  ),
  [generator]: `apiVersion: source.extensions.fluxcd.io/v1beta1
kind: ArtifactGenerator
metadata: {name: apps, namespace: flux-system}
spec:
  sources: [{alias: repo, kind: GitRepository, name: flux-system}]
  pathPattern: '@repo/apps/{team}/{app}'
  artifacts:
    - name: 'app-{app}'
      namespace: '{team}'
      copy: [{from: '@repo/apps/{team}/{app}/**', to: '@artifact/'}]
`,
  [delivery]: kustomization(
    'name: web, namespace: shop',
    'kind: ExternalArtifact, name: app-web',
    './',
  ),
  'apps/README.md': 'Each team has a directory.',
  [pod]: `apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop}
spec: {containers: [{name: web, image: web}]}
`,
};

it('finds the artifact of a directory that matches a pathPattern', async () => {
  useFiles(fleet);
  expect(await check()).toEqual([]);
  expect(await check({ paths: delivery })).toEqual([]);
});

it('checks what a Kustomization delivers from that artifact', async () => {
  useFiles(edit(fleet, pod, ', namespace: shop', ''));
  expect(await check()).toEqual([`${pod}:3 missing-field`]);
});

it.each([
  ['a name', 'name: app-web', 'name: app-database'],
  ['a namespace', 'namespace: shop', 'namespace: billing'],
])('reports %s that no directory gives', async (_, from, to) => {
  useFiles(edit(fleet, delivery, from, to));
  expect(await check()).toEqual([`${delivery}:5 missing-reference`]);
});

it('finds an artifact in another namespace without a pathPattern', async () => {
  const text = fleet[generator]
    .replace(/ +pathPattern.*\n/, '')
    .replace('app-{app}', 'app-web')
    .replace('{app}', 'Web')
    .replaceAll('{team}', 'shop');
  useFiles({ ...fleet, [generator]: text });
  expect(await check()).toEqual([]);
});

it('reports a reference to an artifact that the named generator has renamed', async () => {
  useFiles(edit(fleet, generator, 'app-{app}', 'site-{app}'));
  expect(await check({ paths: generator })).toEqual([`${delivery}:5 missing-reference`]);
});

it('finds no artifact if the pathPattern leads through a file', async () => {
  useFiles(edit(fleet, generator, '@repo/apps/', '@repo/apps/README.md/'));
  expect(await check()).toEqual([`${delivery}:5 missing-reference`]);
});

describe.each([
  ['another repository', "url: 'https://git.example.com/acme/other'"],
  ['a tag', "url: 'https://git.example.com/acme/fleet', ref: {tag: v1}"],
])('a pathPattern for %s', (_, spec) => {
  const files = {
    ...edit(fleet, generator, 'name: flux-system}]', 'name: other}]'),
    'prod/other.yaml': `apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: other, namespace: flux-system}
spec: {${spec}}
`,
  };

  it('may yield any name that fits its template', async () => {
    useFiles(edit(files, delivery, 'app-web', 'app-database'));
    expect(await check()).toEqual([]);
  });

  it('yields no other name', async () => {
    useFiles(edit(files, delivery, 'app-web', 'database'));
    expect(await check()).toEqual([`${delivery}:5 missing-reference`]);
  });

  it('may deploy the files that it copies', async () => {
    useFiles(edit(files, pod, ', image: web', ''));
    expect(await check()).toEqual([`${pod}:4 missing-field`]);
  });
});
