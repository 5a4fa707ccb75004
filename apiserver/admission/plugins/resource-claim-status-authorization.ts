// Fine-grained authorization for resourceclaims/status. The scheduler writes the allocation and
// reservations, and each driver writes the status of its own devices. Each needs permission for its
// fields in addition to permission for the subresource. This check is part of the API and cannot be
// disabled.
import { refusal, type Authorizer } from '../../auth/authorization/authorizer.js';
import { nodeOfAccount } from '../../auth/authentication/implied-groups.js';
import { child, children, sameMeaning, text, texts } from '../../kinds/validation/field-accessors.js';
import { forbiddenField, invalidObject, type FieldError } from '../../apimachinery/validation/field-error.js';
import type { JsonObject } from '../../apimachinery/kube-object.js';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.js';

export const claimStatusRights = (authorizer: Authorizer): AdmissionPlugin => ({
  name: 'ClaimStatusRights',
  validate: (request) => {
    const { resource, subresource, object, oldObject } = request;
    if (resource.group !== 'resource.k8s.io' || resource.plural !== 'resourceclaims')
      return undefined;
    if (subresource !== 'status' || object === undefined) return undefined;
    return demandParts(authorizer, request, child(object, 'status'), child(oldObject, 'status'));
  },
});

type Status = JsonObject | undefined;

async function demandParts(
  authorizer: Authorizer,
  request: AdmissionRequest,
  next: Status,
  old: Status,
): Promise<void> {
  const asked = { authorizer, request, verb: request.verb ?? 'update' };
  const isGivenAnew = ['allocation', 'reservedFor'].some(
    (part) => !sameMeaning(next?.[part], old?.[part]),
  );
  const errors = isGivenAnew ? await bindingErrors(asked) : [];
  const allocation = child(next, 'allocation');
  // Deallocation also clears the device statuses, so it needs no driver permission.
  const drivers = allocation === undefined ? [] : changedDrivers(next, old);
  const places = isAtNode(request, allocation) ? ['associated-node'] : [];
  const verbs = [...places, 'arbitrary-node'].map((place) => `${place}:${asked.verb}`);
  for (const driver of drivers) errors.push(...(await driverErrors(asked, driver, verbs)));
  if (errors.length > 0) throw invalidObject(request.resource, request.name, errors);
}

interface Asked {
  readonly authorizer: Authorizer;
  readonly request: AdmissionRequest;
  readonly verb: string;
}

/** Checks the `binding` subresource at cluster scope, because a scheduler serves all namespaces. */
async function bindingErrors(asked: Asked): Promise<FieldError[]> {
  const why = await whyNot(asked, { verb: asked.verb, subresource: 'binding' });
  if (why === undefined) return [];
  const need = `resource="resourceclaims/binding", verb="${asked.verb}" permission`;
  const what = `changing status.allocation or status.reservedFor requires ${need}: ${why}`;
  return [forbiddenField('status.allocation', what)];
}

/** Checks the `driver` subresource. Permission for any one of `verbs` is sufficient. */
async function driverErrors(
  asked: Asked,
  name: string,
  verbs: readonly string[],
): Promise<FieldError[]> {
  const { namespace = '' } = asked.request;
  let first: string | undefined;
  for (const verb of verbs) {
    const why = await whyNot(asked, { verb, subresource: 'driver', namespace, name });
    if (why === undefined) return [];
    first ??= why;
  }
  const need = `resource="resourceclaims/driver", verb="[${verbs.join(' ')}]" permission`;
  return [forbiddenField('status.devices', `changing status.devices requires ${need}: ${first}`)];
}

interface Part {
  readonly verb: string;
  readonly subresource: string;
  readonly namespace?: string;
  readonly name?: string;
}

/** Returns the denial message, or undefined if the user is authorized. */
async function whyNot(
  { authorizer, request }: Asked,
  { verb, subresource, namespace = '', name = '' }: Part,
): Promise<string | undefined> {
  const { user } = request;
  const { group, version, plural } = request.resource;
  const resource = { group, version, plural, subresource, namespace, name };
  const action = { user, verb, resource, path: '' };
  const { allowed, reason, error = '' } = await authorizer.authorize(action);
  if (allowed) return undefined;
  const said = [error, reason].filter((each) => each !== '').join(': ');
  return refusal(action, { reason: said, error: undefined }).message;
}

const idOf = (device: JsonObject): string =>
  JSON.stringify(['driver', 'pool', 'device', 'shareID'].map((part) => text(device, part)));

/** Returns the drivers whose device statuses were added, changed or removed. */
function changedDrivers(next: Status, old: Status): readonly string[] {
  const before = new Map(children(old, 'devices').map((device) => [idOf(device), device]));
  const changed = children(next, 'devices').filter((device) => {
    const had = before.get(idOf(device));
    before.delete(idOf(device));
    return !sameMeaning(had, device);
  });
  const drivers = [...changed, ...before.values()].map((device) => text(device, 'driver'));
  return [...new Set(drivers)].sort();
}

/**
 * Returns true if the claim is allocated to exactly the node that the calling driver's Pod runs on.
 */
function isAtNode({ user }: AdmissionRequest, allocation: Status): boolean {
  const terms = children(allocation, 'nodeSelector', 'nodeSelectorTerms');
  const [term] = terms;
  const fields = children(term, 'matchFields');
  const [field] = fields;
  if (terms.length !== 1 || fields.length !== 1) return false;
  if (children(term, 'matchExpressions').length > 0) return false;
  if (text(field, 'key') !== 'metadata.name' || text(field, 'operator') !== 'In') return false;
  const [node = '', ...others] = texts(field, 'values');
  return node !== '' && others.length === 0 && nodeOfAccount(user) === node;
}
