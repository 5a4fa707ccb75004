// Finds the admission policies, bindings and params that apply to a request, and builds the CEL
// variables for them.
import { andThen, type MaybePromise } from '../../../runtime/concurrency/maybe-promise.ts';
import type { Authorizer } from '../../auth/authorization/authorizer.ts';
import { namespaceType } from '../../cel/admission-variables.ts';
import { CelError } from '../../cel/interpreter/values.ts';
import { jsonToCel } from '../../cel/schema/json-to-cel.ts';
import { ApiError } from '../../apimachinery/api-error.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import type { Resource } from '../../kinds/resource.ts';
import type { AdmissionRequest } from '../chain.ts';
import { convertRequestObjects, type VersionedObjects } from '../conversion.ts';
import { buildCelVariables, type CelVariables } from '../cel-evaluation.ts';
import {
  matchesObjectSelector,
  matchesNamespaceSelector,
  matchedResource,
  type MatchCriteria,
} from '../matching.ts';
import type { ConfigurationCache } from '../configuration-cache.ts';
import {
  findParamResource,
  resolveParams,
  type ParamLookup,
  type PolicyConfigError,
} from './params.ts';
import type { Policy, PolicyBinding } from './policy.ts';

export interface PolicyDeps {
  readonly params: ParamLookup;
  readonly authorizer: Authorizer;
  readonly equivalents: (resource: Resource) => readonly Resource[];
  readonly namespace: (name: string) => Promise<KubeObject | undefined>;
}

export interface PolicySource<P extends Policy> {
  readonly policies: ConfigurationCache<P>;
  readonly bindings: ConfigurationCache<PolicyBinding>;
}

export interface BoundPolicy<P extends Policy> {
  readonly policy: P;
  readonly binding: PolicyBinding;
}

const exemptResources: ReadonlySet<string> = new Set([
  'validatingadmissionpolicies',
  'validatingadmissionpolicybindings',
  'mutatingadmissionpolicies',
  'mutatingadmissionpolicybindings',
]);

/** Policies and their bindings are exempt, so that a policy cannot prevent its own removal. */
export const isExempt = ({ group, plural }: Resource): boolean =>
  group === 'admissionregistration.k8s.io' && exemptResources.has(plural);

/** Runs `work` only if bindings exist, so that admission stays synchronous when there are none. */
export function runIfBound(
  { bindings }: { readonly bindings: Pick<ConfigurationCache<unknown>, 'all'> },
  work: () => Promise<void>,
): MaybePromise<void> {
  return andThen(bindings.all(), (found) => (found.length === 0 ? undefined : work()));
}

export async function listBoundPolicies<P extends Policy>({
  policies,
  bindings,
}: PolicySource<P>): Promise<readonly BoundPolicy<P>[]> {
  const byName = new Map((await policies.all()).map((policy) => [policy.name, policy]));
  return (await bindings.all()).flatMap((binding) => {
    const policy = byName.get(binding.policyName);
    return policy === undefined ? [] : [{ policy, binding }];
  });
}

/**
 * Returns the resource in the version that the policy matches, or undefined if it does not match.
 */
async function matchRequest(
  matching: MatchCriteria,
  request: AdmissionRequest,
  deps: PolicyDeps,
): Promise<Resource | undefined> {
  const resource = matchedResource(matching, request, deps.equivalents);
  if (resource === undefined || !matchesObjectSelector(matching, request)) return undefined;
  const labels = async (name: string) => (await deps.namespace(name))?.metadata.labels;
  return (await matchesNamespaceSelector(matching, request, labels)) ? resource : undefined;
}

/** One evaluation of a policy, for one binding and one param object. */
export interface Invocation<P extends Policy> extends BoundPolicy<P> {
  /** The resource in the version that the policy matched. */
  readonly resource: Resource;
  readonly param: KubeObject | undefined;
}

/** Returns one invocation per param object, or none if the policy does not apply to the request. */
export async function resolveInvocations<P extends Policy>(
  { policy, binding }: BoundPolicy<P>,
  request: AdmissionRequest,
  deps: PolicyDeps,
): Promise<readonly Invocation<P>[] | PolicyConfigError> {
  // The expressions of earlier policies may have run for a second or so.
  request.signal.throwIfAborted();
  const resource = await matchRequest(policy.matching, request, deps);
  if (resource === undefined) return [];
  const paramResource = findParamResource(policy, deps.params);
  if (paramResource !== undefined && 'misconfigured' in paramResource) return paramResource;
  if (binding.matching && !(await matchRequest(binding.matching, request, deps))) return [];
  const params = await resolveParams(paramResource, binding, request, deps.params);
  return 'misconfigured' in params
    ? params
    : params.map((param) => ({ policy, binding, resource, param }));
}

/** Adds `params` to the variables from `buildPolicyVariables`. */
export const withParam = (values: CelVariables, { param }: Invocation<Policy>): CelVariables => ({
  ...values,
  params: param === undefined ? null : jsonToCel(param),
});

/**
 * Converts the request's objects to the version that a policy matched. Returns an error if the
 * CRD's conversion webhook fails.
 */
export async function toVersionedObjects(
  request: AdmissionRequest,
  resource: Resource,
): Promise<VersionedObjects | CelError> {
  try {
    return await convertRequestObjects(request, resource);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return new CelError(error.message);
  }
}

/** Builds all CEL variables of a policy except `params`. */
export async function buildPolicyVariables(
  deps: PolicyDeps,
  request: AdmissionRequest,
  resource: Resource,
  objects: VersionedObjects,
): Promise<CelVariables> {
  const { namespace = '' } = request;
  const found = namespace === '' ? undefined : await deps.namespace(namespace);
  return {
    ...buildCelVariables(request, resource, deps.authorizer, objects),
    namespaceObject: found === undefined ? null : jsonToCel(found, namespaceType),
  };
}
