// One mistake for each rule, with its correct look-alike. An example returns the arguments of
// `frontdesk try` for the mistake if `isWrong` is true, and otherwise for the look-alike.
import { join } from 'node:path';
import {
  autoscaler,
  claim,
  deployment,
  disruptionBudget,
  job,
  service,
  volume,
} from '../../../support/objects/workloads.ts';
import {
  account,
  app,
  binding,
  configMap,
  crd,
  http,
  ingress,
  nightly,
  object,
  secret,
  usesSecret,
} from '../objects.ts';
import { refusingRepository, remoteChart } from '../downloads/cached-chart.ts';
import { kustomization, source } from '../gitops/flux-objects.ts';
import * as repository from '../cases/test-repository.ts';
import { fixture, write, writeFiles } from '../run-try.ts';

const input = (path: string) => fixture(`inputs/${path}`);
/** With both a name and a namespace, a chart has no second installation. */
const oneCluster = ['--release-name=shop', '--namespace=default'];

const installs = (...objects) => [write(...objects.flat()), '--phases=install'];
const upgrades = (from: object[], to: object[]) => [
  write(...to),
  `--upgrade-from=${write(...from)}`,
  '--phases=upgrade',
];
const chart = (...objects) =>
  writeFiles({
    'Chart.yaml': [{ apiVersion: 'v2', name: 'shop', version: '1.0.0' }],
    'templates/all.yaml': objects.flat(),
  });

function fluxApps(spec: object): string[] {
  repository.enterRepository({
    'root.yaml': [source, kustomization('apps', spec)]
      .map((it) => JSON.stringify(it))
      .join('\n---\n'),
    'apps/a.yaml': configMap('a'),
  });
  return ['root.yaml', '--phases=install'];
}

/** For a directory of inputs with bad.yaml and fixed.yaml. */
const twoFiles =
  (name: string, phase = 'install') =>
  (isWrong: boolean) => [input(`${name}/${isWrong ? 'bad' : 'fixed'}.yaml`), `--phases=${phase}`];
/** For a chart that the value `fixed` repairs. */
const fixableChart =
  (path: string, phase: string, ...flags: string[]) =>
  (isWrong: boolean) => [
    input(path),
    `--phases=${phase}`,
    `--set=fixed=${!isWrong}`,
    ...oneCluster,
    ...flags,
  ];

/** For a directory of inputs with the projects bad/ and good/. */
const twoProjects =
  (name: string, ...flags: string[]) =>
  (isWrong: boolean) => [
    input(`${name}/${isWrong ? 'bad' : 'good'}`),
    '--phases=install',
    ...flags,
  ];

const usesClaim = (claimName: string) => ({
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
});
const mountsData = { volumeMounts: [{ name: 'data', mountPath: '/data' }] };
const withReplicas = (replicas: number, workload) => ({
  ...workload,
  spec: { ...workload.spec, replicas },
});
const namespace = object('v1', 'Namespace');
const inNamespace = (name: string, it) => ({
  ...it,
  metadata: { ...it.metadata, namespace: name },
});
const admission = (kind: string) => object('admissionregistration.k8s.io/v1', kind);

const webhook = (
  resource: string,
  clientConfig: object = { service: { namespace: 'default', name: 'hook', port: 80 } },
) =>
  admission('ValidatingWebhookConfiguration')('hook', {
    webhooks: [
      {
        name: 'hook.example.com',
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        clientConfig,
        rules: [
          { apiGroups: [''], apiVersions: ['v1'], resources: [resource], operations: ['CREATE'] },
        ],
      },
    ],
  });
const webhookServer = [app('hook'), service('hook')];

const fromMain = ['shop', '--upgrade-from-ref=main', '--phases=upgrade', ...oneCluster];

export const examples: Record<string, (isWrong: boolean) => string[]> = {
  'workload-not-ready': (isWrong) =>
    installs(app('web', { resources: { requests: { cpu: isWrong ? '100' : '100m' } } })),
  'deleted-workload-failed': (isWrong) => {
    const file = write(job('a', { backoffLimit: 0 }, { behavior: isWrong ? 'fail' : undefined }));
    const wait = `kubectl wait job/a --for=condition=${isWrong ? 'Failed' : 'Complete'}`;
    return ['-f', file, '--', 'sh', '-c', `(${wait} && kubectl delete job/a) >/dev/null`];
  },
  'container-always-fails': (isWrong) =>
    installs(app('web', { command: ['sleep', isWrong ? '60' : '3600'] })),
  'hook-failed': fixableChart('delete-hook-order/chart', 'uninstall'),
  'second-installation-fails': (isWrong) => {
    // Under any other release name, the first variant leaves a name that starts with a hyphen.
    const name = isWrong ? '{{ get (dict `shop` `a`) .Release.Name }}-b' : '{{ .Release.Name }}-b';
    return [chart(configMap(name)), '--phases=install'];
  },
  'fresh-installation-fails': (isWrong) => {
    repository.enterRepository(repository.chart('shop'));
    const name = '{{ if .Release.IsInstall }}{{ required `no key` .Values.key }}{{ end }}a';
    repository.commit({ 'shop/templates/key.yaml': configMap(name) });
    return [...fromMain, `--upgrade-set=${isWrong ? 'other' : 'key'}=b`];
  },
  'crd-not-established': (isWrong) => {
    const second = crd('example.com', 'Gadget');
    second.spec.names.kind = isWrong ? 'Widget' : 'Gadget';
    return installs(crd('example.com', 'Widget'), second);
  },
  'unknown-kind': (isWrong) =>
    installs(
      crd(isWrong ? 'example.org' : 'example.com', 'Widget'),
      object('example.com/v1', 'Widget')('a'),
    ),
  'kubernetes-version': (isWrong) => [
    '-f',
    input('field-too-new.yaml'),
    `--kubernetes-version=${isWrong ? '1.32' : '1.33'}`,
  ],
  'nothing-created': (isWrong) => [
    '--',
    'sh',
    '-c',
    `kubectl create configmap a --dry-run=${isWrong ? 'client' : 'none'} >/dev/null`,
  ],
  'duplicate-object': (isWrong) =>
    installs(
      configMap('a', { data: { key: '1' } }),
      configMap('a', { data: { key: isWrong ? '2' : '1' } }),
    ),
  'too-large-for-apply': (isWrong) =>
    installs(configMap('a', { data: { key: 'x'.repeat(isWrong ? 270_000 : 200_000) } })),
  'skipped-directory': (isWrong) => [
    writeFiles({ 'a.yaml': [configMap('a')], 'more/b.yaml': [configMap('b')] }),
    '--phases=install',
    `--recursive=${!isWrong}`,
  ],
  'source-not-rendered': (isWrong) => remoteChart({ isCached: !isWrong }),
  'chart-not-refreshed': (isWrong) => [
    ...remoteChart({ isCached: true }),
    ...(isWrong ? [`--download-from=${refusingRepository}`] : []),
  ],
  'misspelled-field': (isWrong) => fluxApps({ [isWrong ? 'prunes' : 'prune']: true }),
  'impossible-order': (isWrong) => fluxApps({ dependsOn: [{ name: isWrong ? 'apps' : 'base' }] }),
  'delivery-failed': (isWrong) => [
    ...fluxApps({ targetNamespace: isWrong ? undefined : 'default' }),
    '--upgrade-from=root.yaml',
    '--phases=upgrade',
    '--only-new-findings',
  ],
  'missing-path': (isWrong) => {
    const gitSource = {
      repoURL: 'https://example.com/fleet',
      path: isWrong ? 'apps/prdo' : 'apps/prod',
    };
    const spec = {
      source: gitSource,
      destination: { server: 'https://kubernetes.default.svc', namespace: 'default' },
    };
    repository.enterRepository({
      'root.yaml': object('argoproj.io/v1alpha1', 'Application')('shop', { spec }),
      'apps/prod/a.yaml': configMap('a'),
    });
    repository.git('remote', 'add', 'origin', source.repoURL);
    return ['root.yaml', '--phases=install'];
  },
  'image-not-matched': twoProjects('image-not-matched'),
  'label-in-peer-selector': twoProjects('labels-in-peer'),
  'missing-role': (isWrong) => installs(binding('a', isWrong ? 'Role' : 'ClusterRole', 'view')),
  'missing-secret': (isWrong) =>
    installs(secret('shop-db'), app('web', usesSecret(isWrong ? 'db' : 'shop-db'))),
  'missing-configmap': (isWrong) =>
    installs(app('web', { envFrom: [{ configMapRef: { name: 'a', optional: !isWrong } }] })),
  'missing-key': (isWrong) => {
    const secretKeyRef = { name: 'db', key: isWrong ? 'pasword' : 'password' };
    return installs(
      secret('db', { stringData: { password: 'x' } }),
      app('web', { env: [{ name: 'A', valueFrom: { secretKeyRef } }] }),
    );
  },
  'missing-claim': (isWrong) =>
    installs(claim('data'), nightly('backup', mountsData, usesClaim(isWrong ? 'date' : 'data'))),
  'missing-service-account': (isWrong) =>
    installs(
      account('robot'),
      nightly('a', {}, { serviceAccountName: isWrong ? 'robto' : 'robot' }),
    ),
  'missing-class': (isWrong) =>
    installs(claim('data', { storageClassName: isWrong ? 'standrad' : 'standard' })),
  'missing-volume': (isWrong) =>
    installs(
      volume('disk', '1Gi', { storageClassName: '' }),
      claim('data', { storageClassName: '', volumeName: isWrong ? 'dsik' : 'disk' }),
    ),
  'missing-port': (isWrong) =>
    installs(
      app('web', { ...http, livenessProbe: { httpGet: { port: isWrong ? 'htpp' : 'http' } } }),
    ),
  'missing-service': (isWrong) => {
    const backend = { service: { name: isWrong ? 'wbe' : 'web', port: { number: 80 } } };
    return installs(
      app('web'),
      service('web'),
      ingress('web', { spec: { defaultBackend: backend } }),
    );
  },
  'missing-policy': (isWrong) => {
    const resourceRules = [
      { apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] },
    ];
    return installs(
      admission('ValidatingAdmissionPolicy')('pods', {
        spec: { matchConstraints: { resourceRules }, validations: [{ expression: 'true' }] },
      }),
      admission('ValidatingAdmissionPolicyBinding')('a', {
        spec: { policyName: isWrong ? 'pod' : 'pods', validationActions: ['Deny'] },
      }),
    );
  },
  'missing-namespace': (isWrong) =>
    installs(namespace('shop'), inNamespace(isWrong ? 'shpo' : 'shop', configMap('a'))),
  'missing-scale-target': (isWrong) =>
    installs(
      app('web', { resources: { requests: { cpu: '100m' } } }),
      autoscaler(isWrong ? 'wbe' : 'web'),
    ),
  'selector-matches-nothing': (isWrong) => installs(app('web'), service(isWrong ? 'wbe' : 'web')),
  'no-matching-node': (isWrong) =>
    installs(
      nightly('a', {}, { nodeSelector: { 'kubernetes.io/os': isWrong ? 'Linux' : 'linux' } }),
    ),
  'container-cannot-start': (isWrong) =>
    installs(nightly('a', { resources: { limits: { memory: isWrong ? '512m' : '512Mi' } } })),
  'invalid-command': (isWrong) =>
    installs(
      app('web', {
        livenessProbe: { exec: { command: isWrong ? ['cat /tmp/ok'] : ['cat', '/tmp/ok'] } },
      }),
    ),
  'volume-multi-attach': (isWrong) =>
    installs(
      claim('data', { accessModes: [isWrong ? 'ReadWriteOnce' : 'ReadWriteMany'] }),
      withReplicas(3, app('web', mountsData, usesClaim('data'))),
    ),
  'claim-not-mounted': twoProjects('claim-not-mounted', ...oneCluster),
  'needs-post-install-hook': twoProjects('post-install-wait', ...oneCluster),
  'release-owns-namespace': twoProjects('owned-namespace', ...oneCluster),
  'second-release-conflicts': twoProjects('two-releases'),
  'service-selects-too-much': twoFiles('service-selects-too-much'),
  'undeclared-port': twoFiles('numeric-target-port'),
  'policy-blocks-service': twoFiles('policy-service-port'),
  'custom-reference': twoFiles('servicemonitor'),
  'variable-not-expanded': twoFiles('variable-order'),
  'invalid-ignore': (isWrong) =>
    installs(
      configMap(
        'a',
        {},
        { annotations: { 'frontdesk.test/ignore': isWrong ? 'drain-bloked' : 'drain-blocked' } },
      ),
    ),
  'unsafe-sysctl': (isWrong) => {
    const name = isWrong ? 'net.core.somaxconn' : 'net.ipv4.tcp_syncookies';
    return installs(nightly('a', {}, { securityContext: { sysctls: [{ name, value: '1' }] } }));
  },
  'webhook-blocks-own-pods': (isWrong) =>
    installs(webhookServer, webhook(isWrong ? 'pods' : 'secrets')),
  'webhook-not-ready': (isWrong) =>
    installs(webhookServer, webhook('secrets'), isWrong ? secret('a') : configMap('a')),
  'rule-grants-nothing': twoFiles('rule-wrong-group'),
  'server-warning': (isWrong) =>
    installs(app('web', { env: [{ name: 'A' }, { name: isWrong ? 'A' : 'B' }] })),
  'webhook-not-called': (isWrong) =>
    installs(
      webhookServer,
      webhook('limitranges', isWrong ? { url: 'https://127.0.0.1:1' } : undefined),
    ),
  'pod-rejected': (isWrong) =>
    installs(
      namespace('secure', {}, { labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } }),
      inNamespace('secure', nightly('a', { securityContext: { privileged: isWrong } })),
    ),
  'warning-event': (isWrong) =>
    installs(
      app('web', { resources: { requests: isWrong ? { memory: '1Gi' } : { cpu: '1' } } }),
      autoscaler('web'),
    ),
  'unused-behavior-rule': (isWrong) => {
    const directory = writeFiles({
      'rules.json': [[{ image: isWrong ? 'ngnix' : 'nginx', behavior: 'ready' }]],
    });
    return [...installs(app('web')), `--pod-behavior-file=${join(directory, 'rules.json')}`];
  },

  'immutable-field': fixableChart('version-in-selector/v2', 'upgrade'),
  'field-conflict': fixableChart('autoscaler-owns-replicas/chart', 'upgrade'),
  'object-rejected': (isWrong) =>
    upgrades([configMap('a')], [configMap('a', { data: { [isWrong ? 'a b' : 'a-b']: '' } })]),
  'rollout-stuck': fixableChart('rwo-rolling-update/chart', 'restart'),
  'service-outage': (isWrong) => [
    write(
      deployment('web', {
        replicas: 2,
        strategy: { type: isWrong ? 'Recreate' : 'RollingUpdate' },
      }),
      service('web'),
    ),
    '--phases=restart',
  ],
  'no-old-version': (isWrong) => {
    repository.enterRepository(repository.chart(isWrong ? 'other' : 'shop'));
    repository.commit(repository.chart('shop'));
    return fromMain;
  },
  'upgrade-not-checked': (isWrong) => {
    const broken = { 'shop/templates/all.yaml': '{{ fail "broken" }}' };
    repository.enterRepository({ ...repository.chart('shop'), ...(isWrong && broken) });
    repository.commit(repository.chart('shop'));
    return fromMain;
  },
  'namespace-deleted': (isWrong) => [
    input('owned-namespace/next-drops-it'),
    `--upgrade-from=${input(`owned-namespace/${isWrong ? 'bad' : 'good'}`)}`,
    '--phases=upgrade',
    ...oneCluster,
  ],
  'crd-not-upgraded': (isWrong) => [
    input('crd-new-field/bad'),
    `--upgrade-from=${input(`crd-new-field/${isWrong ? 'old' : 'good'}`)}`,
    '--phases=upgrade',
    ...oneCluster,
  ],
  'data-lost': (isWrong) => {
    const version = (name: string) => [claim(name), nightly('a', mountsData, usesClaim(name))];
    return [
      chart(version(isWrong ? 'data-{{ .Release.Revision }}' : 'data')),
      '--phases=upgrade',
      ...oneCluster,
    ];
  },
  'reuse-values-fails': (isWrong) => [
    input('reuse-values/new'),
    `--upgrade-from=${input(`reuse-values/${isWrong ? 'old' : 'new'}`)}`,
    '--phases=upgrade',
    ...oneCluster,
  ],
  'object-deleted': (isWrong) => {
    const condition = isWrong ? '.Release.IsInstall' : 'true';
    const budget = disruptionBudget('web', { maxUnavailable: 1 });
    repository.enterRepository({
      ...repository.chart('shop'),
      'shop/templates/all.yaml': app('web'),
      'shop/templates/budget.yaml': `{{ if ${condition} }}${JSON.stringify(budget)}{{ end }}`,
    });
    return ['shop', '--phases=upgrade', ...oneCluster];
  },
  'secret-replaced': fixableChart('random-password/chart', 'upgrade'),
  'stale-config': fixableChart(
    'config-change-no-restart/chart',
    'upgrade',
    '--upgrade-set=level=debug',
  ),
  'drain-blocked': twoFiles('budget-blocks-drain', 'drain'),
  'uses-hook-config': twoProjects('rollback-hook-config', ...oneCluster),
  'not-rolled-back': twoProjects('rollback-hook-config', '--phases=rollback', ...oneCluster),
  'deletion-hangs': (isWrong) => [
    write(configMap('a', {}, { finalizers: [isWrong ? 'example.com/cleanup' : 'orphan'] })),
    '--phases=uninstall',
  ],
};
