// The authenticated identity of a request (authentication.k8s.io UserInfo).

export interface UserInfo {
  readonly name: string;
  readonly uid: string;
  readonly groups: readonly string[];
  readonly extra: Readonly<Record<string, readonly string[]>>;
  /** Set when the user is impersonated under constrained impersonation (KEP-5284). */
  readonly impersonation?: Impersonation;
}

export interface Impersonation {
  readonly sender: UserInfo;
  /** The user as named in the impersonation headers, without implied groups. */
  readonly target: UserInfo;
  /** The verb that authorized the impersonation, such as `impersonate:user-info`. */
  readonly constraint: string;
}

export const mastersGroup = 'system:masters';
/** The role of a cluster's members. See pki/member-certificate.ts. */
export const membersGroup = 'frontdesk:members';

/**
 * Returns true if the user is in `system:masters`. Under constrained impersonation, the
 * impersonating user must be in that group too.
 */
export const isMaster = ({ groups, impersonation }: UserInfo): boolean =>
  groups.includes(mastersGroup) && (impersonation === undefined || isMaster(impersonation.sender));

/**
 * Returns the key under which this user's requests are fair-queued. Constrained impersonation
 * counts against the impersonating user. All ServiceAccounts in a namespace share one key, because
 * a user who can create one can create thousands. Those in kube-system keep individual keys.
 */
export const fairnessKey = ({ name, impersonation }: UserInfo): string => {
  const requester = impersonation?.sender.name ?? name;
  const [, namespace] = /^system:serviceaccount:([^:]+):/.exec(requester) ?? [];
  return namespace === undefined || namespace === 'kube-system'
    ? requester
    : `system:serviceaccounts:${namespace}`;
};

export const authenticatedGroup = 'system:authenticated';
export const unauthenticatedGroup = 'system:unauthenticated';

/** The identity of the server's loopback client. */
export const apiServer: UserInfo = {
  name: 'system:apiserver',
  uid: '',
  groups: [mastersGroup, authenticatedGroup],
  extra: {},
};

export const anonymous: UserInfo = {
  name: 'system:anonymous',
  uid: '',
  groups: [unauthenticatedGroup],
  extra: {},
};
