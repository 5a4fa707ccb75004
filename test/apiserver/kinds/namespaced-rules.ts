import { type StrategyCase, objectOf } from './support.ts';

const rbac = 'rbac.authorization.k8s.io';
/** Networking, autoscaling, policy and RBAC. */
export const namespacedCases: StrategyCase[] = [
  {
    strategy: 'ingresses.networking.k8s.io',
    valid: objectOf('Ingress', 'i', {
      spec: {
        rules: [
          {
            host: 'example.com',
            http: {
              paths: [
                {
                  path: '/',
                  pathType: 'Prefix',
                  backend: { service: { name: 'web', port: { number: 80 } } },
                },
              ],
            },
          },
        ],
      },
    }),
    becomes: { status: { loadBalancer: {} } },
    refused: [
      [
        [['spec.rules', undefined]],
        ['spec: Invalid value: null: either `defaultBackend` or `rules` must be specified'],
      ],
      [
        [['spec.rules.0.http.paths.0.pathType', undefined]],
        ['spec.rules[0].http.paths[0].pathType: Required value: pathType must be specified'],
      ],
      [
        [['spec.rules.0.http.paths.0.path', 'x']],
        ['spec.rules[0].http.paths[0].path: Invalid value: "x": must be an absolute path'],
      ],
      [
        [['spec.rules.0.host', '10.0.0.1']],
        ['spec.rules[0].host: Invalid value: "10.0.0.1": must be a DNS name, not an IP address'],
      ],
      [
        [['spec.rules.0.http.paths.0.backend', {}]],
        [
          'spec.rules[0].http.paths[0].backend: Invalid value: "": resource or service backend is required',
        ],
      ],
      [
        [['spec.rules.0.http.paths.0.backend.service.port', {}]],
        ['spec.rules[0].http.paths[0].backend: Required value: port name or number is required'],
      ],
    ],
  },
  {
    strategy: 'ingressclasses.networking.k8s.io',
    valid: objectOf('IngressClass', 'c', { spec: { controller: 'example.com/c' } }),
    refused: [
      [
        [['spec.controller', 'c']],
        [
          'spec.controller: Invalid value: "c": must be a domain-prefixed path (such as "acme.io/foo")',
        ],
      ],
    ],
    fixed: [
      [
        'spec.controller',
        'example.com/d',
        'spec.controller: Invalid value: "example.com/d": field is immutable',
      ],
    ],
  },
  {
    strategy: 'networkpolicies.networking.k8s.io',
    valid: objectOf('NetworkPolicy', 'n', {
      spec: { egress: [{ ports: [{ port: 53 }], to: [{ ipBlock: { cidr: '10.0.0.0/8' } }] }] },
    }),
    becomes: {
      spec: {
        podSelector: {},
        policyTypes: ['Ingress', 'Egress'],
        egress: [{ ports: [{ protocol: 'TCP' }] }],
      },
    },
    refused: [
      [[['spec.egress.0.to', [{}]]], ['spec.egress[0].to[0]: Required value: must specify a peer']],
      [
        [['spec.egress.0.to.0.ipBlock.except', ['11.0.0.0/16']]],
        [
          'spec.egress[0].to[0].ipBlock.except[0]: Invalid value: "11.0.0.0/16": must be a strict subset of `cidr`',
        ],
      ],
      [
        [['spec.egress.0.to.0.ipBlock.cidr', '10.1.0.0/8']],
        [
          'spec.egress[0].to[0].ipBlock.cidr: Invalid value: "10.1.0.0/8": must not have bits set beyond the prefix length',
        ],
      ],
      [
        [['spec.egress.0.ports.0.endPort', 52]],
        [
          'spec.egress[0].ports[0].endPort: Invalid value: 53: must be greater than or equal to `port`',
        ],
      ],
    ],
  },
  {
    strategy: 'horizontalpodautoscalers.autoscaling',
    valid: objectOf('HorizontalPodAutoscaler', 'h', {
      apiVersion: 'autoscaling/v2',
      spec: {
        maxReplicas: 3,
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
        behavior: {},
      },
    }),
    becomes: {
      spec: {
        minReplicas: 1,
        metrics: [
          {
            type: 'Resource',
            resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 80 } },
          },
        ],
        behavior: {
          scaleUp: { selectPolicy: 'Max', stabilizationWindowSeconds: 0 },
          scaleDown: { selectPolicy: 'Max' },
        },
      },
    },
    refused: [
      [
        [['spec.maxReplicas', 0]],
        [
          'spec.maxReplicas: Required value: must be set and greater than 0',
          'spec.maxReplicas: Invalid value: 0: must be greater than or equal to `minReplicas`',
        ],
      ],
      [
        [['spec.minReplicas', 0]],
        [
          'spec.minReplicas: Invalid value: 0: must be greater than or equal to 1',
          'spec.metrics: Forbidden: must specify at least one Object or External metric to support scaling to zero replicas',
        ],
      ],
      [
        [['spec.behavior.scaleUp', { tolerance: '-1' }]],
        [
          'spec.behavior.scaleUp.tolerance: Invalid value: "-1": must be greater than or equal to 0',
        ],
      ],
      [[['spec.scaleTargetRef.name', '']], ['spec.scaleTargetRef.name: Required value']],
      [
        [['spec.scaleTargetRef.apiVersion', 'v1']],
        ['spec.scaleTargetRef.apiVersion: Invalid value: "v1": apiVersion must specify API group'],
      ],
      [
        [['spec.metrics', [{ type: 'Pods' }]]],
        [
          'spec.metrics[0].pods: Required value: must populate information for the given metric source',
        ],
      ],
    ],
  },
  {
    strategy: 'poddisruptionbudgets.policy',
    valid: objectOf('PodDisruptionBudget', 'p', {
      spec: { minAvailable: '50%', selector: { matchLabels: { a: 'b' } } },
    }),
    becomes: {
      status: { disruptionsAllowed: 0, currentHealthy: 0, desiredHealthy: 0, expectedPods: 0 },
    },
    refused: [
      [
        [['spec.maxUnavailable', 1]],
        [
          'spec: Invalid value: {"minAvailable":"50%","selector":{"matchLabels":{"a":"b"}},"maxUnavailable":1}: minAvailable and maxUnavailable cannot be both set',
        ],
      ],
      [
        [['spec.minAvailable', -1]],
        ['spec.minAvailable: Invalid value: -1: must be greater than or equal to 0'],
      ],
    ],
  },
  {
    strategy: 'resourceclaims.resource.k8s.io',
    valid: objectOf('ResourceClaim', 'c', {
      spec: {
        devices: {
          requests: [
            { name: 'a', exactly: { deviceClassName: 'gpu', tolerations: [{ key: 'old' }] } },
            {
              name: 'b',
              firstAvailable: [{ name: 'c', deviceClassName: 'gpu', allocationMode: 'All' }],
            },
          ],
          constraints: [{ requests: ['a', 'b/c'], matchAttribute: 'gpu.example/model' }],
        },
      },
    }),
    becomes: {
      spec: {
        devices: {
          requests: [
            {
              exactly: {
                allocationMode: 'ExactCount',
                count: 1,
                tolerations: [{ operator: 'Equal' }],
              },
            },
            { firstAvailable: [{ allocationMode: 'All' }] },
          ],
        },
      },
    },
    refused: [
      [
        [['spec.devices.requests.0.exactly.count', -5]],
        ['spec.devices.requests[0].exactly.count: Invalid value: -5: must be greater than zero'],
      ],
      [
        [
          ['spec.devices.requests.0.exactly', undefined],
          ['spec.devices.requests.1.firstAvailable.0.count', 2],
        ],
        [
          'spec.devices.requests[0]: Required value: exactly one of `exactly` or `firstAvailable` is required',
          "spec.devices.requests[1].firstAvailable[0].count: Invalid value: 2: must not be specified when allocationMode is 'All'",
        ],
      ],
      [
        [
          ['spec.devices.requests.1.name', 'a'],
          ['spec.devices.requests.1.firstAvailable.0.allocationMode', 'Some'],
        ],
        [
          'spec.devices.requests[1]: Duplicate value: "a"',
          'spec.devices.requests[1].firstAvailable[0].allocationMode: Unsupported value: "Some": supported values: "All", "ExactCount"',
          'spec.devices.constraints[0].requests[1]: Invalid value: "b/c": must be the name of a request in the claim or the name of a request and a subrequest separated by \'/\'',
        ],
      ],
      [
        [
          ['spec.devices.requests.0.exactly.selectors', [{}]],
          ['spec.devices.constraints.0.matchAttribute', undefined],
          ['spec.devices.config', [{ opaque: { driver: 'gpu.example' } }]],
        ],
        [
          'spec.devices.requests[0].exactly.selectors[0].cel: Required value',
          'spec.devices.constraints[0]: Required value: exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set',
          'spec.devices.config[0].opaque.parameters: Required value',
        ],
      ],
      [
        [['spec.devices.config', [{ opaque: { driver: 'gpu.example', parameters: [] } }]]],
        [
          'spec.devices.config[0].opaque.parameters: Invalid value: "<value omitted>": must be a valid JSON object',
        ],
      ],
      [
        [['spec.devices.constraints.0.matchAttribute', 'model']],
        [
          'spec.devices.constraints[0].matchAttribute: Invalid value: "model": a fully qualified name must be a domain and a name separated by a slash',
        ],
      ],
      [
        [['spec.devices.constraints.0.matchAttribute', '/model']],
        [
          'spec.devices.constraints[0].matchAttribute: Invalid value: "": the domain must not be empty',
        ],
      ],
      [
        [['spec.devices.constraints.0.matchAttribute', `gpu.example/${'m'.repeat(33)}`]],
        ['spec.devices.constraints[0].matchAttribute: Too long: may not be more than 32 bytes'],
      ],
    ],
  },
  {
    strategy: `roles.${rbac}`,
    valid: objectOf('Role', 'r', {
      rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }],
    }),
    refused: [
      [
        [['rules.0.verbs', []]],
        ['rules[0].verbs: Required value: verbs must contain at least one value'],
      ],
      [
        [['rules.0', { nonResourceURLs: ['/x'], verbs: ['get'] }]],
        [
          'rules[0].nonResourceURLs: Invalid value: ["/x"]: namespaced rules cannot apply to non-resource URLs',
        ],
      ],
      [
        [['rules.0.apiGroups', []]],
        ['rules[0].apiGroups: Required value: resource rules must supply at least one api group'],
      ],
    ],
  },
  {
    strategy: `rolebindings.${rbac}`,
    valid: objectOf('RoleBinding', 'b', {
      roleRef: { kind: 'Role', name: 'r' },
      subjects: [{ kind: 'User', name: 'u' }],
    }),
    becomes: { roleRef: { apiGroup: rbac }, subjects: [{ apiGroup: rbac }] },
    refused: [
      [
        [['roleRef.kind', 'Pod']],
        ['roleRef.kind: Unsupported value: "Pod": supported values: "Role", "ClusterRole"'],
      ],
      [
        [['subjects.0', { kind: 'Robot', name: 'u' }]],
        [
          'subjects[0].kind: Unsupported value: "Robot": supported values: "ServiceAccount", "User", "Group"',
        ],
      ],
    ],
    fixed: [
      [
        'roleRef.name',
        'other',
        `roleRef: Invalid value: {"APIGroup":"${rbac}","Kind":"Role","Name":"other"}: cannot change roleRef`,
      ],
    ],
  },
];
