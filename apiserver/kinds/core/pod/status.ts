// Prepares and validates updates to a Pod's status.
import { parseIp } from '../../../apimachinery/ip.js';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import {
  ifSet,
  objectValidator,
  isRepeated,
  list,
  type ObjectValidator,
  immutableFields,
} from '../../validation/validators.js';
import {
  getObject,
  getObjects,
  getOrCreateObject,
  getInt,
  getString,
} from '../../validation/field-accessors.js';
import { checkStatusReferences } from './status-references.js';
import { isSidecar } from './validation-context.js';
import { atLeast, ip, qualifiedName, subdomain } from '../../validation/value-validators.js';

const systemConditions = new Set(['PodScheduled', 'Ready', 'Initialized']);

/** Preserves `qosClass` and `observedGeneration` if the update omits them, as older kubelets do. */
export function preparePodStatus(pod: KubeObject, old: KubeObject): void {
  const status = getOrCreateObject(pod, 'status');
  const before = getObject(old, 'status');
  if (getString(status, 'qosClass') === '') copyIfSet('qosClass', status, before);
  keepObservedGeneration(status, before);
  // If several conditions have the same type, the first one is used.
  const oldConditions = new Map<string, JsonObject>();
  for (const condition of getObjects(before, 'conditions').toReversed())
    oldConditions.set(getString(condition, 'type'), condition);
  for (const condition of getObjects(status, 'conditions'))
    keepObservedGeneration(condition, oldConditions.get(getString(condition, 'type')));
}

function keepObservedGeneration(next: JsonObject, old: JsonObject | undefined): void {
  if (getInt(next, 'observedGeneration') === 0) copyIfSet('observedGeneration', next, old);
}

function copyIfSet(key: string, next: JsonObject, old: JsonObject | undefined): void {
  const value = old?.[key];
  if (value !== undefined) next[key] = value;
}

/** These errors use kube-apiserver's path, `metadata.conditions[i].Type`. */
const conditionTypes = objectValidator({
  conditions: list(
    objectValidator((condition, at) => {
      if (!systemConditions.has(getString(condition, 'type')))
        at.check('Type', condition['type'], qualifiedName);
    }),
  ),
});

/** Validates `podIPs` and `hostIPs`, which may have one address per IP family. */
const addresses = ifSet(
  list(
    objectValidator((item, at) => {
      ip(item['ip'], at);
      if (isRepeated(item['ip'], at)) at.duplicate('', { ip: getString(item, 'ip') });
    }),
  ),
  (value, at) => {
    const ips = getObjects({ value: value ?? null }, 'value').map((item) => getString(item, 'ip'));
    if (ips.length < 2) return;
    const families = new Set(ips.map((address) => parseIp(address)?.family));
    if (families.size < ips.length)
      at.invalid(
        '',
        ips.map((address) => ({ ip: address })),
        'may specify no more than one IP for each IP family',
      );
  },
);

const generation = atLeast(0, 'must be a non-negative integer');
const checkQosClassUnchanged = immutableFields('status.qosClass');

export const checkPodStatus: ObjectValidator<KubeObject> = (pod, at) => {
  const status = getObject(pod, 'status') ?? {};
  const before = getObject(at.scope, 'status') ?? {};
  at.check('metadata', status, conditionTypes);
  const nominated = getString(status, 'nominatedNodeName');
  const isNewlyNominated = nominated !== '' && nominated !== getString(before, 'nominatedNodeName');
  if (isNewlyNominated) at.check('status.nominatedNodeName', nominated, subdomain);
  if (isNewlyNominated && getString(at.scope, 'spec', 'nodeName') !== '')
    at.forbidden(
      'status.nominatedNodeName',
      'may not be set on pods that are already bound to a node',
    );
  checkQosClassUnchanged(pod, at);
  at.check('status', status, checkTransitions);
  at.check('status.observedGeneration', status['observedGeneration'], generation);
  checkStatusReferences(pod, at);
  at.check('status.podIPs', status['podIPs'], addresses);
  at.check('status.hostIPs', status['hostIPs'], addresses);
  const [first] = getObjects(status, 'hostIPs');
  if (first !== undefined && getString(first, 'ip') !== getString(status, 'hostIP'))
    at.invalid('status.hostIPs[0].ip', getString(first, 'ip'), 'must be equal to `hostIP`');
};

const statusLists = [
  ['containerStatuses', 'containers'],
  ['initContainerStatuses', 'initContainers'],
  ['ephemeralContainerStatuses', 'ephemeralContainers'],
] as const;

/** A terminated container must stay terminated, unless a restart policy or rule restarts it. */
const checkTransitions: ObjectValidator<KubeObject> = (status, at) => {
  const spec = getObject(at.scope, 'spec');
  for (const [list, field] of statusLists) {
    const before = getObjects(at.scope, 'status', list);
    if (!before.some(isTerminated)) continue;
    const isEphemeral = field === 'ephemeralContainers';
    if (!isEphemeral && mayRestartAllContainers(spec)) continue;
    const podPolicy = isEphemeral ? 'Never' : getString(spec, 'restartPolicy');
    const containers = new Map(getObjects(spec, field).map((each) => [nameOf(each), each]));
    const revived = new Set(
      getObjects(status, list)
        .filter((each) => !isTerminated(each))
        .map(nameOf),
    );
    at.each(list, before, (old) => {
      if (!isTerminated(old) || !revived.has(nameOf(old))) return;
      const exitCode = getInt(old, 'state', 'terminated', 'exitCode');
      const container = containers.get(nameOf(old)) ?? {};
      // As in kube-apiserver, an init container's own policy counts only if it is a sidecar.
      const hasOwnPolicy = field === 'containers' || isSidecar(container);
      if (!isRestarted(hasOwnPolicy ? container : {}, podPolicy, exitCode))
        at.forbidden('state', 'may not be transitioned to non-terminated state');
    });
  }
};

const nameOf = (item: JsonObject): string => getString(item, 'name');

const isTerminated = (containerStatus: JsonObject): boolean =>
  getObject(containerStatus, 'state', 'terminated') !== undefined;

/** A matching rule takes precedence over the container's policy, and that over the Pod's. */
function isRestarted(container: JsonObject, podPolicy: string, exitCode: number): boolean {
  const matches = (rule: JsonObject): boolean => {
    const values = getObject(rule, 'exitCodes')?.['values'];
    const isListed = Array.isArray(values) && values.includes(exitCode);
    return isListed === (getString(rule, 'exitCodes', 'operator') === 'In');
  };
  if (getObjects(container, 'restartPolicyRules').some(matches)) return true;
  const policy = getString(container, 'restartPolicy') || podPolicy;
  return policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0);
}

const mayRestartAllContainers = (spec: JsonObject | undefined): boolean =>
  [...getObjects(spec, 'initContainers'), ...getObjects(spec, 'containers')]
    .flatMap((container) => getObjects(container, 'restartPolicyRules'))
    .some((rule) => rule['action'] === 'RestartAllContainers');
