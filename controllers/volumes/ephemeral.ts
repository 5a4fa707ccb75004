// Creates the PersistentVolumeClaims of a Pod's generic ephemeral volumes.
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import {
  controllerOf,
  controllerReference,
  isTerminating,
  type Pod,
} from '../../apiserver/kinds/objects.ts';
import { warningEvent, type Reconciler } from '../framework/reconcile/reconciler.ts';
import { create } from '../framework/reconcile/writes.ts';
import type { Claim } from './matching.ts';

/** A Pod must not use a claim that only happens to have the name of its ephemeral volume. */
export const findOwnerMismatch = (claim: Claim, pod: Pod): string | undefined =>
  controllerOf(claim)?.uid === pod.metadata.uid
    ? undefined
    : `PVC ${keyOf(claim)} was not created for pod ${keyOf(pod)} (pod is not owner)`;

export const ephemeralVolumeController: Reconciler<'Pod'> = {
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
    events: pod.spec.volumes?.flatMap(({ name, ephemeral }) => {
      const claim = cluster.get('PersistentVolumeClaim', undefined, `${keyOf(pod)}-${name}`);
      const problem = ephemeral && claim && findOwnerMismatch(claim, pod);
      return problem
        ? warningEvent(pod, 'FailedBinding', `ephemeral volume ${name}: ${problem}`)
        : [];
    }),
  }),
};
