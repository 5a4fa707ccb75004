// The PodResizeValidator plugin. Rejects a resize beyond the node's allocatable resources
// (KEP-1287). Kubernetes has it from 1.36 on.
import { effectivePodResources } from '../../kinds/core/pod/effective-resources.ts';
import { getObject, getString } from '../../apimachinery/field-accessors.ts';
import { quantityEntries } from '../../kinds/validation/quantities.ts';
import { quote, type ApiError } from '../../apimachinery/api-error.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import {
  addQuantities,
  compareQuantities,
  quantityMilliValue,
  quantityValue,
  type Quantity,
  zeroQuantity,
} from '../../apimachinery/quantity.ts';
import { defaultRelease, type Release } from '../../releases/release.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import { type EntryGetter, nodes } from '../listers.ts';
import { admissionForbidden } from '../plugin-helpers.ts';

const operatingSystem = 'kubernetes.io/os';

/** The resources to compare, each with the function that scales it for the error message. */
const checkedResources: readonly (readonly [string, (quantity: Quantity) => bigint])[] = [
  ['cpu', quantityMilliValue],
  ['memory', quantityValue],
];

export const podResizeValidator = (
  getEntry: EntryGetter,
  release: Release = defaultRelease,
): AdmissionPlugin => ({
  name: 'PodResizeValidator',
  resources: ['pods/resize'],
  validate: async (request) => {
    const { operation, object, oldObject } = request;
    if (!release.hasRule(36) || operation !== 'UPDATE' || object === undefined) return;
    const name = getString(object, 'spec', 'nodeName');
    if (name === '' || object.metadata.generation === oldObject?.metadata.generation) return;
    const node = await getEntry(nodes, name);
    if (node === undefined) throw admissionForbidden(request, `node ${quote(name)} not found`);
    const system = node.labels[operatingSystem] ?? 'linux';
    if (system !== 'linux')
      throw forbiddenWithCause(
        request,
        `pod resize is only supported on linux nodes, node ${quote(name)} is ${quote(system)}`,
        'UnsupportedPlatform',
      );
    const missing = findInsufficientResources(node.read(), object);
    if (missing.length > 0)
      throw forbiddenWithCause(
        request,
        `node didn't have enough allocatable resources: ${missing.join('; ')}`,
        'NodeCapacity',
      );
  },
});

const forbiddenWithCause = (request: AdmissionRequest, message: string, reason: string): ApiError =>
  admissionForbidden(request, message, [{ reason, message }]);

function findInsufficientResources(node: KubeObject, pod: KubeObject): string[] {
  const allocatable = new Map(quantityEntries(getObject(node, 'status', 'allocatable')));
  const requests = effectivePodResources(pod, 'requests');
  const overhead = new Map(quantityEntries(getObject(pod, 'spec', 'overhead')));
  return checkedResources.flatMap(([name, scale]) => {
    const requested = addQuantities(
      requests.get(name) ?? zeroQuantity,
      overhead.get(name) ?? zeroQuantity,
    );
    const available = allocatable.get(name) ?? zeroQuantity;
    return compareQuantities(requested, available) > 0
      ? [`${name}, requested: ${scale(requested)}, allocatable: ${scale(available)}`]
      : [];
  });
}
