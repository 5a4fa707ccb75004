// Adds the simulated Nodes and Node labels that a project asks for, because the user's real cluster
// probably has them. For example, `nodeSelector: { pool: gpu }` gets a pool of Nodes with that
// label, and the run reports that they were added. A label that looks like a typo gets no Nodes.
//
// A `Term` is a list of label requirements that one Node must all meet, as in `nodeSelectorTerms`.
import { valueAt } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { labelSelectorFrom } from '../../../apiserver/apimachinery/selectors/label-selector.ts';
import { buildNode } from '../../../simulation/nodes.ts';
import { standInAnnotation } from '../../live/unknown-kinds.ts';
import { missingTopologyKey, noMatchingNodeRule } from '../rules/installation/no-matching-node.ts';
import { isScheduled, podsOf } from '../rules/later-phases/rollout-stuck.ts';
import { correctLabelKey, type Labels } from '../rules/shared/labels.ts';
import type { Entry, Snapshot } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';
import { isAccepted } from './is-accepted.ts';
import {
  excludesPods,
  fitsTerm,
  hostnameLabel,
  isPlatformLabel,
  labelsThatFit,
  nodeTermsOf,
  requiredTopologyKeysOf,
  type Term,
} from './node-requirements.ts';

const maxNodesForReplicas = 100;

const nodeKind = { apiVersion: 'v1', kind: 'Node' };

const listNodes = async ({ client }: Trial): Promise<readonly KubeObject[]> =>
  (await client.list(nodeKind)).items;

const labelsOf = ({ metadata }: KubeObject): Labels => metadata.labels ?? {};

/** Returns the term, as JSON, for which a Node was added. The cluster's initial Nodes have none. */
const poolOf = ({ metadata }: KubeObject): string | undefined =>
  metadata.annotations?.[standInAnnotation];

const initialLabelsOf = (nodes: readonly KubeObject[]): Labels[] =>
  nodes.filter((node) => poolOf(node) === undefined).map(labelsOf);

/** Returns a text such as `pool=gpu` or `zone in (a,b)`. */
const formatTerm = (term: Term): string =>
  term
    .map(({ key, operator, values }) => {
      if (operator === 'In' && values.length === 1) return `${key}=${values.join()}`;
      if (operator === 'Gt' || operator === 'Lt') return `${key} ${operator} ${values.join()}`;
      return labelSelectorFrom({ matchExpressions: [{ key, operator, values }] }).text;
    })
    .join(',');

/** Nodes in the project or in -f describe the user's cluster, so nothing is made up for them. */
export const definesNodes = (trial: Trial, objects: readonly KubeObject[]): boolean =>
  objects.some(({ kind, apiVersion }) => kind === 'Node' && apiVersion === 'v1') ||
  trial.isDescribedByUser({ group: '', kind: 'Node' });

export async function provideNodes(trial: Trial, objects: readonly KubeObject[]): Promise<void> {
  if (definesNodes(trial, objects)) return;
  const initialLabels = initialLabelsOf(await listNodes(trial));
  for (const object of objects) await providePool(trial, object, initialLabels);
  for (const object of objects)
    for (const key of requiredTopologyKeysOf(object)) await provideTopologyKey(trial, object, key);
}

/**
 * Adds a Node for the workloads that have a Pod on each Node of the cluster or of their pool, and
 * one more that fits none. Resolves to those workloads.
 */
export async function provideSpareNodes(
  trial: Trial,
  workloads: readonly Entry[],
  snapshot: Snapshot,
): Promise<Entry[]> {
  const installed = snapshot.installed.map(({ object }) => object);
  if (trial.settings.simulationStrict === true || definesNodes(trial, installed)) return [];
  const nodes = await listNodes(trial);
  const provided: Entry[] = [];
  for (const workload of workloads) {
    const pods = podsOf(workload, snapshot);
    if (pods.every(isScheduled)) continue;
    const term = findFilledTerm(nodes, new Set(pods.map(({ spec }) => spec.nodeName)));
    if (term === undefined) continue;
    // The size is counted before any addition, so that workloads share a spare Node.
    const size = nodes.filter((node) => poolOf(node) === JSON.stringify(term)).length + 1;
    await addNodes(trial, term, size, initialLabelsOf(nodes));
    for (const key of requiredTopologyKeysOf(workload.object))
      await provideTopologyKey(trial, workload.object, key);
    provided.push(workload);
  }
  return provided;
}

/** Returns the empty term if all Nodes are used, or else that of a pool whose Nodes are all used. */
function findFilledTerm(
  nodes: readonly KubeObject[],
  usedNames: ReadonlySet<string | undefined>,
): Term | undefined {
  const isUsed = ({ metadata }: KubeObject): boolean => usedNames.has(metadata.name);
  if (nodes.every(isUsed)) return [];
  for (const [pool, members] of Map.groupBy(nodes, poolOf))
    // Safe because `addNodes` wrote the annotation.
    if (pool !== undefined && members.every(isUsed)) return JSON.parse(pool) as Term;
  return undefined;
}

/**
 * Adds a pool of Nodes for a workload that fits none of the initial Nodes, and reports that.
 *
 * Each term gets Nodes of its own. With all labels on the same Nodes, workloads that are meant for
 * different pools would compete for host ports, and exclude each other by anti-affinity.
 * `initialLabels` has the labels of each Node that the cluster started with.
 */
async function providePool(
  trial: Trial,
  object: KubeObject,
  initialLabels: readonly Labels[],
): Promise<void> {
  const terms = nodeTermsOf(object);
  const fitsInitialNode = (term: Term): boolean =>
    initialLabels.some((labels) => fitsTerm(term, labels));
  if (terms.some(fitsInitialNode)) return;
  // The terms are alternatives, so the first one that can get Nodes is enough.
  for (const term of terms) {
    const hasPool = await addNodes(trial, term, poolSizeFor(trial, object), initialLabels);
    if (!hasPool) continue;
    const unmet = term.filter((requirement) => !fitsInitialNode([requirement]));
    const isOtherPlatform = unmet.length > 0 && unmet.every(({ key }) => isPlatformLabel(key));
    trial.report(noMatchingNodeRule, {
      object: trial.nameOfManifest(object),
      message: `no Node matches ${formatTerm(term)}, so some were added`,
      group: `no Node matches ${formatTerm(term)}`,
      evidence: formatTerm(term),
      isOtherPlatform,
      hasAddedNodes: true,
    });
    return;
  }
}

/** The size of the user's pool is unknown, so replicas that cannot share a Node get one each. */
function poolSizeFor({ settings }: Trial, object: KubeObject): number {
  const replicas = valueAt(object, ['spec', 'replicas']);
  const needed = typeof replicas === 'number' && excludesPods(object) ? replicas : 0;
  return Math.max(settings.simulatedNodes, Math.min(needed, maxNodesForReplicas));
}

/**
 * Gives the term's pool at least `size` Nodes. Resolves to false if no Node can fit the term. The
 * checks later report the workload that has the term.
 */
async function addNodes(
  trial: Trial,
  term: Term,
  size: number,
  initialLabels: readonly Labels[],
): Promise<boolean> {
  const pool = JSON.stringify(term);
  const nodes = await listNodes(trial);
  const currentSize = nodes.filter((node) => poolOf(node) === pool).length;
  // A term that lists hostnames gets one Node for each of them instead.
  const hostnames = term.find(({ key, operator }) => key === hostnameLabel && operator === 'In');
  const wantedSize = hostnames?.values.length ?? size;
  for (let position = currentSize; position < wantedSize; position++) {
    const addedCount = position - currentSize;
    const nodeNumber = nodes.length + addedCount + 1;
    const node = buildNode(nodeNumber, new Date(trial.clock.now()).toISOString());
    const labels = labelsThatFit(term, { labels: labelsOf(node), position }, initialLabels);
    // No labels fit a term that has a typo or contradicts itself.
    if (labels === undefined) return false;
    // The annotations of `buildNode` are dropped, or the simulation would take the Node for one of
    // its own, and remove it as surplus.
    const metadata = { ...node.metadata, labels, annotations: { [standInAnnotation]: pool } };
    // The server rejects an invalid label, as it will in the project's own object.
    const isCreated = await isAccepted(trial.client.create({ ...node, metadata }));
    if (!isCreated) return false;
  }
  return wantedSize > 0;
}

/**
 * Adds a topology key to each Node that lacks it, with the Node's name as the value. Each Node is
 * then its own topology domain, which satisfies every spread constraint.
 */
async function provideTopologyKey(trial: Trial, object: KubeObject, key: string): Promise<void> {
  const nodes = await listNodes(trial);
  const existingKeys = nodes.flatMap((node) => Object.keys(labelsOf(node)));
  const correctedKey = correctLabelKey(key, existingKeys);
  const isTypo = correctedKey !== undefined;
  if (isTypo) return;
  for (const { metadata } of nodes.filter((node) => !Object.hasOwn(labelsOf(node), key))) {
    const patch = { metadata: { labels: { [key]: metadata.name ?? '' } } };
    const isLabeled = await isAccepted(trial.client.patch({ ...nodeKind, metadata }, patch));
    if (!isLabeled) return;
  }
  if (!existingKeys.includes(key))
    trial.report(noMatchingNodeRule, {
      ...missingTopologyKey(key, correctedKey),
      object: trial.nameOfManifest(object),
    });
}
