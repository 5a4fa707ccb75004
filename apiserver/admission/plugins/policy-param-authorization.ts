// Authorizes access to the params of admission policies, because a policy can disclose them in its
// denial messages. The author of a policy must be able to read all objects of its paramKind, and
// the author of a binding the objects that its paramRef selects. This check is part of the API and
// cannot be disabled.
import type { Authorizer } from '../../auth/authorization/authorizer.ts';
import type { ResourceRegistry } from '../../kinds/resource-registry.ts';
import { getObject, semanticDeepEqual, getString } from '../../apimachinery/field-accessors.ts';
import {
  forbiddenField,
  invalidObject,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import { ownValue } from '../../apimachinery/json/json.ts';
import { parseApiVersion, type KubeObject } from '../../apimachinery/kube-object.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../chain.ts';
import type { EntryGetter } from '../listers.ts';

const group = 'admissionregistration.k8s.io';

const policyResourceByBinding: Readonly<Record<string, string>> = {
  validatingadmissionpolicybindings: 'validatingadmissionpolicies',
  mutatingadmissionpolicybindings: 'mutatingadmissionpolicies',
};
const policies = new Set(Object.values(policyResourceByBinding));

interface ParamAuthorizationDeps {
  readonly authorizer: Authorizer;
  readonly resources: ResourceRegistry;
  readonly getEntry: EntryGetter;
}

export const policyParamAuthorization = (deps: ParamAuthorizationDeps): AdmissionPlugin => ({
  name: 'ParamRights',
  resources: Object.entries(policyResourceByBinding)
    .flat()
    .map((plural) => `${plural}.${group}`),
  validate: async (request) => {
    const { resource, object } = request;
    if (object === undefined) return;
    const error = policies.has(resource.plural)
      ? await policyError(request, object, deps)
      : await bindingError(request, object, deps);
    if (error !== undefined) throw invalidObject(resource, object.metadata.name ?? '', [error]);
  },
});

async function policyError(
  { user, oldObject }: AdmissionRequest,
  policy: KubeObject,
  { authorizer, resources }: ParamAuthorizationDeps,
): Promise<FieldError | undefined> {
  const paramKind = getObject(policy, 'spec', 'paramKind');
  if (paramKind === undefined) return undefined;
  if (semanticDeepEqual(paramKind, getObject(oldObject, 'spec', 'paramKind'))) return undefined;
  const target = {
    ...resolveParamResource(policy, resources),
    subresource: '',
    namespace: '*',
    name: '*',
  };
  if ((await authorizer.authorize({ user, verb: 'get', resource: target, path: '' })).allowed)
    return undefined;
  const kind = `kind=${getString(paramKind, 'kind')}, apiVersion=${getString(paramKind, 'apiVersion')}`;
  return forbiddenField(
    'spec.paramKind',
    `user ${formatUser(user)} must have "get" permission on all objects of the referenced paramKind (${kind})`,
  );
}

async function bindingError(
  { resource, user, oldObject }: AdmissionRequest,
  binding: KubeObject,
  { authorizer, resources, getEntry }: ParamAuthorizationDeps,
): Promise<FieldError | undefined> {
  const plural = ownValue(policyResourceByBinding, resource.plural);
  const paramRef = getObject(binding, 'spec', 'paramRef');
  if (plural === undefined || paramRef === undefined) return undefined;
  const policyName = getString(binding, 'spec', 'policyName');
  const isSame =
    semanticDeepEqual(paramRef, getObject(oldObject, 'spec', 'paramRef')) &&
    policyName === getString(oldObject, 'spec', 'policyName');
  if (isSame) return undefined;
  const policy = (await getEntry({ group, version: 'v1', plural }, policyName))?.read();
  const [name, namespace] = [getString(paramRef, 'name'), getString(paramRef, 'namespace')];
  const verb = name === '' ? 'list' : 'get';
  const target = { ...resolveParamResource(policy, resources), subresource: '', namespace, name };
  if ((await authorizer.authorize({ user, verb, resource: target, path: '' })).allowed)
    return undefined;
  const message =
    policy === undefined
      ? `unable to get policy ${policyName} to determine minimum required permissions and user ${formatUser(user)} does not have "${verb}" permission for all groups, versions and resources`
      : `user ${formatUser(user)} does not have "${verb}" permission on the object referenced by paramRef`;
  return forbiddenField('spec.paramRef', message);
}

/**
 * Resolves the paramKind to a resource. An unknown policy or kind could later be anything, so it
 * resolves to wildcards.
 */
function resolveParamResource(policy: KubeObject | undefined, resources: ResourceRegistry) {
  const paramKind = getObject(policy, 'spec', 'paramKind');
  if (paramKind === undefined) return { group: '*', version: '*', plural: '*' };
  const { group, version } = parseApiVersion(getString(paramKind, 'apiVersion'));
  const plural = resources.findKind(group, version, getString(paramKind, 'kind'))?.plural ?? '*';
  return { group, version, plural };
}

/** Formats the user as Go prints a `*user.DefaultInfo`. */
function formatUser({ name, uid, groups, extra }: UserInfo): string {
  const extras = Object.entries(extra)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, values]) => `${key}:[${values.join(' ')}]`);
  return `&{${name} ${uid} [${groups.join(' ')}] map[${extras.join(' ')}]}`;
}
