// Gives the simulated Nodes the device resources that a project asks for, such as `nvidia.com/gpu`,
// because a device plugin in the user's real cluster probably advertises them.
// https://kubernetes.io/docs/concepts/extend-kubernetes/compute-storage-net/device-plugins/
import { getObject, getObjects, isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { anyDeviceAnnotation } from '../../../simulation/scheduler/select-node.ts';
import { noMatchingNodeRule } from '../rules/installation/no-matching-node.ts';
import { podSpecOfManifest } from '../snapshot/pods.ts';
import type { Trial } from '../trial/trial.ts';
import { isAccepted } from './is-accepted.ts';
import { definesNodes } from './provide-nodes.ts';

/** The number of the user's devices is unknown, so each Node gets enough for any workload. */
const capacity = '1Pi';

/** An extended resource has a domain other than kubernetes.io. Huge pages are set up on a Node too. */
const isDevice = (name: string): boolean =>
  name.startsWith('hugepages-') || (name.includes('/') && !/(^|\.)kubernetes\.io\//.test(name));

function devicesOf(object: KubeObject): string[] {
  const spec = podSpecOfManifest(object);
  const containers = [...getObjects(spec, 'initContainers'), ...getObjects(spec, 'containers')];
  // A device's request must equal its limit, which is required.
  const names = containers.flatMap((it) => Object.keys(getObject(it, 'resources', 'limits') ?? {}));
  return [...new Set(names)].filter(isDevice);
}

export async function provideDevices(trial: Trial, objects: readonly KubeObject[]): Promise<void> {
  await provideClaimedDevices(trial, objects);
  if (definesNodes(trial, objects)) return;
  for (const object of objects)
    for (const device of devicesOf(object)) {
      trial.providedDevices.add(device);
      const message = `no Node has the resource ${device}, so it was added`;
      const name = trial.nameOfManifest(object);
      trial.report(noMatchingNodeRule, {
        object: name,
        message,
        group: message,
        evidence: device,
        hasAddedNodes: true,
      });
    }
  if (trial.providedDevices.size === 0) return;
  // A Node that was added since the last call needs the earlier devices too.
  const { client } = trial;
  for (const node of (await client.list({ apiVersion: 'v1', kind: 'Node' })).items)
    for (const device of trial.providedDevices) {
      if (isSet(node, 'status', 'allocatable', device)) continue;
      const amounts = { [device]: capacity };
      // The server rejects an invalid name, as it will in the project's own object.
      await isAccepted(
        client
          .subresource(node, 'status')
          .patch({ status: { capacity: amounts, allocatable: amounts } }),
      );
    }
}

/** Dynamic resource allocation is not simulated, so each Node is taken to have the claimed devices. */
async function provideClaimedDevices(trial: Trial, objects: readonly KubeObject[]): Promise<void> {
  const claimants = objects.filter(
    (it) => getObjects(podSpecOfManifest(it), 'resourceClaims').length > 0,
  );
  if (claimants.length === 0) return;
  const message = 'no Node has a device for its resourceClaims, so one was added';
  for (const object of claimants)
    trial.report(noMatchingNodeRule, {
      object: trial.nameOfManifest(object),
      message,
      group: message,
      hasAddedNodes: true,
    });
  const patch = { metadata: { annotations: { [anyDeviceAnnotation]: 'true' } } };
  for (const node of (await trial.client.list({ apiVersion: 'v1', kind: 'Node' })).items)
    await isAccepted(trial.client.patch(node, patch));
}
