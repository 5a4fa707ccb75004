// Fine-grained authorization for resourceclaims/status. The scheduler writes the allocation and
// reservations, and each driver writes the status of its own devices. Each needs permission for its
// fields in addition to permission for the subresource. This check is part of the API and cannot be
// disabled.
import { authorizationError, type Authorizer } from '../../auth/authorization/authorizer.ts';
import { serviceAccountNodeName } from '../../auth/authentication/implied-groups.ts';
import {
  getObject,
  getObjects,
  semanticDeepEqual,
  getString,
  getStrings,
} from '../../apimachinery/field-accessors.ts';
import {
  forbiddenField,
  invalidObject,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';

export const resourceClaimStatusAuthorization = (authorizer: Authorizer): AdmissionPlugin => ({
  name: 'ClaimStatusRights',
  resources: ['resourceclaims.resource.k8s.io/status'],
  validate: (request) =>
    request.object === undefined ? undefined : authorizeStatusChanges(authorizer, request),
});

type Status = JsonObject | undefined;

async function authorizeStatusChanges(
  authorizer: Authorizer,
  request: AdmissionRequest,
): Promise<void> {
  const next = getObject(request.object, 'status');
  const old = getObject(request.oldObject, 'status');
  const context = { authorizer, request, verb: request.verb ?? 'update' };
  const isBindingChanged = ['allocation', 'reservedFor'].some(
    (field) => !semanticDeepEqual(next?.[field], old?.[field]),
  );
  const errors = isBindingChanged ? await bindingErrors(context) : [];
  const allocation = getObject(next, 'allocation');
  // Deallocation also clears the device statuses, so it needs no driver permission.
  const drivers = allocation === undefined ? [] : changedDrivers(next, old);
  const verbPrefixes = isAssociatedNode(request, allocation) ? ['associated-node'] : [];
  const verbs = [...verbPrefixes, 'arbitrary-node'].map((prefix) => `${prefix}:${context.verb}`);
  for (const driver of drivers) errors.push(...(await driverErrors(context, driver, verbs)));
  if (errors.length > 0) throw invalidObject(request.resource, request.name, errors);
}

interface CheckContext {
  readonly authorizer: Authorizer;
  readonly request: AdmissionRequest;
  readonly verb: string;
}

/** Checks the `binding` subresource at cluster scope, because a scheduler serves all namespaces. */
async function bindingErrors(context: CheckContext): Promise<FieldError[]> {
  const denial = await getDenialMessage(context, { verb: context.verb, subresource: 'binding' });
  if (denial === undefined) return [];
  const permission = `resource="resourceclaims/binding", verb="${context.verb}" permission`;
  const message = `changing status.allocation or status.reservedFor requires ${permission}: ${denial}`;
  return [forbiddenField('status.allocation', message)];
}

/** Checks the `driver` subresource. Permission for any one of `verbs` is sufficient. */
async function driverErrors(
  context: CheckContext,
  name: string,
  verbs: readonly string[],
): Promise<FieldError[]> {
  const { namespace = '' } = context.request;
  let firstDenial: string | undefined;
  for (const verb of verbs) {
    const check = { verb, subresource: 'driver', namespace, name };
    const denial = await getDenialMessage(context, check);
    if (denial === undefined) return [];
    firstDenial ??= denial;
  }
  const permission = `resource="resourceclaims/driver", verb="[${verbs.join(' ')}]" permission`;
  const message = `changing status.devices requires ${permission}: ${firstDenial}`;
  return [forbiddenField('status.devices', message)];
}

interface SubresourceCheck {
  readonly verb: string;
  readonly subresource: string;
  readonly namespace?: string;
  readonly name?: string;
}

/** Returns the denial message, or undefined if the user is authorized. */
async function getDenialMessage(
  { authorizer, request }: CheckContext,
  { verb, subresource, namespace = '', name = '' }: SubresourceCheck,
): Promise<string | undefined> {
  const { user } = request;
  const { group, version, plural } = request.resource;
  const resource = { group, version, plural, subresource, namespace, name };
  const action = { user, verb, resource, path: '' };
  const { allowed, reason, error = '' } = await authorizer.authorize(action);
  if (allowed) return undefined;
  const details = [error, reason].filter((part) => part !== '').join(': ');
  return authorizationError(action, { reason: details, error: undefined }).message;
}

const deviceKey = (device: JsonObject): string =>
  JSON.stringify(['driver', 'pool', 'device', 'shareID'].map((field) => getString(device, field)));

/** Returns the drivers whose device statuses were added, changed or removed. */
function changedDrivers(next: Status, old: Status): readonly string[] {
  const before = new Map(getObjects(old, 'devices').map((device) => [deviceKey(device), device]));
  const changed = getObjects(next, 'devices').filter((device) => {
    const previous = before.get(deviceKey(device));
    before.delete(deviceKey(device));
    return !semanticDeepEqual(previous, device);
  });
  const drivers = [...changed, ...before.values()].map((device) => getString(device, 'driver'));
  return [...new Set(drivers)].sort();
}

/**
 * Returns true if the claim is allocated to exactly the node that the calling driver's Pod runs on.
 */
function isAssociatedNode({ user }: AdmissionRequest, allocation: Status): boolean {
  const terms = getObjects(allocation, 'nodeSelector', 'nodeSelectorTerms');
  const [term] = terms;
  const fields = getObjects(term, 'matchFields');
  const [field] = fields;
  if (terms.length !== 1 || fields.length !== 1) return false;
  if (getObjects(term, 'matchExpressions').length > 0) return false;
  if (getString(field, 'key') !== 'metadata.name' || getString(field, 'operator') !== 'In')
    return false;
  const [node = '', ...others] = getStrings(field, 'values');
  return node !== '' && others.length === 0 && serviceAccountNodeName(user) === node;
}
