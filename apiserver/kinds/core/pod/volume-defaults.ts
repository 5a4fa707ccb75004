// Defaults of a pod's volumes: one without a source is an emptyDir, file modes are 0644.
import { always, defaults, each, when, whenEmpty } from '../../validation/defaults.js';
import { asText } from '../../validation/field-accessors.js';
import { canonical, canonicalAmounts } from '../../validation/quantities.js';
import { fieldRefDefaults } from './downward-api.js';
import { defaultPullPolicy } from './image.js';

/** Sources that pods and persistent volumes share. */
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

/** Of a PersistentVolumeClaimSpec, wherever it stands. */
export const claimSpecDefaults = always({
  volumeMode: 'Filesystem',
  resources: defaults({ requests: canonicalAmounts, limits: canonicalAmounts }),
});

/** 0644 */
const defaultMode = 420;
const files = { items: each(fieldRefDefaults) };

export const volumeDefaults = defaults(
  {
    emptyDir: when((volume) => Object.keys(volume).every((key) => key === 'name'), {}),
    secret: defaults({ defaultMode }),
    configMap: defaults({ defaultMode }),
    downwardAPI: defaults({ defaultMode, ...files }),
    projected: defaults({
      defaultMode,
      sources: each({
        serviceAccountToken: defaults({ expirationSeconds: 3600 }),
        downwardAPI: defaults(files),
        podCertificate: defaults({ maxExpirationSeconds: 86_400 }),
      }),
    }),
    image: defaults({
      pullPolicy: whenEmpty(({ reference }) => defaultPullPolicy(asText(reference))),
    }),
    ephemeral: defaults({
      volumeClaimTemplate: defaults({ metadata: {}, spec: claimSpecDefaults }),
    }),
  },
  { emptyDir: defaults({ sizeLimit: canonical }) },
  volumeSourceDefaults,
);
