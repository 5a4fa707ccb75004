// NodeRestriction rules for Nodes. A kubelet may create and update its own Node, except for the
// fields that steer which Pods are scheduled there.
import { isSet, semanticDeepEqual, valueAt } from '../../../../apimachinery/field-accessors.ts';
import { quote } from '../../../../apimachinery/api-error.ts';
import type { NodeRuleContext } from './types.ts';

type Labels = Readonly<Record<string, string>>;

/** The labels in Kubernetes' reserved domains that a kubelet may set. */
const kubeletLabels = new Set([
  'kubernetes.io/hostname',
  'topology.kubernetes.io/zone',
  'topology.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone',
  'failure-domain.beta.kubernetes.io/region',
  'beta.kubernetes.io/instance-type',
  'node.kubernetes.io/instance-type',
  'kubernetes.io/os',
  'kubernetes.io/arch',
  'beta.kubernetes.io/os',
  'beta.kubernetes.io/arch',
]);

export function checkNode({ request, node, deny }: NodeRuleContext): void {
  const { operation, name, object, oldObject } = request;
  const subject = `node ${quote(node)}`;
  const targetName = name || (object?.metadata.name ?? '');
  if (targetName !== node)
    throw deny(`${subject} is not allowed to modify node ${quote(targetName)}`);
  if (object === undefined) return;
  const isNew = operation === 'CREATE';
  const source = valueAt(object, ['spec', 'configSource']);
  const before = valueAt(oldObject, ['spec', 'configSource']);
  if (isSet(object, 'spec', 'configSource') && !semanticDeepEqual(source, before))
    throw deny(
      isNew
        ? `${subject} is not allowed to create pods with a non-nil configSource`
        : `${subject} is not allowed to update configSource to a new non-nil configSource`,
    );
  if (!isNew) {
    for (const path of [
      ['spec', 'taints'],
      ['metadata', 'ownerReferences'],
    ])
      if (!semanticDeepEqual(valueAt(object, path), valueAt(oldObject, path)))
        throw deny(`${subject} is not allowed to modify ${path[1] ?? ''}`);
  }
  const changed = forbiddenLabelChanges(
    object.metadata.labels ?? {},
    oldObject?.metadata.labels ?? {},
  );
  if (changed.length === 0) return;
  const list = changed.join(', ');
  throw deny(
    isNew
      ? `${subject} is not allowed to set the following labels: ${list}`
      : `is not allowed to modify labels: ${list}`,
  );
}

/** Returns the changed labels that a kubelet may not modify. */
const forbiddenLabelChanges = (labels: Labels, before: Labels): readonly string[] =>
  [...new Set([...Object.keys(labels), ...Object.keys(before)])]
    .filter((key) => labels[key] !== before[key] && isForbiddenLabel(key))
    .sort();

/**
 * The `node-restriction.kubernetes.io` domain is reserved for administrators. In the other
 * Kubernetes domains, a kubelet may set only a few labels.
 */
function isForbiddenLabel(key: string): boolean {
  const domain = key.includes('/') ? key.slice(0, key.indexOf('/')) : '';
  const isIn = (...domains: readonly string[]): boolean =>
    domains.some((parent) => domain === parent || domain.endsWith(`.${parent}`));
  if (isIn('node-restriction.kubernetes.io')) return true;
  if (!isIn('kubernetes.io', 'k8s.io')) return false;
  return !kubeletLabels.has(key) && !isIn('kubelet.kubernetes.io', 'node.kubernetes.io');
}
