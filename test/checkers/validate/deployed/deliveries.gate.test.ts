import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { useFiles } from '../../../support/use-files.ts';
import { useRepository } from '../../repository/private-files.ts';
import { putProgramsOnPath } from '../../try/programs-on-path.ts';
import { chart, check, edit, validate } from '../check.ts';

putProgramsOnPath();

const kustomization = (name, path, rest = '') => `apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: ${name}, namespace: flux-system}
spec:
  sourceRef: {kind: GitRepository, name: flux-system}
  path: ${path}
${rest}`;

const [top, shop, settings, pod] = [
  'cluster/top.yaml',
  'teams/shop.yaml',
  'teams/settings.yaml',
  'shop/pod.yaml',
];

/** The Pod gets its image from a patch that another patch adds to its Kustomization. */
const flux = {
  [top]: kustomization(
    'top',
    './teams',
    `  patches:
    - target: {kind: Kustomization}
      patch: |
        kind: Kustomization
        metadata: {name: any}
        spec:
          patches:
            - target: {kind: Pod}
              patch: |
                - op: add
                  path: /spec/containers/0/image
                  value: web
`,
  ),
  [shop]: kustomization(
    'shop',
    './shop',
    `  targetNamespace: shop
  postBuild:
    substitute:
      POLICY: Never
    substituteFrom: [{kind: ConfigMap, name: settings}]
`,
  ),
  [settings]: `apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: flux-system}
data:
  MEMORY: 1Gi
`,
  'shop/kustomization.yaml': 'resources: [pod.yaml]',
  [pod]: `apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  restartPolicy: \${POLICY}
  containers:
    - name: web
      resources:
        limits:
          memory: \${MEMORY}
`,
};

const dbSecret = (entry, namespace = 'flux-system') => `apiVersion: v1
kind: Secret
metadata: {name: db, namespace: ${namespace}}
stringData:
  ${entry}
`;

async function expectRefusal(link) {
  const report = await validate();
  expect(report.notRendered.map(({ reason }) => reason)).toContain(
    `${link} leads out of the repository`,
  );
  expect(JSON.stringify(report)).not.toContain('PRIVATE');
}

describe('a Flux Kustomization', () => {
  it('completes the objects of its directory, which is not also judged alone', async () => {
    useFiles(flux);
    expect(await validate()).toMatchObject({
      diagnostics: [],
      counts: { deliveries: 2, unknownValues: 0, incompleteObjects: 0 },
    });
    expect(await check({ paths: pod })).toEqual([]);
  });

  it.each([
    [top, 'value: web', 'value: [web]', `${top}:18 wrong-type`],
    [top, 'op: add', 'op: ad', `${top}:16 build-failed`],
    [shop, 'POLICY: Never', 'POLICY: never', `${shop}:10 invalid-value`],
    [shop, 'targetNamespace: shop', 'targetNamespace: Shop', `${shop}:7 invalid-value`],
    [shop, 'POLICY:', 'THE-POLICY:', `${shop}:10 build-failed`],
    [shop, './shop', './teams/shpo', `${shop}:6 missing-file`],
    [settings, '1Gi', '1GB', `${settings}:5 invalid-value`],
    [pod, 'name: web\n', 'name: Web\n', `${pod}:7 invalid-value`],
  ])(
    'has the mistake of %s, with "%s" as "%s", if only that file is named',
    async (file, from, to, expected) => {
      useFiles(edit(flux, file, from, to));
      expect(await check({ paths: file })).toEqual([expected]);
    },
  );

  it('is judged once for each cluster, with the variables of that cluster', async () => {
    const cluster = (policy) =>
      kustomization(
        'shop',
        './shop',
        `  postBuild: {substitute: {POLICY: ${policy}, MEMORY: 1Gi}}`,
      );
    const files = { [pod]: flux[pod].replace('name: web\n', 'name: web\n      image: web\n') };
    useFiles({ ...files, 'a/shop.yaml': cluster('Wrong'), 'b/shop.yaml': cluster('Never') });
    expect(await check()).toEqual(['a/shop.yaml:7 invalid-value']);
  });

  it.each(['a', 'b'])(
    'does not share its build with one that has other edits, if %s is wrong',
    async (wrong) => {
      const withNamespace = (name: string): string =>
        kustomization(name, './shop', `  targetNamespace: ${name === wrong ? 'Shop' : 'shop'}`);
      useFiles({
        'shop/map.yaml': flux[settings],
        'cluster/a.yaml': withNamespace('a'),
        'cluster/b.yaml': withNamespace('b'),
      });
      expect(await check()).toEqual([`cluster/${wrong}.yaml:7 invalid-value`]);
    },
  );

  it('leaves a variable unknown if its source is not in the repository', async () => {
    useFiles({ ...flux, [settings]: '' });
    expect(await validate()).toMatchObject({ diagnostics: [], counts: { unknownValues: 1 } });
  });

  it('sends a variable as it is written if it has no postBuild', async () => {
    useFiles({ ...flux, [shop]: kustomization('shop', './shop') });
    expect(await check()).toContain(`${pod}:5 invalid-value`);
  });

  it('shows no value that a variable takes from a Secret', async () => {
    const secret = flux[settings]
      .replace('ConfigMap', 'Secret')
      .replace(/data:.*/s, 'stringData:\n  MEMORY: Correct_Horse');
    const files = edit(
      edit(flux, shop, 'kind: ConfigMap', 'kind: Secret'),
      pod,
      '{name: web}',
      '{name: "${MEMORY}"}',
    );
    useFiles({ ...files, [settings]: secret });
    const report = await validate();
    expect(report.diagnostics.map(({ file }) => file)).toContain(settings);
    expect(JSON.stringify(report)).not.toMatch(/correct.horse/i);
  });

  it('shows no correction of a value from a Secret', async () => {
    const secret = flux[settings]
      .replace('ConfigMap', 'Secret')
      .replace('data:', 'stringData:\n  NAME: Correct_Horse');
    const files = edit(
      edit(flux, shop, 'kind: ConfigMap', 'kind: Secret'),
      pod,
      '- name: web',
      '- name: ${NAME}',
    );
    useFiles({ ...files, [settings]: secret });
    const report = await validate();
    expect(report.ok).toBe(false);
    expect(JSON.stringify(report)).not.toMatch(/correct.horse/i);
  });

  it.each([
    ['a variable', './shop', '  postBuild: {substitute: {NAME: "${PASSWORD}"}}'],
    ['its path', './teams/${PASSWORD}', ''],
    [
      'a failed substitution',
      './script',
      '  namePrefix: ${PASSWORD}\n  postBuild: {substitute: {A: b}}',
    ],
    ['a component', './shop', '  components: ["${PASSWORD}"]'],
    [
      'a failed patch',
      './shop',
      `  patches: [{target: {kind: ConfigMap}, patch: '- {op: replace, value: a, path: "/a/\${PASSWORD}"}'}]`,
    ],
  ])("reports nothing that %s takes from its parent's Secret", async (_field, path, rest) => {
    const postBuild = '  postBuild: {substituteFrom: [{kind: Secret, name: db}]}';
    useFiles({
      [top]: `${kustomization('top', './teams', postBuild)}\n---\n${dbSecret('PASSWORD: Correct_Horse')}`,
      [shop]: kustomization('shop', path, rest),
      'script/map.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {a: "${A"}',
      'shop/map.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: "${NAME}"}',
    });
    const output = JSON.stringify(await validate());
    expect(output).toContain('<hidden>');
    expect(output).not.toMatch(/correct.horse/i);
  });

  it("shows no Secret's value in the warning about a generated name", async () => {
    const postBuild = '  postBuild: {substituteFrom: [{kind: Secret, name: db}]}';
    useFiles({
      [top]: `${kustomization('top', './shop', postBuild)}\n---\n${dbSecret('NAME: correct-horse')}`,
      'shop/kustomization.yaml': 'resources: [pod.yaml]\nconfigMapGenerator: [{name: env}]',
      [pod]: `apiVersion: v1
kind: Pod
metadata: {name: "\${NAME}", namespace: shop}
spec: {containers: [{name: web, image: web, envFrom: [{configMapRef: {name: env}}]}]}`,
    });
    const report = await validate();
    expect(report.diagnostics).toMatchObject([{ code: 'generated-name-not-used' }]);
    expect(JSON.stringify(report)).not.toContain('correct-horse');
  });

  it('reads no kustomization.yaml that is a link out of the repository', async () => {
    useRepository(
      { [top]: kustomization('top', './shop'), '../outside/a.yaml': 'PRIVATE: a' },
      { 'shop/kustomization.yaml': '../outside/a.yaml' },
    );
    await expectRefusal('shop/kustomization.yaml');
  });

  it('copies no link out of the repository from beside a plugin', async () => {
    const files = {
      [top]: kustomization('top', './shop'),
      'shop/kustomization.yaml': 'transformers: [prefix.yaml]',
      'shop/prefix.yaml': 'apiVersion: builtin\nkind: PrefixTransformer\nmetadata: {name: a}',
      '../outside/token': 'PRIVATE',
    };
    useRepository(files, { 'shop/token': '../outside/token' });
    await expectRefusal('shop/token');
  });

  it("reads no outside file that a patch names in a plugin's configuration", async () => {
    useRepository({
      [top]: kustomization('top', './shop'),
      'shop/kustomization.yaml': 'resources: [settings.yaml]\ntransformers: [plugins]',
      'shop/settings.yaml': flux[settings],
      'shop/plugins/patch.yaml':
        '{apiVersion: builtin, kind: PatchTransformer, metadata: {name: a}, target: {kind: ConfigMap}}',
      '../outside/patch.yaml': '- {op: add, path: /metadata/name, value: PRIVATE}',
    });
    const patch = `- {op: add, path: /path, value: '${resolve('../outside/patch.yaml')}'}`;
    const plugins = { resources: ['patch.yaml'], patches: [{ target: { name: 'a' }, patch }] };
    writeFileSync('shop/plugins/kustomization.yaml', JSON.stringify(plugins));
    const output = JSON.stringify(await validate());
    expect(output).not.toContain('PRIVATE');
    expect(output).toContain('changes the configuration of plugins');
  });

  it('may have many variables in its path', async () => {
    const path = `./${'${a}a'.repeat(20)}/x`;
    useFiles({
      [top]: kustomization('top', path, '  patches: []'),
      [`${'a'.repeat(80)}/a.yaml`]: flux[settings],
    });
    expect((await validate()).counts.objects).toBe(2);
  });

  it('has no file that git ignores', async () => {
    useFiles({ ...flux, '.gitignore': '*.local.yaml', 'teams/values.local.yaml': 'a: b' });
    expect(await check()).toEqual([]);
  });

  it('that cannot be rendered is counted, and its directory may lack fields', async () => {
    useFiles(edit(flux, shop, '  targetNamespace', '  suspend: true\n  targetNamespace'));
    expect(await validate()).toMatchObject({
      diagnostics: [],
      counts: { incompleteObjects: 1 },
      notRendered: [
        { name: 'Kustomization flux-system/shop', file: shop, reason: 'it is suspended' },
      ],
    });
  });

  it('that delivers itself under ever new names ends with an error', async () => {
    const passing = (value) => `  postBuild: {substitute: {NAME: "${value}"}}`;
    useFiles({
      'start/a.yaml': kustomization('start', './loop', passing('a')),
      'loop/a.yaml': kustomization('"${NAME}"', './loop', passing('${NAME}a')),
    });
    expect((await validate()).diagnostics).toMatchObject([
      { severity: 'error', message: expect.stringContaining('does one deliver itself?') },
    ]);
  });
});

describe('a HelmRelease', () => {
  const file = 'cluster/web.yaml';
  const files = {
    ...edit(chart, 'web/values.yaml', 'type: ClusterIP', 'type: ChooseOne'),
    [file]: `apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web}
spec:
  chart: {spec: {chart: ./web, sourceRef: {kind: GitRepository, name: flux-system}}}
  valuesFrom: [{kind: ConfigMap, name: values}]
  values:
    type: NodePort
  postRenderers:
    - kustomize:
        patches:
          - target: {kind: Pod}
            patch: |
              - {op: add, path: /spec/restartPolicy, value: Never}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: values}
data:
  values.yaml: |
    port: 8080
`,
  };

  it("is a case of its chart, in place of the chart's defaults", async () => {
    useFiles(files);
    expect(await check()).toEqual([]);
    expect(await check({ paths: 'web/values.yaml' })).toEqual([]);
  });

  it.each([
    ['NodePort', 'Nodeport', 8],
    ['Never', 'never', 14],
    ['8080', '80800', 21],
  ])('with %s as %s has an error at line %i', async (from, to, line) => {
    useFiles(edit(files, file, from, to));
    expect(await check({ paths: file })).toEqual([`${file}:${line} invalid-value`]);
  });

  it.each([
    [
      'an invalid field',
      '{apiVersion: v1, kind: ConfigMap, metadata: {name: {{ .Values.user }} }}',
    ],
    ['a failure of Helm', '{{ fail .Values.user }}'],
  ])('shows no value from a Secret for %s', async (_case, template) => {
    const release = files[file].replace(/valuesFrom:.*/s, 'valuesFrom: [{kind: Secret, name: db}]');
    const secret = dbSecret(
      'values.yaml: |\n    pin: Battery_Staple\n    user: Correct_Horse',
      'default',
    );
    useFiles({ ...chart, 'web/templates/a.yaml': template, [file]: `${release}\n---\n${secret}` });
    const report = await validate();
    expect(JSON.stringify(report.diagnostics)).toContain('<hidden>');
    expect(JSON.stringify(report)).not.toMatch(/correct.horse|battery.staple/i);
  });

  it('with a remote chart is counted, and nothing is downloaded', async () => {
    const source = `{apiVersion: source.toolkit.fluxcd.io/v1, kind: HelmRepository, metadata: {name: a}, spec: {url: "https://charts.invalid"}}`;
    const release = files[file].replace(
      'kind: GitRepository, name: flux-system',
      'kind: HelmRepository, name: a',
    );
    useFiles({ [file]: `${release}---\n${source}` });
    expect(await validate()).toMatchObject({
      ok: true,
      notRendered: [{ type: 'delivery', name: 'HelmRelease default/web', cause: 'remote' }],
    });
  });
});

describe('an Argo CD Application', () => {
  const application = (source, destination = 'in-cluster') => `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: ${destination}}
spec:
  destination: {name: ${destination}, namespace: shop}
  source:
    repoURL: https://git.invalid/shop.git
${source}
`;

  it('has its overlay built although another includes it, in any destination', async () => {
    useFiles({
      'argo/a.yaml': `${application('    path: prod')}---\n${application('    path: staging', 'other')}`,
      'staging/kustomization.yaml': 'resources: [a.yaml]\nnamespace: Wrong',
      'staging/a.yaml': '{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}',
      'prod/kustomization.yaml': 'resources: [../staging]\nnamespace: prod',
    });
    expect(await check()).toEqual(['staging/kustomization.yaml:2 invalid-value']);
  });

  it.each([
    ['valueFiles: [../prod.yaml]', 'prod.yaml:1 invalid-value'],
    ['valueFiles: [../none.yaml]', 'argo/a.yaml:10 missing-file'],
    ['valuesObject: {type: Wrong}', 'argo/a.yaml:10 invalid-value'],
    ['values: |\n        port: 80\n        type: Wrong', 'argo/a.yaml:12 invalid-value'],
    ['parameters: [{name: type, value: Wrong}]', 'argo/a.yaml:10 invalid-value'],
  ])('with %s has %s', async (helm, expected) => {
    const source = `    path: web\n    helm:\n      ${helm}`;
    useFiles({ ...chart, 'prod.yaml': 'type: Wrong', 'argo/a.yaml': application(source) });
    expect(await check({ paths: expected.replace(/:.*/, '') })).toEqual([expected]);
  });

  it.each([
    [true, []],
    [false, ['wrong-type']],
  ])('with forceString %s for a number has the errors %j', async (forceString, codes) => {
    const helm = `{parameters: [{name: build, value: "7", forceString: ${forceString}}]}`;
    useFiles({
      ...chart,
      'web/templates/map.yaml':
        'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  build: {{ toJson .Values.build }}',
      'argo/a.yaml': application(`    path: web\n    helm: ${helm}`),
    });
    expect((await validate()).diagnostics.map(({ code }) => code)).toEqual(codes);
  });

  it('has an error in the last of the values files that set the value', async () => {
    const source = '    path: web\n    helm: {valueFiles: [../common.yaml, ../prod.yaml]}';
    const values = { 'common.yaml': 'type: NodePort', 'prod.yaml': 'type: Wrong' };
    useFiles({ ...chart, ...values, 'argo/a.yaml': application(source) });
    expect(await check()).toEqual(['prod.yaml:1 invalid-value']);
  });

  it.each([
    ['values file', 'path: web\n    helm: {valueFiles: [../prod/a.yaml]}'],
    ['manifest', 'path: prod'],
  ])('reads no %s that is a link out of the repository', async (_role, source) => {
    useRepository(
      {
        ...chart,
        'argo/a.yaml': application(`    ${source}`),
        '../outside/a.yaml': 'type: PRIVATE',
      },
      { 'prod/a.yaml': '../outside/a.yaml' },
    );
    await expectRefusal('prod/a.yaml');
  });

  it('shows no value from a Secret in the reason why its chart was not checked', async () => {
    const source = `    path: web
    helm: {valueFiles: ["\${TENANT}.yaml"]}`;
    const postBuild = '  postBuild: {substituteFrom: [{kind: Secret, name: db}]}';
    useFiles({
      ...chart,
      [top]: kustomization('top', './argo', `  targetNamespace: argocd\n${postBuild}`),
      '.gitignore': 'Correct_*',
      'cluster/secret.yaml': dbSecret('TENANT: Correct_Horse'),
      'argo/a.yaml': application(source),
    });
    const report = await validate({ paths: ['web', 'argo'] });
    const reason = 'the values file web/<hidden>.yaml does not exist';
    expect(report.notRendered).toMatchObject([{ reason }]);
    expect(JSON.stringify(report.diagnostics)).toContain(reason);
    expect(JSON.stringify(report)).not.toMatch(/correct.horse/i);
  });

  it('is followed from the chart that writes it', async () => {
    useFiles({
      ...chart,
      'prod.yaml': 'type: Wrong',
      'apps/Chart.yaml': 'apiVersion: v2\nname: apps\nversion: 1.0.0',
      'apps/templates/web.yaml': application('    path: web\n    helm: {valueFiles: [/prod.yaml]}'),
    });
    expect(await check()).toEqual(['prod.yaml:1 invalid-value']);
  });
});
