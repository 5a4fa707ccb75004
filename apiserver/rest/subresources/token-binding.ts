// Resolves the objects that a token is bound to. The token is valid only while they exist.
import type { BoundObjectRef } from '../../auth/authentication/service-account/claims.ts';
import { getOptionalString, getString } from '../../apimachinery/field-accessors.ts';
import { badRequest, conflict, notFound } from '../../apimachinery/api-error.ts';
import { ownValue } from '../../apimachinery/json/json.ts';
import {
  parseApiVersion,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.ts';
import type { RestRequest } from '../rest-request.ts';
import type { RestDeps } from '../rest-deps.ts';

export interface BoundObjects {
  readonly pod?: BoundObjectRef;
  /** The Pod's Node, or the Node named in the request. */
  readonly node?: BoundObjectRef;
  readonly secret?: BoundObjectRef;
}

const plurals: Readonly<Record<string, string>> = { Pod: 'pods', Secret: 'secrets', Node: 'nodes' };

/** Reads a core/v1 object with a consistent read. */
export async function findCore(
  deps: RestDeps,
  plural: string,
  namespace: string,
  name: string,
): Promise<KubeObject | undefined> {
  const resource = deps.resources.find('', 'v1', plural);
  if (resource === undefined) return undefined;
  return (await deps.storage.for(resource).get(namespace, name, { type: 'fresh' }))?.read();
}

export async function boundObjects(
  deps: RestDeps,
  { name: account = '', namespace = '' }: RestRequest,
  ref: JsonObject | undefined,
): Promise<BoundObjects> {
  if (ref === undefined) return {};
  const [kind, name] = [getString(ref, 'kind'), getString(ref, 'name')];
  const { group, version } = parseApiVersion(getString(ref, 'apiVersion'));
  const plural = group === '' ? ownValue(plurals, kind) : undefined;
  if (plural === undefined)
    throw badRequest(`cannot bind token to object of type ${group}/${version}, Kind=${kind}`);
  if (name === '') throw badRequest('Name parameter required.');
  const found = await findCore(deps, plural, namespace, name);
  if (found === undefined) throw notFound({ group, plural }, name);
  if (kind === 'Pod' && getString(found, 'spec', 'serviceAccountName') !== account)
    throw badRequest(
      `cannot bind token for serviceaccount ${JSON.stringify(account)} to pod running with different serviceaccount name.`,
    );
  const { uid = '' } = found.metadata;
  const requestedUid = getString(ref, 'uid');
  if (requestedUid !== '' && requestedUid !== uid)
    throw conflict(
      { group, plural: kind },
      name,
      `the UID in the bound object reference (${requestedUid}) does not match the UID in record. The object might have been deleted and then recreated`,
    );
  const bound = { name, uid };
  if (kind === 'Secret') return { secret: bound };
  if (kind === 'Node') return { node: bound };
  return { pod: bound, ...(await nodeOf(deps, found)) };
}

/** Returns the Pod's Node. Its UID is empty if the Node does not exist. */
async function nodeOf(deps: RestDeps, pod: KubeObject): Promise<Pick<BoundObjects, 'node'>> {
  const name = getOptionalString(pod, 'spec', 'nodeName') ?? '';
  if (name === '') return {};
  const node = await findCore(deps, 'nodes', '', name);
  return { node: { name, uid: node?.metadata.uid ?? '' } };
}
