// Validates a Pod's volumes. Each needs a unique name and exactly one source.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { validateDns1123Subdomain } from '../../../apimachinery/validation/names.ts';
import { pvcTemplate } from '../persistent-volume-claim/claim-spec.ts';
import { exactlyOneOf } from '../../validation/union-validators.ts';
import {
  reportLevelsUp,
  ifAnySet,
  objectValidator,
  eachItem,
  ifNonEmpty,
  mustBeSet,
  mustBeNonEmpty,
} from '../../validation/validators.ts';
import { getObject, getObjects, isSet, getString } from '../../../apimachinery/field-accessors.ts';
import type { ValidationContext } from '../../validation/validation-context.ts';
import { isNegative, asQuantity } from '../../validation/quantities.ts';
import { csiDriverName, dnsLabel, subdomain } from '../../validation/value-validators.ts';
import { descendingPath } from './paths.ts';
import { projectedVolume } from './projected-volumes.ts';
import type { PodIdentity } from './validation-context.ts';
import { downwardFile, fileMode, keyToPath } from './volume-files.ts';
import {
  volumeSourceMessages,
  sharedSources as shared,
  sourcesWithSecret,
  iscsiSource,
} from './volume-sources.ts';
import { pullPolicy } from './image.ts';

const files = { defaultMode: fileMode, items: eachItem(keyToPath) };
const { cinder, storageos } = sourcesWithSecret(objectValidator({ name: mustBeNonEmpty() }));

/** Listed in the order in which kube-apiserver checks them. */
const sources = {
  emptyDir: objectValidator((source, ctx) => {
    const limit = asQuantity(source['sizeLimit']);
    if (limit !== undefined && isNegative(limit))
      ctx.forbidden('sizeLimit', 'SizeLimit field must be a valid resource quantity');
  }),
  hostPath: shared.hostPath,
  gitRepo: objectValidator({ repository: mustBeNonEmpty(), directory: descendingPath }),
  gcePersistentDisk: shared.gcePersistentDisk,
  awsElasticBlockStore: shared.awsElasticBlockStore,
  secret: objectValidator({ secretName: mustBeNonEmpty(), ...files }),
  nfs: shared.nfs,
  iscsi: iscsiSource('must be valid format starting with iqn, eui, or naa'),
  glusterfs: shared.glusterfs,
  flocker: shared.flocker,
  persistentVolumeClaim: objectValidator({ claimName: mustBeNonEmpty() }),
  rbd: shared.rbd,
  cinder,
  cephfs: shared.cephfs,
  quobyte: shared.quobyte,
  downwardAPI: objectValidator({
    defaultMode: fileMode,
    items: eachItem(reportLevelsUp(2, downwardFile)),
  }),
  fc: shared.fc,
  flexVolume: shared.flexVolume,
  configMap: objectValidator({ name: mustBeNonEmpty(), ...files }),
  azureFile: shared.azureFile,
  vsphereVolume: shared.vsphereVolume,
  photonPersistentDisk: shared.photonPersistentDisk,
  portworxVolume: shared.portworxVolume,
  azureDisk: shared.azureDisk,
  storageos,
  projected: projectedVolume,
  scaleIO: shared.scaleIO,
  csi: objectValidator({
    driver: csiDriverName,
    nodePublishSecretRef: [
      objectValidator({ name: mustBeNonEmpty() }),
      reportLevelsUp(1, objectValidator({ name: ifNonEmpty(subdomain) })),
    ],
  }),
  ephemeral: objectValidator({ volumeClaimTemplate: mustBeSet(pvcTemplate) }),
  image: objectValidator({ pullPolicy }),
};

const maxIscsiTargetLength = 64;

const volume = objectValidator<PodIdentity>(
  exactlyOneOf(sources, volumeSourceMessages),
  ifAnySet(['iscsi', 'ephemeral', 'image'], (volume, ctx) => {
    const name = getString(volume, 'name');
    const iscsi = getObject(volume, 'iscsi');
    const target = `${name}:${getString(iscsi, 'targetPortal')}`;
    if (isSet(iscsi, 'initiatorName') && Buffer.byteLength(target) > maxIscsiTargetLength)
      ctx.invalid(
        'name',
        name,
        'Total length of <volume name>:<iscsi.targetPortal> must be under 64 characters if iscsi.initiatorName is specified.',
      );
    const pvcName = `${ctx.scope.name}-${name}`;
    if (isSet(volume, 'ephemeral') && ctx.scope.name !== '' && name !== '')
      for (const detail of validateDns1123Subdomain(pvcName))
        ctx.invalid('name', name, `PVC name ${JSON.stringify(pvcName)}: ${detail}`, {
          reads: ['metadata.name'],
        });
    if (ctx.scope.isPod) ctx.check('image', volume['image'], podImage);
  }),
  { name: mustBeNonEmpty(dnsLabel) },
);
const podImage = objectValidator({ reference: mustBeNonEmpty() });

/** Validates the volumes and returns the valid ones, which mounts may refer to. */
export function checkVolumes(
  spec: JsonObject,
  ctx: ValidationContext<PodIdentity>,
): Map<string, JsonObject> {
  const usable = new Map<string, JsonObject>();
  const volumes = getObjects(spec, 'volumes');
  if (volumes.length === 0) return usable;
  const podName = ctx.scope.name;
  const ephemeralPvcNames = new Set(
    volumes
      .filter((volume) => podName !== '' && isSet(volume, 'ephemeral'))
      .map((volume) => `${podName}-${getString(volume, 'name')}`),
  );
  ctx.each('volumes', volumes, (item) => {
    const name = getString(item, 'name');
    const before = ctx.errors.length;
    volume(item, ctx);
    if (usable.has(name)) ctx.duplicate('name', name);
    if (ctx.errors.length === before) usable.set(name, item);
    const pvcName = getString(item, 'persistentVolumeClaim', 'claimName');
    if (ephemeralPvcNames.has(pvcName))
      ctx.invalid(
        'persistentVolumeClaim.claimName',
        pvcName,
        'must not reference a PVC that gets created for an ephemeral volume',
      );
  });
  return usable;
}
