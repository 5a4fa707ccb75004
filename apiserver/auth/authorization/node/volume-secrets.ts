// Lists the Secrets that a kubelet needs to mount a PersistentVolume. Secrets that only controllers
// need are excluded.
import { getObject, getString } from '../../../apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apimachinery/kube-object.ts';

/** Secret references, as `spec.<source>.<reference>`. */
const references: readonly (readonly [string, string])[] = [
  ['cephfs', 'secretRef'],
  ['cinder', 'secretRef'],
  ['flexVolume', 'secretRef'],
  ['iscsi', 'secretRef'],
  ['rbd', 'secretRef'],
  ['scaleIO', 'secretRef'],
  ['storageos', 'secretRef'],
  ['csi', 'nodePublishSecretRef'],
  ['csi', 'nodeStageSecretRef'],
  ['csi', 'nodeExpandSecretRef'],
];

/** Returns the Secrets as `namespace/name`. The namespace defaults to that of the bound PVC. */
export function secretsOfVolume(volume: KubeObject): readonly string[] {
  const spec = getObject(volume, 'spec');
  const pvcNamespace = getString(spec, 'claimRef', 'namespace');
  const secrets = references.flatMap(([source, reference]) => {
    const secret = getObject(spec, source, reference);
    return secret === undefined
      ? []
      : [[getString(secret, 'namespace'), getString(secret, 'name')]];
  });
  const azure = getObject(spec, 'azureFile');
  secrets.push([getString(azure, 'secretNamespace'), getString(azure, 'secretName')]);
  return secrets
    .filter(([, name]) => name !== '')
    .map(([namespace = '', name = '']) => `${namespace || pvcNamespace}/${name}`);
}
