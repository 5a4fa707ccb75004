// Lets a Service have its fixed cluster IP or node port, because the ranges of the user's real cluster
// are unknown. https://kubernetes.io/docs/tasks/network/extend-service-ip-ranges/
import { isIPv4 } from 'node:net';
import {
  getInt,
  getObjects,
  getString,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { objectRejectedRule } from '../rules/later-phases/rejections.ts';
import type { Trial } from '../trial/trial.ts';
import { isAccepted } from './is-accepted.ts';

/** The server's default range holds only 253 Services. */
export const serviceRange = '10.0.0.0/16';
const isInServiceRange = (address: string): boolean => address.startsWith('10.0.');

const isUnusualNodePort = (port: number): boolean =>
  port > 0 && port < 2 ** 16 && (port < 30_000 || port > 32_767);

export async function provideAddresses(
  trial: Trial,
  objects: readonly KubeObject[],
): Promise<void> {
  const kind = 'ServiceCIDR';
  const definesRanges =
    objects.some((it) => it.kind === kind) ||
    trial.isDescribedByUser({ group: 'networking.k8s.io', kind });
  for (const service of objects.filter((it) => it.kind === 'Service' && it.apiVersion === 'v1')) {
    const note = (message: string): void => {
      trial.report(objectRejectedRule, {
        object: trial.nameOfManifest(service),
        message,
        isOutOfRange: true,
      });
    };
    for (const port of getObjects(service, 'spec', 'ports').map((it) => getInt(it, 'nodePort')))
      if (isUnusualNodePort(port))
        note(`its node port ${port} is outside the default range, 30000-32767`);
    const [address = getString(service, 'spec', 'clusterIP')] = getStrings(
      service,
      'spec',
      'clusterIPs',
    );
    if (definesRanges || !isIPv4(address) || isInServiceRange(address)) continue;
    const network = address.replace(/\d+\.\d+$/, '0.0');
    const range = {
      apiVersion: 'networking.k8s.io/v1',
      kind,
      metadata: { name: network },
      spec: { cidrs: [`${network}/16`] },
    };
    if (!(await isAccepted(trial.client.apply(range, { fieldManager: 'frontdesk' })))) continue;
    // A controller marks the range as ready.
    await trial.idle();
    note(`it has the fixed cluster IP ${address}`);
  }
}
