// The Authorizer interface, shared by the authorization filter, impersonation, access reviews, CEL
// expressions and the local client.
import { ApiError, forbidden } from '../../apimachinery/api-error.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import type { LazySelectors } from './request-selectors.ts';
import { markDenied } from './denial.ts';

/**
 * The request to authorize: a resource request, or a non-resource path if `resource` is undefined.
 */
export interface ResourceAttributes {
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly subresource: string;
  /** The namespace and the name are empty if the request has none. */
  readonly namespace: string;
  readonly name: string;
  readonly selection?: LazySelectors | undefined;
}

export interface Attributes {
  readonly user: UserInfo;
  /**
   * The Kubernetes verb (get, list, impersonate, ...), or the lowercase HTTP method for a
   * non-resource path.
   */
  readonly verb: string;
  readonly resource: ResourceAttributes | undefined;
  /** The decoded URL path. */
  readonly path: string;
  /**
   * The fairness key of the requester, set when it asks about another user, as in a
   * SubjectAccessReview.
   */
  readonly fairnessKey?: string;
  /**
   * Its signal aborts when the caller stops waiting. Authorizers read the signal only if the
   * decision is slow.
   */
  readonly waiter?: { readonly signal: AbortSignal } | undefined;
}

export interface Decision {
  readonly allowed: boolean;
  /** The reason, for the audit log and SubjectAccessReview.status.reason. May be empty. */
  readonly reason: string;
  /** True for an explicit denial, after which the remaining authorizers are skipped. */
  readonly isFinal?: boolean;
  /** An error that occurred during evaluation. */
  readonly error?: string | undefined;
}

export const allowed: Decision = { allowed: true, reason: '' };
export const noOpinion: Decision = { allowed: false, reason: '' };

export interface Authorizer {
  authorize(attributes: Attributes): Decision | Promise<Decision>;
}

export interface RuleResolver {
  /** Lists the user's permissions in a namespace, for SelfSubjectRulesReview. */
  rulesOf(user: UserInfo, namespace: string): ResolvedRules | Promise<ResolvedRules>;
}

/** A PolicyRule of rbac.authorization.k8s.io/v1, with absent lists normalized to empty ones. */
export interface PolicyRule {
  readonly verbs: readonly string[];
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames: readonly string[];
  readonly nonResourceURLs: readonly string[];
}

export const emptyRule: PolicyRule = {
  verbs: [],
  apiGroups: [],
  resources: [],
  resourceNames: [],
  nonResourceURLs: [],
};

export const fullAuthority: readonly PolicyRule[] = [
  { ...emptyRule, verbs: ['*'], apiGroups: ['*'], resources: ['*'] },
  { ...emptyRule, verbs: ['*'], nonResourceURLs: ['*'] },
];

export interface ResolvedRules {
  readonly rules: readonly PolicyRule[];
  /** Describes the rules that could not be resolved. Empty if there was no error. */
  readonly missing: string;
  /** True if the user may have permissions that `rules` does not list. */
  readonly hasMore?: boolean;
}

/**
 * Paths that need no authentication, because kubelets, load balancers and version probes request
 * them without credentials.
 */
const publicPaths = new Set(['/healthz', '/livez', '/readyz', '/version', '/version/']);
const publicPrefixes = ['/healthz/', '/livez/', '/readyz/'];

export const isPublicPath = (path: string): boolean =>
  publicPaths.has(path) || publicPrefixes.some((prefix) => path.startsWith(prefix));

/** @throws ApiError if the request is not allowed. */
export async function assertAuthorized(
  authorizer: Authorizer,
  attributes: Attributes,
): Promise<void> {
  const decision = await authorizer.authorize(attributes);
  if (!decision.allowed) throw authorizationError(attributes, decision);
}

/**
 * Builds the error for a denied request. The wording follows responsewriters.Forbidden and the
 * authorizer messages in k8s.io/apiserver.
 */
export function authorizationError(
  { user, verb, resource, path }: Attributes,
  { reason, error }: Pick<Decision, 'reason' | 'error'>,
): ApiError {
  // No authorizer denied the request, but at least one failed.
  if (error !== undefined) {
    const message = `Internal Server Error: ${JSON.stringify(path)}: ${error}`;
    return new ApiError(500, 'InternalError', message);
  }
  const suffix = reason === '' ? '' : `: ${reason}`;
  if (resource === undefined) {
    const message = `forbidden: User ${JSON.stringify(user.name)} cannot ${verb} path ${JSON.stringify(path)}${suffix}`;
    return markDenied(new ApiError(403, 'Forbidden', message, { details: {} }), verb, path);
  }
  const { group, plural, subresource, namespace, name } = resource;
  const kind = subresource === '' ? plural : `${plural}/${subresource}`;
  const scope =
    namespace === '' ? 'at the cluster scope' : `in the namespace ${JSON.stringify(namespace)}`;
  const denial = forbidden(
    { group, plural },
    name,
    `User ${JSON.stringify(user.name)} cannot ${verb} resource ${JSON.stringify(kind)} in API group ${JSON.stringify(group)} ${scope}${suffix}`,
  );
  return markDenied(denial, verb, resource);
}
