// Populates Secrets of type kubernetes.io/service-account-token with a non-expiring token for their
// ServiceAccount, and deletes them when the ServiceAccount is deleted. Equivalent to
// kube-controller-manager's serviceaccount-token-controller.
import type { BoundObjectRef } from '../../auth/authentication/service-account/claims.js';
import { cacheOf } from '../../rest/rest-deps.js';
import { getString } from '../../kinds/validation/field-accessors.js';
import { equalJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type KubeObject } from '../../apimachinery/kube-object.js';
import { authenticatedGroup, type UserInfo } from '../../apimachinery/user-info.js';
import { localClient } from '../../rest/local-client.js';
import { startInformer } from '../../storage/informer.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import type { ControllerContext } from '../framework/types.js';
import { objectRef, ignoreNotFoundOrConflict } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';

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

export async function startTokenController(context: ControllerContext): Promise<void> {
  const { deps } = context;
  const secrets = deps.resources.find('', 'v1', 'secrets');
  const serviceAccounts = deps.resources.find('', 'v1', 'serviceaccounts');
  if (secrets === undefined || serviceAccounts === undefined) return;
  const client = localClient(deps, controllerManagerUser, { manager: tokenControllerName });
  const isTokenSecret = (entry: StoredEntry | undefined): entry is StoredEntry =>
    entry?.fields['type'] === tokenType;

  const reconcile = async (path: string): Promise<void> => {
    const entry = await cacheOf(deps, secrets).get(path, { type: 'any' });
    if (!isTokenSecret(entry)) return;
    const secret = entry.read();
    const { namespace = '', annotations = {}, uid = '' } = secret.metadata;
    const [owner = '', ownerUid] = [annotations[nameAnnotation], annotations[uidAnnotation]];
    if (owner === '') return;
    const account = await cacheOf(deps, serviceAccounts).get(`${namespace}/${owner}`, {
      type: 'fresh',
    });
    const currentUid = account?.metadata.uid ?? '';
    if (account === undefined || (ownerUid !== undefined && ownerUid !== currentUid)) {
      const ref = objectRef(secrets, namespace, secret.metadata.name ?? '');
      await ignoreNotFoundOrConflict(client.delete(ref, { preconditions: { uid } }));
      return;
    }
    const populated = await populateSecret(context, secret, { name: owner, uid: currentUid });
    if (!equalJson(populated, secret)) await ignoreNotFoundOrConflict(client.update(populated));
  };

  const queue = new WorkQueue(reconcile, context);
  const secretInformer = startInformer({
    ...context,
    cache: () => cacheOf(deps, secrets),
    onChange: ({ path, after }) => {
      if (isTokenSecret(after)) queue.add(path, path);
    },
  });
  const serviceAccountInformer = startInformer({
    ...context,
    cache: () => cacheOf(deps, serviceAccounts),
    onChange: ({ path, before, after }) => {
      // Deletes the tokens of a deleted ServiceAccount, so that a new one with the same name does
      // not inherit them.
      if (before === undefined || after !== undefined) return;
      const namespace = path.slice(0, path.indexOf('/'));
      for (const entry of cacheOf(deps, secrets).all(namespace))
        if (isTokenSecret(entry)) queue.add(entry.path, entry.path);
    },
  });
  await Promise.all([secretInformer.synced, serviceAccountInformer.synced]);
}

async function populateSecret(
  { deps, rootCa }: ControllerContext,
  secret: KubeObject,
  account: BoundObjectRef,
): Promise<KubeObject> {
  const { namespace = '', name = '', annotations } = secret.metadata;
  const data = isJsonObject(secret['data']) ? secret['data'] : {};
  const base64 = (value: string): string => Buffer.from(value).toString('base64');
  const accountAnnotations = { [nameAnnotation]: account.name, [uidAnnotation]: account.uid };
  const token =
    getString(data, 'token') ||
    base64(await deps.accountTokens.issueForSecret(namespace, account, name));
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
