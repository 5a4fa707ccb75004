// Authorizes access to the params of admission policies, because a policy can disclose them in its
// denial messages. The author of a policy must be able to read all objects of its paramKind, and
// the author of a binding the objects that its paramRef selects. This check is part of the API and
// cannot be disabled.
import type { Authorizer } from '../../auth/authorization/authorizer.js';
import type { Catalog } from '../../kinds/resource-registry.js';
import { child, sameMeaning, text } from '../../kinds/validation/field-accessors.js';
import {
  forbiddenField,
  invalidObject,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import { ownValue } from '../../apimachinery/json/json.js';
import { parseApiVersion, type KubeObject } from '../../apimachinery/kube-object.js';
import type { UserInfo } from '../../apimachinery/user-info.js';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.js';
import type { Lookup } from '../listers.js';

const group = 'admissionregistration.k8s.io';

/** Maps each binding resource to its policy resource. */
const policiesOf: Readonly<Record<string, string>> = {
  validatingadmissionpolicybindings: 'validatingadmissionpolicies',
  mutatingadmissionpolicybindings: 'mutatingadmissionpolicies',
};
const policies = new Set(Object.values(policiesOf));

interface Parts {
  readonly authorizer: Authorizer;
  readonly catalog: Catalog;
  readonly look: Lookup;
}

export const paramRights = (parts: Parts): AdmissionPlugin => ({
  name: 'ParamRights',
  validate: async (request) => {
    const { resource, subresource, object } = request;
    if (resource.group !== group || subresource !== undefined || object === undefined) return;
    const error = policies.has(resource.plural)
      ? await policyError(request, object, parts)
      : await bindingError(request, object, parts);
    if (error !== undefined) throw invalidObject(resource, object.metadata.name ?? '', [error]);
  },
});

async function policyError(
  { user, oldObject }: AdmissionRequest,
  policy: KubeObject,
  { authorizer, catalog }: Parts,
): Promise<FieldError | undefined> {
  const paramKind = child(policy, 'spec', 'paramKind');
  if (paramKind === undefined) return undefined;
  if (sameMeaning(paramKind, child(oldObject, 'spec', 'paramKind'))) return undefined;
  const about = { ...kindOfParams(policy, catalog), subresource: '', namespace: '*', name: '*' };
  if ((await authorizer.authorize({ user, verb: 'get', resource: about, path: '' })).allowed)
    return undefined;
  const kind = `kind=${text(paramKind, 'kind')}, apiVersion=${text(paramKind, 'apiVersion')}`;
  return forbiddenField(
    'spec.paramKind',
    `user ${shown(user)} must have "get" permission on all objects of the referenced paramKind (${kind})`,
  );
}

async function bindingError(
  { resource, user, oldObject }: AdmissionRequest,
  binding: KubeObject,
  { authorizer, catalog, look }: Parts,
): Promise<FieldError | undefined> {
  const plural = ownValue(policiesOf, resource.plural);
  const paramRef = child(binding, 'spec', 'paramRef');
  if (plural === undefined || paramRef === undefined) return undefined;
  const policyName = text(binding, 'spec', 'policyName');
  const isSame =
    sameMeaning(paramRef, child(oldObject, 'spec', 'paramRef')) &&
    policyName === text(oldObject, 'spec', 'policyName');
  if (isSame) return undefined;
  const policy = (await look({ group, version: 'v1', plural }, policyName))?.read();
  const [name, namespace] = [text(paramRef, 'name'), text(paramRef, 'namespace')];
  const verb = name === '' ? 'list' : 'get';
  const about = { ...kindOfParams(policy, catalog), subresource: '', namespace, name };
  if ((await authorizer.authorize({ user, verb, resource: about, path: '' })).allowed)
    return undefined;
  const why =
    policy === undefined
      ? `unable to get policy ${policyName} to determine minimum required permissions and user ${shown(user)} does not have "${verb}" permission for all groups, versions and resources`
      : `user ${shown(user)} does not have "${verb}" permission on the object referenced by paramRef`;
  return forbiddenField('spec.paramRef', why);
}

/**
 * Resolves the paramKind to a resource. An unknown policy or kind could later be anything, so it
 * resolves to wildcards.
 */
function kindOfParams(policy: KubeObject | undefined, catalog: Catalog) {
  const paramKind = child(policy, 'spec', 'paramKind');
  if (paramKind === undefined) return { group: '*', version: '*', plural: '*' };
  const { group, version } = parseApiVersion(text(paramKind, 'apiVersion'));
  const plural = catalog.findKind(group, version, text(paramKind, 'kind'))?.plural ?? '*';
  return { group, version, plural };
}

/** Formats the user as Go prints a `*user.DefaultInfo`. */
function shown({ name, uid, groups, extra }: UserInfo): string {
  const facts = Object.entries(extra)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, values]) => `${key}:[${values.join(' ')}]`);
  return `&{${name} ${uid} [${groups.join(' ')}] map[${facts.join(' ')}]}`;
}
