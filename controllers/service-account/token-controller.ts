// Populates Secrets of type kubernetes.io/service-account-token with a non-expiring token for their
// ServiceAccount, and deletes them when the ServiceAccount is deleted. Equivalent to
// kube-controller-manager's serviceaccount-token-controller.
import { equalJson } from '../../apiserver/apimachinery/json/json.js';
import { authenticatedGroup, type UserInfo } from '../../apiserver/apimachinery/user-info.js';
import type { BoundObjectRef } from '../../apiserver/auth/authentication/service-account/claims.js';
import { getObject, getString } from '../../apiserver/apimachinery/field-accessors.js';
import { namespaceOf } from '../../apiserver/storage/cache/entry.js';
import { startReconciler, type Listed } from '../framework/reconcile/start-reconciler.js';
import { remove, update } from '../framework/reconcile/writes.js';
import type { ControllerContext } from '../framework/types.js';
import { identityFor } from '../framework/client.js';

export const tokenControllerName = 'serviceaccount-token-controller';
const tokenType = 'kubernetes.io/service-account-token';
const nameAnnotation = 'kubernetes.io/service-account.name';
const uidAnnotation = 'kubernetes.io/service-account.uid';

/**
 * No ServiceAccount may read all Secrets, so this controller uses kube-controller-manager's own
 * identity, as it does upstream.
 */
const controllerManagerUser: UserInfo = {
  name: 'system:kube-controller-manager',
  uid: '',
  groups: [authenticatedGroup],
  extra: {},
};

export function startTokenController(context: ControllerContext): Promise<void> {
  return startReconciler(context, {
    kind: 'Secret',
    identity: identityFor(controllerManagerUser, tokenControllerName),
    concurrency: 8,
    filter: (entry) => entry.field('type') === tokenType,
    watches: {
      // A new ServiceAccount must not inherit the tokens of a deleted one with the same name.
      ServiceAccount: ({ before, after }, tokens) =>
        before && !after ? [...tokens].filter((key) => namespaceOf(key) === before.namespace) : [],
    },
    reconcile: async (secret, { cluster }) => {
      const { namespace = '', annotations = {} } = secret.metadata;
      const name = annotations[nameAnnotation] ?? '';
      if (name === '') return {};
      const account = await cluster('ServiceAccount').get(`${namespace}/${name}`);
      const uid = account?.metadata.uid ?? '';
      if (account === undefined || (annotations[uidAnnotation] ?? uid) !== uid)
        return { writes: [remove(secret)] };
      const populated = await populateSecret(context, secret, { name, uid });
      return equalJson(populated, secret) ? {} : { writes: [update(populated)] };
    },
  });
}

async function populateSecret(
  { api, rootCa }: ControllerContext,
  secret: Listed,
  account: BoundObjectRef,
): Promise<Listed> {
  const { namespace = '', name, annotations } = secret.metadata;
  const data = getObject(secret, 'data') ?? {};
  const base64 = (value: string): string => Buffer.from(value).toString('base64');
  const accountAnnotations = { [nameAnnotation]: account.name, [uidAnnotation]: account.uid };
  const token =
    getString(data, 'token') ||
    base64(await api.accountTokens.issueForSecret(namespace, account, name));
  return {
    ...secret,
    metadata: { ...secret.metadata, annotations: { ...annotations, ...accountAnnotations } },
    data: {
      ...data,
      ...(rootCa !== undefined && { 'ca.crt': base64(rootCa.bundle) }),
      namespace: getString(data, 'namespace') || base64(namespace),
      token,
    },
  };
}
