// The Pods that run on both a real kubelet and the simulated one. None has a behavior: the spec
// alone tells what happens.
import { busyboxImage, realPodFields } from '../../support/programs/real-kubelet.ts';

/** Without a command, the image runs until SIGTERM and then exits with code 0. */
const app = (fields = {}) => ({ name: 'app', image: busyboxImage, ...fields });
const sh = (script, fields = {}) => app({ command: ['sh', '-c', script], ...fields });
const one = (fields, spec = {}) => ({ containers: [app(fields)], ...spec });
const never = { restartPolicy: 'Never' };
const sidecar = (fields = {}) => app({ name: 'sidecar', restartPolicy: 'Always', ...fields });
const exec = (...command) => ({ exec: { command } });
const unknownPort = { httpGet: { port: 'health' } };
const mounting = (source, mount = {}) =>
  one(
    { volumeMounts: [{ name: 'data', mountPath: '/data', ...mount }] },
    { volumes: [{ name: 'data', ...source }] },
  );
/** A kubelet would combine the Events of ten or more. */
const withImages = (...images) => ({
  containers: images.map((image, at) => app({ name: `app-${at}`, image })),
});
const nested = (...mounts) => ({
  ...never,
  containers: [
    sh('true', {
      volumeMounts: mounts.map(([name, mountPath, subPath]) => ({ name, mountPath, subPath })),
    }),
  ],
  volumes: [
    { name: 'outer', configMap: { name: 'present' } },
    { name: 'inner', secret: { secretName: 'present' } },
    { name: 'scratch', emptyDir: {} },
  ],
});
const withSubPath = (value) =>
  one(
    {
      env: [{ name: 'DIR', value }],
      volumeMounts: [{ name: 'data', mountPath: '/data', subPathExpr: '$(DIR)' }],
    },
    { volumes: [{ name: 'data', emptyDir: {} }] },
  );
const withEnv = (valueFrom) => one({ env: [{ name: 'A', valueFrom }] });

/** As process 1, `sleep` ignores SIGTERM, so it is killed at the end of the grace period. */
const task = (fields = {}) =>
  one({ command: ['sleep', '600'], ...fields }, { ...never, terminationGracePeriodSeconds: 4 });
/** The second back-off is the first that a real kubelet reliably reports. */
const looping = { seconds: 60, until: 'CrashLoopBackOff*2' };

const remove = (client, pod) => client.delete(pod);
const patch = (spec, subresource) => (client, pod) =>
  client.patch(pod, { spec }, { type: 'strategic', subresource });

/** Objects that exist before any Pod. */
export const fixtures = [
  ...['ConfigMap', 'Secret'].map((kind) => ({
    apiVersion: 'v1',
    kind,
    metadata: { name: 'present' },
    data: { a: 'YQ==' },
  })),
  {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'unbound' },
    spec: {
      storageClassName: '',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
    },
  },
];

/**
 * Each Pod is observed for `seconds`, or until its summary contains `until`. `change` runs after 10
 * seconds. The finalizer keeps the last status of a deleted Pod.
 */
export const scenarios = Object.entries({
  start: { spec: one({ resources: { requests: { cpu: '10m' }, limits: { memory: '64Mi' } } }) },
  'container-order': {
    spec: {
      initContainers: [sh('true', { name: 'z-init' }), sh('true', { name: 'a-init' })],
      containers: ['web', 'cache'].map((name) => app({ name, readinessProbe: exec('false') })),
    },
  },
  'mounted-volumes': { spec: mounting({ configMap: { name: 'present' } }) },
  'readiness-gate': { spec: one({}, { readinessGates: [{ conditionType: 'example.com/gate' }] }) },
  complete: { spec: { ...never, containers: [sh('sleep 4')] } },
  fail: { spec: { ...never, containers: [sh('sleep 4; exit 3')] } },
  'env-expansion': {
    spec: {
      ...never,
      containers: [
        sh(`echo "code $(CODE)" '$$(CODE) $(UNSET) $(BOTH)'; exit $(CODE)`, {
          env: [
            { name: 'CODE', value: '3' },
            { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
            { name: 'BOTH', value: '$(POD)-$(CODE)' },
          ],
          terminationMessagePolicy: 'FallbackToLogsOnError',
        }),
      ],
    },
  },
  'crash-loop': { spec: { containers: [sh('sleep 2; exit 1')] }, ...looping },
  'exit-zero-loop': { spec: { containers: [sh('true')] }, ...looping },
  'one-of-two-fails': {
    spec: { ...never, containers: [sh('sleep 8'), sh('exit 2', { name: 'b' })] },
  },
  'restart-rule': {
    spec: {
      ...never,
      containers: [
        sh('exit 42', {
          ...never,
          restartPolicyRules: [{ action: 'Restart', exitCodes: { operator: 'In', values: [42] } }],
        }),
      ],
    },
    ...looping,
  },
  deadline: { spec: one({}, { activeDeadlineSeconds: 8 }), seconds: 30 },
  'init-slow': { spec: one({}, { initContainers: [sh('sleep 5', { name: 'init' })] }) },
  'init-fails': { spec: one({}, { ...never, initContainers: [sh('exit 1', { name: 'init' })] }) },
  'init-crash-loop': {
    spec: one({}, { initContainers: [sh('exit 1', { name: 'init' })] }),
    ...looping,
  },
  sidecar: { spec: one({}, { initContainers: [sidecar()] }) },
  'sidecar-of-task': {
    spec: { ...never, initContainers: [sidecar()], containers: [sh('sleep 4')] },
  },
  'sidecar-startup-delay': {
    spec: one(
      {},
      {
        initContainers: [
          sidecar({ startupProbe: { ...exec('true'), initialDelaySeconds: 6, periodSeconds: 1 } }),
        ],
      },
    ),
  },
  'readiness-delay': {
    spec: one({ readinessProbe: { ...exec('true'), initialDelaySeconds: 8, periodSeconds: 1 } }),
  },
  'readiness-threshold': {
    spec: one({ readinessProbe: { ...exec('true'), successThreshold: 4, periodSeconds: 3 } }),
  },
  'startup-delay': {
    spec: one({ startupProbe: { ...exec('true'), initialDelaySeconds: 8, periodSeconds: 1 } }),
  },
  'readiness-fails': { spec: one({ readinessProbe: exec('sh', '-c', 'echo down; exit 1') }) },
  'liveness-fails': {
    spec: one({ livenessProbe: { ...exec('false'), initialDelaySeconds: 12, periodSeconds: 1 } }),
    seconds: 24,
  },
  'startup-fails': { spec: task({ startupProbe: { ...exec('false'), periodSeconds: 2 } }) },
  'readiness-unknown-port': { spec: one({ readinessProbe: unknownPort }) },
  'liveness-unknown-port': {
    spec: one({ livenessProbe: { tcpSocket: { port: 'health' }, periodSeconds: 1 } }),
  },
  'startup-unknown-port': { spec: one({ startupProbe: { ...unknownPort, periodSeconds: 1 } }) },
  'post-start-sleep': { spec: one({ lifecycle: { postStart: { sleep: { seconds: 8 } } } }) },
  'post-start-fails': {
    spec: task({ lifecycle: { postStart: exec('sh', '-c', 'sleep 1; exit 1') } }),
  },
  'post-start-unknown-port': {
    spec: one({ lifecycle: { postStart: unknownPort } }, { terminationGracePeriodSeconds: 2 }),
    ...looping,
  },
  'post-start-tcp': { spec: task({ lifecycle: { postStart: { tcpSocket: { port: 80 } } } }) },
  'missing-secret-volume': { spec: mounting({ secret: { secretName: 'absent' } }) },
  'missing-volume-key': {
    spec: mounting({ configMap: { name: 'present', items: [{ key: 'b', path: 'b' }] } }),
  },
  'missing-projected': {
    spec: mounting({ projected: { sources: [{ configMap: { name: 'absent' } }] } }),
  },
  'missing-claim': { spec: mounting({ persistentVolumeClaim: { claimName: 'absent' } }) },
  'unmounted-secret': {
    spec: one({}, { volumes: [{ name: 'tls', secret: { secretName: 'absent' } }] }),
  },
  'missing-env-source': { spec: one({ envFrom: [{ configMapRef: { name: 'absent' } }] }) },
  'missing-env-key': { spec: withEnv({ secretKeyRef: { name: 'present', key: 'b' } }) },
  'missing-pull-secret': { spec: one({}, { imagePullSecrets: [{ name: 'absent' }] }) },
  'invalid-images': {
    spec: withImages(
      'example.com/shop:4.5980468e+07',
      'Nginx',
      'nginx:',
      ':1.0',
      'https://example.com/shop',
      'example.com//shop',
      'example.com/Shop:1',
      'nginx:1:2',
    ),
  },
  'invalid-digests-and-names': {
    spec: withImages(
      'nginx@sha256:abc',
      `nginx@sha256:${'a'.repeat(63)}`,
      `nginx@sha256:${'A'.repeat(64)}`,
      `nginx@md5:${'a'.repeat(32)}`,
      'a'.repeat(64),
      `example.com/${'a'.repeat(256)}`,
      '${IMAGE}',
      'example.com/shop:<no value>',
    ),
  },
  'non-root': {
    spec: one({ securityContext: { runAsUser: 0 } }, { securityContext: { runAsNonRoot: true } }),
  },
  'sub-path-variable': { spec: mounting({ emptyDir: {} }, { subPathExpr: '$(UNSET)/logs' }) },
  'sub-path-parent': { spec: withSubPath('../logs') },
  'env-unknown-container': {
    spec: withEnv({ resourceFieldRef: { containerName: 'other', resource: 'limits.cpu' } }),
  },
  'volume-unknown-container': {
    spec: mounting({
      downwardAPI: {
        items: [
          { path: 'cpu', resourceFieldRef: { containerName: 'other', resource: 'limits.cpu' } },
        ],
      },
    }),
  },
  'sub-path-absolute': { spec: withSubPath('/logs') },
  'env-from-objects': {
    spec: {
      ...never,
      containers: [
        sh('echo $(S_a) $(C); exit 4', {
          envFrom: [{ prefix: 'S_', secretRef: { name: 'present' } }],
          env: [{ name: 'C', valueFrom: { configMapKeyRef: { name: 'present', key: 'a' } } }],
          terminationMessagePolicy: 'FallbackToLogsOnError',
        }),
      ],
    },
  },
  'unbound-claim': { spec: mounting({ persistentVolumeClaim: { claimName: 'unbound' } }) },
  'unsplit-command': { spec: one({ command: ['sleep 10'] }, never) },
  'unsplit-command-loop': { spec: one({ command: ['/bin/sh -c', 'true'] }), ...looping },
  'unsplit-probe': {
    spec: one({ readinessProbe: { ...exec('cat /tmp/ready'), periodSeconds: 5 } }),
  },
  'empty-command': { spec: one({ command: [''] }, never) },
  'relative-working-dir': { spec: one({ workingDir: 'app' }, never) },
  'mount-at-root': { spec: nested(['outer', '/']) },
  'mount-file-in-volume': { spec: nested(['outer', '/conf'], ['inner', '/conf/b', 'a']) },
  'mount-directory-in-volume': {
    spec: nested(
      ['outer', '/conf'],
      ['scratch', '/conf/d'],
      ['inner', '/conf/d/b', 'a'],
      ['inner', '/conf/e', 'absent'],
    ),
  },
  'other-os': { spec: one({}, { os: { name: 'windows' } }) },
  delete: { spec: one({}), change: remove },
  'delete-task': { spec: task(), change: remove },
  'delete-pre-stop': {
    spec: one({ lifecycle: { preStop: { sleep: { seconds: 6 } } } }),
    change: remove,
    seconds: 24,
  },
  'delete-pre-stop-fails': { spec: one({ lifecycle: { preStop: unknownPort } }), change: remove },
  'delete-sidecar': {
    spec: one({ lifecycle: { preStop: exec('sleep', '5') } }, { initContainers: [sidecar()] }),
    change: remove,
    seconds: 24,
  },
  'delete-waiting': { spec: one({ envFrom: [{ secretRef: { name: 'absent' } }] }), change: remove },
  'delete-crash-loop': { spec: { containers: [sh('exit 1')] }, change: remove },
  'change-image': {
    spec: one({}),
    change: patch({ containers: [{ name: 'app', image: `${busyboxImage}+` }] }),
  },
  'ephemeral-container': {
    spec: one({}),
    change: patch({ ephemeralContainers: [app({ name: 'debug' })] }, 'ephemeralcontainers'),
  },
}).map(([name, { spec, change, until, seconds = 20 }]) => ({
  name,
  change,
  until,
  seconds,
  pod: {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, finalizers: ['example.com/keep'] },
    spec: { ...realPodFields, ...spec },
  },
}));

export const changeAfterSeconds = 10;
