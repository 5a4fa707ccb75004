// Records the objects that the manifests and the command create, as opposed to the controllers.
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import type { RunningServer } from '../../apiserver/server/server.js';
import type { CreatedObject } from './report.js';

const builtInUser = /^system:(apiserver$|kube-|node:|serviceaccount:kube-system:)/;

/** Returns a map from UID to object, which fills as objects are created. */
export function recordCreatedObjects(server: RunningServer): Map<string, CreatedObject> {
  const created = new Map<string, CreatedObject>();
  server.observeWrites(({ user, resource, subresource }, pending) => {
    if (builtInUser.test(user.name) || subresource !== undefined) return;
    if (resource.virtual || resource.kind === 'Event') return;
    pending.then(
      (reply) => {
        if (reply.type !== 'object' || reply.code !== 201) return;
        // Safe because the reply is an API object.
        const object = JSON.parse(new TextDecoder().decode(reply.entry.bytes)) as KubeObject;
        const { apiVersion, kind, metadata } = object;
        const { uid = '', namespace, name = '' } = metadata;
        created.set(uid, { apiVersion, kind, namespace, name });
      },
      () => undefined,
    );
  });
  return created;
}

/** Removes the objects that do not exist, such as deleted hooks and those of a dry run. */
export async function forgetMissing(
  created: Map<string, CreatedObject>,
  client: LocalClient,
): Promise<void> {
  for (const [uid, ref] of created) {
    const isMissing = await client.get(ref).then(
      ({ metadata }) => metadata.uid !== uid,
      (error: unknown) => error instanceof ApiError && error.code === 404,
    );
    if (isMissing) created.delete(uid);
  }
}
