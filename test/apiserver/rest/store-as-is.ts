// Objects that lie in the store as no request would write them today.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Ask, Desk } from '../../support/rest-fixture.js';

/** As if it had been written before there was a rule against it. */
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
  const given = body['metadata'] as JsonObject | undefined; // as: the tests' own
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
