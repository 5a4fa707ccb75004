// Each test applies mistakes together with correct look-alikes, and expects exactly the mistakes.
import { join } from 'node:path';
import {
  autoscaler,
  claim,
  claimTemplate,
  cronJob,
  daemonSet,
  deployment,
  disruptionBudget,
  job,
  service,
  statefulSet,
  volume,
} from '../../support/objects/workloads.ts';
import {
  account,
  accountWith,
  app,
  binding,
  configMap,
  crd,
  custom,
  http,
  ingress,
  networkPolicy,
  nightly,
  object,
  secret,
  template,
  usesSecret,
} from './objects.ts';
import { runTry, write, writeFiles } from './run-try.ts';

async function findingsOf(...objects) {
  const { errors, lines } = await runTry('-f', write(...objects.flat()));
  expect(errors).toEqual([]);
  return lines;
}

describe('the checks of frontdesk try', () => {
  it('find the wrong references of Pod templates', async () => {
    const key = (name, optional = false) => ({
      name: `K_${name}`,
      valueFrom: { secretKeyRef: { name: 'db', key: name, optional } },
    });
    const mounts = (...subPaths) => ({
      volumeMounts: subPaths.map((subPath, at) => ({ name: 'v', mountPath: `/${at}`, subPath })),
    });
    const items = [{ key: 'a.conf', path: 'etc/b.conf' }];
    expect(
      await findingsOf(
        app('early', usesSecret('db')),
        secret('db', { stringData: { password: 'x' } }),
        secret('remote', {}, { namespace: 'kube-public' }),
        configMap('conf', { data: { 'a.conf': '' } }),
        app('keys', { env: [key('password'), key('pasword'), key('extra', true)] }),
        app('optional', { envFrom: [{ configMapRef: { name: 'absent', optional: true } }] }),
        app('elsewhere', usesSecret('remote')),
        configMap('flags'),
        app('kind', usesSecret('flags')),
        app('paths', mounts('etc', 'etc/b.conf', './etc/', 'a.conf'), {
          volumes: [{ name: 'v', configMap: { name: 'conf', items } }],
        }),
        app('scratch', mounts('cache'), { volumes: [{ name: 'v', emptyDir: {} }] }),
        app('probe', {
          ...http,
          livenessProbe: { httpGet: { port: 'htpp' } },
          readinessProbe: { tcpSocket: { port: 9 } },
        }),
        app(
          'sysctl',
          {},
          { securityContext: { sysctls: [{ name: 'net.ipv4.tcp_syncookies', value: '1' }] } },
        ),
        nightly('refs', mounts(''), {
          volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'sttaic' } }],
        }),
        nightly('image', { image: 'Shop:1', command: ['echo hello'] }),
        claim('unbound', { storageClassName: '', volumeName: 'statc' }),
        object('admissionregistration.k8s.io/v1', 'ValidatingAdmissionPolicyBinding')('b', {
          spec: { policyName: 'absent', validationActions: ['Deny'] },
        }),
        nightly('settings', { envFrom: [{ configMapRef: { name: 'cnof' } }] }),
        account('puller', { imagePullSecrets: [{ name: 'remote' }] }),
        volume('static', '1Gi', { storageClassName: 'manual' }),
        claim('static', { storageClassName: 'manual' }),
        statefulSet('set', {
          replicas: 0,
          serviceName: 'headless',
          volumeClaimTemplates: [claimTemplate('v', { storageClassName: 'standart' })],
        }),
      ),
    ).toEqual([
      'missing-key Deployment/keys: secret "db" has no key "pasword" (environment of container app); did you mean "password"?',
      'missing-secret Deployment/elsewhere: secret "remote" not found (environment of container app); it is in namespace kube-public',
      'missing-secret Deployment/kind: secret "flags" not found (environment of container app); there is a ConfigMap of that name',
      'missing-key Deployment/paths: volume v has no key "a.conf" (subPath in container app), so an empty directory is mounted at /3; it has etc/b.conf',
      'missing-port Deployment/probe: container app has no port named "htpp" (livenessProbe); did you mean "http"?',
      'missing-claim CronJob/refs: persistentvolumeclaim "sttaic" not found (volume v); did you mean "static"?',
      'container-cannot-start CronJob/image: container app: "Shop:1" is not a valid image reference',
      'container-cannot-start CronJob/image: container app: "echo hello" is not a program; make each argument an item of the list',
      'missing-volume PersistentVolumeClaim/unbound: persistentvolume "statc" not found (volumeName); did you mean "static"?',
      'missing-policy ValidatingAdmissionPolicyBinding/b: validatingadmissionpolicy "absent" not found (policyName)',
      'missing-configmap CronJob/settings: configmap "cnof" not found (environment of container app); did you mean "conf"?',
      'missing-secret ServiceAccount/puller: secret "remote" not found (imagePullSecrets); it is in namespace kube-public',
      expect.stringMatching(/^missing-class StatefulSet\/set: .*did you mean "standard"\?$/),
      'missing-service StatefulSet/set: service "headless" not found (serviceName)',
      expect.stringContaining('claim-not-mounted StatefulSet/set: '),
    ]);
  });

  it('find the wrong references of Ingresses, routes, bindings and autoscalers', async () => {
    const backend = (port) => ({ defaultBackend: { service: { name: 'web', port } } });
    const tls = {
      ...backend({ number: 80 }),
      tls: [{ secretName: 'tls' }],
      ingressClassName: 'nginx',
    };
    const target = (apiVersion, kind, name) => ({ scaleTargetRef: { apiVersion, kind, name } });
    const requests = { resources: { requests: { cpu: '100m' } } };
    const external = [
      {
        type: 'External',
        external: { metric: { name: 'queue' }, target: { type: 'Value', value: '1' } },
      },
    ];
    expect(
      await findingsOf(
        app('web', { ...http, ...requests }),
        app('bare'),
        service('web', { ports: [{ name: 'public', port: 80, targetPort: 'http' }] }),
        ingress('number', { spec: backend({ number: 8080 }) }),
        ingress('name', { spec: backend({ name: 'http' }) }),
        ingress('alb', { spec: backend({ name: 'use-annotation' }) }),
        ingress('tls', { spec: { ...tls, tls: [{ secretName: 'tsl' }, {}] } }),
        ingress(
          'managed',
          { spec: tls },
          { annotations: { 'cert-manager.io/cluster-issuer': 'acme' } },
        ),
        binding(
          'people',
          'ClusterRole',
          'view',
          { kind: 'User', name: 'a' },
          { kind: 'Group', name: 'b' },
        ),
        binding('system', 'ClusterRole', 'view', {
          kind: 'ServiceAccount',
          name: 'horizontal-pod-autoscaler',
          namespace: 'kube-system',
        }),
        binding('kind', 'Role', 'view', {
          kind: 'ServiceAccount',
          name: 'default',
          namespace: 'prod',
        }),
        autoscaler('web', { metrics: external }),
        autoscaler('bare'),
        app('sized', requests),
        autoscaler('sized', {
          metrics: [
            {
              type: 'ContainerResource',
              containerResource: {
                name: 'cpu',
                container: 'main',
                target: { type: 'Utilization', averageUtilization: 50 },
              },
            },
          ],
        }),
        autoscaler('kind', target('apps/v1', 'StatefulSet', 'web')),
        custom('argoproj.io', 'Rollout', 'canary', { template: template('canary') }),
        autoscaler('canary', target('argoproj.io/v1alpha1', 'Rollout', 'canary')),
        service('canary'),
        service('alias', { type: 'ExternalName', externalName: 'wbe.default.svc.cluster.local' }),
        secret(
          'token',
          { type: 'kubernetes.io/service-account-token' },
          { annotations: { 'kubernetes.io/service-account.name': 'robot' } },
        ),
        custom('gateway.networking.k8s.io', 'HTTPRoute', 'route', {
          rules: [{ backendRefs: [{ name: 'web', port: 81 }] }],
        }),
      ),
    ).toEqual([
      'missing-port Ingress/number: service "web" has no port 8080 (defaultBackend); it has 80',
      'missing-port Ingress/name: service "web" has no port "http" (defaultBackend); it has public',
      'missing-secret Ingress/tls: secret "tsl" not found (tls); did you mean "tls"?',
      'missing-role RoleBinding/kind: role "view" not found (roleRef); there is a ClusterRole of that name',
      'missing-scale-target HorizontalPodAutoscaler/sized: Deployment "sized" has no container "main" (metrics); it has app',
      'missing-scale-target HorizontalPodAutoscaler/kind: no scalable StatefulSet "web" (scaleTargetRef); did you mean kind Deployment with apiVersion apps/v1?',
      'missing-service Service/alias: service "wbe" not found (externalName); did you mean "web"?',
      'missing-service-account Secret/token: serviceaccount "robot" not found (kubernetes.io/service-account.name)',
      'missing-port HTTPRoute/route: service "web" has no port 81 (backendRefs); it has 80',
      expect.stringMatching(
        /^warning-event HorizontalPodAutoscaler\/bare: .*missing request for cpu/,
      ),
    ]);
  });

  it('find selectors that match nothing', async () => {
    const peer = (name) => ({ podSelector: { matchLabels: { app: name } } });
    const onNode = (name, nodeSelector) =>
      daemonSet(name, { template: template(name, {}, { nodeSelector }) });
    expect(
      await findingsOf(
        app('web', http),
        deployment('idle', { replicas: 0 }),
        service('idle'),
        service('numeric', { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 9999 }] }),
        service('named', { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 'https' }] }),
        service('udp', {
          selector: { app: 'web' },
          ports: [{ port: 80, targetPort: 'http', protocol: 'UDP' }],
        }),
        service('extra', { selector: { app: 'web', tier: 'front' } }),
        service('key', { selector: { name: 'idle' } }),
        service('manual', { selector: undefined }),
        { ...service('web'), metadata: { name: 'web', namespace: 'kube-public' } },
        {
          ...service('dns', { selector: { 'k8s-app': 'kube-dns' } }),
          metadata: { name: 'dns', namespace: 'kube-system' },
        },
        disruptionBudget('wbe', { minAvailable: 1 }),
        networkPolicy('all', { spec: { podSelector: {} } }),
        networkPolicy('peers', {
          spec: { ...peer('web'), ingress: [{ from: [peer('client'), peer('wbe')] }] },
        }),
        onNode('windows', { 'kubernetes.io/os': 'windows' }),
        onNode('pool', { pool: 'gpu' }),
        app('control-plane', {}, { nodeSelector: { 'node-role.kubernetes.io/control-plane': '' } }),
      ),
    ).toEqual([
      'missing-port Service/named: the selected Pods have no TCP port named "https" (targetPort); did you mean "http"?',
      'missing-port Service/udp: the selected Pods have no UDP port named "http" (targetPort); that port is TCP',
      'selector-matches-nothing Service/extra: selector app=web,tier=front matches no Pod; Deployment web has no label tier',
      'selector-matches-nothing Service/key: selector name=idle matches no Pod; Deployment idle has app=idle',
      'selector-matches-nothing Service/web: selector app=web matches no Pod; it matches Pods in namespace default',
      'selector-matches-nothing PodDisruptionBudget/wbe: selector app=wbe matches no Pod; Deployment web has app=web',
      'selector-matches-nothing NetworkPolicy/peers: peer selector app=wbe matches no Pod; Deployment web has app=web',
    ]);
  });

  it('accept what an operator or a container would add at run time', async () => {
    expect(
      await findingsOf(
        custom('cert-manager.io', 'Certificate', 'web', { secretName: 'serving-cert' }),
        app('web', usesSecret('serving-cert')),
        app('typo', usesSecret('serving-crt')),
        custom('postgresql.cnpg.io', 'Cluster', 'pg'),
        app('client', usesSecret('pg-app')),
        service('pg-metrics', { selector: { 'cnpg.io/cluster': 'pg' } }),
        accountWith('certgen', 'create', 'secrets'),
        job('certgen', {
          template: template(
            'certgen',
            { args: ['--secret-name=admission'] },
            { restartPolicy: 'Never', serviceAccountName: 'certgen' },
          ),
        }),
        app('generated', usesSecret('admission')),
        app('unknown', usesSecret('token')),
        accountWith('patroni', 'patch', 'pods'),
        app('db', {}, { serviceAccountName: 'patroni' }),
        service('leader', { selector: { app: 'db', role: 'primary' } }),
        accountWith('manager', 'create', 'pods'),
        app('manager', {}, { serviceAccountName: 'manager' }),
        service('engine', { selector: { component: 'engine' } }),
      ),
    ).toEqual([
      'missing-secret Deployment/typo: secret "serving-crt" not found (environment of container app); did you mean "serving-cert"?',
    ]);
  });

  it('find mistakes that resemble what would be added at run time', async () => {
    const release = (name) => ({ instance: 'shop', app: name });
    const labeled = template('api');
    labeled.metadata.labels = release('api');
    const creates = (name) => ({ args: [`--secret=${name}`] });
    const privileged = { serviceAccountName: 'operator' };
    expect(
      await findingsOf(
        custom('cloud.google.com', 'BackendConfig', 'web'),
        custom('networking.istio.io', 'Gateway', 'web'),
        app('web', usesSecret('web-db')),
        custom('acid.zalan.do', 'Postgresql', 'shop'),
        app('client', usesSecret('owner.shop.credentials')),
        custom('ricoberger.de', 'VaultSecret', 'token'),
        app('reader', usesSecret('token')),
        deployment('api', { template: labeled }),
        service('backend', { selector: release('backend') }),
        accountWith('operator', 'create', 'secrets'),
        accountWith('labeler', 'patch', 'pods'),
        app('labeler', {}, { serviceAccountName: 'labeler' }),
        app(
          'mounts',
          { ...creates('serving'), volumeMounts: [{ name: 'v', mountPath: '/tls' }] },
          { ...privileged, volumes: [{ name: 'v', secret: { secretName: 'serving' } }] },
        ),
        app('prepared', usesSecret('admission'), {
          ...privileged,
          initContainers: [{ name: 'init', image: 'certgen', ...creates('admission') }],
        }),
        app('typo', usesSecret('admision')),
        service('manager', { selector: { 'control-plane': 'manager' } }),
      ),
    ).toEqual([
      expect.stringMatching(/^selector-matches-nothing Service\/backend: .* api has app=api$/),
      expect.stringMatching(/^missing-secret Deployment\/typo: .*did you mean "admission"\?$/),
      expect.stringMatching(/^selector-matches-nothing Service\/manager: /),
    ]);
  });

  it('find unusable pull Secrets and commands, and name the likely cause', async () => {
    const subject = { kind: 'ServiceAccount', name: 'robot', namespace: 'kube-node-lease' };
    expect(
      await findingsOf(
        deployment('paused', { paused: true }),
        secret('plain'),
        secret('docker', {
          type: 'kubernetes.io/dockerconfigjson',
          stringData: { '.dockerconfigjson': '{}' },
        }),
        account('robot', { imagePullSecrets: [{ name: 'plain' }, { name: 'docker' }] }),
        account('robot', {}, { namespace: 'kube-public' }),
        binding('view', 'ClusterRole', 'view', subject),
        app('probe', { livenessProbe: { exec: { command: ['cat /tmp/ok'] } } }),
        nightly('directory', { workingDir: 'app' }),
        service('db-headless', { selector: { app: 'db' }, clusterIP: 'None' }),
        statefulSet('db', { serviceName: 'db' }),
      ),
    ).toEqual([
      'workload-not-ready Deployment/paused: 0/1 ready; the rollout is paused (spec.paused)',
      'missing-secret ServiceAccount/robot: secret "plain" has type Opaque (imagePullSecrets), so the kubelet ignores it; use type kubernetes.io/dockerconfigjson',
      expect.stringMatching(/^missing-service-account .*; it is in namespace default$/),
      'invalid-command Deployment/probe: livenessProbe of container app: "cat /tmp/ok" is not a program; make each argument an item of the list',
      'container-cannot-start CronJob/directory: container app: workingDir "app" is not an absolute path',
      'missing-service StatefulSet/db: service "db" not found (serviceName); did you mean "db-headless"?',
    ]);
  });

  it('find webhooks that a real cluster could not call', async () => {
    const webhook = (name, resource, fields = {}, target = {}) => ({
      name: `${name}.example.com`,
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      clientConfig: { service: { namespace: 'default', name: 'hook', port: 80, ...target } },
      rules: [
        { apiGroups: [''], apiVersions: ['v1'], resources: [resource], operations: ['CREATE'] },
      ],
      ...fields,
    });
    const selects = (labels) => ({ objectSelector: { matchLabels: labels } });
    const webhooks = [
      webhook('port', 'limitranges', {}, { port: 443 }),
      webhook('service', 'limitranges', {}, { name: 'hoko' }),
      webhook('own', 'pods'),
      webhook('others', 'pods', selects({ inject: 'true' })),
      webhook('optional', 'secrets', { failurePolicy: 'Ignore' }),
      webhook('race', 'secrets', selects({ checked: 'true' })),
    ];
    const labels = { checked: 'true' };
    expect(
      await findingsOf(
        secret('before', {}, { labels }),
        service('hook'),
        app('hook'),
        object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration')('all', {
          webhooks,
        }),
        secret('after', {}, { labels }),
        secret('unselected'),
      ),
    ).toEqual([
      'missing-port ValidatingWebhookConfiguration/all: service "hook" in namespace default has no port 443 (webhook port.example.com); it has 80',
      expect.stringMatching(/^missing-service .*"hoko" not found.*did you mean "hook"\?$/),
      expect.stringMatching(/^webhook-blocks-own-pods .*: webhook own.example.com /),
      expect.stringMatching(/^webhook-not-ready Secret\/after: .* race.example.com /),
    ]);
  });

  it('report admission of future Pods, and only the Warning Events that still apply', async () => {
    const labels = { 'pod-security.kubernetes.io/enforce': 'baseline' };
    const privileged = nightly('root', { securityContext: { privileged: true } });
    expect(
      await findingsOf(
        object('v1', 'Namespace')('secure', {}, { labels }),
        { ...privileged, metadata: { name: 'root', namespace: 'secure' } },
        cronJob('never', { schedule: '0 0 30 2 *' }),
        app('late', {}, { serviceAccountName: 'late' }),
        claim('late', { storageClassName: 'late' }),
        job('retried', {}, { behavior: '{"name": "fail", "failures": 1}' }),
        account('late'),
        object('storage.k8s.io/v1', 'StorageClass')('late', { provisioner: 'example.com/disk' }),
      ),
    ).toEqual([
      expect.stringMatching(/^pod-rejected CronJob\/root: .* violates PodSecurity "baseline/),
      expect.stringMatching(/^warning-event CronJob\/never: InvalidSchedule: /),
    ]);
  });

  it('find containers that certainly fail later, and CronJobs that fit no Node', async () => {
    const sh = (script) => ({ command: ['sh', '-c', script] });
    const probe = (program) => ({ livenessProbe: { exec: { command: [program] } } });
    const limits = (amounts) => ({ resources: { limits: amounts } });
    const overridden = template('overridden', sh('sleep 5; exit 1'), { behavior: 'ready' });
    expect(
      await findingsOf(
        app('dies', sh('sleep 5; exit 1')),
        app('ends', sh('sleep 60')),
        app('sleeps', sh('sleep 3600')),
        app('unknown', sh('./serve || exit 1')),
        app(
          'prepared',
          {},
          { initContainers: [{ name: 'init', image: 'busybox', ...sh('true') }] },
        ),
        deployment('overridden', { template: overridden }),
        app('killed', probe('false')),
        app('alive', probe('true')),
        nightly('fails', sh('echo start; exit 2')),
        nightly('recovers', sh('false || echo done')),
        nightly('huge', limits({ cpu: '500' })),
        nightly('small', limits({ cpu: '500m', 'nvidia.com/gpu': '1' })),
      ),
    ).toEqual([
      'container-always-fails Deployment/dies: container app always exits with code 1 after 5 s, so it keeps restarting',
      'container-always-fails Deployment/ends: container app always exits with code 0 after 60 s, so it keeps restarting',
      'container-always-fails Deployment/killed: container app is always killed (Liveness probe failed), so it keeps restarting',
      'container-always-fails CronJob/fails: container app always exits with code 2 after 0 s',
      'no-matching-node CronJob/huge: its Pods request cpu 500, but no Node has more than 32',
    ]);
  });

  it('find misspellings of values that the target cluster could also provide', async () => {
    const spread = (topologyKey) => ({
      topologyKey,
      maxSkew: 1,
      whenUnsatisfiable: 'ScheduleAnyway',
    });
    const apart = (...keys) => ({
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: keys.map((topologyKey) => ({
          topologyKey,
        })),
      },
    });
    const key = 'kubernetes.io/metadata.name';
    const from = [
      ...['kube-sytem', 'kube-system', 'monitoring', 'team-b'].map((name) => ({
        matchLabels: { [key]: name },
      })),
      { matchExpressions: [{ key: 'kubernetes.io/metadata.nmae', operator: 'In', values: ['a'] }] },
    ].map((namespaceSelector) => ({ namespaceSelector }));
    const clone = (name, source) =>
      claim(name, { dataSource: { kind: 'PersistentVolumeClaim', name: source } });
    const zones = [
      'topology.kubernetes.io/zone',
      'topology.kubernetes.io/row',
      'kubernetes.io/zone',
    ];
    expect(
      await findingsOf(
        app(
          'apart',
          {},
          { affinity: apart('kubernetes.io/hostnme', 'kubernetes.io/hostname', 'rack') },
        ),
        app('spread', {}, { topologySpreadConstraints: zones.map(spread) }),
        object('v1', 'Namespace')('team-a'),
        networkPolicy('peers', { spec: { podSelector: {}, ingress: [{ from }] } }),
        service('peers', { clusterIP: 'None' }),
        app('peers', {}, { subdomain: 'peres' }),
        app('named', {}, { subdomain: 'peers' }),
        app('external', {}, { subdomain: 'other' }),
        claim('golden-1'),
        clone('typo', 'goldne-1'),
        clone('copy', 'golden-1'),
        clone('restored', 'golden-2'),
      ),
    ).toEqual([
      'no-matching-node Deployment/apart: no Node has the label "kubernetes.io/hostnme" (topologyKey); did you mean "kubernetes.io/hostname"?',
      'no-matching-node Deployment/spread: no Node has the label "kubernetes.io/zone" (topologyKey); did you mean "topology.kubernetes.io/zone"?',
      `selector-matches-nothing NetworkPolicy/peers: no Namespace has the label ${key}=kube-sytem (namespaceSelector); did you mean "kube-system"?`,
      `selector-matches-nothing NetworkPolicy/peers: no Namespace has the label kubernetes.io/metadata.nmae=a (namespaceSelector); did you mean "${key}"?`,
      'missing-service Deployment/peers: service "peres" not found (subdomain); did you mean "peers"?',
      'missing-volume PersistentVolumeClaim/typo: persistentvolumeclaim "goldne-1" not found (dataSource); did you mean "golden-1"?',
    ]);
  });

  it('find keys that cert-manager will not write', async () => {
    const reads = (name, ...keys) =>
      app(
        name,
        {},
        {
          containers: [
            {
              name: 'app',
              image: 'nginx',
              volumeMounts: keys.map((subPath) => ({
                name: 'v',
                mountPath: `/${subPath}`,
                subPath,
              })),
            },
          ],
          volumes: [{ name: 'v', secret: { secretName: 'tls' } }],
        },
      );
    const env = ['tls.cert', 'ca.crt', 'keystore.p12'].map((key) => ({
      name: key,
      valueFrom: { secretKeyRef: { name: 'tls', key } },
    }));
    const keystores = { pkcs12: { create: true } };
    expect(
      await findingsOf(
        custom('cert-manager.io', 'Certificate', 'web', { secretName: 'tls', keystores }),
        app('env', { env }),
        reads('files', 'tls.key', 'keystore.jks'),
      ),
    ).toEqual([
      'missing-key Deployment/env: secret "tls" has no key "tls.cert" (environment of container app); did you mean "tls.crt"?',
      expect.stringMatching(/^missing-key Deployment\/files: volume v has no key "keystore.jks"/),
    ]);
  });

  it('prefer a close value in the same namespace to an equal one in another', async () => {
    const namespace = 'kube-public';
    expect(
      await findingsOf(
        secret('token', {}, { namespace }),
        secret('tokens'),
        deployment('shop', {}, { namespace }),
        app('shops', usesSecret('token')),
        service('shop'),
      ),
    ).toEqual([
      expect.stringMatching(/^missing-secret Deployment\/shops: .*; did you mean "tokens"\?$/),
      expect.stringMatching(/^selector-matches-nothing Service\/shop: .* shops has app=shops$/),
    ]);
  });

  it('count the GPUs of a CronJob in units', async () => {
    const gpus = (count) => ({ 'nvidia.com/gpu': count });
    expect(
      await findingsOf(
        object('v1', 'Node')('gpu', { status: { capacity: gpus('1') } }),
        nightly('train', { resources: { limits: gpus('2') } }),
      ),
    ).toEqual([
      'no-matching-node CronJob/train: its Pods request nvidia.com/gpu 2, but no Node has more than 1',
    ]);
  });

  it('find problems with the files and the behavior rules', async () => {
    const rules = [
      { image: 'nginx*', behavior: 'ready' },
      { image: 'ngnix', behavior: 'ready' },
      { namespace: 'My_Shop', behavior: 'ready' },
      { behavior: { name: 'ready', container: 'ap' } },
    ];
    const directory = writeFiles({
      'app.yaml': [app('web'), app('web'), crd('example.com', 'Large', 'x'.repeat(270_000))],
      'rules.txt': [rules],
      'extra/more.yaml': [configMap('more')],
    });
    const report = await runTry(
      '-f',
      directory,
      '--pod-behavior-file',
      join(directory, 'rules.txt'),
    );
    expect(report.notes).toMatchObject([
      { assumption: 'applied-server-side', message: expect.stringContaining('--server-side') },
      {
        assumption: 'subdirectory-is-separate',
        message: expect.stringMatching(/extra were not read; add -R/),
      },
    ]);
    expect(report.lines).toEqual([
      'unused-behavior-rule: behavior rule 2 (image "ngnix") matched no Pod; did you mean "nginx"?',
      'unused-behavior-rule: behavior rule 3 (namespace "My_Shop") matched no Pod, because "My_Shop" is not a valid namespace name',
      'unused-behavior-rule: behavior rule 4 matched no container named "ap"; there are app',
    ]);
    expect(report.code).toBe(1);
  });

  it('fail if all workloads are in a subdirectory that was not read', async () => {
    const directory = writeFiles({ 'a.yaml': [configMap('a')], 'apps/web.yaml': [app('web')] });
    expect(await runTry('-f', directory)).toMatchObject({
      code: 1,
      findings: [{ rule: 'skipped-directory', severity: 'error' }],
    });
  });
});
