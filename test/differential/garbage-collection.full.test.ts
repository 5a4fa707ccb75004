// Builds the same seeded graphs of owners in frontdesk and in kube-apiserver with
// kube-controller-manager, and compares the objects after each round of changes. See README.md.
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { Random } from '../store-simulation/random.ts';
import { realBinary, withRealServer } from './fields/servers.ts';
import { generateGraphs, isClusterScoped } from './garbage-collection/graphs.ts';
import { isAtRest, isReachable, isSettled, setNode, toNode } from './garbage-collection/model.ts';
import { createObjects, generateRounds } from './garbage-collection/rounds.ts';
import { listObjects, openOurs, openReference } from './garbage-collection/sides.ts';
import { itNeeding } from '../support/needing.ts';
import { seed } from '../support/seeds.ts';
import { expectFewWithoutVerdict } from '../support/no-verdict.ts';

const itWithServer = itNeeding('kube-apiserver in KUBE_BIN_DIR', existsSync(realBinary));
const maxPolls = 60;
const pollsBeforeRestart = 12;
const pollsAfterRestart = 5;

function stateOf(graph, objects) {
  const existing = graph.objects.flatMap(({ metadata }) => objects.get(metadata.name) ?? []);
  return new Map(existing.map((object) => [object.metadata.name, toNode(object)]));
}

/** A kind whose CRD is deleted in a round stays resolvable until the end of that round. */
const rulesOf = ({ isReference, served }, objects) => ({
  isReference,
  isResolvable({ apiVersion, kind }, dependent) {
    if (dependent.namespace === undefined && !isClusterScoped(kind)) return false;
    if (!apiVersion.startsWith('example.com/')) return true;
    const singular = kind.toLowerCase();
    return served.has(`${apiVersion}/${singular}`) || objects.has(`${singular}s.example.com`);
  },
});

/** Returns the objects once they are unchanged and the model has no step left, or they are stuck. */
async function settle(side, graphs, rules) {
  let objects, states;
  for (let idlePolls = 0; idlePolls < maxPolls;) {
    const previous = states;
    objects = await listObjects(side, graphs);
    // Whole objects need not come to rest: kube-apiserver keeps writing a blocked CRD's status.
    states = graphs.map((graph) => stateOf(graph, objects));
    idlePolls = isDeepStrictEqual(states, previous) ? idlePolls + 1 : 0;
    const isDone = idlePolls < pollsBeforeRestart + pollsAfterRestart ? isSettled : isAtRest;
    if (idlePolls > 0 && states.every((state) => isDone(state, rules))) break;
    // A restart usually makes kube-controller-manager notice a dependent that it has overlooked.
    if (side.isReference && idlePolls === pollsBeforeRestart) await side.restart();
    await sleep(1_000);
  }
  return objects;
}

async function runRound(side, graphs, { changeCrd, actions }, isKilled) {
  const before = await listObjects(side, graphs);
  await changeCrd?.(side);
  // Otherwise kube-controller-manager would notice a changed CRD up to 30 seconds later.
  if (side.isReference) await side.restart();
  const rules = rulesOf(side, before);
  const starts = await Promise.all(
    graphs.map(async (graph) => {
      const state = stateOf(graph, before);
      const { name, send, apply } = actions[graph.id] ?? {};
      if (!state.has(name)) return state;
      await send(side, before.get(name));
      setNode(state, name, apply(state.get(name), rules));
      return state;
    }),
  );
  if (isKilled && !side.isReference) await side.restart();
  const objects = await settle(side, graphs, rules);
  // This also covers the objects that only frontdesk's collector has written.
  if (!side.isReference && changeCrd === undefined)
    for (const [name, { kind, spec }] of objects)
      if (kind === 'Widget' && before.has(name))
        expect([name, spec]).toEqual([name, before.get(name).spec]);
  return { rules, starts, ends: graphs.map((graph) => stateOf(graph, objects)) };
}

function describeNode({ kind, namespace = '', name, isTerminating, finalizers, owners }) {
  const references = owners.map(
    (owner) => `${owner.kind} ${owner.name}${owner.blockOwnerDeletion ? ' (blocked)' : ''}`,
  );
  return `${kind} ${namespace}/${name} ${isTerminating ? 'terminating' : 'live'} [${finalizers}] [${references}]`;
}

/** Describes the graphs whose result no order of the controllers' steps explains. */
const findUnexplained = ({ rules, starts, ends }, graphs) =>
  graphs
    .filter(({ id }) => !isAtRest(ends[id], rules) || !isReachable(starts[id], ends[id], rules))
    .map(({ id }) => ({
      server: rules.isReference ? 'Kubernetes' : 'frontdesk',
      before: [...starts[id].values()].map(describeNode),
      after: [...ends[id].values()].map(describeNode),
    }));

const generatedFields =
  /^(uid|resourceVersion|time|lastTransitionTime|(creation|deletion)Timestamp)$/;

/** Replaces the values that each server generates. The controllers have other field managers. */
function normalize(object, { uids }) {
  const managedFields = object.metadata.managedFields?.filter(
    ({ subresource }) => subresource !== 'status',
  );
  let text = JSON.stringify({
    ...object,
    metadata: { ...object.metadata, managedFields },
  }).replaceAll('generic-garbage-collector', 'kube-controller-manager');
  for (const { name } of object.metadata.ownerReferences ?? [])
    text = text.replaceAll(uids.get(name) ?? name, name);
  return JSON.parse(text, (key, value) => (generatedFields.test(key) ? key : value));
}

/** After a conflict, kube-controller-manager finalizes a namespace without updating its conditions. */
const hasOutdatedConditions = ({ spec, status }) =>
  spec.finalizers === undefined &&
  (status.conditions?.some((condition) => condition.status === 'True') ?? true);

/** Removes the three traces of the order of requests that README.md lists. */
function removeTracesOfOrder({ kind, metadata }) {
  if (metadata.deletionTimestamp === undefined) return;
  if (kind === 'Namespace') metadata.finalizers?.sort();
  if (kind === 'Namespace' || kind === 'CustomResourceDefinition')
    metadata.deletionGracePeriodSeconds ??= 0;
  for (const finalizer of ['foregroundDeletion', 'orphan']) {
    if (metadata.finalizers?.includes(finalizer)) continue;
    for (const {
      fieldsV1: { 'f:metadata': owned = {} },
    } of metadata.managedFields ?? []) {
      const { '.': _list, [`v:"${finalizer}"`]: _removed, ...others } = owned['f:finalizers'] ?? {};
      owned['f:finalizers'] = others;
    }
  }
}

/** Returns an object that stays unequal. A namespace's conditions can lag by several seconds. */
async function findUnequal(sides, graphs, differing) {
  const differingIds = differing.map(({ id }) => `${id}`);
  function isComparable(object, other) {
    if (other === undefined || !isDeepStrictEqual(toNode(object), toNode(other))) return false;
    if (object.status?.phase !== 'Terminating') return true;
    // The status of a terminating namespace describes the rest of its graph.
    return !differingIds.includes(object.metadata.labels.graph) && !hasOutdatedConditions(other);
  }
  for (let poll = 0; ; poll++) {
    const [ours, reference] = await Promise.all(sides.map((side) => listObjects(side, graphs)));
    for (const object of [...ours.values(), ...reference.values()]) removeTracesOfOrder(object);
    const unequal = [...ours.keys()]
      .filter((name) => isComparable(ours.get(name), reference.get(name)))
      .map((name) => ({
        ours: normalize(ours.get(name), sides[0]),
        reference: normalize(reference.get(name), sides[1]),
      }))
      .find((pair) => !isDeepStrictEqual(pair.ours, pair.reference));
    if (unequal === undefined || poll === maxPolls) return unequal;
    await sleep(1_000);
  }
}

itWithServer(
  `garbage collection leaves the same objects as kube-controller-manager (seed ${seed})`,
  () =>
    withRealServer(async (_api, _release, _restart, kubeconfigPath) => {
      const random = new Random(seed);
      const graphs = generateGraphs(random);
      const sides = [await openOurs(), await openReference(kubeconfigPath)];
      await Promise.all(sides.map((side) => createObjects(side, graphs)));
      const rounds = generateRounds(random, graphs);
      const overlooked = [];
      for (const [index, round] of rounds.entries()) {
        // In the first rounds, the collector still has what it saw before the CRD gained a version.
        const isKilled = index > 1 && random.chance(0.7);
        const results = await Promise.all(
          sides.map((side) => runRound(side, graphs, round, isKilled)),
        );
        const [ours, reference] = results;
        const title = `${index}: ${round.title}`;
        const differing = graphs.filter(
          ({ id }) => !isDeepStrictEqual(ours.ends[id], reference.ends[id]),
        );
        const unexplained = results.flatMap((result) => findUnexplained(result, differing));
        expect({ title, unexplained }).toEqual({ title, unexplained: [] });
        const unequal = await findUnequal(sides, graphs, differing);
        expect([title, unequal?.ours]).toEqual([title, unequal?.reference]);
        expect(differing.length).toBeLessThan(graphs.length / 2);
        for (const { id } of differing)
          if (!isSettled(reference.ends[id], reference.rules)) overlooked.push({ title, id });
      }
      expectFewWithoutVerdict(overlooked, rounds.length * graphs.length);
    }),
  1_200_000,
);
