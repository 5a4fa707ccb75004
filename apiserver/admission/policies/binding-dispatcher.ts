// Finds the admission policies, bindings and params that apply to a request, and builds the CEL
// variables for them.
import type { Authorizer } from '../../auth/authorization/authorizer.js';
import { namespaceType } from '../../cel/admission-variables.js';
import { Failure } from '../../cel/interpreter/error-value.js';
import { valueOf } from '../../cel/schema/json-to-cel.js';
import { ApiError } from '../../apimachinery/api-error.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { Resource } from '../../kinds/resource.js';
import type { AdmissionRequest } from '../chain.js';
import { inVersion } from '../conversion.js';
import { AccessAnswers, valuesOf, type Values } from '../cel-evaluation.js';
import {
  hasLabels,
  isAboutAdmission,
  isInNamespaces,
  matchedResource,
  type Matching,
} from '../matching.js';
import type { Registrations } from '../configuration-cache.js';
import { paramsOf, type ParamLookup, type Problem } from './params.js';
import type { Policy, PolicyBinding } from './policy.js';

export interface PolicyGround {
  readonly params: ParamLookup;
  readonly authorizer: Authorizer;
  readonly equivalents: (resource: Resource) => readonly Resource[];
  readonly namespace: (name: string) => Promise<KubeObject | undefined>;
}

export interface BoundPolicies<P extends Policy> {
  readonly policies: Registrations<P>;
  readonly bindings: Registrations<PolicyBinding>;
}

export interface Bound<P extends Policy> {
  readonly policy: P;
  readonly binding: PolicyBinding;
}

/**
 * Authentication and authorization reviews are exempt, because policy expressions rely on these
 * checks themselves.
 */
const reviewGroups: ReadonlySet<string> = new Set([
  'authentication.k8s.io',
  'authorization.k8s.io',
]);

export const isExempt = (resource: Resource): boolean =>
  isAboutAdmission(resource) || reviewGroups.has(resource.group);

/** Runs `work` only if bindings exist, so that admission stays synchronous when there are none. */
export function whenBound(
  { bindings }: { readonly bindings: Pick<Registrations<unknown>, 'all'> },
  work: () => Promise<void>,
): Promise<void> | undefined {
  const all = bindings.all();
  const start = (found: readonly unknown[]): Promise<void> | undefined =>
    found.length === 0 ? undefined : work();
  return all instanceof Promise ? all.then(start) : start(all);
}

export async function boundPolicies<P extends Policy>({
  policies,
  bindings,
}: BoundPolicies<P>): Promise<readonly Bound<P>[]> {
  const byName = new Map((await policies.all()).map((policy) => [policy.name, policy]));
  return (await bindings.all()).flatMap((binding) => {
    const policy = byName.get(binding.policyName);
    return policy === undefined ? [] : [{ policy, binding }];
  });
}

/**
 * Returns the resource in the version that the policy matches, or undefined if it does not match.
 */
async function meant(
  matching: Matching,
  request: AdmissionRequest,
  ground: PolicyGround,
): Promise<Resource | undefined> {
  const resource = matchedResource(matching, request, ground.equivalents);
  if (resource === undefined || !hasLabels(matching, request)) return undefined;
  const labels = async (name: string) => (await ground.namespace(name))?.metadata.labels;
  return (await isInNamespaces(matching, request, labels)) ? resource : undefined;
}

/** One evaluation of a policy, for one binding and one param object. */
export interface Invocation<P extends Policy> extends Bound<P> {
  /** The resource in the version that the policy matched. */
  readonly resource: Resource;
  readonly param: KubeObject | undefined;
}

/** Returns one invocation per param object, or none if the policy does not apply to the request. */
export async function invocationsOf<P extends Policy>(
  { policy, binding }: Bound<P>,
  request: AdmissionRequest,
  ground: PolicyGround,
): Promise<readonly Invocation<P>[] | Problem> {
  // The expressions of earlier policies may have run for a second or so.
  request.signal.throwIfAborted();
  const resource = await meant(policy.matching, request, ground);
  if (resource === undefined) return [];
  if (binding.matching && !(await meant(binding.matching, request, ground))) return [];
  const params = await paramsOf(policy, binding, request, ground.params);
  return 'why' in params ? params : params.map((param) => ({ policy, binding, resource, param }));
}

/** Adds `params` to the variables from `buildPolicyVariables`. */
export const withParam = (values: Values, { param }: Invocation<Policy>): Values => ({
  ...values,
  params: param === undefined ? null : valueOf(param),
});

export interface ShownObjects {
  readonly object: KubeObject | undefined;
  readonly oldObject: KubeObject | undefined;
}

/**
 * Converts the request's objects to the version that a policy matched. Returns an error if the
 * CRD's conversion webhook fails.
 */
export async function shownObjects(
  request: AdmissionRequest,
  resource: Resource,
): Promise<ShownObjects | Failure> {
  const converted = async (object: KubeObject | undefined) =>
    object && (await inVersion(object, request.resource, resource, request));
  try {
    return {
      object: await converted(request.object),
      oldObject: await converted(request.oldObject),
    };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return new Failure(error.message);
  }
}

/** Builds all CEL variables of a policy except `params`. */
export async function requestValues(
  ground: PolicyGround,
  request: AdmissionRequest,
  resource: Resource,
  objects: ShownObjects,
): Promise<Values> {
  const { namespace = '' } = request;
  const found = namespace === '' ? undefined : await ground.namespace(namespace);
  return {
    ...valuesOf(request, resource, new AccessAnswers(ground.authorizer, request), objects),
    namespaceObject: found === undefined ? null : valueOf(found, namespaceType),
  };
}
