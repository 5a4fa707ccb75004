// The authorization filter. A denial becomes a 403 with kube-apiserver's message.
import {
  refusal,
  type Attributes,
  type Authorizer,
  type Decision,
} from '../../auth/authorization/authorizer.js';
import { nameSelected, selectionOf } from '../../auth/authorization/request-selectors.js';
import type { Call, Stage } from '../request-context.js';
import { parseRequestInfo, type ResourceInfo } from './request-info.js';

export const authorize =
  (authorizer: Authorizer): Stage =>
  (call) => {
    const decision = authorizer.authorize(attributesOf(call));
    if (!(decision instanceof Promise)) {
      enforce(call, decision);
      return;
    }
    return decision.then((found) => {
      enforce(call, found);
    });
  };

function enforce(call: Call, decision: Decision): void {
  const { allowed, reason, error } = decision;
  const hasFailed = !allowed && error !== undefined;
  if (!hasFailed)
    call.record?.annotate('authorization.k8s.io/decision', allowed ? 'allow' : 'forbid');
  call.record?.annotate('authorization.k8s.io/reason', hasFailed ? 'internal error' : reason);
  if (!allowed) throw refusal(attributesOf(call), decision);
  call.isAllowed = true;
}

export function attributesOf(call: Call): Attributes {
  const { info, user } = call;
  if (info.type === 'path') return attributesOfPath(call);
  const { verb, group, version, plural, subresource, namespace } = info;
  const resource = { group, version, plural, subresource, namespace, name: info.name };
  if (info.name !== '' || !call.search.includes('Selector='))
    return { user, verb, resource, path: info.path, waiter: call };
  const { query } = call;
  const [fields, labels] = [query.get('fieldSelector') ?? '', query.get('labelSelector') ?? ''];
  const narrowed = {
    name: nameSelected(verb, fields),
    selection: selectionOf(verb, fields, labels),
  };
  const about = { ...resource, ...narrowed };
  return { user, verb, resource: about, path: info.path, waiter: call };
}

/**
 * History endpoints are authorized like the current state: an object's history as a read of the
 * object, and the revision range as access to /api.
 */
function attributesOfPath(call: Call): Attributes {
  const { user, info } = call;
  const { verb, path } = info;
  if (path === '/inspect/v1/moment')
    return { user, verb, resource: undefined, path: '/api', waiter: call };
  const of = inspectedBy(call);
  return { user, verb: of?.verb ?? verb, resource: of, path, waiter: call };
}

/** Returns the object that a history request reads, if any. */
export function inspectedBy(call: Call): ResourceInfo | undefined {
  if (call.info.path !== '/inspect/v1/changes') return undefined;
  const of = parseRequestInfo('GET', call.query.get('of') ?? '', '');
  return of.type === 'resource' ? of : undefined;
}
