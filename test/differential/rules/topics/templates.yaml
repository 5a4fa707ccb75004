rules that differ from those of a Pod:
  kind: PodTemplate
  at: template.spec
  each:
    /template: [null, {}]
    /template.metadata.labels: [{ '!': '!' }]
    /metadata.name: [a.b]
    containers.0.image: ['', ' a']
    containers.0.resources.limits.cpu: ['1']
    terminationGracePeriodSeconds: [-1, 0]
    ephemeralContainers: [[{ name: a, image: a }]]
    volumes:
      - [{ name: a, image: {} }]
      - [{ name: a, projected: { sources: [{ serviceAccountToken: { path: a } }] } }]
      - - {
            name: a,
            ephemeral:
              {
                volumeClaimTemplate:
                  {
                    spec:
                      { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } },
                  },
              },
          }
        - { name: b, persistentVolumeClaim: { claimName: -a } }
  cross:
    {
      hostNetwork: [true],
      containers.0.ports.0.containerPort: [80],
      containers.0.ports.0.hostPort: [null, 80, 81],
    }
a new workload:
  kind: ReplicationController
  server: plain
  at: spec.template.spec
  each:
    /metadata.name: [a.b, 'a{64}.b']
    /metadata.labels: [{}, { c: d }]
    /spec.template: [null]
    /spec.template.metadata: [null]
    restartPolicy: [Never]
    activeDeadlineSeconds: [1]
    containers.0.securityContext.privileged: [true]
the warnings of an update:
  kind: ReplicationController
  request: update
  set: { template.spec.imagePullSecrets: [{}] }
  each: { /metadata.labels.c: [d], template.spec.hostname: [a] }
