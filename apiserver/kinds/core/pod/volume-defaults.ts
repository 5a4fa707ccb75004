// Defaults for a Pod's volumes. A volume without a source becomes an emptyDir.
import { stringOrEmpty } from '../../../apimachinery/kube-object.ts';
import {
  defaultObject,
  defaults,
  itemDefaults,
  defaultIf,
  whenEmpty,
} from '../../validation/defaults.ts';
import { canonicalQuantity, canonicalResourceList } from '../../validation/quantities.ts';
import { fieldRefDefaults } from './downward-api.ts';
import { defaultPullPolicy } from './image.ts';

/** Defaults for the volume sources that Pods and PersistentVolumes share. */
export const volumeSourceDefaults = defaults({
  hostPath: defaults({ type: '' }),
  iscsi: defaults({ iscsiInterface: whenEmpty('default') }),
  rbd: defaults({
    pool: whenEmpty('rbd'),
    user: whenEmpty('admin'),
    keyring: whenEmpty('/etc/ceph/keyring'),
  }),
  azureDisk: defaults({
    cachingMode: 'ReadWrite',
    kind: 'Shared',
    fsType: 'ext4',
    readOnly: false,
  }),
  scaleIO: defaults({ storageMode: whenEmpty('ThinProvisioned'), fsType: whenEmpty('xfs') }),
});

/** Defaults for a PersistentVolumeClaimSpec, in a PVC or in a template. */
export const pvcSpecDefaults = defaultObject({
  volumeMode: 'Filesystem',
  resources: defaults({ requests: canonicalResourceList, limits: canonicalResourceList }),
});

export const pvcDefaults = {
  spec: pvcSpecDefaults,
  status: defaultObject({
    phase: whenEmpty('Pending'),
    capacity: canonicalResourceList,
    allocatedResources: canonicalResourceList,
  }),
};

/** The file mode 0644, in decimal. */
const defaultMode = 420;
const files = { items: itemDefaults(fieldRefDefaults) };

export const volumeDefaults = defaults(
  {
    emptyDir: defaultIf((volume) => Object.keys(volume).every((key) => key === 'name'), {}),
    secret: defaults({ defaultMode }),
    configMap: defaults({ defaultMode }),
    downwardAPI: defaults({ defaultMode, ...files }),
    projected: defaults({
      defaultMode,
      sources: itemDefaults({
        serviceAccountToken: defaults({ expirationSeconds: 3600 }),
        downwardAPI: defaults(files),
      }),
    }),
    image: defaults({
      pullPolicy: whenEmpty(({ reference }) => defaultPullPolicy(stringOrEmpty(reference))),
    }),
    ephemeral: defaults({
      volumeClaimTemplate: defaults({ metadata: {}, spec: pvcSpecDefaults }),
    }),
  },
  { emptyDir: defaults({ sizeLimit: canonicalQuantity }) },
  volumeSourceDefaults,
);
