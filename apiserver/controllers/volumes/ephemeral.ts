// Creates the PersistentVolumeClaims of a Pod's generic ephemeral volumes.
import { controllerReference, isTerminating } from '../framework/reconcile/objects.js';
import { reconcilerFor, warningEvent } from '../framework/reconcile/reconciler.js';
import { create } from '../framework/reconcile/writes.js';

export const ephemeralVolumeController = reconcilerFor({
  kind: 'Pod',
  identity: 'ephemeral-volume-controller',
  component: 'ephemeral_volume',
  owns: ['PersistentVolumeClaim'],
  filter: (pod) =>
    !isTerminating(pod) && pod.spec.volumes?.some(({ ephemeral }) => ephemeral) === true,
  reconcile: (pod, { cluster }) => ({
    writes: pod.spec.volumes?.map(({ name: volumeName, ephemeral }) => {
      const { namespace = '' } = pod.metadata;
      const name = `${pod.metadata.name}-${volumeName}`;
      const template = ephemeral?.volumeClaimTemplate;
      if (!template || cluster.get('PersistentVolumeClaim', namespace, name)) return undefined;
      const { labels = {}, annotations = {} } = template.metadata ?? {};
      const ownerReferences = [controllerReference(pod)];
      const metadata = { namespace, name, labels, annotations, ownerReferences };
      const onFailure = ({ message }: Error) =>
        warningEvent(pod, 'FailedBinding', `ephemeral volume ${volumeName}: ${message}`);
      const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata };
      return create({ ...claim, spec: template.spec }, { onFailure });
    }),
  }),
});
