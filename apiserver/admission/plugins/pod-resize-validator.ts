// The PodResizeValidator plugin. Rejects a resize beyond the node's allocatable resources
// (KEP-1287).
import { podTotals } from '../../kinds/core/pod/effective-resources.js';
import { child, text } from '../../kinds/validation/field-accessors.js';
import { quantities } from '../../kinds/validation/quantities.js';
import { forbidden, quote, type ApiError } from '../../apimachinery/api-error.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import {
  addQuantities,
  compareQuantities,
  quantityMilliValue,
  quantityValue,
  type Quantity,
} from '../../apimachinery/quantity.js';
import { shownName, type AdmissionPlugin, type AdmissionRequest } from '../chain.js';
import type { Lookup } from '../listers.js';
import { refusal } from '../refusal.js';

const nodes = { group: '', version: 'v1', plural: 'nodes' };
const operatingSystem = 'kubernetes.io/os';

/** The resources to compare, each with the function that scales it for the error message. */
const compared: readonly (readonly [string, (quantity: Quantity) => bigint])[] = [
  ['cpu', quantityMilliValue],
  ['memory', quantityValue],
];
const none: Quantity = { nano: 0n, format: 'DecimalSI' };

export const podResizeValidator = (look: Lookup): AdmissionPlugin => ({
  name: 'PodResizeValidator',
  validate: async (request) => {
    const { resource, subresource, operation, object, oldObject } = request;
    if (resource.group !== '' || resource.plural !== 'pods') return;
    if (subresource !== 'resize' || operation !== 'UPDATE' || object === undefined) return;
    const name = text(object, 'spec', 'nodeName');
    if (name === '' || object.metadata.generation === oldObject?.metadata.generation) return;
    const node = await look(nodes, name);
    if (node === undefined) throw refusal(request, `node ${quote(name)} not found`);
    const system = node.labels[operatingSystem] ?? 'linux';
    if (system !== 'linux')
      throw refused(
        request,
        `pod resize is only supported on linux nodes, node ${quote(name)} is ${quote(system)}`,
        'UnsupportedPlatform',
      );
    const missing = missingOn(node.read(), object);
    if (missing.length > 0)
      throw refused(
        request,
        `node didn't have enough allocatable resources: ${missing.join('; ')}`,
        'NodeCapacity',
      );
  },
});

const refused = (request: AdmissionRequest, why: string, reason: string): ApiError =>
  forbidden(request.resource, shownName(request), why, [{ reason, message: why }]);

function missingOn(node: KubeObject, pod: KubeObject): string[] {
  const allocatable = new Map(quantities(child(node, 'status', 'allocatable')));
  const requests = podTotals(pod, 'requests');
  const overhead = new Map(quantities(child(pod, 'spec', 'overhead')));
  return compared.flatMap(([name, told]) => {
    const asked = addQuantities(requests.get(name) ?? none, overhead.get(name) ?? none);
    const there = allocatable.get(name) ?? none;
    return compareQuantities(asked, there) > 0
      ? [`${name}, requested: ${told(asked)}, allocatable: ${told(there)}`]
      : [];
  });
}
