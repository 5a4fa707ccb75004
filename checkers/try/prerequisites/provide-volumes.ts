// With --base, a claim of the base that names a PersistentVolume outside the project is assumed to be
// bound, as it is if another tool has created the volume. Only a bound claim may grow, and only its
// Pods can start. A claim that the change adds gets no stand-in.
import { getObject, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { standInAnnotation } from '../../live/unknown-kinds.ts';
import { missingVolumeRule } from '../rules/installation/missing-objects.ts';
import { toEntry } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';

const volumeType = { apiVersion: 'v1', kind: 'PersistentVolume' };

/** From now on and until the upgrade, creates the volume that each new claim names. */
export function provideVolumes(trial: Trial): void {
  trial.cluster.recorder.onWrite((record, { effect }) => {
    if (effect !== 'created' || trial.hasStartedUpgrade) return;
    const { type, object } = toEntry(record);
    // If this fails, the claim stays pending, and the rule `missing-volume` reports it.
    if (type === 'PersistentVolumeClaim') provideForClaim(trial, object).catch(() => undefined);
  });
}

async function provideForClaim(trial: Trial, claim: KubeObject): Promise<void> {
  const name = getString(claim, 'spec', 'volumeName');
  const target = { kind: volumeType.kind, namespace: undefined, name };
  if (name === '' || trial.origins.findManifest(target) !== undefined) return;
  const { accessModes, storageClassName, volumeMode } = getObject(claim, 'spec') ?? {};
  await trial.client.create({
    ...volumeType,
    metadata: { name, annotations: { [standInAnnotation]: '' } },
    spec: {
      accessModes,
      storageClassName,
      volumeMode,
      capacity: getObject(claim, 'spec', 'resources', 'requests'),
      csi: { driver: 'stand-in.frontdesk.test', volumeHandle: name },
    },
  });
  const message = `persistentvolume "${name}" not found (volumeName)`;
  trial.report(missingVolumeRule, { object: trial.nameOfManifest(claim), target, message });
}
