// Prepares and validates updates to a Pod's status.
import { parseIp } from '../../../apimachinery/ip.js';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { all, facts, isRepeated, list, type Rule, unchanged } from '../../validation/validators.js';
import { child, children, ensure, integer, text } from '../../validation/field-accessors.js';
import { checkStatusParts } from './status-references.js';
import { atLeast, ip, qualifiedName, subdomain } from '../../validation/value-validators.js';

const systemConditions = new Set(['PodScheduled', 'Ready', 'Initialized']);

/** Preserves `qosClass` and `observedGeneration` if the update omits them, as older kubelets do. */
export function preparePodStatus(pod: KubeObject, old: KubeObject): void {
  const status = ensure(pod, 'status');
  const before = child(old, 'status');
  if (text(status, 'qosClass') === '') carry('qosClass', status, before);
  keepObservedGeneration(status, before);
  // If several conditions have the same type, the first one is used.
  const known = new Map(
    children(before, 'conditions')
      .toReversed()
      .map((condition) => [text(condition, 'type'), condition]),
  );
  for (const condition of children(status, 'conditions'))
    keepObservedGeneration(condition, known.get(text(condition, 'type')));
}

function keepObservedGeneration(next: JsonObject, old: JsonObject | undefined): void {
  if (integer(next, 'observedGeneration') === 0) carry('observedGeneration', next, old);
}

function carry(key: string, next: JsonObject, old: JsonObject | undefined): void {
  const value = old?.[key];
  if (value !== undefined) next[key] = value;
}

/** These errors use kube-apiserver's path, `metadata.conditions[i].Type`. */
const conditionTypes = facts({
  conditions: list(
    facts((condition, at) => {
      if (!systemConditions.has(text(condition, 'type')))
        at.check('Type', condition['type'], qualifiedName);
    }),
  ),
});

/** Validates `podIPs` and `hostIPs`, which may have one address per IP family. */
const addresses = all(
  list(
    facts((item, at) => {
      ip(item['ip'], at);
      if (isRepeated(item['ip'], at)) at.duplicate('', { ip: text(item, 'ip') });
    }),
  ),
  (value, at) => {
    const ips = children({ value: value ?? null }, 'value').map((item) => text(item, 'ip'));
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
const qosClassKept = unchanged('status.qosClass');

export const checkPodStatus: Rule<KubeObject> = (pod, at) => {
  const status = child(pod, 'status') ?? {};
  const before = child(at.scope, 'status') ?? {};
  at.check('metadata', status, conditionTypes);
  const nominated = text(status, 'nominatedNodeName');
  const isAnew = nominated !== '' && nominated !== text(before, 'nominatedNodeName');
  if (isAnew) at.check('status.nominatedNodeName', nominated, subdomain);
  if (isAnew && text(at.scope, 'spec', 'nodeName') !== '')
    at.forbidden(
      'status.nominatedNodeName',
      'may not be set on pods that are already bound to a node',
    );
  qosClassKept(pod, at);
  at.check('status', status, checkTransitions);
  at.check('status.observedGeneration', status['observedGeneration'], generation);
  checkStatusParts(pod, at);
  at.check('status.podIPs', status['podIPs'], addresses);
  at.check('status.hostIPs', status['hostIPs'], addresses);
  const [first] = children(status, 'hostIPs');
  if (first !== undefined && text(first, 'ip') !== text(status, 'hostIP'))
    at.invalid('status.hostIPs[0].ip', text(first, 'ip'), 'must be equal to `hostIP`');
};

/**
 * A terminated container must stay terminated, unless it is a sidecar or the Pod's restart policy
 * restarts it.
 */
const checkTransitions: Rule<KubeObject> = (status, at) => {
  const spec = child(at.scope, 'spec');
  const policy = text(spec, 'restartPolicy');
  const sidecars = new Set(
    children(spec, 'initContainers')
      .filter((container) => text(container, 'restartPolicy') === 'Always')
      .map((container) => text(container, 'name')),
  );
  const lists = {
    containerStatuses: policy,
    initContainerStatuses: policy,
    ephemeralContainerStatuses: 'Never',
  };
  for (const [list, restarts] of Object.entries(lists)) {
    if (restarts === 'Always') continue;
    const going = new Set(
      children(status, list)
        .filter((one) => child(one, 'state', 'terminated') === undefined)
        .map((one) => text(one, 'name')),
    );
    at.each(list, children(at.scope, 'status', list), (old) => {
      const ended = child(old, 'state', 'terminated');
      const name = text(old, 'name');
      if (ended === undefined || (list === 'initContainerStatuses' && sidecars.has(name))) return;
      if (integer(ended, 'exitCode') !== 0 && restarts === 'OnFailure') return;
      if (going.has(name)) at.forbidden('state', 'may not be transitioned to non-terminated state');
    });
  }
};
