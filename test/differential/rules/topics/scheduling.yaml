fields of the spec:
  vary:
    {
      restartPolicy: Never,
      dnsPolicy: Default,
      nodeSelector: { a: b },
      serviceAccountName: a,
      priorityClassName: a,
      runtimeClassName: a,
      preemptionPolicy: Never,
      schedulerName: a,
      activeDeadlineSeconds: 5,
      terminationGracePeriodSeconds: 5,
      enableServiceLinks: false,
      imagePullSecrets: [{ name: a }, { name: b }],
    }
  each:
    {
      nodeSelector: [{ beta.kubernetes.io/os: linux }],
      ephemeralContainers: [[], [{ name: a, image: a }]],
    }
  cross: { serviceAccountName: [null, a], serviceAccount: ['', b] }
gates:
  vary: { schedulingGates: [{ name: a }, { name: b }], readinessGates: [{ conditionType: a }] }
  cross: { nodeName: [a, A], schedulingGates: [[], [{ name: a }]] }
host names:
  vary:
    {
      hostname: a,
      subdomain: a,
      hostnameOverride: a,
      hostAliases: [{ ip: 10.1.0.1, hostnames: [a] }, { ip: 10.1.0.2, hostnames: [b] }],
    }
  each: { hostnameOverride: ['a{64}', 'a{65}'], hostAliases.0.ip: [010.1.0.1, 'FD00::1'] }
  cross:
    { hostnameOverride: [null, a], setHostnameAsFQDN: [false, true], hostNetwork: [false, true] }
DNS:
  given: { dnsPolicy: [ClusterFirst, None] }
  vary: { dnsConfig: { nameservers: [10.1.0.1], searches: [a], options: [{ name: a }] } }
  each:
    dnsConfig.nameservers:
      [{ times: 3, item: '10.1.0.#' }, { times: 4, item: '10.1.0.#' }, [010.1.0.1]]
    dnsConfig.searches:
      [[.], [ab.], [a..], [.a], [_a.b], { times: 32, item: a }, { times: 33, item: a }]
  cross:
    { dnsConfig.searches: [{ times: 8, item: 'a{249}' }], dnsConfig.searches.8: ['a{48}', 'a{49}'] }
tolerations:
  at: spec.tolerations.0
  cross:
    - { key: ['', a, '!'], operator: [null, Equal, Exists, Other], value: [null, a, '!{64}'] }
    - {
        key: [a],
        effect: [null, NoSchedule, PreferNoSchedule, NoExecute, Other],
        tolerationSeconds: [null, 0],
      }
required node affinity:
  at: spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution
  vary:
    nodeSelectorTerms:
      - &term {
          matchExpressions: [{ key: a, operator: In, values: [a] }],
          matchFields: [{ key: metadata.name, operator: In, values: [a] }],
        }
  each: { nodeSelectorTerms.0.matchExpressions.0.key: [beta.kubernetes.io/os] }
  cross:
    - nodeSelectorTerms.0.matchExpressions.0.operator:
        &operators [In, NotIn, Exists, DoesNotExist, Gt, Lt]
      nodeSelectorTerms.0.matchExpressions.0.values: &values [null, ['1'], [a, b]]
    - nodeSelectorTerms.0.matchFields.0.operator: *operators
      nodeSelectorTerms.0.matchFields.0.values: *values
preferred node affinity:
  at: spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution.0
  vary: { weight: 5, preference: *term }
  each: { preference.matchExpressions.0.key: [beta.kubernetes.io/os] }
Pod affinity:
  at: spec.affinity
  set: &labels { /metadata.labels: { a: x, b: y } }
  oneOf:
    podAffinity.requiredDuringSchedulingIgnoredDuringExecution:
      - {
          topologyKey: a,
          labelSelector: { matchLabels: { c: d } },
          namespaceSelector: { matchLabels: { c: d } },
          namespaces: [a],
          matchLabelKeys: [a],
          mismatchLabelKeys: [b],
        }
    podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution:
      - { weight: 5, podAffinityTerm: { topologyKey: a, labelSelector: {}, matchLabelKeys: [a] } }
label keys of an affinity:
  at: spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.0
  set: *labels
  cross:
    topologyKey: [a]
    labelSelector:
      &selectors [
        null,
        {},
        { matchLabels: { a: x, c: x } },
        { matchExpressions: [{ key: a, operator: Exists }, { key: c, operator: Exists }] },
      ]
    matchLabelKeys: &keys [null, [b, a], [c], [a, a]]
    mismatchLabelKeys: [null, [a], [c]]
topology spread:
  set: *labels
  vary:
    topologySpreadConstraints:
      - {
          maxSkew: 2,
          topologyKey: a,
          whenUnsatisfiable: DoNotSchedule,
          minDomains: 2,
          nodeAffinityPolicy: Honor,
          nodeTaintsPolicy: Ignore,
          labelSelector: { matchLabels: { c: d } },
          matchLabelKeys: [a],
        }
      - {
          maxSkew: 1,
          topologyKey: failure-domain.beta.kubernetes.io/zone,
          whenUnsatisfiable: ScheduleAnyway,
        }
  cross:
    {
      topologySpreadConstraints.0.labelSelector: *selectors,
      topologySpreadConstraints.0.matchLabelKeys: *keys,
    }
