// Generates the rounds of the comparison. A round either changes a CRD that all graphs share, or has
// at most one action for each graph. An action has a request, and its effect on a node of the model.
import { crd } from '../../support/objects/objects.ts';
import { held, widgetCrd } from '../../support/objects/owners.ts';
import { until } from '../../support/until.ts';
import {
  createGraph,
  createObject,
  gadgetGraphCount,
  policies,
  randomReference,
  withUid,
} from './graphs.ts';
import { afterDelete, withoutFinalizer } from './model.ts';

function widgetVersion(name, fields, options) {
  const properties = Object.fromEntries(fields.map((field) => [field, { type: 'string' }]));
  const openAPIV3Schema = { type: 'object', properties: { spec: { type: 'object', properties } } };
  return { name, served: true, storage: true, schema: { openAPIV3Schema }, ...options };
}

export async function createObjects(side, graphs) {
  const versions = [widgetVersion('v1', ['size'])];
  await createObject(side, { ...widgetCrd, spec: { ...widgetCrd.spec, versions } });
  side.served = new Set(['example.com/v1/widget']);
  await Promise.all(graphs.map((graph) => createGraph(side, graph)));
}

function serveV2(client, servesV1) {
  const versions = [
    widgetVersion('v1', ['size'], { storage: false, served: servesV1 }),
    widgetVersion('v2', ['size', 'backup']),
  ];
  return client.patch(widgetCrd, { spec: { versions } }, { type: 'merge' });
}

/** Half of the Widgets get a field that only the new version has. The others stay stored as v1. */
async function addVersion({ client, served }) {
  const type = { apiVersion: 'example.com/v2', kind: 'Widget' };
  await serveV2(client, true);
  await until(() => client.list(type).catch(() => false), 60_000);
  served.add('example.com/v2/widget');
  for (const object of (await client.list(type)).items)
    if (/[02468]$/.test(object.metadata.name))
      await client.patch(object, { spec: { backup: 'daily' } }, { type: 'merge' });
}

async function retireVersion({ client, served }) {
  await serveV2(client, false);
  served.delete('example.com/v1/widget');
}

async function createLateCrd(side) {
  await createObject(side, crd('gizmos', 'Gizmo'));
  side.served.add('example.com/v1/gizmo');
}

const deletion = ({ metadata: { name } }, propagationPolicy) => ({
  name,
  send: ({ client }, object) => client.delete(object, { propagationPolicy }),
  apply: (node, rules) => afterDelete(node, propagationPolicy, rules),
});

const finalizerRemoval = ({ metadata: { name } }) => ({
  name,
  send: ({ client }, object) =>
    client.change(object, ({ metadata }) => {
      metadata.finalizers = metadata.finalizers?.filter((other) => other !== held.finalizers[0]);
    }),
  apply: (node) => withoutFinalizer(node, held.finalizers[0]),
});

function adoption({ metadata: { name } }, reference) {
  const others = (owners = []) => owners.filter((owner) => owner.name !== reference.name);
  return {
    name,
    send: (side, object) =>
      side.client.change(object, ({ metadata }) => {
        metadata.ownerReferences = [...others(metadata.ownerReferences), withUid(side, reference)];
      }),
    apply: (node) => ({ ...node, owners: [...others(node.owners), reference] }),
  };
}

export function generateRounds(random, graphs) {
  const randomPolicy = () => random.pick([...policies, 'Foreground', undefined]);
  // The first namespace has most of the graph, so it is deleted last.
  const deleteAny = ({ objects, target, policy }) =>
    deletion(target ?? random.pick(objects.slice(1)), policy ?? randomPolicy());
  const deleteNamespaces = ({ objects }) => deletion(objects[0], randomPolicy());
  const deleteCrds = (graph) =>
    graph.id < 2 * gadgetGraphCount ? deletion(graph.objects[1], randomPolicy()) : deleteAny(graph);
  const addAnyOwner = ({ objects, target }) =>
    target
      ? undefined
      : adoption(random.pick(objects.slice(1)), randomReference(random, random.pick(objects)));
  function removeFinalizers({ objects, target }) {
    const candidates = objects.filter(({ metadata }) =>
      metadata.finalizers?.includes(held.finalizers[0]),
    );
    if (candidates.length === 0) return undefined;
    return finalizerRemoval(target ?? random.pick(candidates));
  }
  const inGraphs = (choose) => ({ title: choose.name, actions: graphs.map(choose) });
  const inCrd = (changeCrd) => ({ title: changeCrd.name, actions: [], changeCrd });
  return [
    inCrd(addVersion),
    ...[deleteAny, addAnyOwner, addAnyOwner, deleteCrds].map(inGraphs),
    inCrd(createLateCrd),
    ...[deleteAny, removeFinalizers, deleteAny].map(inGraphs),
    inCrd(retireVersion),
    ...[deleteAny, deleteNamespaces, removeFinalizers].map(inGraphs),
  ];
}
