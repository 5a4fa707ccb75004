// The conditions and settings of the optional plugins, from "Admission Control" in the Kubernetes
// documentation. optional-plugins.test.ts tests them in a server.
import { optionalPlugins } from '../../../../../apiserver/admission/plugins/optional/optional-plugins.ts';
import { userOf } from '../../../auth/attributes.ts';
import { SteppedClock } from '../../../../support/clocks/stepped-clock.ts';
import { admit, lookupsOf, withoutMutation, runAdmission } from '../admit.ts';
import { queueFullError } from '../../../../../apiserver/webhook-client/queue-full.ts';
import { checkConfigurationKind } from '../../../../../apiserver/admission/plugins/optional/configuration.ts';

const open = (name, configuration, { annotations, ...deps } = {}) =>
  optionalPlugins[name](
    {
      ...lookupsOf({ 'namespaces/shop': { metadata: { annotations } } }),
      clock: new SteppedClock(),
      ...deps,
    },
    configuration,
  );
const antiAffinity = (topologyKey) => ({
  object: {
    spec: {
      affinity: {
        podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey }] },
      },
    },
  },
});
const addresses = (...externalIPs) => ({ spec: { externalIPs } });

it.each([
  ['AlwaysAdmit', 'DELETE pods', {}, 'admitted'],
  ['AlwaysDeny', 'DELETE pods', {}, 'denying all modifications'],
  ['NamespaceExists', 'DELETE pods', {}, 'admitted'],
  ['NamespaceExists', 'CREATE nodes', { namespace: undefined }, 'admitted'],
  ['NamespaceExists', 'CONNECT pods/exec', { namespace: 'gone' }, 'admitted'],
  ['NamespaceExists', 'DELETE pods', { namespace: 'gone' }, 'namespaces "gone" not found'],
  [
    'PodNodeSelector',
    'CREATE pods',
    { namespace: 'gone', object: {} },
    'namespaces "gone" not found',
  ],
  [
    'LimitPodHardAntiAffinityTopology',
    'CREATE pods',
    antiAffinity('kubernetes.io/hostname'),
    'admitted',
  ],
  ['LimitPodHardAntiAffinityTopology', 'UPDATE pods', antiAffinity('zone'), 'has TopologyKey zone'],
  ['LimitPodHardAntiAffinityTopology', 'UPDATE pods/status', antiAffinity('zone'), 'admitted'],
  ['LimitPodHardAntiAffinityTopology', 'CREATE pods.example.com', antiAffinity('zone'), 'admitted'],
  [
    'DenyServiceExternalIPs',
    'UPDATE services',
    { oldObject: addresses('a', 'b'), object: addresses('a') },
    'admitted',
  ],
  [
    'DenyServiceExternalIPs',
    'UPDATE services',
    { oldObject: addresses('a'), object: addresses('a', 'b') },
    'is denied',
  ],
])('%s, for %s with %j: %s', async (name, line, fields, expected) => {
  expect(await admit(open(name), line, fields)).toContain(expected);
});

describe('AlwaysPullImages', () => {
  const validation = withoutMutation(open('AlwaysPullImages'));

  it.each(['initContainers', 'containers', 'ephemeralContainers'])(
    'checks an update only if %s have a new image',
    async (list) => {
      const podOf = (...images) => ({ spec: { [list]: images.map((image) => ({ image })) } });
      const update = (object) =>
        admit(validation, 'UPDATE pods', { oldObject: podOf('a', 'b'), object });
      expect(await update(podOf('b', 'a'))).toBe('admitted');
      expect(await update(podOf('a', 'c'))).toContain(
        `spec.${list}[0].imagePullPolicy: Unsupported value`,
      );
    },
  );

  it('covers image volumes', async () => {
    const object = { spec: { volumes: [{ image: { pullPolicy: 'Never' } }] } };
    expect(await admit(validation, 'CREATE pods', { object })).toContain(
      'spec.volumes[0].image.pullPolicy',
    );
    expect(await admit(open('AlwaysPullImages'), 'CREATE pods', { object })).toBe('admitted');
  });
});

describe('EventRateLimit', () => {
  const typeMeta = {
    apiVersion: 'eventratelimit.admission.k8s.io/v1alpha1',
    kind: 'Configuration',
  };
  const limitOf = (fields) => ({
    ...typeMeta,
    limits: [{ type: 'Server', qps: 2, burst: 1, ...fields }],
  });
  const send = (plugin, fields) => admit(plugin, 'UPDATE events', { object: {}, ...fields });

  it.each([
    ['Namespace', { namespace: 'blog' }],
    ['User', { user: userOf('o'.repeat(200)) }],
    ...['component', 'host'].map((field) => [
      'SourceAndObject',
      { object: { source: { [field]: 'b' } } },
    ]),
    ...['kind', 'namespace', 'name', 'uid', 'apiVersion'].map((field) => [
      'SourceAndObject',
      { object: { involvedObject: { [field]: 'b' } } },
    ]),
  ])('of the type %s has a bucket for each key, case %#', async (type, other) => {
    const plugin = open('EventRateLimit', limitOf({ type }));
    expect([await send(plugin), await send(plugin, other)]).toEqual(['admitted', 'admitted']);
    expect(await send(plugin)).toContain(`limit reached on type ${type}`);
  });

  it('refills at its rate up to the burst, and ignores a dry run', async () => {
    const clock = new SteppedClock(5000);
    const plugin = open('EventRateLimit', limitOf(), { clock });
    for (const [delayMs, isAdmitted] of [
      [0, true],
      [250, false],
      [250, true],
      [9000, true],
      [0, false],
    ]) {
      clock.advance(delayMs);
      expect(await send(plugin, { isDryRun: true })).toBe('admitted');
      expect((await send(plugin)) === 'admitted').toBe(isAdmitted);
    }
  });

  it.each([
    [{ ...limitOf(), kind: 'Other' }, 'expected a Configuration'],
    [{ ...limitOf(), apiVersion: 'v1' }, 'expected a Configuration'],
    [typeMeta, 'must not be empty'],
    ...[{ type: 'Pod' }, { burst: 0 }, { qps: 0 }, { cacheSize: -1 }, { cacheSize: 1e7 }].map(
      (fields) => [limitOf(fields), `limits[0].${Object.keys(fields)[0]}`],
    ),
  ])('rejects the configuration %j', (configuration, message) => {
    expect(() => open('EventRateLimit', configuration)).toThrow(message);
  });
});

it.each([
  [{ disk: 'ssd' }, undefined, 'admitted'],
  [{ disk: 'hdd' }, undefined, 'namespace whitelist'],
  [{ zone: 'b' }, undefined, 'conflicts with its namespace node label selector'],
  [{ zone: 'b' }, '', 'namespace whitelist'],
  [{}, 'a=b=c', 'invalid selector'],
  [{}, 'a=!', 'invalid selector'],
])(
  'PodNodeSelector, for %j and the annotation %j: %s',
  async (nodeSelector, annotation, expected) => {
    const podNodeSelectorPluginConfig = {
      clusterDefaultNodeSelector: 'zone=a',
      shop: 'zone=a, disk = ssd',
    };
    const annotations = { 'scheduler.alpha.kubernetes.io/node-selector': annotation };
    const plugin = open('PodNodeSelector', { podNodeSelectorPluginConfig }, { annotations });
    expect(await admit(plugin, 'CREATE pods', { object: { spec: { nodeSelector } } })).toContain(
      expected,
    );
  },
);

describe('PodTolerationRestriction', () => {
  const typeMeta = {
    apiVersion: 'podtolerationrestriction.admission.k8s.io/v1alpha1',
    kind: 'Configuration',
  };
  const tolerate = (keys) => [...keys].map((key) => ({ key, operator: 'Exists' }));

  it.each([
    ['a', undefined, 'admitted'],
    ['ac', undefined, 'cluster whitelist'],
    ['c', '', 'admitted'],
    ['a', JSON.stringify(tolerate('c')), 'namespace whitelist'],
    ['a', '{}', 'expected a list of tolerations'],
    ['a', '[{}, {"key": 1}]', 'expected a list of tolerations'],
    ['a'.repeat(251), undefined, 'at most 250'],
  ])('checks the tolerations of an update, case %#', async (keys, annotation, expected) => {
    const annotations = { 'scheduler.alpha.kubernetes.io/tolerationsWhitelist': annotation };
    const plugin = open(
      'PodTolerationRestriction',
      { ...typeMeta, whitelist: tolerate('ab') },
      { annotations },
    );
    const object = { spec: { tolerations: tolerate(keys) } };
    expect(await admit(withoutMutation(plugin), 'UPDATE pods', { object })).toContain(expected);
  });

  it.each([
    ['CREATE', 'a'],
    ['UPDATE', ''],
  ])('on %s, adds the defaults %j and tolerates memory pressure', async (operation, keys) => {
    const object = { spec: { containers: [{ resources: { requests: { cpu: '1' } } }] } };
    await admit(
      open('PodTolerationRestriction', { ...typeMeta, default: tolerate('a') }),
      `${operation} pods`,
      { object },
    );
    expect(object.spec.tolerations).toEqual([
      ...tolerate(keys),
      { key: 'node.kubernetes.io/memory-pressure', operator: 'Exists', effect: 'NoSchedule' },
    ]);
  });
});

it('ExtendedResourceToleration adds each missing toleration once', async () => {
  const [a, b] = ['example.com/a', 'example.com/b'].map((key) => ({
    key,
    operator: 'Exists',
    effect: 'NoSchedule',
  }));
  const tolerations = [a, { ...b, effect: 'NoExecute' }, { ...b, operator: 'Equal' }];
  const object = {
    spec: {
      tolerations,
      initContainers: [{ resources: { requests: { [a.key]: '1', [b.key]: '1', cpu: '1' } } }],
    },
  };
  await admit(open('ExtendedResourceToleration'), 'UPDATE pods', { object });
  expect(object.spec.tolerations).toEqual([...tolerations, b]);
});

describe('ImagePolicyWebhook', () => {
  const annotations = { 'a.image-policy.k8s.io/ticket': '1' };
  const object = {
    metadata: { annotations: { ...annotations, other: '2' } },
    spec: {
      containers: [{ image: 'a' }],
      initContainers: [{ image: 'b' }],
      ephemeralContainers: [{ image: 'c' }],
    },
  };
  function openWebhook(allowed, imagePolicy) {
    const [specs, clock] = [[], new SteppedClock()];
    async function call(_endpoint, body) {
      specs.push(JSON.parse(body).spec);
      return { status: { allowed, auditAnnotations: { scan: 'done' } } };
    }
    return {
      specs,
      clock,
      plugin: open(
        'ImagePolicyWebhook',
        { imagePolicy },
        { clock, webhooks: { call }, imagePolicy: () => ({}) },
      ),
    };
  }

  it.each([
    ['UPDATE pods', ['a', 'b']],
    ['UPDATE pods/ephemeralcontainers', ['c']],
  ])('reviews %s with the images %j', async (line, images) => {
    const [{ plugin, specs }, audit] = [openWebhook(false), []];
    expect(
      await admit(plugin, line, { object, annotate: (...pair) => audit.push(pair) }),
    ).toContain('rejected by webhook backend');
    expect(specs).toEqual([
      { annotations, namespace: 'shop', containers: images.map((image) => ({ image })) },
    ]);
    expect(audit).toEqual([['imagepolicywebhook.image-policy.k8s.io/scan', 'done']]);
  });

  it.each(['UPDATE pods/status', 'DELETE pods', 'CREATE secrets', 'CREATE pods.example.com'])(
    'ignores %s',
    async (line) => {
      expect(await admit(openWebhook(false).plugin, line, { object })).toBe('admitted');
    },
  );

  it.each([
    [true, {}, 300],
    [false, {}, 30],
    [true, { allowTTL: 5 }, 5],
    [false, { denyTTL: 1800 }, 1800],
  ])('caches allowed: %s with %j for %i seconds', async (allowed, settings, seconds) => {
    const { plugin, specs, clock } = openWebhook(allowed, settings);
    for (const [delayMs, count] of [
      [0, 1],
      [seconds * 1000 - 1, 1],
      [2, 2],
    ]) {
      clock.advance(delayMs);
      await admit(plugin, 'CREATE pods', { object });
      expect(specs).toHaveLength(count);
    }
  });

  it.each([-2, 1801])('rejects a TTL of %i', (allowTTL) => {
    expect(() => openWebhook(true, { allowTTL })).toThrow('is out of range');
  });
});

it.each(
  Object.keys(optionalPlugins).filter((name) => !['AlwaysDeny', 'EventRateLimit'].includes(name)),
)('%s has its name, and by default leaves plain objects alone', async (name) => {
  const webhooks = { call: async () => ({ status: { allowed: true } }) };
  const plugin = open(name, undefined, { imagePolicy: () => ({}), webhooks });
  expect(plugin.name).toBe(name);
  for (const [line, fields] of [
    ['CREATE pods', { object: { spec: { volumes: [{}] } } }],
    ['CREATE pods', { object: { spec: { nodeSelector: { a: 'b' }, tolerations: [{}, {}] } } }],
    ['UPDATE nodes', { object: { spec: {} }, oldObject: {}, namespace: undefined }],
  ])
    expect((await runAdmission(plugin, line, structuredClone(fields))).object.spec).toEqual(
      fields.object.spec,
    );
});

it.each([
  ['ImagePolicyWebhook', undefined, 'no config specified'],
  [
    'PodNodeSelector',
    { podNodeSelectorPluginConfig: { shop: 'a=b=c' } },
    'invalid selector: [a b c]',
  ],
])('%s rejects the configuration %j', (name, configuration, message) => {
  expect(() => open(name, configuration)).toThrow(message);
});

it.each([
  ['null', 'admitted'],
  [JSON.stringify(Array(250).fill({})), 'admitted'],
  [JSON.stringify(Array(251).fill({})), 'more than 250 tolerations'],
  [
    '[{"key":"a","operator":"Equal","value":"b","effect":"NoExecute","tolerationSeconds":1}]',
    'admitted',
  ],
])(
  "PodTolerationRestriction checks a namespace's defaultTolerations, case %#",
  async (annotation, expected) => {
    const annotations = { 'scheduler.alpha.kubernetes.io/defaultTolerations': annotation };
    expect(
      await admit(open('PodTolerationRestriction', undefined, { annotations }), 'CREATE pods', {
        object: {},
      }),
    ).toBe(expected);
  },
);

describe('the backend of ImagePolicyWebhook', () => {
  const openWith = (call, imagePolicy) =>
    open('ImagePolicyWebhook', { imagePolicy }, { webhooks: { call }, imagePolicy: () => ({}) });

  it.each([
    [
      true,
      new Error('down'),
      {
        verdict: 'admitted',
        audit: { 'imagepolicywebhook.image-policy.k8s.io/failed-open': 'true' },
      },
    ],
    [false, new Error('down'), { verdict: 'down', error: { code: 403 } }],
    [true, queueFullError(), { error: { code: 429 } }],
  ])('with defaultAllow %s, fails with %s', async (defaultAllow, error, expected) => {
    expect(
      await runAdmission(
        openWith(() => Promise.reject(error), { defaultAllow }),
        'CREATE pods',
        { object: {} },
      ),
    ).toMatchObject(expected);
  });

  it('gets a review without empty fields, each time if the TTL is -1', async () => {
    const [call, timeWebhooks] = [jest.fn(async () => ({ status: { allowed: true } })), jest.fn()];
    const plugin = openWith(call, { allowTTL: -1 });
    const review = {
      apiVersion: 'imagepolicy.k8s.io/v1alpha1',
      kind: 'ImageReview',
      metadata: {},
      spec: { namespace: 'shop' },
      status: { allowed: false },
    };
    for (const count of [1, 2]) {
      const { request } = await runAdmission(plugin, 'CREATE pods', { object: {}, timeWebhooks });
      expect([request.hasCalledWebhook, timeWebhooks.mock.calls.length]).toEqual([true, count]);
    }
    expect(call.mock.calls.map(([, body]) => JSON.parse(body))).toEqual([review, review]);
  });
});

it('EventRateLimit of the type Server has one bucket with an empty key', async () => {
  const limits = [{ type: 'Server', qps: 1, burst: 1, cacheSize: 1_000_000 }];
  const plugin = open('EventRateLimit', {
    apiVersion: 'eventratelimit.admission.k8s.io/v1alpha1',
    kind: 'Configuration',
    limits,
  });
  await admit(plugin, 'CREATE events', { object: {} });
  expect(
    (await runAdmission(plugin, 'CREATE events', { object: {}, namespace: 'blog' })).error,
  ).toMatchObject({
    reason: 'TooManyRequests',
    message: expect.stringMatching(/type Server for key $/),
  });
  expect([plugin.name, open('AlwaysDeny').name]).toEqual(['EventRateLimit', 'AlwaysDeny']);
});

it('ExtendedResourceToleration adds its tolerations in order', async () => {
  const object = {
    spec: { containers: [{ resources: { requests: { 'a.io/b': '1', 'a.io/a': '1' } } }] },
  };
  await admit(open('ExtendedResourceToleration'), 'CREATE pods', { object });
  expect(object.spec.tolerations.map(({ key }) => key)).toEqual(['a.io/a', 'a.io/b']);
});

it('a plugin configuration may have any of its versions', () => {
  const check = (apiVersion) =>
    checkConfigurationKind({ apiVersion, kind: 'Limit' }, ['v1', 'v2'], 'Limit');
  expect(check('v2')).toBeUndefined();
  expect(() => check('v3')).toThrow('expected a Limit of v1, v2');
});
