// A model of deletion. With several paths between two objects, the result depends on the order of
// the controllers' work, so the two servers can differ although both are right. The model tells
// whether some order leads to a result. The real server's results are checked against it too.
//
// A state maps the name of each object in one graph to a node (`toNode`). In `rules`,
// `isResolvable` tells whether a reference's kind is served, and `isReference` selects Kubernetes
// over frontdesk. Each use of `isReference` is a row in differences.md or
// docs/reference/compatibility.md.
import { isDeepStrictEqual } from 'node:util';
import { Random } from '../../store-simulation/random.ts';

const policyFinalizers = { Orphan: 'orphan', Foreground: 'foregroundDeletion' };
const contentFinalizers = {
  Namespace: 'kubernetes',
  CustomResourceDefinition: 'customresourcecleanup.apiextensions.k8s.io',
};
const maxOrders = 500;

export const toNode = ({ kind, metadata, spec }) => ({
  kind,
  name: metadata.name,
  namespace: metadata.namespace,
  isTerminating: metadata.deletionTimestamp !== undefined,
  finalizers: [...(metadata.finalizers ?? []), ...(spec?.finalizers ?? [])].sort(),
  owners: (metadata.ownerReferences ?? []).map(({ uid: _uid, ...reference }) => reference),
});

const isDeletedWith = (node, policy) =>
  node?.isTerminating === true && node.finalizers.includes(policyFinalizers[policy]);

/** Like each function that returns a node, it returns undefined if the object is gone. */
function withFinalizers(node, finalizers) {
  if (node.isTerminating && finalizers.length === 0) return undefined;
  return { ...node, finalizers: [...new Set(finalizers)].sort() };
}

export const withoutFinalizer = (node, name) =>
  withFinalizers(
    node,
    node.finalizers.filter((other) => other !== name),
  );

function ignoresPolicy({ kind, isTerminating, finalizers }, policy, { isReference }) {
  if (kind === 'Namespace') return isTerminating && finalizers.includes(contentFinalizers[kind]);
  return (
    kind === 'CustomResourceDefinition' && !isTerminating && (isReference || policy !== 'Orphan')
  );
}

export function afterDelete(node, policy, rules) {
  let finalizers = [...node.finalizers];
  if (policy !== undefined && !ignoresPolicy(node, policy, rules)) {
    finalizers = finalizers.filter((name) => !Object.values(policyFinalizers).includes(name));
    if (policy in policyFinalizers) finalizers.push(policyFinalizers[policy]);
  }
  if (!node.isTerminating && node.kind in contentFinalizers)
    finalizers.push(contentFinalizers[node.kind]);
  return withFinalizers({ ...node, isTerminating: true }, finalizers);
}

const referenceTo = (owner, dependent) => dependent.owners.find(({ name }) => name === owner.name);
const dependentsOf = (owner, state) =>
  [...state.values()].filter((node) => referenceTo(owner, node));
const isInScope = (owner, dependent) => [undefined, dependent.namespace].includes(owner.namespace);
const contains = ({ name }, node) =>
  name === node.namespace || name === `${node.kind.toLowerCase()}s.example.com`;

function classify(reference, node, state, rules) {
  if (!rules.isResolvable(reference, node)) return 'unknown';
  const owner = state.get(reference.name);
  if (owner === undefined || !isInScope(owner, node)) return 'absent';
  return isDeletedWith(owner, 'Foreground') ? 'waiting' : 'live';
}

function* collect(node, state, rules) {
  const classes = node.owners.map((reference) => classify(reference, node, state, rules));
  if (node.isTerminating || (rules.isReference && classes.includes('unknown'))) return;
  const kept = node.owners.filter((_, index) => ['live', 'unknown'].includes(classes[index]));
  if (kept.length === node.owners.length) return;
  const dependents = dependentsOf(node, state);
  if (kept.length > 0) yield { ...node, owners: kept };
  else if (!classes.includes('waiting') || dependents.length === 0)
    yield afterDelete(node, undefined, rules);
  else if (
    dependents.some(
      (dependent) =>
        isDeletedWith(dependent, 'Foreground') && (rules.isReference || isInScope(node, dependent)),
    )
  ) {
    const owners = node.owners.map((reference) => ({ ...reference, blockOwnerDeletion: false }));
    yield { ...node, owners };
    yield afterDelete({ ...node, owners }, 'Foreground', rules);
  } else yield afterDelete(node, 'Foreground', rules);
}

const orphans = (owner, dependent, { isReference }) =>
  isDeletedWith(owner, 'Orphan') &&
  (isReference || isInScope(owner, dependent) || dependent.namespace === undefined);

/** Returns true if the foreground deletion of `node` cannot end before that of `other`. */
function waitsFor(node, other, state) {
  const awaited = new Set([node]);
  for (const owner of awaited)
    for (const dependent of isDeletedWith(owner, 'Foreground') ? dependentsOf(owner, state) : [])
      if (referenceTo(owner, dependent).blockOwnerDeletion && isInScope(owner, dependent))
        awaited.add(dependent);
  return awaited.has(other);
}

function blocks(dependent, owner, state, rules) {
  const reference = referenceTo(owner, dependent);
  if (rules.isReference) return reference.blockOwnerDeletion;
  if (!isInScope(owner, dependent)) return false;
  if (reference.blockOwnerDeletion) return !waitsFor(dependent, owner, state);
  if (owner.finalizers.length === 1) return false;
  return !dependent.isTerminating && rules.isResolvable(reference, dependent);
}

function* finalize(node, state, rules) {
  if (!node.isTerminating) return;
  const dependents = dependentsOf(node, state);
  if (!dependents.some((dependent) => orphans(node, dependent, rules)))
    yield withoutFinalizer(node, policyFinalizers.Orphan);
  if (!dependents.some((dependent) => blocks(dependent, node, state, rules)))
    yield withoutFinalizer(node, policyFinalizers.Foreground);
  if (![...state.values()].some((other) => contains(node, other)))
    yield withoutFinalizer(node, contentFinalizers[node.kind]);
}

/** Returns what the next write of each controller would make of the node. */
function nextSteps(node, state, rules) {
  const steps = [...collect(node, state, rules), ...finalize(node, state, rules)];
  for (const other of state.values()) {
    if (orphans(other, node, rules))
      steps.push({ ...node, owners: node.owners.filter(({ name }) => name !== other.name) });
    if (other.isTerminating && contains(other, node))
      steps.push(afterDelete(node, other.kind === 'Namespace' ? 'Background' : undefined, rules));
  }
  return steps.filter((next) => !isDeepStrictEqual(next, node));
}

export const isSettled = (state, rules) =>
  [...state.values()].every((node) => nextSteps(node, state, rules).length === 0);

/**
 * kube-controller-manager overlooks a dependent that it sees after its owner's foreground deletion
 * began. If the dependent does not block that owner, a restart helps only if it is then listed first.
 */
const mayBeOverlooked = (node, state, rules) =>
  rules.isReference &&
  !node.isTerminating &&
  node.owners.some(
    (reference) =>
      !reference.blockOwnerDeletion && classify(reference, node, state, rules) === 'waiting',
  );

/** Whether a server may stay in this state. For frontdesk, that is the same as `isSettled`. */
export const isAtRest = (state, rules) =>
  [...state.values()].every(
    (node) => nextSteps(node, state, rules).length === 0 || mayBeOverlooked(node, state, rules),
  );

export function setNode(state, name, node) {
  if (node === undefined) state.delete(name);
  else state.set(name, node);
}

/** No step restores an object or a reference, which rules out most orders early. */
function canBecome(node, target) {
  if (target === undefined) return true;
  if (node === undefined || (node.isTerminating && !target.isTerminating)) return false;
  return target.owners.every((owner) => referenceTo(owner, node));
}

/** Searches random orders of the controllers' steps for one that leads from `start` to `target`. */
export function isReachable(start, target, rules) {
  const random = new Random(1);
  for (let order = 0; order < maxOrders; order++) {
    const state = new Map(start);
    for (let hasSteps = true; hasSteps;) {
      hasSteps = false;
      for (const [name, node] of state) {
        const steps = nextSteps(node, state, rules).filter((next) =>
          canBecome(next, target.get(name)),
        );
        hasSteps ||= steps.length > 0;
        if (steps.length > 0 && random.chance(0.3)) setNode(state, name, random.pick(steps));
      }
    }
    if (isDeepStrictEqual(state, target)) return true;
  }
  return false;
}
