import { rmSync } from 'node:fs';
import { tryRepository } from '../../../../checkers/try/cases/run-repository.ts';
import { runCli } from '../../../cli/in-process.ts';
import {
  gitRepository,
  helmRelease,
  kustomization,
  source,
  url,
  withSpec,
} from '../gitops/flux-objects.ts';
import { putProgramsOnPath } from '../programs-on-path.ts';
import { runTry } from '../run-try.ts';
import {
  chart,
  commit,
  configMap,
  enterRepository,
  git,
  writeFiles,
  type Files,
} from './test-repository.ts';

putProgramsOnPath();

const delivery = (name: string, spec = {}) =>
  kustomization(name, { interval: '5m', prune: true, ...spec });
const release = (name: string, spec = {}) =>
  helmRelease(name, `charts/${name}`, { interval: '5m', ...spec });
const web = (container = {}, pod = {}) =>
  withSpec('apps/v1', 'Deployment')('web', {
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ name: 'web', image: 'web:1', ...container }], ...pod },
    },
  });
const claim = withSpec('v1', 'PersistentVolumeClaim')('data', {
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
});
const bump = { 'apps/web.yaml': web({ image: 'web:2' }) };

function enterCluster(files: Files = {}) {
  enterRepository({
    'cluster/source.yaml': source,
    'cluster/apps.yaml': delivery('apps'),
    'apps/web.yaml': web(),
    ...files,
  });
  git('remote', 'add', 'origin', url);
}

/** Resolves to the errors and the findings that fail the change. */
async function judge(files: Files, ...args: string[]): Promise<string[]> {
  writeFiles(files);
  const { ok, errors, findings, lines } = await runTry('cluster', '--base=main', ...args);
  const failures = [...errors, ...lines.filter((_, index) => !findings[index].ignored)];
  expect(ok).toBe(failures.length === 0);
  return failures;
}
const only = (pattern: RegExp) => [expect.stringMatching(pattern)];

describe('try --base', () => {
  it('prints only the effect of the change, although the base branch has moved on', async () => {
    enterCluster();
    git('switch', 'main');
    commit({ 'apps/claim.yaml': claim });
    git('switch', 'change');
    writeFiles(bump);
    expect((await runCli(['try', 'cluster', '--base=main'])).stdout).toBe(
      'The upgrade restarted Deployment default/web.\n\nPassed: the change since main. 2 custom resources were not validated, for lack of a CRD. No container ran: the Pods were simulated.\n',
    );
    expect((await runCli(['try', 'cluster', '--base=main', '--verbose'])).stdout).toContain(
      '  drain, uninstall\n',
    );
  });

  it('lets a failure of the base hide neither a deletion nor a dependent', async () => {
    enterCluster({
      'apps/invalid.yaml': configMap('Invalid'),
      'apps/claim.yaml': claim,
      'cluster/later.yaml': delivery('later', { dependsOn: [{ name: 'apps' }] }),
      'later/a.yaml': configMap('a'),
    });
    expect(await judge({ ...bump, 'later/a.yaml': configMap('a', { b: 'c' }) })).toEqual([]);
    rmSync('apps/claim.yaml');
    expect(await judge({})).toEqual(only(/^data-lost/));
  });

  it('accepts an old finding whose value has changed, but not one for another field', async () => {
    const withMemory = (memory: string, others = {}) => ({
      'apps/web.yaml': web({ resources: { limits: { memory }, ...others } }),
    });
    enterCluster(withMemory('1.2Gi'));
    expect(await judge(withMemory('1.3Gi'))).toEqual([]);
    expect(await judge(withMemory('2Gi', { requests: { memory: '1.2Gi' } }))).toEqual(
      only(/^server-warning.*requests/),
    );
  });

  it('reports a Secret whose ExternalSecret the change removes', async () => {
    enterCluster({
      'apps/web.yaml': web({ envFrom: [{ secretRef: { name: 'db' } }] }),
      'apps/db.yaml': withSpec('external-secrets.io/v1', 'ExternalSecret')('db', {}),
    });
    rmSync('apps/db.yaml');
    expect(await judge({})).toEqual(only(/^missing-secret Deployment/));
  });

  it('reports a missing Secret and missing Pods beside a failure of the base', async () => {
    enterCluster({
      'apps/invalid.yaml': configMap('Invalid'),
      'apps/web.yaml': web({ envFrom: [{ secretRef: { name: 'db' } }] }),
      'apps/db.yaml': withSpec('external-secrets.io/v1', 'ExternalSecret')('db', {}),
    });
    const service = { selector: { tier: 'cache' }, ports: [{ port: 80 }] };
    expect(
      await judge({
        'apps/web.yaml': web({ envFrom: [{ secretRef: { name: 'db-tpyo' } }] }),
        'apps/service.yaml': withSpec('v1', 'Service')('cache', service),
      }),
    ).toEqual([
      expect.stringMatching(/^missing-secret Deployment/),
      expect.stringMatching(/^selector-matches-nothing Service/),
    ]);
  });

  it('assumes the Secret of an ExternalSecret that is rejected as in the base', async () => {
    const secret = withSpec('external-secrets.io/v1', 'ExternalSecret')('Invalid', {
      target: { name: 'db' },
    });
    enterCluster({ 'apps/db.yaml': secret });
    const change = { 'apps/web.yaml': web({ envFrom: [{ secretRef: { name: 'db' } }] }) };
    expect(await judge(change)).toEqual([]);
  });

  it.each(['cluster', 'apps'])(
    'assumes in %s that a static claim of the base is bound',
    async (path) => {
      const spec = { storageClassName: 'disks', accessModes: ['ReadWriteOnce'] };
      const staticClaim = (name: string, storage: string) => ({
        [`apps/${name}.yaml`]: withSpec('v1', 'PersistentVolumeClaim')(name, {
          ...spec,
          volumeName: `${name}-disk`,
          resources: { requests: { storage } },
        }),
      });
      const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
      const volumeMounts = [{ name: 'data', mountPath: '/data' }];
      enterCluster({
        ...staticClaim('data', '4Gi'),
        'apps/web.yaml': web({ volumeMounts }, { volumes }),
      });
      const listFailures = async (files: Files) => {
        writeFiles(files);
        const { errors, findings } = await runTry(path, '--base=main', '--phases=upgrade');
        return [...errors, ...findings.filter((it) => !it.ignored).map((it) => it.message)];
      };
      expect(await listFailures(staticClaim('data', '8Gi'))).toEqual([]);
      const volume = withSpec('v1', 'PersistentVolume')('data-disk', {
        ...spec,
        capacity: { storage: '4Gi' },
        csi: { driver: 'disks.example.com', volumeHandle: 'disk-1' },
      });
      expect(
        await listFailures({ ...staticClaim('data', '4Gi'), 'apps/disk.yaml': volume }),
      ).toEqual([]);
      expect(await listFailures(staticClaim('logs', '1Gi'))).toEqual(only(/"logs-disk" not found/));
    },
  );

  it("prints a plain project's note only if the change touches its object", async () => {
    const recreated = (image: string) => {
      const deployment = web({ image });
      const spec = { ...deployment.spec, strategy: { type: 'Recreate' } };
      return { 'apps/web.yaml': { ...deployment, spec } };
    };
    const service = withSpec('v1', 'Service')('web', {
      selector: { app: 'web' },
      ports: [{ port: 80 }],
    });
    enterRepository({ ...recreated('web:1'), 'apps/service.yaml': service });
    const print = async (files: Files) => {
      writeFiles(files);
      return (await runCli(['try', 'apps', '--base=main'])).stdout;
    };
    expect(await print({ 'apps/other.yaml': configMap('other') })).toMatch(/^Passed/);
    expect(await print(recreated('web:2'))).toContain('[outage-by-design]');
  });

  it('validates a new object with the CRD of an unchanged release in another namespace', async () => {
    const spec = { type: 'object', properties: { size: { type: 'integer' } } };
    const crd = withSpec('apiextensions.k8s.io/v1', 'CustomResourceDefinition')(
      'pies.example.com',
      {
        group: 'example.com',
        scope: 'Namespaced',
        names: { kind: 'Pie', plural: 'pies' },
        versions: [
          {
            name: 'v1',
            served: true,
            storage: true,
            schema: { openAPIV3Schema: { type: 'object', properties: { spec } } },
          },
        ],
      },
    );
    const pie = (size) => ({ 'apps/pie.yaml': withSpec('example.com/v1', 'Pie')('one', { size }) });
    enterCluster({
      ...chart('charts/oven'),
      'charts/oven/crds/pie.yaml': crd,
      'apps/oven.yaml': release('oven', { targetNamespace: 'kube-system' }),
    });
    expect(await judge(pie(1))).toEqual([]);
    expect(await judge(pie('big'))).toEqual(only(/^object-rejected Pie.*spec.size/));
  });

  it('reports a removed dependency, and an interval that Flux rejects', async () => {
    enterCluster({
      'cluster/db.yaml': delivery('db'),
      'db/a.yaml': configMap('a'),
      'cluster/apps.yaml': delivery('apps', { dependsOn: [{ name: 'db' }] }),
    });
    rmSync('cluster/db.yaml');
    expect(await judge({})).toEqual(only(/"db" not found .*it has been deleted/));
    expect(await judge({ 'cluster/apps.yaml': delivery('apps', { interval: '1d' }) })).toEqual(
      only(/spec.interval is "1d"/),
    );
  });

  it('warns about a deleted manifest that only a generator reads, unless its path is ignored', async () => {
    enterCluster({
      'apps/set.yaml': withSpec('argoproj.io/v1alpha1', 'ApplicationSet')('teams', {}),
      'teams/a/claim.yaml': claim,
    });
    rmSync('teams/a/claim.yaml');
    expect(await judge({ 'notes.yaml': { a: 1 } })).toEqual(
      only(/^upgrade-not-checked: teams.a.claim.yaml was deleted/),
    );
    expect(await judge({}, '--ignore=upgrade-not-checked:teams')).toEqual([]);
    const { stdout } = await runCli([
      'try',
      'cluster',
      '--upgrade-from-ref=main',
      '--phases=upgrade',
    ]);
    expect(stdout).toContain('teams/a/claim.yaml was deleted');
    expect(stdout).not.toContain('deleted nothing');
  });

  it('accounts for the files of all projects together', async () => {
    enterRepository({
      'a/kustomization.yaml': { resources: ['one.yaml'] },
      'a/one.yaml': configMap('one'),
      'b/two.yaml': configMap('two'),
    });
    writeFiles({
      'a/unlisted.yaml': configMap('unlisted'),
      'b/two.yaml': configMap('two', { a: 'b' }),
    });
    const { ok, cases } = await tryRepository({
      paths: ['a', 'b'],
      base: 'main',
    });
    expect(cases.map(({ report }) => report.findings.map(({ message }) => message))).toEqual([
      [],
      [],
      only(/^a.unlisted.yaml has changed/),
    ]);
    expect(ok).toBe(false);
  });

  it('takes a claim of a ResourceSet for granted, and warns if the set changes', async () => {
    const set = (inputs) => ({
      'apps/set.yaml': withSpec('fluxcd.controlplane.io/v1', 'ResourceSet')('claims', {
        inputs,
        resources: [claim],
      }),
    });
    enterCluster(set([{ app: 'a' }]));
    const user = web(
      { volumeMounts: [{ name: 'd', mountPath: '/d' }] },
      { volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }] },
    );
    expect(await judge({ 'apps/web.yaml': user })).toEqual([]);
    expect(await judge(set([]))).toEqual(only(/^upgrade-not-checked ResourceSet/));
  });

  it('checks the objects beside a remote base, and warns if that changes', async () => {
    const withBase = (name: string) => ({
      'apps/kustomization.yaml': { resources: ['web.yaml', `https://127.0.0.1:1/${name}.yaml`] },
    });
    enterCluster(withBase('v1'));
    expect(await judge(bump)).toEqual([]);
    expect(await judge(withBase('v2'))).toEqual(only(/^upgrade-not-checked.*v2.yaml has changed/));
  });

  it('renders a second repository with --source, but not another ref of it', async () => {
    const shop = (name: string) => ({
      'apps/shop.yaml': release('shop', {
        chart: { spec: { chart: 'shop', sourceRef: { kind: 'GitRepository', name: 'charts' } } },
        values: { name },
      }),
    });
    const charts = (tag: string) => ({
      'cluster/charts.yaml': gitRepository('charts', { url: `${url}-charts`, ref: { tag } }),
    });
    const flag = '--source=default/charts=../charts';
    enterCluster({ ...shop('one'), ...charts('v1'), ...chart('../charts/shop') });
    expect(await judge(shop('two'))).toEqual(only(/^upgrade-not-checked HelmRelease/));
    expect(await judge({}, flag)).toEqual([]);
    expect(await judge({ ...shop('one'), ...charts('v2') }, flag)).toEqual(
      only(/the ref of its source has changed/),
    );
  });

  it('provides a fixed cluster IP, a node port and a claimed device', async () => {
    enterCluster();
    expect(
      await judge({
        'apps/service.yaml': withSpec('v1', 'Service')('web', {
          type: 'NodePort',
          clusterIP: '10.200.0.10',
          selector: { app: 'web' },
          ports: [{ port: 53, nodePort: 53 }],
        }),
        'apps/web.yaml': web({}, { resourceClaims: [{ name: 'gpu', resourceClaimName: 'gpu' }] }),
      }),
    ).toEqual([]);
  });

  it('builds and prunes an entry directory that lists a file outside itself', async () => {
    const entry = (...others: string[]) => ({
      'cluster/kustomization.yaml': { resources: ['source.yaml', 'apps.yaml', ...others] },
    });
    enterCluster({ ...entry('../claim.yaml'), 'claim.yaml': claim });
    expect(await judge(entry())).toEqual(only(/^data-lost/));
  });

  it('does not pass a quota that rejects the Pods of an unchanged workload', async () => {
    enterCluster();
    const quota = withSpec('v1', 'ResourceQuota')('cpu', { hard: { 'limits.cpu': '10' } });
    expect((await judge({ 'apps/quota.yaml': quota })).join()).toContain('must specify limits.cpu');
  });

  it('does not pass the files of an unread kustomization, or an unlisted one beside a plugin', async () => {
    const labels = { apiVersion: 'builtin', kind: 'LabelTransformer', metadata: { name: 'a' } };
    enterCluster({
      'apps/kustomization.yaml': { resources: ['web.yaml'], transformers: ['labels.yaml'] },
      'apps/labels.yaml': labels,
      'team/kustomization.yaml': { configMapGenerator: [{ name: 'a', envs: ['a.env'] }] },
      'team/a.env': 'a=1',
    });
    expect(await judge({ 'apps/new.yaml': configMap('new'), 'team/a.env': 'a=2' })).toEqual([
      ...only(/apps.new.yaml has changed/),
      ...only(/team.a.env has changed/),
    ]);
  });

  it('does not pass a patch for a remote base beside a local change', async () => {
    const withPatch = (value: number) => ({
      'apps/kustomization.yaml': {
        resources: ['web.yaml', 'https://127.0.0.1:1/a.yaml'],
        patches: [
          {
            target: { name: 'remote' },
            patch: JSON.stringify([{ op: 'add', path: '/spec/replicas', value }]),
          },
        ],
      },
    });
    enterCluster(withPatch(1));
    expect(await judge({ ...bump, ...withPatch(-2) })).toEqual(only(/a changed patch or image/));
  });

  it('does not pass a change to an object that both versions reject', async () => {
    enterCluster({ 'apps/a.yaml': configMap('Invalid') });
    expect(await judge({ 'apps/a.yaml': configMap('Invalid', { a: 'b' }) })).toEqual(
      only(/^upgrade-not-checked.*rejected as in the base/),
    );
  });

  it('does not pass the removal of a Namespace that a release still uses', async () => {
    enterCluster({
      ...chart('charts/api'),
      'apps/ns.yaml': { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'api' } },
      'apps/web.yaml': configMap('a', {}, { metadata: { name: 'a', namespace: 'default' } }),
      'cluster/apps.yaml': delivery('apps', { targetNamespace: undefined }),
      'cluster/api.yaml': delivery('api', { targetNamespace: 'api' }),
      'api/release.yaml': release('api', {
        chart: {
          spec: {
            chart: 'charts/api',
            sourceRef: { kind: 'GitRepository', name: 'fleet', namespace: 'default' },
          },
        },
      }),
    });
    rmSync('apps/ns.yaml');
    expect((await judge({})).join()).toContain('namespaces "api" not found');
  });

  it('does not pass another branch of the source', async () => {
    const tracking = (branch: string) => ({
      'cluster/source.yaml': gitRepository('fleet', { url, ref: { branch } }),
    });
    enterCluster(tracking('main'));
    expect(await judge(tracking('mian'))).toEqual(only(/the ref of its source has changed/));
  });

  it("does not pass an invalid quantity in a release's values, and gives the reason", async () => {
    const withMemory = (memory: string) => ({
      'apps/web.yaml': release('web', { values: { memory } }),
    });
    enterCluster({
      ...chart('charts/web'),
      ...withMemory('128Mi'),
      'charts/web/templates/all.yaml': web({
        resources: { limits: { memory: '{{ .Values.memory }}' } },
      }),
    });
    expect(await judge(withMemory('128MB'))).toEqual(
      only(/^object-rejected.*quantities must match.*in charts.web.templates.all.yaml/),
    );
    const findFile = async () =>
      (await runTry('cluster', '--base=main')).findings.find(({ ignored }) => !ignored).source.file;
    expect(await findFile()).toBe('apps/web.yaml');

    writeFiles({
      ...withMemory('256Mi'),
      'charts/web/templates/all.yaml': web({ resources: { limits: { memory: '1GB' } } }),
    });
    expect(await findFile()).toBe('charts/web/templates/all.yaml');
  });

  it('names the value for which the schema rejects a release in both versions', async () => {
    const named = (name: string) => ({
      'apps/web.yaml': release('web', { values: { name, size: 'big' } }),
    });
    enterCluster({
      ...chart('charts/web'),
      ...named('one'),
      'charts/web/values.schema.json': '{"properties": {"size": {"type": "integer"}}}',
    });
    expect(await judge(named('two'))).toEqual(only(/old version cannot be installed: .*size/));
  });

  it('warns about an old ReadWriteOnce claim only if the change starts a rollout that can hang', async () => {
    const withClaim = (image: string, spec = {}) => {
      const deployment = web(
        { image, volumeMounts: [{ name: 'd', mountPath: '/d' }] },
        { volumes: [{ name: 'd', persistentVolumeClaim: { claimName: 'data' } }] },
      );
      return { 'apps/web.yaml': { ...deployment, spec: { ...deployment.spec, ...spec } } };
    };
    enterCluster({ ...withClaim('web:1'), 'apps/claim.yaml': claim });
    expect(await judge(withClaim('web:1', { revisionHistoryLimit: 3 }))).toEqual([]);
    expect(await judge(withClaim('web:2'))).toEqual(only(/^rollout-stuck.*maxSurge: 0/));
    const strategy = { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } };
    expect(await judge(withClaim('web:2', { strategy }))).toEqual([]);
    commit(withClaim('web:1', { strategy }));
    git('branch', '--force', 'main');
    expect(await judge(withClaim('web:1'))).toEqual(only(/^rollout-stuck/));
  });

  it('says why a workload that was not ready in the base has no rollout', async () => {
    const volumes = [{ name: 'd', persistentVolumeClaim: { claimName: 'db' } }];
    enterCluster({ 'apps/web.yaml': web({}, { volumes }) });
    writeFiles({ 'apps/web.yaml': web({ image: 'web:2' }, { volumes }) });
    expect((await runTry('cluster', '--base=main')).change.notChecked).toEqual(
      only(/it was not ready: .*"db" not found/),
    );
  });

  it('names the feature gate with which a rejected object passes', async () => {
    enterCluster();
    const external = { metric: { name: 'jobs' }, target: { type: 'Value', value: '1' } };
    const autoscaler = withSpec('autoscaling/v2', 'HorizontalPodAutoscaler')('web', {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
      minReplicas: 0,
      maxReplicas: 1,
      metrics: [{ type: 'External', external }],
    });
    const flag = '--feature-gates=HPAScaleToZero=true';
    expect((await judge({ 'apps/hpa.yaml': autoscaler })).join()).toContain(`pass ${flag}`);
    expect(await judge({}, flag)).toEqual([]);
  });

  it.each([
    [['--base=main', '--changed-since=HEAD'], '--base cannot be combined with --changed-since'],
    [['--base=main', '--phases=install'], '--base needs the phase upgrade'],
    [['--verbose'], '--verbose needs --base'],
    [['--source=charts=.'], 'expected NAMESPACE/NAME=DIR'],
    [['--source=a/b=absent'], 'absent is not a directory'],
  ])('rejects %j', async (args, message) => {
    enterCluster();
    expect(await runCli(['try', 'cluster', ...args])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(message),
    });
  });
});
