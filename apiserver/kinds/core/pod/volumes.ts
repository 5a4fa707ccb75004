// Validates a Pod's volumes. Each needs a unique name and exactly one source.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { isDns1123Subdomain } from '../../../apimachinery/validation/names.js';
import { claimTemplate } from '../persistent-volume-claim/claim-spec.js';
import { oneField } from '../../validation/union-validators.js';
import { above, facts, list, optional, present, required } from '../../validation/validators.js';
import { child, children, isSet, text } from '../../validation/field-accessors.js';
import type { Place } from '../../validation/validation-context.js';
import { isNegative, quantityOf } from '../../validation/quantities.js';
import { csiDriverName, dnsLabel, subdomain } from '../../validation/value-validators.js';
import { descendingPath } from './paths.js';
import { projectedVolume } from './projected-volumes.js';
import type { PodIdentity } from './validation-context.js';
import { downwardFile, fileMode, keyToPath } from './volume-files.js';
import { oneVolumeType, sharedSources as shared, sourcesWithSecret } from './volume-sources.js';

const files = { defaultMode: fileMode, items: list(keyToPath) };
const { cinder, storageos } = sourcesWithSecret(facts({ name: required() }));

/** Listed in the order in which kube-apiserver checks them. */
const sources = {
  emptyDir: facts((source, at) => {
    const limit = quantityOf(source['sizeLimit']);
    if (limit !== undefined && isNegative(limit))
      at.forbidden('sizeLimit', 'SizeLimit field must be a valid resource quantity');
  }),
  hostPath: shared.hostPath,
  gitRepo: facts({ repository: required(), directory: descendingPath }),
  gcePersistentDisk: shared.gcePersistentDisk,
  awsElasticBlockStore: shared.awsElasticBlockStore,
  secret: facts({ secretName: required(), ...files }),
  nfs: shared.nfs,
  iscsi: shared.iscsi,
  glusterfs: shared.glusterfs,
  flocker: shared.flocker,
  persistentVolumeClaim: facts({ claimName: required() }),
  rbd: shared.rbd,
  cinder,
  cephfs: shared.cephfs,
  quobyte: shared.quobyte,
  downwardAPI: facts({ defaultMode: fileMode, items: list(above(2, downwardFile)) }),
  fc: shared.fc,
  flexVolume: shared.flexVolume,
  configMap: facts({ name: required(), ...files }),
  azureFile: shared.azureFile,
  vsphereVolume: shared.vsphereVolume,
  photonPersistentDisk: shared.photonPersistentDisk,
  portworxVolume: shared.portworxVolume,
  azureDisk: shared.azureDisk,
  storageos,
  projected: projectedVolume,
  scaleIO: shared.scaleIO,
  csi: facts({
    driver: csiDriverName,
    nodePublishSecretRef: [
      facts({ name: required() }),
      above(1, facts({ name: optional(subdomain) })),
    ],
  }),
  ephemeral: facts({ volumeClaimTemplate: present(claimTemplate) }),
  image: facts(),
};

const iscsiTextMax = 64;

const volume = facts<PodIdentity>(
  oneField(sources, oneVolumeType),
  (volume, at) => {
    const name = text(volume, 'name');
    const iscsi = child(volume, 'iscsi');
    const target = `${name}:${text(iscsi, 'targetPortal')}`;
    if (isSet(iscsi, 'initiatorName') && target.length > iscsiTextMax)
      at.invalid(
        'name',
        name,
        'Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is specified.',
      );
    const claim = `${at.scope.name}-${name}`;
    if (isSet(volume, 'ephemeral') && at.scope.name !== '' && name !== '')
      for (const why of isDns1123Subdomain(claim))
        at.invalid('name', name, `PVC name ${JSON.stringify(claim)}: ${why}`);
    if (at.scope.isPod) at.check('image', volume['image'], podImage);
  },
  { name: required(dnsLabel) },
);
const podImage = facts({ reference: required() });

/** Validates the volumes and returns the valid ones, which mounts may refer to. */
export function checkVolumes(spec: JsonObject, at: Place<PodIdentity>): Map<string, JsonObject> {
  const usable = new Map<string, JsonObject>();
  const volumes = children(spec, 'volumes');
  const pod = at.scope.name;
  const created = new Set(
    volumes
      .filter((volume) => pod !== '' && isSet(volume, 'ephemeral'))
      .map((volume) => `${pod}-${text(volume, 'name')}`),
  );
  at.each('volumes', volumes, (item) => {
    const name = text(item, 'name');
    const before = at.errors.length;
    volume(item, at);
    if (usable.has(name)) at.duplicate('name', name);
    if (at.errors.length === before) usable.set(name, item);
    const claim = text(item, 'persistentVolumeClaim', 'claimName');
    if (created.has(claim))
      at.invalid(
        'persistentVolumeClaim.claimName',
        claim,
        'must not reference a PVC that gets created for an ephemeral volume',
      );
  });
  return usable;
}
