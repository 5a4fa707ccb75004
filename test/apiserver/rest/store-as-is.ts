// Creates stored objects that the API would no longer accept.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { TestRequest, RestFixture } from '../../support/servers/rest-fixture.ts';

/** Writes an object directly to the store, without defaulting or validation. */
export async function storeAsIs(
  fixture: RestFixture,
  target: TestRequest,
  body: JsonObject,
  name: string,
): Promise<void> {
  const resource = fixture.resource(target);
  const namespace = resource.scope === 'Namespaced' ? 'default' : undefined;
  const uid = fixture.deps.newUid();
  const creationTimestamp = '2020-01-01T00:00:00Z';
  // Safe because the calling test defines the body.
  const providedMetadata = body['metadata'] as JsonObject | undefined;
  const metadata = {
    name,
    ...(namespace && { namespace }),
    uid,
    creationTimestamp,
    ...providedMetadata,
  };
  const apiVersion =
    target.group === undefined ? 'v1' : `${target.group}/${target.version ?? 'v1'}`;
  const object = { apiVersion, kind: resource.kind, ...body, metadata };
  await fixture.store.txn({
    compare: [],
    success: [
      {
        type: 'put',
        key: Buffer.from(fixture.deps.layout.key(resource, namespace, name)),
        value: Buffer.from(JSON.stringify(object)),
      },
    ],
    failure: [],
  });
}
