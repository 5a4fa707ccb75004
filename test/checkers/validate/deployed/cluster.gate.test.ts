import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { runValidate } from '../../../../checkers/validate/run.ts';
import { useFiles } from '../../../support/use-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { chart, check, edit, validate } from '../check.ts';

putProgramsOnPath();

const url = 'https://git.example.com/acme/fleet';
const checkout = { '.git/config': `[remote "origin"]\nurl = ${url}` };

const object = (type: string, name: string, rest: string): string => {
  const [apiVersion, kind] = type.split(' ');
  return `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: {name: ${name}, namespace: flux-system}\n${rest}\n`;
};
const withSpec = (type: string, name: string, lines: string[]): string =>
  object(type, name, ['spec:', ...lines].join('\n  '));
const kustomization = (name: string, path: string, ...rest: string[]): string =>
  withSpec('kustomize.toolkit.fluxcd.io/v1 Kustomization', name, [
    'sourceRef: {kind: GitRepository, name: flux-system}',
    `path: ${path}`,
    ...rest,
  ]);
const application = (name: string, ...source: string[]): string =>
  withSpec('argoproj.io/v1alpha1 Application', name, ['sources:', `- repoURL: ${url}`, ...source]);
const pod = (container = 'image: web'): string =>
  object('v1 Pod', 'web', `spec: {containers: [{name: web, ${container}}]}`);
const addImage = `patches: [{target: {kind: Pod}, patch: '[{op: add, path: /spec/containers/0/image, value: a}]'}]`;

const crd = (version: string, schema = '{type: object}'): string =>
  withSpec('apiextensions.k8s.io/v1 CustomResourceDefinition', 'widgets.example.com', [
    'group: example.com',
    'names: {kind: Widget, plural: widgets}',
    'scope: Namespaced',
    `versions: [{name: ${version}, served: true, storage: true, schema: {openAPIV3Schema: ${schema}}}]`,
  ]);
const instance = withSpec('fluxcd.controlplane.io/v1 FluxInstance', 'flux', [
  'sync: {name: fleet, path: prod}',
]);

const [web, release, values, sync] = [
  'prod/web.yaml',
  'web/release.yaml',
  'web/values.yaml',
  'prod/flux-system/gotk-sync.yaml',
];
const fleet = {
  ...checkout,
  [sync]: kustomization('flux-system', './prod'),
  'prod/sources.yaml': kustomization('sources', './sources'),
  [web]: kustomization(
    'web',
    './web',
    'dependsOn: [{name: sources}]',
    'postBuild:',
    '  substitute: {DOMAIN: a}',
    '  substituteFrom: [{kind: Secret, name: by-hand}]',
  ),
  'sources/charts.yaml': withSpec('source.toolkit.fluxcd.io/v1 HelmRepository', 'charts', [
    'url: https://charts.invalid',
  ]),
  'sources/secret.yaml': object('v1 Secret', 'tokens', ''),
  [release]: withSpec('helm.toolkit.fluxcd.io/v2 HelmRelease', 'web', [
    'chart: {spec: {chart: web, sourceRef: {kind: HelmRepository, name: charts}}}',
    'valuesFrom: [{kind: ConfigMap, name: values}]',
  ]),
  [values]: object(
    'v1 ConfigMap',
    'values',
    'data:\n  values.yaml: |\n    port: 80\n    host: ${DOMAIN}',
  ),
  'web/pod.yaml': pod(),
};

describe('a cluster that Flux starts from the repository', () => {
  it('passes, also if a source is in a delivery that the named file does not affect', async () => {
    useFiles({
      ...fleet,
      'prod/other.yaml': kustomization('other', 'other'),
      'other/pod.yaml': pod(),
    });
    expect(await check()).toEqual([]);
    const activities: string[] = [];
    const options = { paths: release, ignoreMissingSchemas: true };
    const report = await runValidate(options, String, { onProgress: (it) => activities.push(it) });
    expect(report.diagnostics).toEqual([]);
    expect(activities).not.toContain('building other');
  });

  it('has an error at a reference to a delivery that the named file has renamed', async () => {
    useFiles(edit(fleet, 'prod/sources.yaml', 'name: sources', 'name: charts'));
    expect(await check({ paths: 'prod/sources.yaml' })).toEqual([`${web}:7 missing-reference`]);
  });

  it.each([
    [web, 'name: sources', 'name: database', '7 missing-reference'],
    [web, 'name: sources', 'name: sources, namespace: shop', '7 missing-reference'],
    [web, 'name: sources', 'name: web', '7 invalid-value'],
    [web, 'name: flux-system}', 'name: flux-sytem}', '5 missing-reference'],
    [web, 'by-hand', 'tokns', '10 missing-reference warning'],
    [web, 'dependsOn', 'dependOn', '7 unknown-field warning'],
    [web, 'kind: Kustomization', 'kind: kustomization', '2 unknown-kind'],
    [web, 'fluxcd.io', 'flux.io', '1 unknown-kind warning'],
    [release, 'name: charts', 'name: others', '5 missing-reference'],
    [release, 'HelmRepository', 'GitRepository', '5 missing-reference'],
    [release, 'name: values', 'name: settings', '6 missing-reference warning'],
    [release, 'name: values', 'name: values, valuesKey: a', '6 missing-reference'],
    [values, ' host', '   host', '7 syntax'],
    [values, 'DOMAIN', 'DOMIAN', '7 undefined-variable warning'],
    ['web/pod.yaml', ', namespace: flux-system', '', '3 missing-field'],
    ['web/pod.yaml', 'image: web', 'image: web, env: [{name: A}, {name: A}]', '4 duplicate-value'],
    ['web/pod.yaml', 'image: web', '', '4 missing-field'],
  ])(
    'has a mistake in %s with "%s" as "%s", whether that is named or found',
    async (file, from, to, expected) => {
      useFiles(edit(fleet, file, from, to));
      expect(await check()).toEqual([`${file}:${expected}`]);
      expect(await check({ paths: file })).toEqual([`${file}:${expected}`]);
    },
  );

  it('accepts a field that resembles none, and an object too large for a client-side apply', async () => {
    const large = object('v1 ConfigMap', 'large', `data: {a: ${'a'.repeat(300_000)}}`);
    useFiles({ ...edit(fleet, web, 'dependsOn', 'futureField'), 'web/large.yaml': large });
    expect(await check()).toEqual([]);
  });

  it('names the unrendered delivery that may supply a missing object', async () => {
    useFiles({
      ...edit(fleet, web, 'name: sources', 'name: database'),
      'prod/more.yaml': kustomization('more', 'more', 'suspend: true'),
    });
    expect((await validate()).diagnostics).toMatchObject([
      { severity: 'warning', hint: expect.stringContaining('Kustomization flux-system/more') },
    ]);
    expect(await check({ ignore: 'missing-reference:Kustomization/web' })).toEqual([]);
  });

  it.each([
    ['clusterNme', ['web/map.yaml:5 undefined-variable warning']],
    ['clusterType', []],
  ])('that has clusterName from outside, and also uses %s, has %j', async (name, expected) => {
    const data = `data: {a: "\${clusterName}", b: "\${clusterName}",\n  c: "\${${name}}"}`;
    useFiles({ ...fleet, 'web/map.yaml': object('v1 ConfigMap', 'map', data) });
    expect(await check()).toEqual(expected);
  });

  it('fails if its own start cannot be built', async () => {
    const file = 'prod/flux-system/kustomization.yaml';
    useFiles({ ...fleet, [file]: 'resources: [gotk-sync.yaml, absent.yaml]' });
    expect(await check()).toEqual([`${file}:1 missing-file`]);
  });

  it('may be started by a FluxInstance, which creates the objects of its own name', async () => {
    useFiles({
      ...edit(fleet, web, '{name: sources}', '{name: fleet},\n    {name: database}'),
      [sync]: instance,
    });
    expect(await check()).toEqual([`${web}:8 missing-reference`]);
  });

  it.each([
    ['beside it', web],
    ['in a kustomization too', 'prod/more/web.yaml'],
  ])(
    'has the kustomizations below the path of a FluxInstance, with a delivery %s',
    async (_case, file) => {
      useFiles({
        ...fleet,
        [sync]: instance,
        [web]: '',
        'prod/sources.yaml': '',
        'prod/more/kustomization.yaml': 'resources: [sources.yaml, web.yaml]',
        'prod/more/sources.yaml': fleet['prod/sources.yaml'],
        'prod/more/web.yaml': '',
        [file]: fleet[web],
        'web/pod.yaml': pod(''),
      });
      expect(await check()).toEqual(['web/pod.yaml:4 missing-field']);
      expect(await check({ paths: 'web' })).toEqual(['web/pod.yaml:4 missing-field']);
    },
  );

  it('has its deliveries checked if the path of its FluxInstance cannot be built', async () => {
    useFiles({
      ...edit(fleet, values, 'DOMAIN', 'DOMIAN'),
      [sync]: instance,
      'prod/more/kustomization.yaml': 'resources: [absent.yaml]',
    });
    expect(await check()).toEqual([
      'prod/more/kustomization.yaml:1 missing-file',
      `${values}:7 undefined-variable warning`,
    ]);
  });

  it('shows nothing of a Secret with unreadable values, or with a name in a reference', async () => {
    useFiles({
      ...edit(
        fleet,
        release,
        'ConfigMap, name: values}]',
        'Secret, name: values}]\n  dependsOn: [{name: "${TOKEN}"}]',
      ),
      'sources/secret.yaml': object('v1 Secret', 'by-hand', 'stringData: {TOKEN: correct-horse}'),
      [values]: object('v1 Secret', 'values', 'stringData: {values.yaml: "a: *battery-staple"}'),
    });
    const report = await validate();
    expect(report.diagnostics.map(({ code }) => code)).toEqual([
      'missing-reference',
      'build-failed',
    ]);
    expect(JSON.stringify(report)).not.toMatch(/horse|staple/);
  });

  it('keeps a path within its source', async () => {
    useFiles(edit(edit(fleet, web, './web', '../web'), values, 'DOMAIN', 'DOMIAN'));
    expect(await check()).toEqual([`${values}:7 undefined-variable warning`]);
    expect(await check({ ignore: 'undefined-variable:web' })).toEqual([]);
  });

  it('has neither the deliveries nor the CRDs of another cluster', async () => {
    useFiles({
      ...fleet,
      'old/flux-system/gotk-sync.yaml': kustomization(
        'flux-system',
        'old',
        'dependsOn: [{name: web}]',
      ),
      'old/crd.yaml': crd('v1beta1'),
      'old/widget.yaml': object('example.com/v1beta1 Widget', 'a', ''),
      'sources/crd.yaml': crd('v1'),
      'web/widget.yaml': object('example.com/v1beta1 Widget', 'a', ''),
    });
    expect(await check()).toEqual([
      'old/flux-system/gotk-sync.yaml:7 missing-reference',
      'web/widget.yaml:1 unknown-kind',
    ]);
    expect(await check({ paths: 'web/widget.yaml' })).toEqual(['web/widget.yaml:1 unknown-kind']);
  });
});

describe('a cluster without a bootstrap', () => {
  it.each([
    ['database', []],
    ['suorces', [`${web}:7 missing-reference warning`]],
  ])('that depends on %s has %j', async (name, expected) => {
    useFiles({ ...edit(fleet, web, 'name: sources', `name: ${name}`), [sync]: '' });
    expect(await check()).toEqual(expected);
  });

  it.each([
    ['flux-system', {}],
    ['bundle', { source: 'flux-system/bundle=k8s' }],
  ])('renders the OCIRepository %s with %j', async (name, options) => {
    useFiles({
      'k8s/prod/web.yaml': kustomization(
        'web',
        'web',
        'postBuild: {substitute: {IMAGE: a}}',
      ).replace('GitRepository, name: flux-system', `OCIRepository, name: ${name}`),
      'k8s/web/pod.yaml': pod('image: "a${IMGAE}"'),
    });
    expect(await check({ ...options, paths: 'k8s/web/pod.yaml' })).toEqual([
      'k8s/web/pod.yaml:4 undefined-variable warning',
    ]);
  });
});

describe('a Pod without an image', () => {
  const file = 'spare/pod.yaml';
  const suspended = (...rest: string[]): string =>
    kustomization('spare', 'spare', 'suspend: true', ...rest);
  const copying = (from: string): object => ({
    'prod/spare.yaml': kustomization('spare', './').replace('GitRepository', 'ExternalArtifact'),
    'prod/copy.yaml': withSpec('source.extensions.fluxcd.io/v1beta1 ArtifactGenerator', 'copy', [
      `artifacts: [{name: flux-system, copy: [{from: '@repo/${from}', to: '@artifact/'}]}]`,
    ]),
  });

  it.each([
    ['that no cluster deploys', 'missing-field warning', {}],
    [
      'in a root that no cluster deploys',
      'missing-field warning',
      { 'spare/kustomization.yaml': 'resources: [pod.yaml]' },
    ],
    [
      'whose delivery nothing applies',
      'missing-field warning',
      { 'attic/a.yaml': kustomization('a', 'spare') },
    ],
    [
      'that .sourceignore excludes',
      'missing-field warning',
      { [sync]: '', '.sourceignore': 'spare' },
    ],
    [
      'beside what .sourceignore excludes',
      'missing-field',
      { [sync]: '', '.sourceignore': 'attic' },
    ],
    [
      'of a further cluster without a bootstrap',
      'missing-field',
      { 'clusters/b/a.yaml': kustomization('a', 'spare') },
    ],
    [
      'beside the bootstrap of another repository',
      'missing-field',
      { [sync]: kustomization('flux-system', 'other', 'suspend: true') },
    ],
    [
      'that a FluxInstance applies',
      'missing-field',
      { 'flux.yaml': instance.replace('prod', 'spare') },
    ],
    ['that an ArtifactGenerator copies', 'missing-field', copying('spare/*.yaml')],
    ['beside what an ArtifactGenerator copies', 'missing-field warning', copying('web/*.yaml')],
    ['of a suspended delivery', 'missing-field', { 'prod/spare.yaml': suspended() }],
    ['that Argo CD deploys', 'missing-field', { 'argo/a.yaml': application('a', '  path: spare') }],
    [
      'of a pinned Application',
      'missing-field',
      { 'argo/a.yaml': application('a', '  path: spare', '  targetRevision: v1.0.0') },
    ],
  ])('%s is a %s', async (_case, expected, files) => {
    useFiles({ ...fleet, [file]: pod(''), ...files });
    expect(await check()).toEqual([`${file}:4 ${expected}`]);
    expect(await check({ paths: file })).toEqual([`${file}:4 ${expected}`]);
  });

  it('is an error in .github if nothing shows that Flux deploys the repository', async () => {
    useFiles({ ...fleet, [sync]: '', '.github/pod.yaml': pod('') });
    expect(await check({ paths: '.github/pod.yaml' })).toEqual([
      '.github/pod.yaml:4 missing-field',
    ]);
  });

  it('is an error in a root that -k names, although no cluster deploys it', async () => {
    useFiles({ ...fleet, [file]: pod(''), 'spare/kustomization.yaml': 'resources: [pod.yaml]' });
    expect(await check({ kustomize: 'spare' })).toContain(`${file}:4 missing-field`);
  });

  it('keeps the error of a wrong value, although no cluster deploys it', async () => {
    useFiles({ ...fleet, [file]: pod('imagePullPolicy: never') });
    expect(await check()).toEqual([`${file}:4 missing-field warning`, `${file}:4 invalid-value`]);
  });

  it('is excused by an unrendered delivery that the report names, but not for a wrong value', async () => {
    useFiles({
      ...fleet,
      [file]: pod('imagePullPolicy: never'),
      'prod/spare.yaml': suspended(addImage),
    });
    expect(await validate()).toMatchObject({
      diagnostics: [{ code: 'invalid-value' }],
      excusedFiles: [{ file, delivery: 'Kustomization spare' }],
    });
  });

  it('is an error in one file with a Backstage template', async () => {
    const template = object('scaffolder.backstage.io/v1beta3 Template', 'a, title: A', '---');
    useFiles({ [file]: template + pod('') });
    expect(await check()).toEqual([`${file}:8 missing-field`]);
  });
});

describe('an excuse of an unlisted file', () => {
  const root = { 'app/kustomization.yaml': 'resources: [pod.yaml]', 'app/pod.yaml': pod() };

  it.each([
    [
      'a Flux object beside listed files',
      'app/old.yaml',
      `${pod('')}---\n${fleet[release]}`,
      '4 missing-field',
    ],
    ['the name of a patch', 'app/dispatch.yaml', pod(''), '4 missing-field'],
    [
      'an unknown variable',
      'app/old.yaml',
      pod('image: "${IMAGE}", imagePullPolicy: never'),
      '4 invalid-value',
    ],
    [
      'a missing schema',
      'app/old.yaml',
      object('example.com/v1 Widget', 'Wrong', ''),
      '3 invalid-value',
    ],
  ])('for %s hides no other mistake', async (_case, file, text, expected) => {
    useFiles({ ...root, [file]: text });
    expect(await check()).toEqual([`${file}:${expected}`]);
  });
});

describe('an excuse of a file', () => {
  const wrongPod = pod('imagePullPolicy: never');
  const chart = { 'app/Chart.yaml': '{apiVersion: v2, name: app, version: 1.0.0}' };

  it.each([
    [
      'for a patch that nothing uses',
      'app/patches/a.yaml',
      wrongPod,
      '4 invalid-value warning',
      { 'app/kustomization.yaml': 'resources: []' },
    ],
    ['for the size of what Helm installs', 'app/crds/a.yaml', pod(''), '4 missing-field', chart],
    [
      'for the length of a release name',
      'app/templates/a.yaml',
      object('v1 ConfigMap', '"{{ .Release.Name }}-a_b"', ''),
      '3 invalid-value',
      chart,
    ],
    [
      "for a path outside a kustomization's directory",
      'web/kustomization.yaml',
      'resources: [../sources/absent.yaml]',
      '1 missing-file',
      fleet,
    ],
    [
      'for an optional reference',
      release,
      fleet[release].replace('name: values', 'name: valuse, optional: true'),
      '6 missing-reference warning',
      fleet,
    ],
    [
      'for the references of a suspended delivery',
      web,
      kustomization('web', 'web', 'suspend: true', 'dependsOn: [{name: absent}]', 'prun: true'),
      '9 unknown-field warning',
      fleet,
    ],
  ])('%s hides no other mistake', async (_case, file, text, expected, others) => {
    useFiles({ ...others, [file]: text });
    expect(await check({ paths: file })).toEqual([`${file}:${expected}`]);
  });

  it('for a CEL rule covers only an object that also lacks a field', async () => {
    const schema = `{type: object, required: [size], properties: {size: {type: integer}}, x-kubernetes-validations: [{rule: 'self.size > 0'}]}`;
    useFiles({
      ...fleet,
      'sources/crd.yaml': crd('v1', schema),
      'spare/a.yaml': object('example.com/v1 Widget', 'a', 'size: 0'),
    });
    expect((await validate()).diagnostics).toMatchObject([{ code: 'cel-rule', severity: 'error' }]);
  });
});

describe('an Application', () => {
  const app = 'argo/web.yaml';
  const files = {
    ...checkout,
    [app]: application(
      'web',
      '  ref: own',
      '  path: web',
      '- repoURL: https://charts.invalid',
      '  chart: web',
      '  helm: {valueFiles: [$own/values/web.yaml]}',
    ),
    'values/web.yaml': 'a: 1\nb: 2\n',
    'web/pod.yaml': pod(),
  };

  it.each([
    [app, 'path: web', 'path: /web', '8 missing-file'],
    [app, 'valueFiles', 'valuesFiles', '11 unknown-field warning'],
    [app, '$own', '$onw', '11 missing-reference'],
    [app, 'web.yaml', 'shop.yaml', '11 missing-file'],
    [app, 'helm: {', 'helm: {values: "a: [", ', '11 syntax'],
    ['values/web.yaml', 'b', '  b', '2 syntax'],
  ])(
    'with a remote chart has a mistake in %s with "%s" as "%s"',
    async (file, from, to, expected) => {
      useFiles(edit(files, file, from, to));
      expect(await check({ paths: file })).toEqual([`${file}:${expected}`]);
    },
  );

  it('whose chart is pinned has a mistake in the values that it takes from a branch', async () => {
    useFiles({
      ...edit(
        files,
        app,
        'https://charts.invalid\n    chart: web',
        `${url}\n    path: web\n    targetRevision: v1.0.0`,
      ),
      'values/web.yaml': 'a: 1\n  b: 2\n',
    });
    expect(await check()).toEqual(['values/web.yaml:2 syntax']);
  });

  it.each([
    [true, [`${app}:9 build-failed`]],
    [false, []],
  ])('with recurse: %s over a kustomization has %j', async (recurse, expected) => {
    useFiles({
      ...edit(files, app, 'path: web', `path: web\n    directory: {recurse: ${recurse}}`),
      'web/kustomization.yaml':
        'apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nresources: [pod.yaml]',
    });
    expect(await check()).toEqual(expected);
  });
});

it('an Application of a chart has a wrong path at the value that sets it', async () => {
  useFiles({
    ...checkout,
    'apps/Chart.yaml': '{apiVersion: v2, name: apps, version: 1.0.0}',
    'apps/values.yaml': 'team: shop\npath: wbe',
    'apps/templates/web.yaml': application('web', '  path: {{ .Values.path }}'),
    'web/pod.yaml': pod(),
  });
  expect(await check()).toEqual(['apps/values.yaml:2 missing-file']);
});

describe('a chart whose defaults do not render', () => {
  const set = withSpec('argoproj.io/v1alpha1 ApplicationSet', 'web', [
    'template: {spec: {source: {path: web, helm: {valuesObject: {flag: "a"}}}}}',
  ]);
  const pinned = [
    withSpec('source.toolkit.fluxcd.io/v1 GitRepository', 'tagged', [
      `url: ${url}`,
      'ref: {tag: v1}',
    ]),
    withSpec('helm.toolkit.fluxcd.io/v2 HelmRelease', 'web', [
      'chart: {spec: {chart: web, sourceRef: {kind: GitRepository, name: tagged}}}',
      'values: {flag: a}',
    ]),
  ].join('---\n');
  const failure = ['web/templates/a.yaml:1 build-failed'];
  const warning = ['web/Chart.yaml:1 not-built warning'];

  it.each([
    ['passes if an ApplicationSet may give another type', set, 'eq .Values.flag "a"', warning],
    [
      'passes if a pinned HelmRelease may give another type',
      pinned,
      'eq .Values.flag "a"',
      warning,
    ],
    ['fails without that ApplicationSet', pod(), 'eq .Values.flag "a"', failure],
    ['fails if no value can cure it', set, 'eq 1 "a"', failure],
  ])('%s', async (_case, other, action, expected) => {
    useFiles({
      ...checkout,
      'argo/web.yaml': other,
      'web/Chart.yaml': '{apiVersion: v2, name: web, version: 1.0.0}',
      'web/values.yaml': 'flag: false',
      'web/templates/a.yaml': `# {{ ${action} }}`,
    });
    expect(await check()).toEqual(expected);
  });
});

describe('adding an unrelated delivery', () => {
  const nested = (spec: string): string =>
    `patches: [{target: {kind: Kustomization}, patch: ${JSON.stringify(`spec: {${spec}}`)}}]`;
  const edits = fc.constantFrom(
    addImage,
    nested(addImage),
    nested('components: [a]'),
    'components: ["https://a.invalid"]',
  );
  const deliveries = fc.constantFrom(
    (it: string) => kustomization('extra', 'extra', it, 'suspend: true'),
    (it: string) => kustomization('extra', 'extra/${NAME}', it),
    (it: string) => kustomization('extra', './', it).replace('GitRepository', 'Bucket'),
    (it: string) => application('extra', '  path: extra', `  kustomize: {${it}}`),
    (it: string) =>
      withSpec('argoproj.io/v1alpha1 ApplicationSet', 'extra', [
        'generators: [{git: {directories: [{path: extra/*}]}}]',
        `template: {spec: {source: {path: '{{path}}', kustomize: {${it}}}}}`,
      ]),
  );
  // A missing reference becomes a warning beside an unrendered delivery.
  const listFindings = async (): Promise<string[]> =>
    (await check()).map((it) => it.replace('missing-reference warning', 'missing-reference'));

  it.each([
    ['with', fleet[sync]],
    ['without', ''],
  ])('removes no finding, %s a bootstrap', async (_case, start) => {
    useFiles({
      ...edit(fleet, web, 'name: sources', 'name: suorces'),
      [sync]: start,
      'prod/paused.yaml': kustomization('paused', 'paused', 'suspend: true'),
      'root/kustomization.yaml': 'resources: [pod.yaml]',
      ...Object.fromEntries(
        ['web', 'paused', 'root', 'loose'].map((it) => [`${it}/pod.yaml`, pod('')]),
      ),
    });
    mkdirSync('elsewhere');
    const before = await listFindings();
    expect(before).toHaveLength(5);
    const files = fc.constantFrom('prod/extra.yaml', 'elsewhere/extra.yaml');
    const property = fc.property(deliveries, edits, files, async (delivery, change, file) => {
      writeFileSync(file, delivery(change));
      const after = await listFindings();
      writeFileSync(file, '');
      expect(after).toEqual(expect.arrayContaining(before));
    });
    await fc.assert(property, { numRuns: 25 });
  });
});

describe('an Application with the revision 1.x', () => {
  const commit = 'a'.repeat(40);

  it.each([
    ['is rendered for a local branch', { '.git/refs/heads/1.x': commit }, false],
    [
      'is rendered for a packed remote branch',
      { '.git/packed-refs': `${commit} refs/remotes/origin/1.x\n` },
      false,
    ],
    ['is not rendered for a tag', { '.git/refs/tags/1.x': commit }, true],
  ])('%s', async (_case, refs, ok) => {
    const source = ['  path: web', '  targetRevision: 1.x', '  kustomize: {namePrefix: Not_Valid}'];
    useFiles({
      ...checkout,
      ...refs,
      'argo/a.yaml': application('a', ...source),
      'web/kustomization.yaml': 'resources: [pod.yaml]',
      'web/pod.yaml': pod(),
    });
    expect(await validate()).toMatchObject({ ok, errors: [] });
  });
});

it.each([
  ['dependsOn: [sources]', ['a.yaml:7 wrong-type']],
  ['dependsOn: sources', ['a.yaml:7 wrong-type']],
  ['dependsOn: {name: sources}', ['a.yaml:7 wrong-type']],
  ['postBuild: {substituteFrom: [settings]}', ['a.yaml:7 wrong-type']],
  ['dependsOn: ${NEEDS}', []],
  ['dependsOn:', []],
])('a Kustomization with %s has %j without its CRD', async (line, expected) => {
  useFiles({ 'a.yaml': kustomization('web', './web', line), 'web/pod.yaml': pod() });
  expect(await check()).toEqual(expected);
});

it('load-restriction applies only to the roots that Flux does not deliver', async () => {
  useFiles({
    ...checkout,
    [sync]: kustomization('flux-system', './prod'),
    'prod/flux-system/kustomization.yaml': 'resources: [gotk-sync.yaml]',
    [web]: kustomization('web', './web'),
    'prod/paused.yaml': kustomization('paused', './paused', 'suspend: true'),
    'pod.yaml': pod(),
    'web/kustomization.yaml': 'resources: [../pod.yaml]',
    'paused/kustomization.yaml': 'resources: [../pod.yaml]',
    'by-hand/kustomization.yaml': 'resources: [../pod.yaml]',
  });
  expect(await check()).toEqual(['by-hand/kustomization.yaml:1 load-restriction warning']);
});

it.each([
  [
    'an Application',
    8,
    (values) =>
      application(
        'web',
        '  path: web',
        `  helm: {valuesObject: ${values}}`,
        '  targetRevision: v1.0.0',
      ),
  ],
  [
    'a HelmRelease',
    5,
    (values) =>
      [
        withSpec('helm.toolkit.fluxcd.io/v2 HelmRelease', 'web', [
          `values: ${values}`,
          'chart: {spec: {chart: web, sourceRef: {kind: GitRepository, name: tagged}}}',
        ]),
        withSpec('source.toolkit.fluxcd.io/v1 GitRepository', 'tagged', [
          `url: ${url}`,
          'ref: {tag: v1.0.0}',
        ]),
      ].join('---\n'),
  ],
])(
  'the inline values of %s are checked with the chart of its tag',
  async (_case, line, deliver) => {
    useFiles({
      ...chart,
      ...checkout,
      '.git/HEAD': 'ref: refs/heads/main\n',
      'a.yaml': deliver('{type: Nodeport}'),
    });
    const git = (...args) =>
      execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args]);
    git('init', '--quiet');
    git('add', 'web');
    git('commit', '--quiet', '--message=Add the chart');
    expect(await validate()).toMatchObject({ ok: true, notRendered: [{ file: 'a.yaml' }] });
    git('tag', 'v1.0.0');
    const template = 'web/templates/service.yaml';
    writeFileSync(
      template,
      chart[template].replace('.Values.type', '.Values.mode | default "ClusterIP"'),
    );
    expect(await check()).toEqual([`a.yaml:${line} invalid-value`]);
    writeFileSync('a.yaml', deliver('{mode: fast}'));
    expect(await check()).toEqual([]);
  },
);
