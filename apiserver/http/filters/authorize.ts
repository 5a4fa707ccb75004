// The authorization filter. A denial becomes a 403 with kube-apiserver's message.
import { andThen } from '../../../runtime/concurrency/maybe-promise.ts';
import {
  authorizationError,
  type Attributes,
  type Authorizer,
  type Decision,
  type ResourceAttributes,
} from '../../auth/authorization/authorizer.ts';
import {
  nameFromFieldSelector,
  createLazySelectors,
} from '../../auth/authorization/request-selectors.ts';
import type { RequestContext, Filter } from '../request-context.ts';
import { parseRequestInfo, snapshotPath, type ResourceInfo } from './request-info.ts';

export const authorize =
  (authorizer: Authorizer): Filter =>
  (context) =>
    andThen(authorizer.authorize(authorizationAttributes(context)), (decision) => {
      enforce(context, decision);
    });

function enforce(context: RequestContext, decision: Decision): void {
  const { allowed, reason, error } = decision;
  const hasFailed = !allowed && error !== undefined;
  if (!hasFailed)
    context.record?.annotate('authorization.k8s.io/decision', allowed ? 'allow' : 'forbid');
  context.record?.annotate('authorization.k8s.io/reason', hasFailed ? 'internal error' : reason);
  if (!allowed) throw authorizationError(authorizationAttributes(context), decision);
  context.isAuthorized = true;
}

export function authorizationAttributes(context: RequestContext): Attributes {
  const { info, user } = context;
  if (info.type === 'path') return nonResourceAttributes(context);
  const { verb, group, version, plural, subresource, namespace } = info;
  const resource = { group, version, plural, subresource, namespace, name: info.name };
  if (info.name !== '' || !context.search.includes('Selector='))
    return { user, verb, resource, path: info.path, waiter: context };
  const { query } = context;
  const fields = query.get('fieldSelector') ?? '';
  const labels = query.get('labelSelector') ?? '';
  const narrowed = {
    name: nameFromFieldSelector(verb, fields),
    selection: createLazySelectors(verb, fields, labels),
  };
  const target = { ...resource, ...narrowed };
  return { user, verb, resource: target, path: info.path, waiter: context };
}

/**
 * A snapshot has every Secret. As a URL with the verb get, it would be granted by the wildcard roles
 * of monitoring tools, so it is authorized as a resource, with a verb of its own.
 */
const snapshots: ResourceAttributes = {
  group: 'frontdesk',
  version: 'v1',
  plural: 'snapshots',
  subresource: '',
  namespace: '',
  name: '',
};

/**
 * History endpoints are authorized like the current state: an object's history as a read of the
 * object, and the revision range as access to /api.
 */
function nonResourceAttributes(context: RequestContext): Attributes {
  const { user, info } = context;
  const { verb, path } = info;
  if (path === snapshotPath)
    return { user, verb: 'save', resource: snapshots, path, waiter: context };
  if (path === '/inspect/v1/moment')
    return { user, verb, resource: undefined, path: '/api', waiter: context };
  const inspected = inspectedObject(context);
  return { user, verb: inspected?.verb ?? verb, resource: inspected, path, waiter: context };
}

/** Returns the object that a history request reads, if any. */
export function inspectedObject(context: RequestContext): ResourceInfo | undefined {
  if (context.info.path !== '/inspect/v1/changes') return undefined;
  const inspected = parseRequestInfo('GET', context.query.get('of') ?? '', '');
  return inspected.type === 'resource' ? inspected : undefined;
}
