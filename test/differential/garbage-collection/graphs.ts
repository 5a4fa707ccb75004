// Generates graphs of owners, and creates them. Each object has a unique name, and the number of its
// graph as a label. A graph has its own namespaces and CRDs, which can be owners and dependents too.
import { configMap, crd, namespace } from '../../support/objects/objects.ts';
import { held, secret, widget } from '../../support/objects/owners.ts';
import { until } from '../../support/until.ts';

const graphCount = 40;
const chainCount = 12;
const graphSize = 12;
/** kube-apiserver finalizes five CRDs at a time, and waits a minute for each one's objects. */
export const gadgetGraphCount = 4;
const wideGraphSize = 200;
export const policies = ['Background', 'Foreground', 'Orphan'];

/** The CRD of Gizmos is created late. */
const missingGizmo = {
  apiVersion: 'example.com/v1',
  kind: 'Gizmo',
  name: 'none',
  blockOwnerDeletion: false,
};

const clusterRole = (name) => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRole',
  metadata: { name },
  rules: [{ nonResourceURLs: ['/healthz'], verbs: ['get'] }],
});

export const isClusterScoped = (kind) =>
  /^(ClusterRole|Namespace|CustomResourceDefinition)$/i.test(kind);

/** The reference lacks the UID, which differs between the servers. */
export const randomReference = (random, { apiVersion, kind, metadata: { name } }) => ({
  apiVersion,
  kind: random.chance(0.1) ? kind.toLowerCase() : kind,
  name,
  blockOwnerDeletion: random.chance(0.7),
});

function randomObject(random, graph, name) {
  const metadata = { namespace: `g${graph}-${random.chance(0.8) ? 'a' : 'b'}` };
  const custom = { ...widget(name, metadata), spec: { size: name } };
  if (graph < gadgetGraphCount && random.chance(0.4)) return { ...custom, kind: `Gadget${graph}` };
  if (random.chance(0.15)) return clusterRole(name);
  return random.pick([
    configMap(name, { name }, metadata),
    { ...secret(name, metadata), stringData: { name } },
    custom,
  ]);
}

function generateGraph(random, graph) {
  const objects = [namespace(`g${graph}-a`), namespace(`g${graph}-b`)];
  if (graph < 3 * gadgetGraphCount) objects.splice(1, 0, crd(`gadget${graph}s`, `Gadget${graph}`));
  for (let index = 0; index < graphSize; index++)
    objects.push(randomObject(random, graph, `g${graph}-n${index}`));
  for (const [index, { metadata }] of objects.entries()) {
    // A later round adds cycles and invalid references, so that nothing is deleted during creation.
    const candidates = objects
      .slice(0, index)
      .filter((owner) => [undefined, metadata.namespace].includes(owner.metadata.namespace));
    const length = index === 0 ? 0 : random.pick([0, 1, 1, 1, 2, 2, 3]);
    const owners = new Set(Array.from({ length }, () => random.pick(candidates.slice(-5))));
    metadata.ownerReferences = [...owners].map((owner) => randomReference(random, owner));
    if (index > 0 && random.chance(0.04)) metadata.ownerReferences.push(missingGizmo);
    metadata.finalizers = random.chance(0.2) ? [...held.finalizers] : [];
    if (random.chance(0.2)) metadata.finalizers.push(random.pick(['orphan', 'foregroundDeletion']));
  }
  return objects;
}

/** The last object has a finalizer, so that several foreground deletions overlap. Half are cycles. */
function generateChain(random, id) {
  const metadata = { namespace: `g${id}-a` };
  const objects = [namespace(metadata.namespace), secret(`g${id}-n1`, metadata)];
  while (objects.length < 6) {
    const reference = {
      ...randomReference(random, objects.at(-1)),
      blockOwnerDeletion: random.chance(0.9),
    };
    objects.push(
      secret(`g${id}-n${objects.length}`, { ...metadata, ownerReferences: [reference] }),
    );
  }
  Object.assign(objects.at(-1).metadata, held);
  const closingReference = random.chance(0.5) ? randomReference(random, objects.at(-2)) : undefined;
  return { id, objects, policy: 'Foreground', closingReference };
}

/** The second object has a finalizer, and owns all later ones. */
function generateWideGraph(random, graph, blockingShare) {
  const metadata = { namespace: `g${graph}-a` };
  const owner = configMap(`g${graph}-owner`, {}, { ...metadata, ...held });
  const dependents = Array.from({ length: wideGraphSize }, (_, index) => {
    const reference = {
      ...randomReference(random, owner),
      blockOwnerDeletion: random.chance(blockingShare),
    };
    return secret(`g${graph}-n${index}`, {
      ...metadata,
      ownerReferences: [reference],
      ...(random.chance(0.02) && held),
    });
  });
  return [namespace(metadata.namespace), owner, ...dependents];
}

/** A graph can prescribe the `policy` and the `target` of its deletions. */
export function generateGraphs(random) {
  const graphs = Array.from({ length: graphCount }, (_, id) => ({
    id,
    objects: generateGraph(random, id),
  }));
  for (const [policy, blockingShare] of [
    ['Foreground', 0],
    ...policies.map((name) => [name, 0.5]),
  ]) {
    const id = graphs.length;
    const objects = generateWideGraph(random, id, blockingShare);
    graphs.push({ id, objects, policy, target: objects[1] });
  }
  for (let count = 0; count < chainCount; count++)
    graphs.push(generateChain(random, graphs.length));
  return graphs;
}

export const withUid = ({ uids }, reference) => ({
  ...reference,
  uid: uids.get(reference.name) ?? 'none',
});

export async function createObject({ client, uids }, object) {
  const { metadata } = await client.create(object);
  uids.set(metadata.name, metadata.uid);
  if (object.kind !== 'CustomResourceDefinition') return;
  const type = { apiVersion: 'example.com/v1', kind: object.spec.names.kind };
  await until(() => client.list(type).catch(() => false), 60_000);
}

export async function createGraph(side, { id, objects, closingReference }) {
  for (const object of objects) {
    const ownerReferences = object.metadata.ownerReferences?.map((owner) => withUid(side, owner));
    const metadata = { ...object.metadata, labels: { graph: `${id}` }, ownerReferences };
    await createObject(side, { ...object, metadata });
  }
  if (closingReference === undefined) return;
  const metadata = { ownerReferences: [withUid(side, closingReference)] };
  await side.client.patch(objects[1], { metadata }, { type: 'merge' });
}
