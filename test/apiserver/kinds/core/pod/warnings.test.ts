// Checks Pod warnings and the handling of deprecated annotations against kube-apiserver.
import type { JsonObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { contextOf, created, createErrors, objectOf, strategyOf } from '../../support.ts';

const pods = strategyOf('pods');
const main: JsonObject = { name: 'a', image: 'i:1' };
const podOf = (spec: JsonObject, annotations: JsonObject = {}) =>
  objectOf('Pod', 'p', { metadata: { annotations }, spec: { containers: [main], ...spec } });
const warningsOf = (spec: JsonObject, annotations?: JsonObject): readonly string[] =>
  pods.warnings?.(created(pods, podOf(spec, annotations)), undefined) ?? [];
const files = (...paths: string[]) => ({ items: paths.map((path) => ({ key: path, path })) });

it.each<[string, JsonObject, string[]]>([
  [
    'overlapping paths in a configMap volume',
    { configMap: { name: 'x', ...files('a', 'a/b', 'ab', 'a/') } },
    ['"a/b" with "a"', '"a" with "a"', '"a" with "a/b"'].map(
      (paths) => `volume "v" (ConfigMap "x"): overlapping paths: ${paths}`,
    ),
  ],
  [
    'overlapping projected sources',
    {
      projected: {
        sources: [
          { configMap: { name: 'x', ...files('token') } },
          { serviceAccountToken: { path: 'token' } },
          {},
        ],
      },
    },
    [
      'volume "v" (Projected) has no sources provided',
      'volume "v" (Projected): overlapping paths: "token" (ServiceAccountToken) with "token" (ConfigMap "x")',
    ],
  ],
  [
    'a removed volume plugin',
    { quobyte: { registry: 'a:1', volume: 'b' } },
    ['spec.volumes[0].quobyte: deprecated in v1.22, non-functional in v1.25+'],
  ],
])('warns about %s', (_what, volume, warnings) => {
  expect(warningsOf({ volumes: [{ name: 'v', ...volume }] })).toEqual(warnings);
});

it('checks 50,000 volume paths for overlaps quickly', () => {
  const paths = Array.from({ length: 50_000 }, (_, index) => `${index}/a`);
  expect(warningsOf({ volumes: [{ name: 'v', secret: files(...paths) }] })).toEqual([]);
});

it.each<[string, JsonObject, string[]]>([
  [
    'a shadowed environment variable',
    {
      containers: [
        {
          ...main,
          env: [
            { name: 'A', value: 'x' },
            { name: 'A', value: '$(A):y' },
            { name: 'A', value: 'z' },
          ],
        },
      ],
    },
    [
      'containers[0].env[2]: hides previous definition of "A", which may be dropped when using apply',
    ],
  ],
  [
    'hostIP without hostPort',
    { containers: [{ ...main, ports: [{ containerPort: 80, hostIP: '1.2.3.4' }] }] },
    [
      'containers[0].ports[0]: hostIP set without hostPort: {Name: HostPort:0 ContainerPort:80 Protocol:TCP HostIP:1.2.3.4}',
    ],
  ],
  [
    'a fractional byte quantity',
    { overhead: { memory: '1500m' } },
    ['overhead[memory]: fractional byte value "1500m" is invalid, must be an integer'],
  ],
  [
    'a non-canonical IP address',
    { dnsConfig: { nameservers: ['1.1.1.1', 'FE80:0::1'] } },
    [
      'dnsConfig.nameservers[1]: IPv6 address "FE80:0::1" should be in RFC 5952 canonical format ("fe80::1")',
    ],
  ],
])('warns about %s', (_what, spec, warnings) => {
  expect(warningsOf(spec)).toEqual(warnings.map((text) => `spec.${text}`));
});

it('limits the overlap check for long paths', () => {
  const warningsWith = (dir: string): readonly string[] => {
    const items = Array.from({ length: 100 }, (_, index) => ({ path: `${dir}/${index % 99}` }));
    return warningsOf({ volumes: [{ name: 'v', configMap: { name: 'x', items } }] });
  };
  expect(warningsWith('a')).toHaveLength(1);
  expect(warningsWith('a'.repeat(10_000))).toEqual([]);
});

it('copies an AppArmor annotation to the appArmorProfile of its container', () => {
  const key = 'container.apparmor.security.beta.kubernetes.io/a';
  const profileOf = (annotation: string, spec: JsonObject = {}) => {
    const emitted: string[] = [];
    const pod = podOf(spec, { [key]: annotation });
    pods.prepareForCreate?.(pod, { ...contextOf(), warn: (text) => emitted.push(text) });
    // Safe because the Pod was built with containers.
    const { containers } = pod['spec'] as { containers: JsonObject[] };
    return [containers[0]?.['securityContext'], emitted];
  };
  const why = `metadata.annotations[${key}]: deprecated since v1.30; use the "appArmorProfile" field instead`;
  expect(profileOf('unconfined')).toEqual([{ appArmorProfile: { type: 'Unconfined' } }, [why]]);
  expect(profileOf('localhost/x')).toEqual([
    { appArmorProfile: { type: 'Localhost', localhostProfile: 'x' } },
    [why],
  ]);
  expect(profileOf('')).toEqual([undefined, [why]]);
  const securityContext = { appArmorProfile: { type: 'Unconfined' } };
  expect(profileOf('unconfined', { securityContext })).toEqual([undefined, []]);
  expect(profileOf('unconfined', { os: { name: 'windows' } })).toEqual([undefined, []]);
});

it('warns about a seccomp annotation without the matching field', () => {
  const annotations = { 'seccomp.security.alpha.kubernetes.io/pod': 'runtime/default' };
  expect(warningsOf({}, annotations)).toHaveLength(1);
  const securityContext = { seccompProfile: { type: 'RuntimeDefault' } };
  expect(warningsOf({ securityContext }, annotations)).toEqual([]);
});

it.each<[JsonObject, JsonObject, string[]]>([
  [
    { tolerations: [{ key: 'a', operator: 'Lt', value: '5' }] },
    {},
    [
      'spec.tolerations[0].operator: Unsupported value: "Lt": supported values: "Equal", "Exists", "Lt", "Gt"',
    ],
  ],
  [
    { hostAliases: [{ ip: '010.1.1.1' }, { ip: '::ffff:1.2.3.4' }] },
    {},
    [
      'spec.hostAliases[0].ip: Invalid value: "010.1.1.1": must not have leading 0s',
      'spec.hostAliases[1].ip: Invalid value: "::ffff:1.2.3.4": must not be an IPv4-mapped IPv6 address',
    ],
  ],
  [
    { nodeName: 'a', resourceClaims: [{ name: 'a', resourceClaimName: 'b' }] },
    { 'kubernetes.io/config.mirror': 'x' },
    ['[]: Forbidden: static pods do not support resource claims'],
  ],
])('rejects %j', (spec, annotations, errors) => {
  expect(createErrors(pods, podOf(spec, annotations))).toEqual(errors);
});

// Checks warnings about valid but ineffective or surprising fields against kube-apiserver.
describe('fields without effect', () => {
  const warningsOf = (kind: string, name: string, spec: JsonObject): string[] => {
    const strategy = strategyOf(kind);
    return strategy.warnings?.(created(strategy, objectOf(name, 'a', { spec })), undefined) ?? [];
  };

  const listening = (name: string, ...ports: JsonObject[]): JsonObject => ({
    name,
    image: 'i:1',
    ports: ports.map((port) => ({ containerPort: 80, ...port })),
  });
  const main = listening('main');
  const zone = 'failure-domain.beta.kubernetes.io/zone';
  const renamed = `${zone} is deprecated since v1.17; use "topology.kubernetes.io/zone" instead`;
  const matchExpressions = [{ key: zone, operator: 'Exists' }];
  const needed = 'requiredDuringSchedulingIgnoredDuringExecution';
  const preferred = 'preferredDuringSchedulingIgnoredDuringExecution';
  const none = 'labelSelector: a null labelSelector results in matching no pod';

  describe('a Pod gets warnings', () => {
    it.each<[string, JsonObject, string[]]>([
      [
        'a topology spread constraint without a selector',
        { topologySpreadConstraints: [{ maxSkew: 1, topologyKey: zone }] },
        [
          `topologySpreadConstraints[0].topologyKey: ${renamed}`,
          `topologySpreadConstraints[0].${none}`,
        ],
      ],
      [
        'Pod affinity terms without a selector',
        {
          affinity: {
            podAffinity: { [needed]: [{ topologyKey: 'a' }] },
            podAntiAffinity: { [preferred]: [{ podAffinityTerm: { topologyKey: 'a' } }] },
          },
        },
        [
          `affinity.podAffinity.${needed}[0].${none}`,
          `affinity.podAntiAffinity.${preferred}[0].podAffinityTerm.${none}`,
        ],
      ],
      [
        'deprecated node labels',
        {
          affinity: {
            nodeAffinity: {
              [needed]: { nodeSelectorTerms: [{ matchExpressions }] },
              [preferred]: [{ preference: { matchExpressions } }],
            },
          },
        },
        [
          `affinity.nodeAffinity.${needed}.nodeSelectorTerms[0].matchExpressions[0].key: ${renamed}`,
          `affinity.nodeAffinity.${preferred}[0].preference.matchExpressions[0].key: ${renamed}`,
        ],
      ],
      [
        'duplicate and empty names',
        {
          hostAliases: [{ ip: '1.2.3.4' }, { ip: '1.2.3.4' }],
          imagePullSecrets: [{ name: 'a' }, { name: 'a' }, { name: '' }],
        },
        [
          'hostAliases[1].ip: duplicate ip "1.2.3.4"',
          'imagePullSecrets[1].name: duplicate name "a"',
          'imagePullSecrets[2].name: invalid empty name ""',
        ],
      ],
      [
        'containers that listen on one port',
        { containers: [listening('a', {}), listening('b', {}, { hostPort: 8 })] },
        [
          'containers[1].ports[0]: duplicate port definition with spec.containers[0].ports[0]',
          'containers[1].ports[1]: overlapping port definition with spec.containers[0].ports[0]',
          'containers[1].ports[1]: overlapping port definition with spec.containers[1].ports[0]',
        ],
      ],
      [
        'duplicate port names',
        {
          containers: [
            listening('a', { name: 'http' }),
            listening('b', { name: 'http', containerPort: 81 }),
          ],
        },
        [
          'containers[1].ports[0]: duplicate port name "http" with spec.containers[0].ports[0], services and probes that select ports by name will use spec.containers[0].ports[0]',
        ],
      ],
      [
        'a hostPort with and without hostIP',
        { containers: [listening('a', { hostPort: 9 }, { hostPort: 9, hostIP: '1.1.1.1' })] },
        [
          'containers[0].ports[1]: dangerously ambiguous port definition with spec.containers[0].ports[0]',
        ],
      ],
    ])('for %s', (_what, spec, warnings) => {
      expect(warningsOf('pods', 'Pod', { containers: [main], ...spec })).toEqual(
        warnings.map((text) => `spec.${text}`),
      );
    });

    it('up to a limit of 100', () => {
      const ports = Array.from({ length: 200 }, () => ({}));
      const spec = { containers: [listening('a', ...ports)] };
      expect(warningsOf('pods', 'Pod', spec)).toHaveLength(100);
    });
  });

  it.each<[JsonObject, string[]]>([
    [
      { externalName: 'a.b' },
      ['spec.externalName is ignored when spec.type is not "ExternalName"'],
    ],
    [
      { externalIPs: ['1.2.3.4'] },
      ['spec.externalIPs is deprecated and may no longer be implemented in some clusters'],
    ],
    [
      { type: 'ExternalName', externalName: 'a.b', externalIPs: ['1.2.3.4'] },
      ['spec.externalIPs is ignored when spec.type is "ExternalName"'],
    ],
    [
      {
        clusterIP: 'None',
        clusterIPs: ['None'],
        externalIPs: ['1.2.3.4'],
        sessionAffinity: 'ClientIP',
      },
      [
        'spec.externalIPs is ignored for headless services',
        'spec.SessionAffinity is ignored for headless services',
      ],
    ],
  ])('a Service with %j gets warnings', (spec, warnings) => {
    expect(warningsOf('services', 'Service', { ports: [{ port: 80 }], ...spec })).toEqual(warnings);
  });
});
