// Tests that `try` follows Flux and Argo CD objects, with the real Helm and kustomize.
import { runCli } from '../../cli/in-process.ts';
import { service } from '../../support/objects/workloads.ts';
import {
  application,
  gitRepository,
  helmRelease,
  kustomization,
  namesOf,
  source,
  sourceRef,
  url,
  withSpec,
} from './gitops/flux-objects.ts';
import { app, configMap, crd, object, usesSecret } from './objects.ts';
import { putProgramsOnPath } from './programs-on-path.ts';
import { chartFile, enterRepository } from './repository-files.ts';
import { fixture, runTry, writeFiles } from './run-try.ts';

putProgramsOnPath();

const remote = { '.git/config': '[remote "origin"]\n\turl = git@git.example.com:team/fleet.git\n' };

const chart = {
  'chart/Chart.yaml': chartFile('shop'),
  'chart/values.yaml': { a: 'x', b: 'x', c: 'x' },
  'chart/templates/map.yaml': configMap(
    '{{ .Release.Name }}-{{ .Values.a }}{{ .Values.b }}{{ .Values.c }}',
  ),
};

const install = (path: string) => runTry(path, '--phases', 'install');
const reasonsOf = ({ notRendered = [] }) =>
  Object.fromEntries(notRendered.map(({ object, reason }) => [object.name, reason]));
const timeoutMs = 120_000;

describe('try with Flux', () => {
  it.each([true, false])(
    'makes up the namespace of a release unless createNamespace is set (%s)',
    async (createNamespace) => {
      enterRepository({
        ...chart,
        'release.yaml': [
          withSpec('source.toolkit.fluxcd.io/v1', 'GitRepository')('fleet', { url }),
          helmRelease('shop', 'chart', { targetNamespace: 'sales', install: { createNamespace } }),
        ],
      });
      const report = await install('release.yaml');
      expect(namesOf(report, 'ConfigMap')).toEqual(['sales/sales-shop-xxx']);
      const isMadeUp = report.notes.some(({ message }) => message.includes('does not create it'));
      expect(isMadeUp).toBe(!createNamespace);
    },
    timeoutMs,
  );

  it('attributes a missing namespace to the manifests of -f that use it', async () => {
    enterRepository({
      'sync.yaml': [source, kustomization('base')],
      'base/namespace.yaml': object('v1', 'Namespace')('shop'),
      'given.yaml': configMap('a', {}, { namespace: 'shop' }),
    });
    const { notes } = await runTry('sync.yaml', '-f', 'given.yaml', '--phases=install');
    expect(notes.filter(({ message }) => message.includes('not create it'))).toMatchObject([
      {
        message: expect.stringMatching(/^the manifests of -f have objects in the namespace "shop"/),
      },
    ]);
  });

  describe('and excluded files', () => {
    const installApps = (files, ignore) => {
      enterRepository({
        'sync.yaml': [
          gitRepository('fleet', { url, ignore }),
          kustomization('apps', { path: 'apps' }),
        ],
        'apps/web/web.yaml': configMap('web'),
        'apps/old/draft.yaml': 'kind: [',
        ...files,
      });
      return install('sync.yaml');
    };

    it.each([
      [{ '.sourceignore': '# Drafts\r\n\r\nold/ \r\n' }, ''],
      [{ '.sourceignore': '/*\n!/apps/web/' }, ''],
      [{ 'apps/.sourceignore': '/old' }, ''],
      [{ '.sourceignore': '*.yaml' }, '!web.yaml'],
      [{ 'apps/old/kustomization.yaml': { resources: ['draft.yaml'] } }, '/apps/old'],
    ])('skips an invalid file with %j and spec.ignore %j', async (files, ignore) => {
      const report = await installApps(files, ignore);
      expect(report).toMatchObject({ code: 0, errors: [] });
      expect(namesOf(report, 'ConfigMap')).toEqual(['default/web']);
    });

    it.each(['/*\n!/apps/', '/old', 'OLD'])('fails on a file that %j keeps', async (patterns) => {
      expect(await installApps({ '.sourceignore': patterns })).toMatchObject({
        code: 1,
        errors: [expect.stringContaining('apps/old/draft.yaml')],
      });
    });

    it.each([
      ['/*\n!/app/', 'apps'],
      ['/apps/web', 'apps/web/kustomization.yaml'],
      ['web.yaml', 'apps/web/web.yaml'],
    ])('warns if %j excludes %s, which is needed', async (patterns, path) => {
      const report = await installApps({
        '.sourceignore': patterns,
        'apps/kustomization.yaml': { resources: ['web'] },
        'apps/web/kustomization.yaml': { resources: ['web.yaml'] },
      });
      expect(report.findings).toMatchObject([{ rule: 'missing-path', severity: 'warning' }]);
      expect(reasonsOf(report)).toEqual({ apps: `.sourceignore or spec.ignore excludes ${path}` });
    });

    it.each([
      ['draft.yaml', 0, /Passed/],
      ['other.yaml', 1, /draft\.yaml/],
      ['/cluster', 1, /spec\.ignore excludes cluster/],
    ])('reads a bootstrapped cluster with spec.ignore %j', async (ignore, exitCode, text) => {
      enterRepository({
        'cluster/flux-system/gotk-sync.yaml': gitRepository('flux-system', { url, ignore }),
        'cluster/draft.yaml': 'kind: [',
      });
      const { code, stdout } = await runCli(['try', 'cluster', '--phases=install']);
      expect({ code, stdout }).toEqual({ code: exitCode, stdout: expect.stringMatching(text) });
    });
  });

  describe('and a missing path of the source flux-system', () => {
    const bootstrap = { kind: 'GitRepository', name: 'flux-system' };
    const other = { url: 'https://git.example.com/platform/clusters' };
    const sync = (path: string, spec: object = other) => [
      gitRepository('flux-system', spec),
      kustomization('flux-system', { path, sourceRef: bootstrap }),
    ];
    const rulesOf = async (path: string, objects: object[], files: object) => {
      enterRepository({
        ...files,
        'cluster/all.yaml': [...objects, kustomization('apps', { path, sourceRef: bootstrap })],
        'apps/production/a.yaml': configMap('a'),
      });
      const report = await install('cluster/all.yaml');
      expect(reasonsOf(report)).toMatchObject({ apps: `the repository has no ${path}` });
      return report.findings.map(({ rule }) => rule);
    };

    it.each([
      ['without a remote', 'apps/prod', sync('./cluster'), {}],
      ['whose remote has another name', 'services', sync('./cluster'), remote],
      ['that does not define the source', 'apps/prod', [], remote],
    ])('warns in a repository %s', async (_, path, objects, files) => {
      expect(await rulesOf(path, objects, files)).toEqual(['missing-path']);
    });

    it.each([
      ['a pinned source', 'apps/prod', sync('./cluster', { ...other, ref: { tag: 'v1' } }), {}],
      ['a template', 'apps/NAME', sync('./clusters/NAME', { url: 'https://HOST/OWNER/NAME' }), {}],
      ['the URL of another repository', 'apps/prod', [gitRepository('flux-system', other)], remote],
      ['the layout of another repository', 'tenants/shop', [], remote],
      ['another repository with the same top directory', 'apps/fleet/shop', [], remote],
    ])('does not warn for %s', async (_, path, objects, files) => {
      expect(await rulesOf(path, objects, files)).toEqual([]);
    });
  });

  it('reads a cluster whose gotk-sync.yaml is still empty', async () => {
    enterRepository({
      'cluster/flux-system/gotk-sync.yaml': '# flux bootstrap will write this file.',
      'cluster/a.yaml': configMap('a'),
    });
    expect(namesOf(await install('cluster'), 'ConfigMap')).toEqual(['default/a']);
  });

  it('warns about a near miss of a source, and says that the release was not rendered', async () => {
    const { stdout } = await runCli(['try', fixture('inputs/flux-release'), '--phases=install']);
    expect(stdout).toMatch(/warning: OCIRepository "shpo" not found .*did you mean "shop"/);
    expect(stdout).toMatch(
      /Failed: 2 warnings\. HelmRelease default\/shop was not rendered\. .*\n$/,
    );
  });

  it(
    'follows a bootstrapped cluster through all phases, with overlays, variables and values',
    async () => {
      const bootstrap = { kind: 'GitRepository', name: 'flux-system' };
      const web = app('web', usesSecret('db'));
      enterRepository({
        ...chart,
        'cluster/flux-system/kustomization.yaml': { resources: ['gotk-sync.yaml'] },
        'cluster/flux-system/gotk-sync.yaml': [
          gitRepository('flux-system', { url }),
          kustomization('flux-system', {
            path: './cluster',
            targetNamespace: undefined,
            sourceRef: bootstrap,
            prune: true,
          }),
        ],
        'cluster/apps.yaml': [
          helmRelease('shop', 'chart', {
            targetNamespace: 'prod',
            valuesFrom: [{ kind: 'ConfigMap', name: 'values' }],
            values: { b: 'b' },
          }),
          kustomization('apps', {
            path: './apps',
            decryption: { provider: 'sops' },
            targetNamespace: 'prod',
            patches: [
              {
                target: { kind: 'Deployment' },
                patch: '- {op: add, path: /spec/replicas, value: "${count}"}',
              },
            ],
            postBuild: { substitute: { count: '2' } },
          }),
          kustomization('base', { path: 'base', sourceRef: bootstrap, targetNamespace: undefined }),
        ],
        'base/all.yaml': [
          source,
          configMap('values', { data: { 'values.yaml': 'a: a\nb: y' } }, { namespace: 'default' }),
          object('v1', 'Namespace')('prod'),
        ],
        'apps/web/web.yaml': [web, service('${name:=api}', { selector: { app: 'wbe' } })],
        'apps/db.yaml': object('v1', 'Secret')('db', {
          data: { a: 'ENC[AES256_GCM,data:x]' },
          sops: {},
        }),
      });
      const report = await runTry('cluster');
      expect(report).toMatchObject({
        code: 1,
        errors: [],
        workloads: [{ namespace: 'prod', name: 'web', status: '2/2 ready' }],
        findings: [{ object: { name: 'api' }, source: { file: 'apps/web/web.yaml' } }],
      });
      expect(new Set(report.notes.map(({ assumption }) => assumption))).toEqual(
        new Set(['crd-is-installed']),
      );
      expect(namesOf(report, 'ConfigMap')).toEqual(['default/values', 'prod/prod-shop-abx']);
      expect(report.notRendered).toBeUndefined();
      expect(report.coverage.notChecked).not.toContainEqual(
        expect.stringContaining('the effect of'),
      );
    },
    timeoutMs,
  );

  it(
    "upgrades a release from the old repository, and applies a resource after its chart's CRD",
    async () => {
      const version = (name: string, label: string) => {
        const web = app('web');
        web.spec.selector.matchLabels = web.spec.template.metadata.labels = { app: label };
        return {
          [`${name}/.git/HEAD`]: '',
          [`${name}/cluster.yaml`]: [
            source,
            kustomization('widgets', { path: 'widgets' }),
            helmRelease('shop', 'chart'),
          ],
          [`${name}/widgets/a.yaml`]: object('example.com/v1', 'Widget')('a'),
          [`${name}/chart/Chart.yaml`]: chartFile('shop'),
          [`${name}/chart/templates/web.yaml`]: [web, crd('example.com', 'Widget')],
        };
      };
      enterRepository({ ...version('old', 'a'), ...version('new', 'b') });
      const report = await runTry('new/cluster.yaml', '--upgrade-from', 'old/cluster.yaml');
      expect(report).toMatchObject({
        errors: [],
        findings: [{ rule: 'immutable-field', source: { file: 'new/chart/templates/web.yaml' } }],
      });
      expect(JSON.stringify(report.notes)).not.toContain('Widget');
    },
    timeoutMs,
  );

  it(
    'assumes that a remote chart delivers what is missing in its namespace, but no near miss',
    async () => {
      const elsewhere = app('c', usesSecret('db'));
      elsewhere.metadata.namespace = 'kube-public';
      enterRepository({
        'cluster.yaml': [
          helmRelease('db', 'db'),
          app('a', usesSecret('db'), { serviceAccountName: 'db-client' }),
          object('v1', 'Secret')('token'),
          app('b', usesSecret('tokne')),
          elsewhere,
        ],
      });
      const { code, lines, notes } = await install('cluster.yaml');
      expect(lines).toEqual([expect.stringContaining('missing-secret Deployment/b')]);
      const assumptionsOf = (name) =>
        new Set(notes.filter(({ object }) => object?.name === name).map((it) => it.assumption));
      expect(assumptionsOf('a')).toEqual(new Set(['unrendered-source-provides']));
      expect(assumptionsOf('c')).toEqual(new Set(['object-already-exists']));
      expect(code).toBe(1);
    },
    timeoutMs,
  );

  const withVariables = (name: string, ...substituteFrom: object[]) =>
    kustomization(name, { path: name, postBuild: { substituteFrom } });
  const vars = { kind: 'ConfigMap', name: 'vars' };
  const varsMap = configMap('vars', { data: { TAG: '1', EMPTY: '' } });

  it('warns about an undefined variable or a misspelled source, but not an unknown source', async () => {
    const optional = { kind: 'Secret', name: 'site', optional: true };
    enterRepository({
      'cluster.yaml': [
        source,
        varsMap,
        withVariables('typo', vars),
        withVariables('correct', vars, optional),
        withVariables('near', { ...vars, name: 'varz' }),
        withVariables('unknown', vars, optional),
      ],
      'typo/a.yaml': configMap('typo${TGA}', { data: { script: 'cd ${HOME}' } }),
      'correct/a.yaml': configMap('a${TAG}${EMPTY}${B:=b}${C:=}', { data: { a: 'cd $${HOME}' } }),
      'near/a.yaml': configMap('near'),
      'unknown/a.yaml': configMap('${SITE}'),
    });
    const report = await install('cluster.yaml');
    expect(report.lines.sort()).toEqual([
      'missing-configmap Kustomization/near: configmap "varz" not found; did you mean "vars"?',
      expect.stringMatching(/Kustomization\/typo: .* "HOME", .* write \$\$\{HOME\}$/),
      expect.stringMatching(/^variable-not-expanded .* "TGA", .*did you mean "TAG"\?$/),
    ]);
    expect(namesOf(report, 'ConfigMap')).toEqual([
      'default/a1b',
      'default/typo',
      expect.stringMatching(/^default\/unknownval/),
      'default/vars',
    ]);
    expect(reasonsOf(report)).toEqual({
      near: 'it needs ConfigMap "varz", which is not in the project',
    });
  });

  it('fails if an undefined variable leaves invalid YAML, and names the variable', async () => {
    enterRepository({
      'cluster.yaml': [source, varsMap, withVariables('apps', vars)],
      'apps/web.yaml': app('web', { image: 'web:${TGA}' }),
    });
    expect(await install('cluster.yaml')).toMatchObject({
      code: 1,
      errors: [
        expect.stringMatching(/apps \(Deployment web\) is not valid YAML with its variables/),
      ],
      findings: [{ message: expect.stringContaining('"TGA"'), source: { file: 'apps/web.yaml' } }],
    });
  });

  it(
    'says in the last line that an unrendered source has kept its old version',
    async () => {
      enterRepository({
        'old.yaml': [source, varsMap, withVariables('apps', vars)],
        'new.yaml': [source, withVariables('apps', { kind: 'Secret', name: 'site' })],
        'apps/web.yaml': app('web'),
      });
      const args = ['try', 'new.yaml', '--upgrade-from=old.yaml', '--phases=upgrade'];
      expect((await runCli(args)).stdout).toContain(
        'Failed in upgrade: 1 warning. Kustomization default/apps was not rendered, so the result includes objects of the old version.',
      );
    },
    timeoutMs,
  );

  it(
    "lets a chart define the class of a Kustomization's workload, and warns about a near miss",
    async () => {
      const claim = object('v1', 'PersistentVolumeClaim')('data', {
        spec: {
          storageClassName: 'fast',
          accessModes: ['ReadWriteOnce'],
          resources: { requests: { storage: '1Gi' } },
        },
      });
      enterRepository({
        'cluster.yaml': [
          source,
          helmRelease('infra', 'chart'),
          kustomization('apps', { path: 'apps' }),
        ],
        'chart/Chart.yaml': chartFile('infra'),
        'chart/templates/classes.yaml': [
          object('scheduling.k8s.io/v1', 'PriorityClass')('business', { value: 1000 }),
          object('storage.k8s.io/v1', 'StorageClass')('fast', { provisioner: 'example.com/disk' }),
        ],
        'apps/all.yaml': [
          claim,
          ...['business', 'busines', 'batch'].map((name) =>
            app(name, {}, { priorityClassName: name }),
          ),
        ],
      });
      const { code, errors, lines, notes } = await install('cluster.yaml');
      expect({ code, errors }).toEqual({ code: 1, errors: [] });
      expect(lines).toEqual([
        expect.stringMatching(/^missing-class Deployment\/busines: .*did you mean "business"/),
      ]);
      expect(notes.filter(({ assumption }) => assumption === 'cluster-provides')).toMatchObject([
        { object: { name: 'batch' } },
      ]);
    },
    timeoutMs,
  );

  it('warns about a misspelled dependency and a source of another namespace, but not an unknown one', async () => {
    const inNamespace = (manifest, namespace: string) => ({
      ...manifest,
      metadata: { ...manifest.metadata, namespace },
    });
    const suspended = (name: string, spec: object) =>
      kustomization(name, { suspend: true, ...spec });
    enterRepository({
      'cluster.yaml': [
        source,
        inNamespace(gitRepository('charts', { url }), 'kube-public'),
        suspended('infra', {}),
        suspended('apps', { dependsOn: ['infra', 'infar', 'app', 'db'].map((name) => ({ name })) }),
        suspended('forgot', { sourceRef: { ...sourceRef, name: 'charts' } }),
        suspended('stated', {
          sourceRef: { ...sourceRef, name: 'charts', namespace: 'kube-public' },
        }),
        suspended('moved', { sourceRef: { ...sourceRef, namespace: 'flux-system' } }),
        helmRelease('cache', 'cache', { suspend: true }),
        helmRelease('shop', 'shop', { suspend: true, dependsOn: [{ name: 'cahce' }] }),
      ],
    });
    expect((await install('cluster.yaml')).lines.sort()).toEqual([
      'custom-reference HelmRelease/shop: HelmRelease "cahce" not found (dependsOn); did you mean "cache"?',
      'custom-reference Kustomization/apps: Kustomization "infar" not found (dependsOn); did you mean "infra"?',
      'custom-reference Kustomization/forgot: GitRepository "charts" not found (sourceRef); it is in namespace kube-public, not default',
    ]);
  });
});

describe('try with Argo CD', () => {
  it(
    'follows a chart of Applications to charts, kustomizations and directories',
    async () => {
      const hook = (name: string, type: string) =>
        configMap(name, {}, { annotations: { 'helm.sh/hook': type } });
      const sources = [
        { repoURL: url, ref: 'values' },
        { repoURL: 'https://charts.example.com', chart: 'db' },
        {
          repoURL: url,
          path: 'chart',
          helm: { releaseName: 'r', valueFiles: ['$values/prod.yaml'] },
        },
      ];
      const helm = {
        valueFiles: ['../prod.yaml'],
        valuesObject: { b: 'b' },
        parameters: [{ name: 'c', value: 'c' }],
      };
      enterRepository({
        ...remote,
        ...chart,
        'prod.yaml': { a: 'a', b: 'y' },
        'root/Chart.yaml': chartFile('root'),
        'root/templates/all.yaml': [
          application('helm', { path: 'chart', helm }),
          application('several', {}, { sources }),
          application('overlay', {
            path: 'base',
            kustomize: { namePrefix: 'p-', images: ['nginx=nginx:2'] },
          }),
          application('plain', {
            path: 'plain',
            directory: { recurse: true, exclude: '{old/*,b.yaml}' },
          }),
          application('far', { path: 'plain' }, { destination: { name: 'prod' } }),
          application('jsonnet', { path: 'jsonnet' }),
        ],
        'base/kustomization.yaml': { resources: ['a.yaml'] },
        'base/a.yaml': configMap('a'),
        'plain/new/a.yaml': [
          configMap('a'),
          hook('early', 'pre-install'),
          hook('last', 'pre-delete'),
        ],
        'plain/old/a.yaml': configMap('old'),
        'jsonnet/a.jsonnet': '{}',
      });
      const report = await runTry(
        'root',
        '--phases=uninstall',
        '--release-name=root',
        '-n',
        'default',
      );
      expect(report).toMatchObject({ errors: [], findings: [{ rule: 'source-not-rendered' }] });
      expect(namesOf(report, 'ConfigMap')).toEqual([
        'helm/helm-abc',
        'overlay/p-a',
        'plain/a',
        'plain/early',
        'several/r-ayx',
      ]);
      expect(reasonsOf(report)).toEqual({
        several: expect.stringContaining(
          'db * from https://charts.example.com is not in the cache',
        ),
        far: 'it is meant for another cluster, prod',
        jsonnet: 'it uses Jsonnet',
      });
    },
    timeoutMs,
  );

  it.each([
    [true, [], ['shop/shop-xxx']],
    [false, ['missing-path'], []],
  ])(
    'skips a missing values file of another source only with ignoreMissingValueFiles (%s)',
    async (ignoreMissingValueFiles, rules, names) => {
      const helm = { valueFiles: ['$values/prod.yaml'], ignoreMissingValueFiles };
      const sources = [
        { repoURL: url, ref: 'values' },
        { repoURL: url, path: 'chart', helm },
      ];
      enterRepository({ ...remote, ...chart, 'app.yaml': application('shop', {}, { sources }) });
      const report = await install('app.yaml');
      expect(report.findings.map(({ rule }) => rule)).toEqual(rules);
      expect(namesOf(report, 'ConfigMap')).toEqual(names);
    },
    timeoutMs,
  );

  it(
    'creates a namespace whose name starts with kube-, but no system namespace',
    async () => {
      enterRepository({
        'app.yaml': ['kube-green', 'kube-system'].map((it) => application(it, { path: 'plain' })),
        'plain/a.yaml': configMap('a'),
      });
      const { code, findings, objects } = await install('app.yaml');
      expect({ code, findings }).toEqual({ code: 0, findings: [] });
      expect(objects.filter(({ kind }) => kind === 'Namespace')).toMatchObject([
        { name: 'kube-green' },
      ]);
    },
    timeoutMs,
  );

  it(
    'fails for a source that cannot be rendered, and names the Application',
    async () => {
      enterRepository({
        'app.yaml': application('shop', { path: 'base' }),
        'base/kustomization.yaml': { resources: ['absent.yaml'] },
      });
      expect(await install('app.yaml')).toMatchObject({
        code: 1,
        errors: [
          expect.stringMatching(
            /^Application default\/shop: kubectl kustomize base failed: .*absent\.yaml/,
          ),
        ],
        errorSources: [{ file: 'base/kustomization.yaml' }],
      });
    },
    timeoutMs,
  );

  it(
    'fails for a rendered manifest without apiVersion, but not for an empty one',
    async () => {
      enterRepository({
        ...chart,
        'chart/templates/empty.yaml': '# Nothing is enabled.',
        'chart/templates/web.yaml': { kind: 'ConfigMap', metadata: { name: 'web' } },
        'plain/a.yaml': configMap('a'),
        'app.yaml': [application('shop', { path: 'chart' }), application('a', { path: 'plain' })],
      });
      const report = await install('app.yaml');
      expect(report).toMatchObject({
        code: 1,
        errors: [
          expect.stringMatching(
            /^Application default\/shop: the output of chart\/templates\/web\.yaml, .*apiVersion/,
          ),
        ],
        errorSources: [{ file: 'chart/templates/web.yaml' }],
      });
      expect(namesOf(report, 'ConfigMap')).toEqual(['a/a']);
    },
    timeoutMs,
  );

  it(
    'names a rejected template by its path in the repository',
    async () => {
      enterRepository({
        ...remote,
        'charts/web/Chart.yaml': chartFile('web'),
        'charts/web/templates/map.yaml': configMap('Not_Valid'),
        'app.yaml': application('web', { path: 'charts/web' }),
      });
      const { errors, coverage } = await install('app.yaml');
      expect(errors).toEqual([expect.stringMatching(/^charts\/web\/templates\/map\.yaml: /)]);
      expect(coverage.checked).toContain('Application default/web, with charts/web');
    },
    timeoutMs,
  );

  it(
    'takes a values file with a comma as one name, which cannot leave the repository',
    async () => {
      const outside = writeFiles({ 'values.yaml': [{ a: 'outside' }] });
      const withFile = (name: string, file: string) =>
        application(name, { path: 'chart', helm: { valueFiles: [file] } });
      enterRepository({
        ...chart,
        'chart/templates/map.yaml': '{{ fail .Values.a }}',
        'chart/a,b.yaml': { a: 'inside' },
        'app.yaml': [
          withFile('a', `values.yaml,${outside}/values.yaml`),
          withFile('b', 'a,b.yaml'),
        ],
      });
      expect((await install('app.yaml')).errors).toEqual([
        expect.stringMatching(/^Application default\/a: .*open chart\/values\.yaml,.*no such file/),
        expect.stringMatching(/^Application default\/b: .*: inside\n/),
      ]);
    },
    timeoutMs,
  );

  it(
    'applies the crds directory of a chart, unless skipCrds is set',
    async () => {
      enterRepository({
        'app.yaml': ['a', 'b'].map((path) =>
          application(path, { path, helm: { skipCrds: path === 'b' } }),
        ),
        'a/Chart.yaml': chartFile('a'),
        'a/crds/crd.yaml': crd('example.com', 'Widget'),
        'b/Chart.yaml': chartFile('b'),
        'b/crds/crd.yaml': crd('example.com', 'Gadget'),
      });
      const { objects } = await install('app.yaml');
      expect(objects.filter(({ kind }) => kind === 'CustomResourceDefinition')).toMatchObject([
        { name: 'widgets.example.com' },
      ]);
    },
    timeoutMs,
  );
});
