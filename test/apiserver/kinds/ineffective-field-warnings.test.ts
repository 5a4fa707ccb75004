// Checks warnings about valid but ineffective or surprising fields against kube-apiserver.
import { describe, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { created, objectOf, strategyOf } from './support.js';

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
  [{ externalName: 'a.b' }, ['spec.externalName is ignored when spec.type is not "ExternalName"']],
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
