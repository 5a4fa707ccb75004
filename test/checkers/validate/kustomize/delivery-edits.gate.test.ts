import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { check } from '../check.ts';

putProgramsOnPath();

const podNamed = (name: string): string =>
  `apiVersion: v1\nkind: Pod\nmetadata: {name: ${name}}\nspec: {containers: [{name: shell}]}\n`;

const patchFor = (name: string): string =>
  `kustomize: {patches: [{target: {name: ${name}}, patch: '[{op: add, path: /spec/containers/0/image, value: a}]'}]}`;

const applicationSet = (
  generator: string,
  source = '',
  spec = '',
): string => `apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: apps}
spec:
  generators: [${generator}]
  template: {spec: {source: {path: '{{path}}', ${source}}}}
  ${spec}
`;

const inApps = '{git: {directories: [{path: apps/*}]}}';
const patch = patchFor('debug');
const missingImage = ['apps/debug/pod.yaml:4 missing-field'];

const files = {
  'apps/debug/pod.yaml': podNamed('debug'),
  'argo/unrelated.yaml': applicationSet('{list: {elements: [{path: web}]}}', patch),
};

describe('a Pod without an image, beside an ApplicationSet', () => {
  it.each([
    ['without patches', applicationSet(inApps)],
    ['that patches another object', applicationSet(inApps, patchFor('web'))],
    ['for other directories', applicationSet('{git: {directories: [{path: web/*}]}}', patch)],
    ['for other files', applicationSet('{git: {files: [{path: web/**/a.json}]}}', patch)],
  ])('%s, is an error', async (_case, set) => {
    useFiles({ ...files, '.git/HEAD': '', 'argo/apps.yaml': set });
    expect(await check()).toEqual(missingImage);
    expect(await check({ paths: 'apps/debug/pod.yaml' })).toEqual(missingImage);
  });

  it.each([
    ['that patches it', applicationSet(inApps, patch)],
    [
      'whose paths are unknown',
      applicationSet('{plugin: {}}, {list: {elements: [{path: a}]}}', patch),
    ],
    [
      'whose patches are a template',
      applicationSet(inApps, '', 'templatePatch: "patches: {{.all}}"'),
    ],
    [
      'with a remote component',
      applicationSet(inApps, 'kustomize: {components: ["https://a.invalid"]}'),
    ],
  ])('%s, passes', async (_case, set) => {
    useFiles({ ...files, 'argo/apps.yaml': set });
    expect(await check()).toEqual([]);
  });

  it.each([
    ['a plain file', {}],
    ['a list of files', { 'apps/debug/kustomization.yaml': 'resources: [pod.yaml]' }],
    ['a build', { 'apps/debug/kustomization.yaml': 'resources: [pod.yaml]\nnamePrefix: a-' }],
  ])('that patches only its neighbor in %s, is an error', async (_case, kustomization) => {
    useFiles({
      ...kustomization,
      'apps/debug/pod.yaml': `${podNamed('debug')}---\n${podNamed('web')}`,
      'argo/apps.yaml': applicationSet(inApps, patchFor('web')),
    });
    expect(await check()).toEqual(missingImage);
  });
});

const fluxKustomization = (spec: string): string => `apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: web, namespace: flux-system}
spec: {path: ./apps/web, prune: true, interval: 1m, ${spec}}
`;
const settings = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: default}\n';
const checkFlux = () => check({ ignore: ['missing-schema'] });

describe('a kustomization that a delivery from another source fills with components', () => {
  const sourceRef = 'sourceRef: {kind: GitRepository, name: other}';
  const empty = 'apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n';
  const patch = 'patch: "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {a: b}}"';
  const useKustomization = (fields: string) => {
    useFiles({
      'cluster/web.yaml': fluxKustomization(`${sourceRef}, components: [../../settings]`),
      'apps/web/kustomization.yaml': empty + fields,
      'settings/kustomization.yaml':
        'apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\nresources: [a.yaml]\n',
      'settings/a.yaml': settings,
    });
  };

  it.each([
    ['may be empty', '', []],
    ['may have a target among them', `patches: [{target: {name: a}, ${patch}}]`, []],
    ['is not built if a patch needs them', `patches: [{${patch}}]`, [/not-built/]],
    ['still fails for its own mistake', 'patches: [{patch: nonsense}]', [/build-failed/]],
  ])('%s', async (_case, fields, findings) => {
    useKustomization(fields);
    expect(await checkFlux()).toEqual(findings.map((it) => expect.stringMatching(it)));
  });
});

it.each([
  ['a kustomization', { 'apps/web/kustomization.yaml': 'resources: [a.yaml]' }],
  [
    'Flux',
    {
      'cluster/web.yaml': fluxKustomization('sourceRef: {kind: GitRepository, name: flux-system}'),
    },
  ],
])('the key `no` is no mistake under %s, because kustomize keeps it', async (_case, others) => {
  useFiles({ ...others, 'apps/web/a.yaml': `${settings}data: {no: Hei}\n` });
  expect(await checkFlux()).toEqual([]);
});
