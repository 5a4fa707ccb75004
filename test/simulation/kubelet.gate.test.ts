import { parseRules } from '../../simulation/behaviors/parse.ts';
import { createKubelet } from '../../simulation/kubelet/kubelet.ts';
import { podUsage } from '../../simulation/kubelet/usage.ts';
import { buildNode } from '../../simulation/nodes.ts';
import { observed, pod, reconcile, timeAt } from '../support/servers/reconcile.ts';

const app = (fields = {}) => ({ name: 'app', image: 'nginx:1.27', resources: {}, ...fields });
const init = (name, fields = {}) => app({ name, ...fields });
const sidecar = (name, fields = {}) => init(name, { restartPolicy: 'Always', ...fields });
const never = { restartPolicy: 'Never' };

function podWith(behavior, spec = {}) {
  const text = typeof behavior === 'string' ? behavior : JSON.stringify(behavior);
  const annotations = behavior === undefined ? {} : { 'frontdesk.test/behavior': text };
  const object = pod('web', { nodeName: 'node-1', containers: [app()], ...spec }, { annotations });
  return observed({ ...object, status: { phase: 'Pending' } });
}

const conditionOf = ({ status }, type) => status.conditions.find((each) => each.type === type);

function summarize({ status }) {
  const containers = [...(status.initContainerStatuses ?? []), ...status.containerStatuses].map(
    ({ state: { waiting, terminated }, restartCount }) =>
      (waiting?.reason ??
        (terminated ? `${terminated.reason}:${terminated.exitCode}` : 'running')) +
      (restartCount > 0 ? `*${restartCount}` : ''),
  );
  const isReady = conditionOf({ status }, 'Ready').status === 'True';
  return `${isReady ? 'Ready' : status.phase} ${containers.join(' ')}`;
}

const newKubelet = (settings = {}) =>
  createKubelet({
    behaviors: { rules: [] },
    podMemories: new Map(),
    attachment: { isExclusive: false },
    ...settings,
  });

/** Applies the kubelet's writes and follows its timers. Each step is `second state containers`. */
function run(initial, { from = 0, until = 100, others = [], ...settings } = {}) {
  const { kubelet = newKubelet(settings) } = settings;
  const outcome = { pod: initial, steps: [], events: [] };
  for (let second = from; second <= until && outcome.steps.length < 50;) {
    const objects = [outcome.pod, buildNode(1, timeAt(0)), ...others];
    const { writes, events, requeueAt = Infinity } = reconcile(kubelet, objects, second);
    outcome.events.push(...events);
    for (const { verb, object } of writes) {
      if (verb === 'delete') return { ...outcome, steps: [...outcome.steps, `${second} removed`] };
      outcome.pod = JSON.parse(JSON.stringify(object));
      outcome.steps.push(`${second} ${summarize(outcome.pod)}`);
    }
    if (writes.length === 0) second = requeueAt;
  }
  return outcome;
}

const shell = (script) => ({ containers: [app({ command: ['sh', '-c', script] })] });

describe('the kubelet', () => {
  it.each([
    ['the default', undefined, {}, ['0 Ready running']],
    ['the default without restarts', undefined, never, ['0 Succeeded Completed:0']],
    [
      'ready after a delay',
      { name: 'ready', delay: '5s' },
      {},
      ['0 Running running', '5 Ready running'],
    ],
    ['never-ready', 'never-ready', {}, ['0 Running running']],
    ['pending', 'pending', {}, ['0 Pending ContainerCreating']],
    [
      'pending for a while',
      { name: 'pending', delay: 3000 },
      {},
      ['0 Pending ContainerCreating', '3 Ready running'],
    ],
    [
      'complete',
      { name: 'complete', delay: '1m' },
      never,
      ['0 Ready running', '60 Succeeded Completed:0'],
    ],
    ['fail', { name: 'fail', exitCode: 3 }, never, ['0 Failed Error:3']],
    ['oom-kill', 'oom-kill', never, ['0 Failed OOMKilled:137']],
    [
      'crash-loop',
      'crash-loop',
      {},
      [
        '0 Running CrashLoopBackOff*1',
        '10 Running CrashLoopBackOff*2',
        '30 Running CrashLoopBackOff*3',
        '70 Running CrashLoopBackOff*4',
      ],
    ],
    [
      'two failures',
      { name: 'crash-loop', failures: 2 },
      {},
      ['0 Running CrashLoopBackOff*1', '10 Ready running*2'],
    ],
    [
      'one failure with OnFailure',
      { name: 'fail', failures: 1 },
      { restartPolicy: 'OnFailure' },
      ['0 Succeeded Completed:0*1'],
    ],
    [
      'image-pull-error',
      'image-pull-error',
      {},
      ['0 Pending ErrImagePull', '0 Pending ImagePullBackOff'],
    ],
    [
      'two failed pulls',
      { name: 'image-pull-error', failures: 2 },
      {},
      ['0 Pending ErrImagePull', '0 Pending ImagePullBackOff', '30 Ready running'],
    ],
    ['manual', 'manual', {}, []],
    ['an unknown behavior', 'nope', {}, ['0 Pending CreateContainerConfigError']],
    [
      'a command',
      undefined,
      { ...never, ...shell('sleep 5; exit 3') },
      ['0 Ready running', '5 Failed Error:3'],
    ],
    ['a behavior over a command', 'ready', shell('false'), ['0 Ready running']],
    [
      'an active deadline',
      undefined,
      { activeDeadlineSeconds: 7 },
      ['0 Ready running', '7 Failed Completed:0'],
    ],
    [
      'init containers in order',
      { container: 'b', delay: '4s' },
      { initContainers: [init('a'), init('b'), init('c')] },
      [
        '0 Pending Completed:0 running PodInitializing PodInitializing',
        '4 Ready Completed:0 Completed:0 Completed:0 running',
      ],
    ],
    [
      'a failed init container',
      { name: 'fail', container: 'a' },
      { ...never, initContainers: [init('a')] },
      ['0 Failed Error:1 PodInitializing'],
    ],
    [
      'a retried init container',
      { name: 'fail', container: 'a', failures: 2 },
      { initContainers: [init('a')] },
      ['0 Pending CrashLoopBackOff*1 PodInitializing', '10 Ready Completed:0*2 running'],
    ],
    [
      'a sidecar beside a task',
      { delay: '2s' },
      { ...never, initContainers: [sidecar('s')] },
      ['0 Ready running running', '2 Succeeded Completed:0 Completed:0'],
    ],
    [
      'an unready sidecar',
      { name: 'never-ready', container: 's' },
      { initContainers: [sidecar('s')] },
      ['0 Running running running'],
    ],
    [
      'one failed container of two',
      { name: 'fail', container: 'b' },
      { ...never, containers: [app(), init('b')] },
      ['0 Failed Completed:0 Error:1'],
    ],
    [
      'a slow pull that fails',
      { name: 'image-pull-error', delay: '20s', failures: 1 },
      {},
      [
        '0 Pending ContainerCreating',
        '20 Pending ErrImagePull',
        '20 Pending ImagePullBackOff',
        '30 Ready running',
      ],
    ],
    [
      'a slow start and then a failure',
      [{ name: 'pending', delay: '3s' }, 'fail'],
      never,
      ['0 Pending ContainerCreating', '3 Failed Error:1'],
    ],
  ])('follows %s', (_, behavior, spec, steps) => {
    expect(run(podWith(behavior, spec)).steps).toEqual(steps);
  });

  it('reports addresses, conditions and Events for a new Pod', () => {
    const taken = { ...pod('other'), status: { podIP: '10.128.4.2' } };
    const { pod: started, events } = run(podWith(), { others: [taken] });
    expect(started.status).toMatchObject({ hostIP: '10.127.0.1', podIP: '10.128.4.3' });
    expect(started.status.conditions.map(({ type, status }) => `${type}=${status}`).join()).toBe(
      'PodReadyToStartContainers=True,Initialized=True,Ready=True,ContainersReady=True,PodScheduled=True',
    );
    expect(events).toEqual([
      'Pulled: Container image "nginx:1.27" already present on machine',
      'Created: Created container: app',
      'Started: Started container app',
    ]);
  });

  it('caps the back-off at five minutes', () => {
    const { status } = run(podWith('crash-loop'), { until: 700 }).pod;
    expect(status.containerStatuses[0].state.waiting.message).toBe(
      'back-off 5m0s restarting failed container=app pod=web_default(uid-web)',
    );
  });

  it('starts the back-off again after ten stable minutes', () => {
    const kubelet = newKubelet();
    const stable = run(podWith({ name: 'crash-loop', failures: 4 }), { kubelet }).pod;
    stable.metadata.annotations['frontdesk.test/behavior'] = 'crash-loop';
    expect(run(stable, { kubelet, from: 700, until: 730 }).steps).toEqual([
      '700 Running CrashLoopBackOff*5',
      '710 Running CrashLoopBackOff*6',
      '730 Running CrashLoopBackOff*7',
    ]);
  });

  it.each([
    ['a command', undefined, { ...never, ...shell('sleep 1') }, 'Succeeded Completed:0'],
    ['readiness', { delay: '1s' }, {}, 'Ready running'],
    ['creation', { name: 'pending', delay: '1s' }, {}, 'Ready running'],
    ['a deadline', undefined, { activeDeadlineSeconds: 1 }, 'Failed Completed:0'],
  ])('does not end the delay of %s early, even after a restart', (_, behavior, spec, state) => {
    expect(run(podWith(behavior, spec), { from: 0.75 }).steps.at(-1)).toBe(`1.75 ${state}`);
    const started = run(podWith(behavior, spec), { from: 0.75, until: 1 }).pod;
    expect(run(started, { from: 1.25 }).steps).toEqual([`1.999 ${state}`]);
  });

  it('restarts every container in order for a RestartAllContainers rule', () => {
    const rule = { action: 'RestartAllContainers', exitCodes: { operator: 'In', values: [88] } };
    const behavior = [
      { container: 'setup', delay: '2s' },
      { container: 'watcher', name: 'fail', exitCode: 88, delay: '5s', failures: 1 },
      'ready',
    ];
    const initContainers = [init('setup'), sidecar('watcher', { restartPolicyRules: [rule] })];
    const { steps, pod } = run(podWith(behavior, { ...never, initContainers }));
    expect(steps).toEqual([
      '0 Pending running PodInitializing PodInitializing',
      '2 Ready Completed:0 running running',
      '7 Running RestartingAllContainers RestartingAllContainers RestartingAllContainers',
      '7 Running running*1 RestartingAllContainers RestartingAllContainers',
      '9 Ready Completed:0*1 running*1 running*1',
    ]);
    expect(conditionOf(pod, 'AllContainersRestarting').status).toBe('False');
  });

  it('backs off if a RestartAllContainers rule is met every time', () => {
    const rule = { action: 'RestartAllContainers', exitCodes: { operator: 'NotIn', values: [0] } };
    const failing = app({ name: 'b', command: ['false'], ...never, restartPolicyRules: [rule] });
    const { steps } = run(podWith(undefined, { containers: [app(), failing] }), { until: 30 });
    expect(steps.at(-1)).toBe('30 Running running*4 CrashLoopBackOff*3');
  });

  it("counts a Job's failed Pods as earlier attempts", () => {
    const attempt = podWith({ name: 'fail', failures: 1 }, never);
    attempt.metadata.ownerReferences = [{ kind: 'Job', name: 'j', uid: 'j', controller: true }];
    const first = run(attempt).pod;
    const others = [{ ...first, metadata: { ...first.metadata, name: 'first' } }];
    expect(first.status.phase).toBe('Failed');
    expect(run(attempt, { others }).steps).toEqual(['0 Succeeded Completed:0']);
  });

  it('waits for a readiness gate', () => {
    const gated = run(podWith(undefined, { readinessGates: [{ conditionType: 'a.b/c' }] })).pod;
    expect(conditionOf(gated, 'Ready').reason).toBe('ReadinessGatesNotReady');
    gated.status.conditions.push({ type: 'a.b/c', status: 'True' });
    expect(run(gated).steps).toEqual(['0 Ready running']);
  });

  it('restarts a container whose image changes', () => {
    const running = run(podWith()).pod;
    running.spec.containers[0].image = 'nginx:1.28';
    expect(run(running, { from: 5 }).steps).toEqual(['5 Ready running*1']);
  });

  it.each([
    ['a server', undefined, {}, ['10 Succeeded Completed:0', '10 removed']],
    ['an unfinished task', 'ready', never, ['10 Failed Error:143', '10 removed']],
    [
      'a Pod that never started',
      'pending',
      {},
      ['10 Failed ContainerStatusUnknown:137', '10 removed'],
    ],
    ['a manual Pod', 'manual', {}, ['10 Failed ContainerStatusUnknown:137', '10 removed']],
    [
      'slow-terminate',
      'slow-terminate',
      {},
      ['10 Ready running', '40 Failed Error:137', '40 removed'],
    ],
    [
      'a sidecar last',
      { name: 'slow-terminate', delay: '5s' },
      { initContainers: [sidecar('s')] },
      ['10 Ready running running', '15 Succeeded Completed:0 Completed:0', '15 removed'],
    ],
  ])('terminates %s', (_, behavior, spec, steps) => {
    const deleted = run(podWith(behavior, spec)).pod;
    const deletion = {
      generation: 2,
      deletionTimestamp: timeAt(40),
      deletionGracePeriodSeconds: 30,
    };
    Object.assign(deleted.metadata, deletion);
    expect(run(deleted, { from: 10 }).steps).toEqual(steps);
  });

  it.each([
    ['2', 'NotRequired', '2', undefined, 0],
    ['2', 'RestartContainer', '2', undefined, 1],
    ['20', 'NotRequired', '1', 'Deferred', 0],
    ['33', 'NotRequired', '1', 'Infeasible', 0],
  ])('handles a resize to %s CPUs with %s', (cpu, restartPolicy, granted, reason, restartCount) => {
    const sized = (cpu) => [
      app({
        resources: { requests: { cpu } },
        resizePolicy: [{ resourceName: 'cpu', restartPolicy }],
      }),
    ];
    const running = run(podWith(undefined, { containers: sized('1') })).pod;
    running.spec.containers = sized(cpu);
    const others = [pod('big', { nodeName: 'node-1', containers: sized('16') })];
    const resized = run(running, { others }).pod;
    expect(resized.status.containerStatuses).toMatchObject([
      { resources: { requests: { cpu: granted } }, restartCount, ready: true },
    ]);
    expect(conditionOf(resized, 'PodResizePending')?.reason).toBe(reason);
  });

  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'tls' }, data: { a: '' } };
  const claim = { ...secret, kind: 'PersistentVolumeClaim', status: { phase: 'Bound' } };
  const mounting = (source) => ({
    containers: [app({ volumeMounts: [{ name: 'v', mountPath: '/v' }] })],
    volumes: [{ name: 'v', ...source }],
  });
  const fromKey = (key) => ({
    containers: [app({ env: [{ name: 'A', valueFrom: { secretKeyRef: { name: 'tls', key } } }] })],
  });

  it.each([
    [
      mounting({ secret: { secretName: 'tls' } }),
      [],
      'ContainerCreating',
      'FailedMount: MountVolume.SetUp failed for volume "v" : secret "tls" not found',
    ],
    [
      mounting({ persistentVolumeClaim: { claimName: 'tls' } }),
      [],
      'ContainerCreating',
      expect.stringMatching(/^FailedMount: .*persistentvolumeclaims "tls" not found$/),
    ],
    [fromKey('a'), [], 'CreateContainerConfigError', 'Failed: Error: secret "tls" not found'],
    [
      fromKey('a'),
      [{ ...secret, data: {} }],
      'CreateContainerConfigError',
      "Failed: Error: couldn't find key a in Secret default/tls",
    ],
  ])('blocks on a missing reference only in strict mode: %#', (spec, others, reason, event) => {
    const lenient = run(podWith(undefined, spec), { others });
    expect(lenient.steps).toEqual(['0 Ready running']);
    expect(lenient.events[0]).toMatch(/^MissingReference: .*tls/);
    const strict = run(podWith(undefined, spec), { others, isStrict: true });
    expect([strict.steps, strict.events.at(-1)]).toEqual([[`0 Pending ${reason}`], event]);
    expect(run(strict.pod, { others: [secret, claim], isStrict: true }).steps).toEqual([
      '0 Ready running',
    ]);
  });

  it('takes the function, the annotation, a rule and the command in that order', () => {
    const exit = (exitCode) => ({ name: 'fail', exitCode });
    const rules = parseRules([
      { namespace: 'other', behavior: exit(9) },
      { image: 'ngi*:1.*', command: '*exit*', behavior: exit(3) },
    ]);
    const spec = { ...never, ...shell('exit 4') };
    const outcomes = [
      run(podWith(exit(2), spec), { behaviors: { rules, podBehavior: () => exit(1) } }),
      run(podWith(exit(2), spec), { behaviors: { rules, podBehavior: () => undefined } }),
      run(podWith(undefined, spec), { behaviors: { rules } }),
      run(podWith(undefined, spec)),
    ];
    expect(outcomes.flatMap(({ steps }) => steps)).toEqual(
      [1, 2, 3, 4].map((code) => `0 Failed Error:${code}`),
    );
  });

  it('reports the use of running containers only', () => {
    const spec = { initContainers: [init('a'), sidecar('s')] };
    expect(podUsage(run(podWith({ cpu: '250m', memory: '1Gi' }, spec)).pod, { rules: [] })).toEqual(
      [
        { name: 's', cpuMillis: 1, memoryBytes: 16 * 2 ** 20 },
        { name: 'app', cpuMillis: 250, memoryBytes: 2 ** 30 },
      ],
    );
  });
});

describe('the rules that the Pod spec decides', () => {
  const unknownPort = { httpGet: { port: 'health' } };
  it.each([
    [{ image: 'example.com/shop:4.5980468e+07' }, 'Pending InvalidImageName', 'InspectFailed'],
    [
      { securityContext: { runAsUser: 0, runAsNonRoot: true } },
      'Pending CreateContainerConfigError',
      'breaks non-root policy',
    ],
    [{ readinessProbe: unknownPort }, 'Running running', 'Readiness probe errored'],
    [{ startupProbe: unknownPort }, 'Running running', 'Startup probe errored'],
    [{ livenessProbe: unknownPort }, 'Ready running', 'Liveness probe errored'],
    [{ lifecycle: { postStart: unknownPort } }, 'Running CrashLoopBackOff*1', 'PostStartHook'],
    [{ resources: { limits: { memory: '512m' } } }, 'Running CrashLoopBackOff*1', 'too low'],
    [{ command: ['sleep 10'] }, 'Running CrashLoopBackOff*1', 'executable file not found'],
  ])('apply to %j unless the Pod has a behavior', (fields, state, event) => {
    const spec = { containers: [app(fields)] };
    const { steps, events } = run(podWith(undefined, spec), { until: 5 });
    expect(steps.at(-1)).toBe(`0 ${state}`);
    expect(events.join('\n')).toContain(event);
    expect(run(podWith('ready', spec)).steps).toEqual(['0 Ready running']);
  });

  it.each([
    { image: 'localhost:5000/a/b_c__d.e--f:V1.2_3-x' },
    { image: `Registry.Example.com/app:1@sha256:${'a'.repeat(64)}` },
    { image: '[::1]:5000/app' },
    { command: ['/opt/My App/run', '--flag'] },
    { securityContext: { runAsNonRoot: true } },
    { resources: { limits: { memory: '0' } } },
    { ports: [{ name: 'health', containerPort: 80 }], readinessProbe: unknownPort },
    { readinessProbe: { exec: { command: ['sh', '-c', 'test -f /ready || exit 1'] } } },
    {
      envFrom: [{ secretRef: { name: 'a', optional: true } }],
      volumeMounts: [{ name: 'v', mountPath: '/v', subPathExpr: '$(A)' }],
    },
  ])('do not fail %j', (fields) => {
    expect(run(podWith(undefined, { containers: [app(fields)] })).steps).toEqual([
      '0 Ready running',
    ]);
  });

  it('still apply to the containers that no rule matches', () => {
    const rules = parseRules([{ image: 'A', behavior: 'ready' }]);
    const containers = [app({ image: 'A' }), app({ name: 'b', image: 'B' })];
    expect(run(podWith(undefined, { containers }), { behaviors: { rules } }).steps).toEqual([
      '0 Pending running InvalidImageName',
    ]);
  });

  it('give no sandbox to a Pod whose hostname is too long', () => {
    const spec = { hostname: 'h'.repeat(40), subdomain: 'db', setHostnameAsFQDN: true };
    const { steps, events } = run(podWith(undefined, spec));
    expect(steps).toEqual(['0 Pending ContainerCreating']);
    expect(events).toEqual([
      expect.stringMatching(/^FailedCreatePodSandBox: .* 69 characters req/),
    ]);
  });
});
