// Creates stored objects that the API would no longer accept.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Ask, Desk } from '../../support/rest-fixture.js';

/** Writes an object directly to the store, without defaulting or validation. */
export async function storeAsIs(
  desk: Desk,
  ask: Ask,
  body: JsonObject,
  name: string,
): Promise<void> {
  const resource = desk.resource(ask);
  const namespace = resource.scope === 'Namespaced' ? 'default' : undefined;
  const uid = desk.deps.newUid();
  const creationTimestamp = '2020-01-01T00:00:00Z';
  // Safe because the calling test defines the body.
  const given = body['metadata'] as JsonObject | undefined;
  const metadata = { name, ...(namespace && { namespace }), uid, creationTimestamp, ...given };
  const apiVersion = ask.group === undefined ? 'v1' : `${ask.group}/${ask.version ?? 'v1'}`;
  const object = { apiVersion, kind: resource.kind, ...body, metadata };
  await desk.store.txn({
    compare: [],
    success: [
      {
        type: 'put',
        key: Buffer.from(desk.deps.layout.key(resource, namespace, name)),
        value: Buffer.from(JSON.stringify(object)),
      },
    ],
    failure: [],
  });
}
