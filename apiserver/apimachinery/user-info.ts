// UserInfo: who makes a request, as authentication found it (authentication.k8s.io UserInfo).

export interface UserInfo {
  readonly name: string;
  readonly uid: string;
  readonly groups: readonly string[];
  readonly extra: Readonly<Record<string, readonly string[]>>;
  /** Set where somebody else acts as him who may do so for single actions. */
  readonly impersonation?: Impersonation;
}

export interface Impersonation {
  readonly sender: UserInfo;
  /** As the sender described him: without what a name implies. */
  readonly target: UserInfo;
  /** The verb that let him, `impersonate:user-info` for one. */
  readonly constraint: string;
}

export const mastersGroup = 'system:masters';

/** Who acts as one for single actions must be one himself. */
export const isMaster = ({ groups, impersonation }: UserInfo): boolean =>
  groups.includes(mastersGroup) && (impersonation === undefined || isMaster(impersonation.sender));

/**
 * Who is to wait where much is asked: he who asks, also as somebody else for single actions. The service accounts of a namespace are
 * one: whoever may make one there may make thousands. Those of kube-system are the cluster's own.
 */
export const askerOf = ({ name, impersonation }: UserInfo): string => {
  const asker = impersonation?.sender.name ?? name;
  const [, namespace] = /^system:serviceaccount:([^:]+):/.exec(asker) ?? [];
  return namespace === undefined || namespace === 'kube-system'
    ? asker
    : `system:serviceaccounts:${namespace}`;
};

export const authenticatedGroup = 'system:authenticated';
export const unauthenticatedGroup = 'system:unauthenticated';

/** The server itself, where it is a client of its own. */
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
