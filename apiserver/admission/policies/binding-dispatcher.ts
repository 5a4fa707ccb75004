// Which policies a request meets, through which bindings and with which parameters; and what their expressions see then.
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

/** Questions about who somebody is and what they may do; the policies' own expressions ask them, too. */
const reviewGroups: ReadonlySet<string> = new Set([
  'authentication.k8s.io',
  'authorization.k8s.io',
]);

export const isExempt = (resource: Resource): boolean =>
  isAboutAdmission(resource) || reviewGroups.has(resource.group);

/** Without bindings no turn of the event loop is lost. */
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

/** The resource in the version that the policy speaks of; undefined: it is not meant. */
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

/** A policy for one binding and one object of parameters. */
export interface Invocation<P extends Policy> extends Bound<P> {
  /** In the version that the policy speaks of. */
  readonly resource: Resource;
  readonly param: KubeObject | undefined;
}

/** None: this policy has nothing to say about the request. */
export async function invocationsOf<P extends Policy>(
  { policy, binding }: Bound<P>,
  request: AdmissionRequest,
  ground: PolicyGround,
): Promise<readonly Invocation<P>[] | Problem> {
  // The expressions of those before it may have taken a second.
  request.signal.throwIfAborted();
  const resource = await meant(policy.matching, request, ground);
  if (resource === undefined) return [];
  if (binding.matching && !(await meant(binding.matching, request, ground))) return [];
  const params = await paramsOf(policy, binding, request, ground.params);
  return 'why' in params ? params : params.map((param) => ({ policy, binding, resource, param }));
}

/** `values`: requestValues(). */
export const withParam = (values: Values, { param }: Invocation<Policy>): Values => ({
  ...values,
  params: param === undefined ? null : valueOf(param),
});

export interface ShownObjects {
  readonly object: KubeObject | undefined;
  readonly oldObject: KubeObject | undefined;
}

/** In the version that a policy speaks of. A failure: its definition's webhook does not convert them. */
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

/** What the policy's expressions see, but for the parameters. */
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
