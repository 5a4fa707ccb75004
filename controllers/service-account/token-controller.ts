// Populates Secrets of type kubernetes.io/service-account-token with a non-expiring token for their
// ServiceAccount, and deletes them when the ServiceAccount is deleted. It also removes a deleted one
// from the ServiceAccount's `secrets`. Equivalent to kube-controller-manager's
// serviceaccount-token-controller.
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';
import { equalJson } from '../../apiserver/apimachinery/json/json.ts';
import { authenticatedGroup, type UserInfo } from '../../apiserver/apimachinery/user-info.ts';
import type { BoundObjectRef } from '../../apiserver/auth/authentication/service-account/claims.ts';
import { getObject, getObjects, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { namespaceOf, type StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { listerFor } from '../framework/listed-kinds.ts';
import type { Listed, ListerReconciler } from '../framework/reconcile/reconciler.ts';
import { remove, update } from '../framework/reconcile/writes.ts';
import type { ControllerContext } from '../framework/types.ts';
import { identityFor } from '../framework/client.ts';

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

const isToken = (entry: StoredEntry): boolean => entry.field('type') === tokenType;

export const createTokenReconciler = (context: ControllerContext): ListerReconciler => ({
  kind: 'Secret',
  identity: identityFor(controllerManagerUser, tokenControllerName),
  concurrency: 8,
  filter: isToken,
  watches: {
    // A new ServiceAccount must not inherit the tokens of a deleted one with the same name.
    ServiceAccount: ({ before, after }, tokens) =>
      before && !after ? [...tokens].filter((key) => namespaceOf(key) === before.namespace) : [],
  },
  reconcile: async (secret) => {
    const name = secret.metadata.annotations?.[nameAnnotation] ?? '';
    if (name === '') return {};
    const account = await findAccount(context, secret);
    if (account === undefined) return { writes: [remove(secret)] };
    const { uid = '' } = account.metadata;
    const populated = await populateSecret(context, secret, { name, uid });
    return equalJson(populated, secret) ? {} : { writes: [update(populated)] };
  },
});

/** Returns the token's ServiceAccount, unless that has been deleted or replaced. */
async function findAccount(
  { api }: ControllerContext,
  { metadata: { namespace = '', annotations = {} } }: KubeObject,
): Promise<StoredEntry | undefined> {
  const { [nameAnnotation]: name = '', [uidAnnotation]: uid = '' } = annotations;
  const account = await listerFor(api, 'ServiceAccount').get(`${namespace}/${name}`);
  return uid === '' || uid === account?.metadata.uid ? account : undefined;
}

/** Only a deletion removes a reference, because a ServiceAccount may list a Secret in advance. */
export function watchDeletedTokens(context: ControllerContext): Promise<void> {
  const queue = new WorkQueue<StoredEntry>((token) => removeReference(context, token), context, 1);
  return listerFor(context.api, 'Secret').watch({
    signal: context.signal,
    onChange: ({ path, before, after }) => {
      if (before && !after && isToken(before)) queue.add(path, before);
    },
  }).synced;
}

/** The queue repeats this after a conflict. */
async function removeReference(context: ControllerContext, token: StoredEntry): Promise<void> {
  const { api } = context;
  const account = (await findAccount(context, token.read()))?.read();
  if (account === undefined) return;
  const listed = getObjects(account, 'secrets');
  const secrets = listed.filter((reference) => getString(reference, 'name') !== token.name);
  if (secrets.length === listed.length) return;
  const isRecreated = (await listerFor(api, 'Secret').get(token.path)) !== undefined;
  if (isRecreated) return;
  const client = api.client(controllerManagerUser, { fieldManager: tokenControllerName });
  await client.update({ ...account, secrets });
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
