import { claim, volume } from '../../../support/objects/workloads.ts';
import { oneOf, randomCases, rarely, several } from '../random-cases.ts';
import { create, patch, remove } from '../steps.ts';

const namespace = 'binding';
const [once, many] = ['ReadWriteOnce', 'ReadWriteMany'];
const sources = {
  // The real controller would remove a path under /tmp from this machine.
  hostPath: { hostPath: { path: '/data' } },
  nfs: { hostPath: undefined, nfs: { server: '127.0.0.1', path: '/data' } },
  csi: { hostPath: undefined, csi: { driver: 'disk.example.com', volumeHandle: 'a' } },
};

/** The fields that volumes and claims share. */
const shared = {
  classIn: oneOf('spec', 'spec', 'spec', 'spec', 'annotation', 'both'),
  isOtherClass: oneOf(true, ...Array(9).fill(false)),
  volumeMode: oneOf('Block', ...Array(9).fill('Filesystem')),
  volumeAttributesClassName: oneOf('gold', ...Array(9).fill(undefined)),
};

function withShared(object, { classIn, isOtherClass, volumeMode, volumeAttributesClassName }, id) {
  const name = isOtherClass ? `${id}-other` : id;
  const { metadata, spec } = object;
  const annotations = {
    ...metadata.annotations,
    ...(classIn !== 'spec' && { 'volume.beta.kubernetes.io/storage-class': name }),
  };
  const canHaveAttributes = object.kind !== 'PersistentVolume' || spec.csi !== undefined;
  return {
    ...object,
    metadata: { ...metadata, annotations },
    spec: {
      ...spec,
      volumeMode,
      volumeAttributesClassName: canHaveAttributes ? volumeAttributesClassName : undefined,
      storageClassName: classIn === 'annotation' ? undefined : name,
    },
  };
}

function buildVolume(values, at, id) {
  const { size, accessModes, source, policy, reservedFor, isFast, isProvisioned } = values;
  // The real controller chooses at random between volumes of one size.
  const object = volume(`${id}-v${at}`, `${size * 1024 + at}Mi`, {
    ...sources[source],
    accessModes,
    // The real controller mixes up volumes that it recycles at the same time.
    persistentVolumeReclaimPolicy: policy === 'Recycle' && source !== 'csi' ? 'Retain' : policy,
    claimRef: reservedFor === at ? { namespace, name: `${id}-c${at}` } : undefined,
  });
  const labels = { speed: isFast ? 'fast' : 'slow' };
  const annotations = isProvisioned
    ? { 'pv.kubernetes.io/provisioned-by': 'disk.example.com' }
    : {};
  return withShared(
    { ...object, metadata: { ...object.metadata, labels, annotations } },
    values,
    id,
  );
}

function buildClaim(values, at, id) {
  const { size, accessModes, wantsFast, volumeIndex } = values;
  const spec = {
    accessModes,
    resources: { requests: { storage: `${size}Gi` } },
    selector: wantsFast ? { matchLabels: { speed: 'fast' } } : undefined,
    volumeName: volumeIndex === undefined ? undefined : `${id}-v${volumeIndex}`,
  };
  return withShared(claim(`${id}-c${at}`, spec), values, id);
}

export const scenarios = [
  await randomCases({
    name: 'the binder matches, releases and reclaims volumes',
    namespace,
    isSlow: true,
    count: 40,
    fields: {
      storageClass: oneOf(
        undefined,
        { provisioner: 'kubernetes.io/no-provisioner' },
        { provisioner: 'kubernetes.io/no-provisioner', volumeBindingMode: 'WaitForFirstConsumer' },
        { provisioner: 'disk.example.com' },
      ),
      volumes: several(1, 3, {
        ...shared,
        size: oneOf(1, 2, 3),
        // Sets of one length would also be tried in a random order.
        accessModes: oneOf([once], [once, many], [once, many, 'ReadOnlyMany']),
        source: oneOf(...Object.keys(sources)),
        policy: oneOf('Retain', 'Delete', 'Delete', 'Recycle'),
        reservedFor: oneOf(0, 1, undefined),
        isFast: oneOf(true, true, false),
        isProvisioned: rarely,
      }),
      claims: several(2, 2, {
        ...shared,
        size: oneOf(1, 1, 2, 3),
        accessModes: oneOf([once], [once], [many], [once, many]),
        wantsFast: rarely,
        volumeIndex: oneOf(0, 2, ...Array(6).fill(undefined)),
      }),
    },
    stepsOf: ({ storageClass, volumes, claims }, id) => [
      [
        storageClass &&
          create({
            apiVersion: 'storage.k8s.io/v1',
            kind: 'StorageClass',
            metadata: { name: id },
            ...storageClass,
          }),
        volumes.map((each, at) => create(buildVolume(each, at, id))),
      ],
      ...claims.map((each, at) => create(buildClaim(each, at, id))),
      claims.map((_, at) => remove(`PersistentVolumeClaim/${id}-c${at}`)),
      volumes.map((_, at) => patch(`PersistentVolume/${id}-v${at}`, { spec: { claimRef: null } })),
    ],
  }),
];
