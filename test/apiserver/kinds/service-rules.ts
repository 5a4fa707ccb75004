// Service validation cases: a title, the changes to a valid Service, and the expected errors.
import type { Change } from './support.ts';

export const serviceValidationCases: [string, Change[], string[]][] = [
  ['ports', [['spec.ports', []]], ['spec.ports: Required value']],
  [
    'a port in range',
    [['spec.ports.0.port', 0]],
    [
      'spec.ports[0].port: Invalid value: 0: must be between 1 and 65535, inclusive',
      'spec.ports[0].targetPort: Invalid value: 0: must be between 1 and 65535, inclusive',
    ],
  ],
  [
    'names for several ports',
    [['spec.ports', [{ port: 80 }, { port: 81, name: 'b' }]]],
    ['spec.ports[0].name: Required value'],
  ],
  [
    'unique ports',
    [
      [
        'spec.ports',
        [
          { port: 80, name: 'a' },
          { port: 80, name: 'a' },
        ],
      ],
    ],
    [
      'spec.ports[1].name: Duplicate value: "a"',
      'spec.ports[1]: Duplicate value: {"port":80,"protocol":"TCP"}',
    ],
  ],
  [
    'no nodePort for type ClusterIP',
    [['spec.ports.0.nodePort', 30000]],
    ["spec.ports[0].nodePort: Forbidden: may not be used when `type` is 'ClusterIP'"],
  ],
  [
    'a target port',
    [['spec.ports.0.targetPort', 'A_B']],
    [
      'spec.ports[0].targetPort: Invalid value: "A_B": must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)',
      'spec.ports[0].targetPort: Invalid value: "A_B": must contain at least one letter (a-z)',
    ],
  ],
  [
    'a valid clusterIP',
    [['spec.clusterIP', 'abc']],
    [
      'spec.clusterIPs[0]: Invalid value: "abc": must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)',
    ],
  ],
  [
    'clusterIPs to start with clusterIP',
    [
      ['spec.clusterIP', '10.96.0.1'],
      ['spec.clusterIPs', ['10.96.0.2']],
    ],
    ['spec.clusterIPs: Invalid value: ["10.96.0.2"]: first value must match `clusterIP`'],
  ],
  [
    'None to be the only cluster IP',
    [
      ['spec.clusterIP', 'None'],
      ['spec.clusterIPs', ['None', '10.96.0.2']],
    ],
    [
      `spec.clusterIPs: Invalid value: ["None","10.96.0.2"]: 'None' must be the first and only value`,
    ],
  ],
  [
    'an address for a NodePort',
    [
      ['spec.type', 'NodePort'],
      ['spec.clusterIP', 'None'],
    ],
    [`spec.clusterIPs[0]: Invalid value: "None": may not be set to 'None' for NodePort services`],
  ],
  [
    'no cluster IP for type ExternalName',
    [
      ['spec.type', 'ExternalName'],
      ['spec.clusterIP', '10.96.0.3'],
    ],
    [
      'spec.clusterIPs: Forbidden: may not be set for ExternalName services',
      'spec.externalName: Required value',
    ],
  ],
  [
    'a session affinity timeout in range',
    [
      ['spec.sessionAffinity', 'ClientIP'],
      ['spec.sessionAffinityConfig', { clientIP: { timeoutSeconds: 100000 } }],
    ],
    [
      'spec.sessionAffinityConfig.clientIP.timeoutSeconds: Invalid value: 100000: must be greater than 0 and less than 86400',
    ],
  ],
  [
    'non-loopback externalIPs',
    [['spec.externalIPs', ['127.0.0.1']]],
    [
      'spec.externalIPs[0]: Invalid value: "127.0.0.1": may not be in the loopback range (127.0.0.0/8, ::1/128)',
    ],
  ],
  [
    'type LoadBalancer for source ranges',
    [['spec.loadBalancerSourceRanges', ['10.0.0.0/8']]],
    ["spec.LoadBalancerSourceRanges: Forbidden: may only be used when `type` is 'LoadBalancer'"],
  ],
  [
    'type LoadBalancer for loadBalancerClass',
    [['spec.loadBalancerClass', 'a/b']],
    ["spec.loadBalancerClass: Forbidden: may only be used when `type` is 'LoadBalancer'"],
  ],
  [
    'external access for externalTrafficPolicy',
    [['spec.externalTrafficPolicy', 'Local']],
    [
      'spec.externalTrafficPolicy: Invalid value: "Local": may only be set for externally-accessible services',
    ],
  ],
  [
    'a supported trafficDistribution',
    [['spec.trafficDistribution', 'Far']],
    [
      'spec.trafficDistribution: Unsupported value: "Far": supported values: "PreferClose", "PreferSameZone", "PreferSameNode"',
    ],
  ],
];
