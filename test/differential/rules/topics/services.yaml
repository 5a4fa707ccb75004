defaults: { kind: Service }
ports:
  set: { type: NodePort }
  vary:
    ports: &ports
      - { name: a, port: 80, protocol: TCP, targetPort: 8080, nodePort: 30001, appProtocol: a }
      - { name: b, port: 81, protocol: UDP, targetPort: http, nodePort: 30002 }
  each:
    {
      ports.0.nodePort: [29999, 30000, 32767, 32768],
      ports.0.targetPort: ['', '80', A],
      ports: [[{ port: 80 }], [{ name: A, port: 80 }]],
    }
  cross: &pairs
    ports.0.nodePort: [null, 30001, 30003]
    ports.1.nodePort: [null, 30001, 30003]
    ports.1.port: [80, 81]
    ports.1.protocol: [TCP, UDP]
updates of ports:
  request: update
  set: { type: NodePort, clusterIP: 10.0.0.5 }
  vary: { ports: *ports }
  cross: *pairs
the fields of each type:
  given: { type: &types [ClusterIP, NodePort, LoadBalancer, ExternalName], externalName: [a] }
  each:
    ports: [null]
    ports.0.nodePort: [30001]
    clusterIP: [None, 10.0.0.5]
    ipFamilies: [[IPv4]]
    ipFamilyPolicy: [SingleStack, '']
    externalName: [null, a., a.b, ., A]
    externalIPs: [[10.1.0.1]]
    externalTrafficPolicy: [Cluster, Local, Other]
    internalTrafficPolicy: [Local, Cluster, '', Other]
    healthCheckNodePort: [30005]
    allocateLoadBalancerNodePorts: [false, true]
    loadBalancerClass: [a, '', '!']
    loadBalancerSourceRanges: [[10.1.0.0/16]]
    /metadata.annotations[service.beta.kubernetes.io/load-balancer-source-ranges]: ['', 10.1.0.0/16]
common fields:
  vary:
    {
      type: ClusterIP,
      selector: { a: b },
      trafficDistribution: PreferClose,
      sessionAffinity: ClientIP,
      sessionAffinityConfig: { clientIP: { timeoutSeconds: 5 } },
    }
  each:
    /spec: [null]
    /metadata.name: [1a, a.b, 'a{63}', 'a{64}']
    /status.loadBalancer.ingress: [[{ ip: 10.1.0.1 }]]
    sessionAffinityConfig.clientIP.timeoutSeconds: [86400, 86401]
    externalIPs.0:
      [
        '',
        a,
        0.0.0.0,
        '::',
        126.255.255.255,
        127.0.0.0,
        127.255.255.255,
        128.0.0.0,
        '::1',
        '::2',
        169.254.0.1,
        'fe80::1',
        224.0.0.255,
        224.0.1.0,
        'ff02::1',
        'ff12::1',
        'ff03::1',
        010.1.0.1,
        '::ffff:127.0.0.1',
      ]
  cross:
    - /metadata.annotations[service.kubernetes.io/topology-mode]: [null, Auto, '']
      /metadata.annotations[service.kubernetes.io/topology-aware-hints]: [null, Auto, '']
    - {
        clusterIP: [null, None],
        externalIPs: [null, [10.1.0.1]],
        loadBalancerIP: [null, 010.1.0.1],
        sessionAffinity: [None, ClientIP],
      }
    - { clusterIP: [None], ports: [null] }
load balancers:
  set: { type: LoadBalancer, externalTrafficPolicy: Local }
  cross:
    - {
        healthCheckNodePort: [null, 1, 30001, 65535],
        ports.0.nodePort: [null, 30001],
        allocateLoadBalancerNodePorts: [false, true],
      }
    - loadBalancerSourceRanges: [null, [' 10.1.0.0/16 '], [10.1.0.1/16], [10.1.0.0/16, a]]
      /metadata.annotations[service.beta.kubernetes.io/load-balancer-source-ranges]:
        [null, ' ', '10.1.0.0/16, 10.2.0.0/16', '10.1.0.0/16,a']
cluster IPs:
  each:
    {
      clusterIP:
        [
          none,
          10.0.0.0,
          10.0.255.254,
          10.0.255.255,
          10.1.0.1,
          'fd00::',
          'fd00::ffff',
          'FD00::5',
          010.0.0.5,
        ],
    }
  cross:
    clusterIP: [null, None, 10.0.0.5]
    clusterIPs:
      [
        [None],
        [None, 10.0.0.5],
        [10.0.0.5, None],
        [10.0.0.5, 10.0.0.6],
        [10.0.0.5, a],
        [10.0.0.5, 'fd00::5', 10.0.0.6],
        [10.0.0.5, 'fd01::5'],
      ]
    ipFamilyPolicy: [PreferDualStack]
    ipFamilies: [null, [IPv6], [IPv4, IPv4], [Other]]
IP families on a dual-stack cluster:
  cross: &families
    /spec:
      [
        {},
        { clusterIP: None },
        { clusterIP: None, selector: { a: b } },
        { clusterIP: 10.0.0.5 },
        { clusterIP: 'fd00::5' },
        &dual {
          clusterIP: 10.0.0.5,
          clusterIPs: [10.0.0.5, 'fd00::5'],
          ipFamilyPolicy: PreferDualStack,
        },
      ]
    ports: [[{ port: 80 }]]
    ipFamilyPolicy: &policies [null, SingleStack, PreferDualStack, RequireDualStack]
    ipFamilies: &lists [null, [IPv4], [IPv6], [IPv4, IPv6], [IPv6, IPv4]]
IP families on a single-stack cluster: { server: plain, cross: *families }
updates of IP families:
  request: update
  given:
    /spec:
      [{ clusterIP: 10.0.0.5 }, *dual, { clusterIP: None }, { clusterIP: None, selector: { a: b } }]
    ports: [[{ port: 80 }]]
  cross: { ipFamilyPolicy: *policies, ipFamilies: *lists }
updates of cluster IPs:
  request: update
  given: { /spec: [{ clusterIP: 10.0.0.5 }, *dual, { clusterIP: None }], ports: [[{ port: 80 }]] }
  each: { clusterIP: [null, None, 10.0.0.6, 'fd00::6', a] }
  cross:
    - clusterIPs: [null, [10.0.0.5], [10.0.0.6], [10.0.0.5, 'fd00::6']]
      ipFamilyPolicy: [null, SingleStack, RequireDualStack]
      ipFamilies: [null, [IPv4], [IPv4, IPv6]]
    - { clusterIP: [null, 10.0.0.6], clusterIPs: [null, [10.0.0.6]] }
changes of the type:
  request: update
  given:
    /spec: &specs
      - {
          clusterIP: 10.0.0.5,
          ports: [{ port: 80 }],
          externalIPs: [10.1.0.1, 10.1.0.2],
          selector: { a: b, c: d },
        }
      - { clusterIP: None }
      - { type: NodePort, clusterIP: 10.0.0.5, ports: *ports }
      - &balancer {
          type: LoadBalancer,
          clusterIP: 10.0.0.5,
          ports: *ports,
          externalTrafficPolicy: Local,
          healthCheckNodePort: 30005,
          loadBalancerClass: a,
        }
      - { type: ExternalName, externalName: a, ports: [{ port: 80 }] }
  each: { /spec: *specs, externalIPs: [null] }
  cross:
    - { type: *types, externalName: [a] }
    - { type: *types, externalName: [a], ports.0.nodePort: [null, 30009] }
    - { /spec: [{ externalName: a, ports: [{ name: a, port: 80 }] }], type: *types }
updates of a load balancer:
  request: update
  set: { /spec: *balancer, /status.loadBalancer.ingress: [{ ip: 10.1.0.1 }] }
  given: { allocateLoadBalancerNodePorts: [true, false] }
  each: { ports.0.nodePort: [30005], /status: [null] }
  cross:
    - { type: &two [LoadBalancer, NodePort], loadBalancerClass: [null, b] }
    - {
        type: *two,
        externalTrafficPolicy: [null, Local],
        healthCheckNodePort: [null, 30005, 30006],
      }
    - { type: *two, allocateLoadBalancerNodePorts: [null, false], ports.0.nodePort: [null] }
a new health check port:
  request: update
  set: { type: LoadBalancer, clusterIP: 10.0.0.5, ports: *ports }
  cross: { externalTrafficPolicy: [Local], healthCheckNodePort: [null, 1, 30001, 30005] }
the status:
  request: status
  at: status.loadBalancer
  given: { /spec.type: *two }
  oneOf: { ingress: [{ ip: 10.1.0.1, ipMode: Proxy }, { hostname: a }] }
  each: { ingress.0.hostname: [A, 10.1.0.1], ingress.0.ip: [010.1.0.1] }
columns:
  request: status
  asTable: true
  given: { /spec: *specs, externalIPs: [null, [10.1.0.4, 10.1.0.3]] }
  each:
    {
      /status.loadBalancer.ingress:
        [[{ hostname: b }, { ip: 10.1.0.1, hostname: a }, { hostname: b }, {}]],
    }
