// Builds a Snapshot without a server, so that the verdicts can be tested as pure functions.
import { groupKindOf } from '../../../checkers/group-kind.ts';
import { Snapshot } from '../../../checkers/try/snapshot/snapshot.ts';

const clusterScoped = /^(Cluster[A-Z]|Node$|Namespace$|PersistentVolume$)|(Class|Configuration)$/;

/**
 * Each item is an object that the user creates, or `{ request }` for a read. An object may have `by`
 * with the fields of the request that creates it. The items are a millisecond apart.
 */
export function snapshotOf(...items) {
  const [records, requests] = [[], []];
  for (const [index, { by, isGone = false, request: read, ...item }] of items.flat().entries()) {
    const base = { startedAtMs: index + 1, endedAtMs: index + 1, query: new URLSearchParams() };
    const client = { ...base, user: 'admin', userAgent: 'kubectl', warnings: [] };
    if (read !== undefined) {
      requests.push({ ...client, ...read });
      continue;
    }
    const { group, kind } = groupKindOf(item);
    const isCustom =
      group.includes('.') && !/^(networking|rbac|admission|storage|apiext)\S*k8s/.test(group);
    const namespace = clusterScoped.test(kind) ? undefined : 'default';
    const uid = `${kind}/${item.metadata.name}`;
    const object = { status: {}, ...item, metadata: { namespace, uid, ...item.metadata } };
    const plural = `${kind.toLowerCase()}s`;
    const scope = namespace === undefined ? 'Cluster' : 'Namespaced';
    const resource = { group, version: 'v1', kind, plural, scope, isCustom };
    const request = { ...client, verb: 'create', resource, ...by };
    const writes = [{ request, effect: 'created', object }];
    requests.push(request);
    records.push({ group, kind, uid, latest: object, isGone, writes });
  }
  return new Snapshot(records, requests);
}
