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

const statusLists = ['containerStatuses', 'initContainerStatuses', 'ephemeralContainerStatuses'];

/**
 * A terminated container must stay terminated, unless it is a sidecar or the Pod's restart policy
 * restarts it.
 */
const checkTransitions: ObjectValidator<KubeObject> = (status, at) => {
  const spec = getObject(at.scope, 'spec');
  const policy = getString(spec, 'restartPolicy');
  for (const list of statusLists) {
    const restartPolicy = list === 'ephemeralContainerStatuses' ? 'Never' : policy;
    const before = restartPolicy === 'Always' ? [] : getObjects(at.scope, 'status', list);
    if (before.length === 0) continue;
    const sidecars = new Set(
      getObjects(spec, 'initContainers')
        .filter(isSidecar)
        .map((container) => getString(container, 'name')),
    );
    const notTerminated = new Set(
      getObjects(status, list)
        .filter(
          (containerStatus) => getObject(containerStatus, 'state', 'terminated') === undefined,
        )
        .map((containerStatus) => getString(containerStatus, 'name')),
    );
    at.each(list, before, (old) => {
      const terminated = getObject(old, 'state', 'terminated');
      const name = getString(old, 'name');
      if (terminated === undefined || (list === 'initContainerStatuses' && sidecars.has(name)))
        return;
      if (getInt(terminated, 'exitCode') !== 0 && restartPolicy === 'OnFailure') return;
      if (notTerminated.has(name))
        at.forbidden('state', 'may not be transitioned to non-terminated state');
    });
  }
};
