// The steps from which scenarios are built. A step is a function of `{ cluster, client, namespace }`
// that runs once in each cluster. The clusters are compared after every step.
import { setTimeout as delay } from 'node:timers/promises';
import { until } from '../../support/until.ts';
import { apiVersions } from './snapshot.ts';

const clusterScoped = ['Node', 'PersistentVolume', 'StorageClass'];

/** Turns `Deployment/web` into a reference. */
export function refTo(target, namespace) {
  const [kind, name] = target.split('/');
  if (clusterScoped.includes(kind)) return { apiVersion: 'v1', kind, metadata: { name } };
  return { apiVersion: apiVersions[kind] ?? 'v1', kind, metadata: { namespace, name } };
}

export const create =
  (...objects) =>
  async ({ client, namespace }) => {
    for (const object of objects)
      await client.create({
        ...object,
        metadata: {
          ...object.metadata,
          ...(!clusterScoped.includes(object.kind) && { namespace }),
        },
      });
  };

/** Sends a JSON merge patch. */
export const patch =
  (target, body) =>
  ({ client, namespace }) =>
    client.patch(refTo(target, namespace), body, { type: 'merge' });

export const setStatus =
  (target, status) =>
  ({ client, namespace }) =>
    client.patch(refTo(target, namespace), { status }, { type: 'merge', subresource: 'status' });

export const remove =
  (target, options = {}) =>
  ({ client, namespace }) =>
    client.delete(refTo(target, namespace), options);

/** Runs several steps with no comparison between them. */
export const together =
  (...steps) =>
  async (context) => {
    for (const step of steps) await step(context);
  };

/** Waits in real time, because the real controllers do not follow `advanceTime`. */
export const waitFor =
  (target, predicate) =>
  ({ cluster, namespace }) =>
    until(async () => {
      await delay(50);
      return predicate(await cluster.client().get(refTo(target, namespace)));
    }, 240_000);

/** For a kind that the snapshots leave out, equal snapshots do not show that a deletion has ended. */
export const waitUntilGone =
  (target) =>
  ({ client, namespace }) =>
    until(
      () =>
        client.get(refTo(target, namespace)).then(
          () => false,
          ({ code }) => code === 404,
        ),
      60_000,
    );

/** Runs a step on the first Pod that matches a label selector. */
export const withPod = (labelSelector, step) => async (context) => {
  const { client, namespace } = context;
  const pods = { apiVersion: 'v1', kind: 'Pod', namespace };
  const [pod] = (await client.list(pods, { labelSelector })).items;
  await step(`Pod/${pod.metadata.name}`)(context);
};

export const failPod =
  (target) =>
  ({ cluster, namespace }) =>
    cluster.failPod(refTo(target, namespace));
