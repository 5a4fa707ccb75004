defaults: { at: spec.volumes.0, set: { name: a } }
names:
  vary:
    {
      /spec.volumes:
        [{ name: a, emptyDir: { sizeLimit: 1Gi } }, { name: b, hostPath: { path: /a } }],
    }
local sources:
  oneOf:
    hostPath: { path: /a, type: Directory }
    gitRepo: { repository: a, directory: a }
    persistentVolumeClaim: { claimName: a }
    image: { reference: a, pullPolicy: Never }
    csi: { driver: a, nodePublishSecretRef: { name: a } }
    flexVolume: { driver: a }
  each:
    {
      hostPath: [{ type: Other }],
      image: [{ reference: 'a:1' }],
      csi.driver: ['a{63}', 'a{64}', A],
    }
  cross:
    flexVolume.driver: [a]
    flexVolume.options:
      [
        { a: a },
        { kubernetes.io/a: a },
        { a.K8S.io/a: a },
        { k8s.io: a },
        { ak8s.io/a: a },
        { a/k8s.io: a },
        { k8s.io.a/a: a },
      ]
cloud disks:
  oneOf:
    gcePersistentDisk: { pdName: a, partition: 2 }
    awsElasticBlockStore: { volumeID: a, partition: 2 }
    cinder: { volumeID: a, secretRef: { name: a } }
    azureFile: { secretName: a, shareName: a }
    azureDisk: { diskName: a, diskURI: 'https://a', cachingMode: None, kind: Dedicated }
    vsphereVolume: { volumePath: a }
    photonPersistentDisk: { pdID: a }
    portworxVolume: { volumeID: a }
  cross:
    {
      azureDisk: [{ diskName: a, kind: Managed }],
      azureDisk.diskURI: ['https://a', /subscriptions/a],
    }
network file systems:
  oneOf:
    nfs: { server: a, path: /a }
    glusterfs: { endpoints: a, path: a }
    cephfs: { monitors: [a] }
    rbd: { monitors: [a], image: a }
    quobyte: &quobyte { registry: 'a:1', volume: a }
    storageos: { volumeName: a, volumeNamespace: a, secretRef: { name: a } }
    scaleIO: { gateway: a, system: a, volumeName: a }
  cross:
    - {
        quobyte: [*quobyte],
        quobyte.registry: ['ab:12,cd:34', 'a:1,b', '[::1]:1', '::1:1', '[a:1', 'a]:1', ':', 'a:1]'],
      }
    - { quobyte: [*quobyte], quobyte.tenant: ['a{64}', 'a{65}', 'é{33}'] }
    - { flocker.datasetName: ['', a, a/b], flocker.datasetUUID: [null, a] }
    - { fc.targetWWNs: [[], [a]], fc.wwids: [null, [a]], fc.lun: [null, -1, 0, 255, 256] }
iSCSI:
  vary:
    {
      iscsi:
        { targetPortal: a, iqn: &iqn 'iqn.2020-01.com.example:a', lun: 2, initiatorName: *iqn },
    }
  each:
    iscsi.iqn:
      [
        iqn,
        'iqn.2020-01.a',
        'iqn.2020-01.a:b c',
        'eui.a{16}',
        'eui.a{15}',
        'eui.a{17}',
        'euieui.a{16}',
        'naa.1{32}',
        'naa.1{31}',
        'naa.1{33}',
        'naanaa.1{32}',
      ]
  cross:
    - {
        iscsi.chapAuthDiscovery: [null, true],
        iscsi.chapAuthSession: [null, true],
        iscsi.secretRef: [null, { name: a }],
      }
    - { iscsi.targetPortal: ['a{62}', 'a{63}'], iscsi.initiatorName: [null, *iqn] }
ephemeral volumes:
  vary:
    name: a
    ephemeral:
      {
        volumeClaimTemplate:
          {
            metadata: { labels: { a: b } },
            spec:
              {
                accessModes: [ReadWriteOnce],
                volumeMode: Block,
                resources: { requests: { storage: 1Gi } },
              },
          },
      }
  each:
    /metadata.name: ['a{251}', 'a{252}']
    /spec.volumes.1:
      [
        { name: b, persistentVolumeClaim: { claimName: web-a } },
        { name: b, persistentVolumeClaim: { claimName: web-b } },
      ]
files:
  oneOf:
    secret:
      {
        secretName: a,
        defaultMode: 256,
        items: &items [{ key: a, path: a, mode: 256 }, { key: b, path: b }],
      }
    configMap: { name: a, defaultMode: 256, items: *items }
    downwardAPI:
      defaultMode: 256
      items: &downward
        - {
            path: c,
            mode: 256,
            resourceFieldRef: { containerName: web, resource: limits.memory, divisor: 1Mi },
          }
        - { path: d, fieldRef: { fieldPath: metadata.labels } }
  cross:
    {
      downwardAPI.items.0.path: [a],
      downwardAPI.items.0.fieldRef.fieldPath: [spec.nodeName, "metadata.labels['a']"],
    }
overlapping paths:
  set: { name: a, configMap: { name: a, items: *items } }
  each: { configMap.items.0.path: [.., ../a, a/.., a..b, a/..b] }
  cross:
    configMap.items.0.path: &paths [a, a//, a/b, ab, b/a]
    configMap.items.1.path: *paths
    configMap.items.2: [null, { key: c, path: a/b/c }]
projections:
  at: spec.volumes.0.projected.sources.0
  set: { /spec.serviceAccountName: a, /spec.volumes.0: { name: a, projected: { sources: [{}] } } }
  each: { /spec.volumes.0.projected.defaultMode: [-1, 0, 511, 512] }
  oneOf:
    secret: { name: a, items: *items }
    configMap: { name: a, items: [{ key: a, path: e }] }
    downwardAPI: { items: *downward }
    serviceAccountToken: { path: f, expirationSeconds: 700 }
  cross: { /spec.serviceAccountName: [null], serviceAccountToken: [{ path: a }] }
projected certificates:
  at: spec.volumes.0.projected.sources.0
  set: { /spec.serviceAccountName: a, /spec.volumes.0.name: a }
  oneOf:
    clusterTrustBundle:
      { signerName: example.com/a, labelSelector: { matchLabels: { a: b } }, path: a }
    podCertificate:
      {
        signerName: example.com/a,
        keyType: ED25519,
        maxExpirationSeconds: 4000,
        credentialBundlePath: b,
        keyPath: c,
        certificateChainPath: other,
      }
  cross:
    clusterTrustBundle:
      [{ path: a }, { path: a, labelSelector: {} }, { path: a, signerName: example.com/a }]
    clusterTrustBundle.name: ['', a, A, 'example.com:a:b', 'example.com:a:']
pairs of projections:
  set: { name: a, /spec.serviceAccountName: a }
  cross:
    projected.sources.0: &sources
      - { secret: { name: s, items: [{ key: a, path: a }] } }
      - { configMap: { name: c, items: [{ key: a, path: a/b }] } }
      - { downwardAPI: { items: [{ path: a, fieldRef: { fieldPath: metadata.name } }] } }
      - { serviceAccountToken: { path: a } }
      - { clusterTrustBundle: { name: b, path: a/c } }
      - { clusterTrustBundle: { signerName: example.com/a, path: a } }
      - {
          podCertificate:
            { signerName: example.com/a, keyType: ED25519, credentialBundlePath: a/d },
        }
      - {
          podCertificate:
            {
              signerName: example.com/a,
              keyType: ED25519,
              keyPath: a/e,
              certificateChainPath: a/f,
            },
        }
      - { secret: { name: s, items: [{ key: a }] } }
    projected.sources.1: *sources
