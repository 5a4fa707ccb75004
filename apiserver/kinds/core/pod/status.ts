// Prepares and validates updates to a Pod's status.
import { parseLegacyIp } from '../../../apimachinery/ip.ts';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import {
  ifSet,
  objectValidator,
  eachItem,
  type ObjectValidator,
  immutableFields,
} from '../../validation/validators.ts';
import {
  getObject,
  getObjects,
  getOrCreateObject,
  getInt,
  getString,
} from '../../../apimachinery/field-accessors.ts';
import { isNonNil } from '../../../schema/empty-collections.ts';
import type { StrategyContext } from '../../resource.ts';
import { checkStatusReferences } from './status-references.ts';
import { isSidecar } from './validation-context.ts';
import { atLeast, ip, qualifiedName, subdomain } from '../../validation/value-validators.ts';

/** From 1.37 on, these are preserved too. An empty list still clears the first. */
const claimFields = ['resourceClaimStatuses', 'extendedResourceClaimStatus'];

/** Preserves `qosClass` and `observedGeneration` if the update omits them, as older kubelets do. */
export function preparePodStatus(
  pod: KubeObject,
  old: KubeObject,
  { release }: StrategyContext,
): void {
  const status = getOrCreateObject(pod, 'status');
  const before = getObject(old, 'status');
  if (getString(status, 'qosClass') === '') copyIfSet('qosClass', status, before);
  keepObservedGeneration(status, before);
  if (release?.hasRule(37) === true)
    for (const field of claimFields) if (!isNonNil(status, field)) copyIfSet(field, status, before);
  // Conditions of the same type are paired in their order.
  const oldConditions = new Map<string, JsonObject[]>();
  for (const condition of getObjects(before, 'conditions').toReversed()) {
    const type = getString(condition, 'type');
    const stack = oldConditions.get(type) ?? [];
    stack.push(condition);
    oldConditions.set(type, stack);
  }
  for (const condition of getObjects(status, 'conditions'))
    keepObservedGeneration(condition, oldConditions.get(getString(condition, 'type'))?.pop());
}

function keepObservedGeneration(next: JsonObject, old: JsonObject | undefined): void {
  if (getInt(next, 'observedGeneration') === 0) copyIfSet('observedGeneration', next, old);
}

function copyIfSet(key: string, next: JsonObject, old: JsonObject | undefined): void {
  const value = old?.[key];
  if (value !== undefined) next[key] = value;
}

/** These errors use kube-apiserver's path, `metadata.conditions[i].Type`. */
const conditions = objectValidator({
  conditions: eachItem(
    objectValidator((condition, ctx) => {
      ctx.check('Type', condition['type'], qualifiedName);
      ctx.check('observedGeneration', condition['observedGeneration'], generation);
    }),
  ),
});

/** Validates `podIPs` and `hostIPs`, which may have one address per IP family. */
const addresses = ifSet(
  eachItem(
    objectValidator((item, ctx) => {
      ip(item['ip'], ctx);
    }),
  ),
  (value, ctx) => {
    // `getObjects` reads a field, so the list is wrapped in an object.
    const ips = getObjects({ value: value ?? null }, 'value').map((item) => getString(item, 'ip'));
    if (ips.length < 2) return;
    const families = new Set(ips.map((address) => parseLegacyIp(address)?.family));
    if (families.size < ips.length)
      ctx.invalid(
        '',
        ips.map((address) => ({ ip: address })),
        'may specify no more than one IP for each IP family',
      );
  },
);

/** Defaulting copies each of `podIP` and `podIPs[0]` to the other, unless that address is empty. */
const checkFirstPodIp: ObjectValidator = (status, ctx) => {
  const podIps = getObjects(status, 'podIPs').map((item) => ({ IP: getString(item, 'ip') }));
  if (podIps[0]?.IP === '' && ctx.release.hasRule(37))
    ctx.invalid(
      'status.podIPs',
      podIps,
      'podIP and podIPs must either both be set or both be unset',
    );
};

const generation = atLeast(0, 'must be a non-negative integer');
const checkQosClassUnchanged = immutableFields('status.qosClass');

export const checkPodStatus: ObjectValidator<KubeObject> = (pod, ctx) => {
  const status = getObject(pod, 'status') ?? {};
  const before = getObject(ctx.old, 'status') ?? {};
  ctx.check('status', status, conditions);
  const nominated = getString(status, 'nominatedNodeName');
  const isNewlyNominated = nominated !== '' && nominated !== getString(before, 'nominatedNodeName');
  if (isNewlyNominated) ctx.check('status.nominatedNodeName', nominated, subdomain);
  const isBound = getString(ctx.old, 'spec', 'nodeName') !== '';
  if (isNewlyNominated && isBound && ctx.release.hasRule('ClearingNominatedNodeNameAfterBinding'))
    ctx.forbidden(
      'status.nominatedNodeName',
      'may not be set on pods that are already bound to a node',
    );
  if (ctx.release.hasRule(32)) checkQosClassUnchanged(pod, ctx);
  ctx.check('status', status, checkTransitions);
  ctx.check('status.observedGeneration', status['observedGeneration'], generation);
  checkStatusReferences(pod, ctx);
  ctx.check('status.podIPs', status['podIPs'], addresses);
  checkFirstPodIp(status, ctx);
  ctx.check('status.hostIPs', status['hostIPs'], addresses);
  const [first] = getObjects(status, 'hostIPs');
  if (first !== undefined && getString(first, 'ip') !== getString(status, 'hostIP'))
    ctx.invalid('status.hostIPs[0].ip', getString(first, 'ip'), 'must be equal to `hostIP`');
};

const statusLists = [
  ['containerStatuses', 'containers'],
  ['initContainerStatuses', 'initContainers'],
  ['ephemeralContainerStatuses', 'ephemeralContainers'],
] as const;

/** A terminated container must stay terminated, unless a restart policy or rule restarts it. */
const checkTransitions: ObjectValidator<KubeObject> = (status, ctx) => {
  const spec = getObject(ctx.old, 'spec');
  for (const [list, field] of statusLists) {
    const before = getObjects(ctx.old, 'status', list);
    if (!before.some(isTerminated)) continue;
    const isEphemeral = field === 'ephemeralContainers';
    if (!isEphemeral && mayRestartAllContainers(spec)) continue;
    const podPolicy = isEphemeral ? 'Never' : getString(spec, 'restartPolicy');
    const containers = new Map(getObjects(spec, field).map((item) => [nameOf(item), item]));
    const notTerminated = new Set(
      getObjects(status, list)
        .filter((item) => !isTerminated(item))
        .map(nameOf),
    );
    ctx.each(list, before, (old) => {
      if (!isTerminated(old) || !notTerminated.has(nameOf(old))) return;
      const exitCode = getInt(old, 'state', 'terminated', 'exitCode');
      const container = containers.get(nameOf(old)) ?? {};
      // Before 1.35, an init container's own policy counts only if it is a sidecar.
      const hasOwnPolicy =
        field === 'containers' || isSidecar(container) || ctx.release.hasRule(35);
      if (!isRestarted(hasOwnPolicy ? container : {}, podPolicy, exitCode))
        ctx.forbidden('state', 'may not be transitioned to non-terminated state');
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
