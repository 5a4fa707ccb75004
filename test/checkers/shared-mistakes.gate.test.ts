import { validateManifests } from '../../checkers/index.ts';
import { sharedMistakes } from '../../checkers/shared-mistakes.ts';
import { runCli } from '../cli/in-process.ts';
import { useFiles } from '../support/use-files.ts';
import { putProgramsOnPath } from './try/programs-on-path.ts';

putProgramsOnPath();

const object = (apiVersion, kind, name, rest) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'flux-system' },
  ...rest,
});
const configMap = (name, data) => object('v1', 'ConfigMap', name, { data });
const pod = (spec = {}, container = {}) =>
  object('v1', 'Pod', 'web', {
    spec: { containers: [{ name: 'web', image: 'nginx', ...container }], ...spec },
  });
const sourceRef = { kind: 'GitRepository', name: 'flux-system' };
const delivery = (name, spec) =>
  object('kustomize.toolkit.fluxcd.io/v1', 'Kustomization', name, {
    spec: { interval: '1m', prune: true, sourceRef, path: './apps', ...spec },
  });
const cluster = (spec, data = {}) => ({
  'prod/sync.yaml': delivery('flux-system', { path: './prod' }),
  'prod/apps.yaml': delivery('apps', spec),
  'prod/config.yaml': configMap('settings', { host: 'a' }),
  'prod/secret.yaml': object('v1', 'Secret', 'passwords', { stringData: { db: 'correct-horse' } }),
  'apps/web.yaml': configMap('web', data),
});
const kustomization = (text) => ({
  'prod/kustomization.yaml': `resources: [pod.yaml]\n${text}`,
  'prod/pod.yaml': pod(),
});
const variablesFrom = (kind, name) => cluster({ postBuild: { substituteFrom: [{ kind, name }] } });

const filesByRule = {
  'image-not-matched': kustomization('images: [{name: ngnix, newTag: v2}]'),
  'too-large-for-apply': { 'prod/web.yaml': configMap('web', { a: 'a'.repeat(300_000) }) },
  'kubernetes-version': { 'prod/pod.yaml': pod({ hostnameOverride: 'web' }) },
  'misspelled-field': cluster({ timeuot: '1m' }),
  'variable-not-expanded': cluster({ postBuild: { substitute: { HOST: 'a' } } }, { a: 'a${HSOT}' }),
  'missing-path': cluster({ path: './aps' }),
  'missing-configmap': variablesFrom('ConfigMap', 'setings'),
  'missing-secret': variablesFrom('Secret', 'paswords'),
  'missing-key': {
    ...cluster({}),
    'chart/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0\n',
    'prod/release.yaml': object('helm.toolkit.fluxcd.io/v2', 'HelmRelease', 'web', {
      spec: {
        interval: '1m',
        chart: { spec: { chart: './chart', sourceRef } },
        valuesFrom: [{ kind: 'ConfigMap', name: 'settings', valuesKey: 'hots' }],
      },
    }),
  },
};

async function listCodes(ignore) {
  const options = { paths: '.', ignoreMissingSchemas: true, kubernetesVersion: '1.34', ignore };
  return (await validateManifests(options)).diagnostics.map(({ code }) => code);
}

const assumptionsByRule = {
  'too-large-for-apply': 'applied-server-side',
  'missing-secret': 'object-already-exists',
};

/** Returns, for each finding or note of a rule, whether the pattern has accepted it. */
async function tryIgnoring(pattern, rule) {
  const flags = ['--phases=install', '--kubernetes-version=1.34', '-o=json', '--ignore', pattern];
  const { findings, notes } = JSON.parse((await runCli(['try', 'prod', ...flags])).stdout);
  const found = [
    ...findings.filter((it) => it.rule === rule),
    ...notes.filter((it) => it.assumption === assumptionsByRule[rule]),
  ];
  return found.map((it) => it.ignored === true);
}

describe.each(sharedMistakes)('the mistake that try calls $rule', ({ rule, code }) => {
  it("is accepted by validate under that name, and under no other rule's", async () => {
    useFiles(filesByRule[rule]);
    expect(await listCodes(Object.keys(filesByRule).filter((it) => it !== rule))).toEqual([code]);
    expect(await listCodes(rule)).toEqual([]);
  });

  it(`is accepted by try as ${code}`, async () => {
    useFiles(filesByRule[rule]);
    expect(await tryIgnoring(code, rule)).toEqual([true]);
  });
});

it.each([
  [
    'image-not-matched',
    'no-effect',
    kustomization('patches: [{target: {name: wbe}, patch: "- {op: remove, path: /spec}"}]'),
  ],
  ['image-not-matched:staging', 'no-effect', filesByRule['image-not-matched']],
  ['missing-path', 'missing-file', kustomization('components: [gone]')],
  ['misspelled-field', 'unknown-field', { 'pod.yaml': pod({ hostnme: 'a' }) }],
])('validate --ignore %s leaves another %s', async (pattern, code, files) => {
  useFiles(files);
  expect(await listCodes(pattern)).toEqual([code]);
});

it.each(['image-not-matched:prod', 'missing-path:Kustomization/apps'])(
  'validate --ignore %s accepts the mistake at that path or object',
  async (pattern) => {
    useFiles(filesByRule[pattern.split(':')[0]]);
    expect(await listCodes(pattern)).toEqual([]);
  },
);

it.each([
  ['missing-reference', 'missing-secret', { envFrom: [{ secretRef: { name: 'db' } }] }],
  [
    'undefined-variable',
    'variable-not-expanded',
    {
      env: [
        { name: 'A', value: '$(B)' },
        { name: 'B', value: 'b' },
      ],
    },
  ],
])('try --ignore %s leaves the %s of a Pod', async (code, rule, container) => {
  useFiles({ 'prod/pod.yaml': pod({}, container) });
  expect(await tryIgnoring(code, rule)).toEqual([false]);
});
