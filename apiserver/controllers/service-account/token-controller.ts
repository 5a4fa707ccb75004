// Populates Secrets of type kubernetes.io/service-account-token with a non-expiring token for their
// ServiceAccount, and deletes them when the ServiceAccount is deleted. Equivalent to
// kube-controller-manager's serviceaccount-token-controller.
import type { ClaimedObject } from '../../auth/authentication/service-account/claims.js';
import { cacheOf } from '../../rest/rest-deps.js';
import { text } from '../../kinds/validation/field-accessors.js';
import { equalJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type KubeObject } from '../../apimachinery/kube-object.js';
import { authenticatedGroup, type UserInfo } from '../../apimachinery/user-info.js';
import { localClient } from '../../rest/local-client.js';
import { inform } from '../../storage/informer.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import type { ControllerContext } from '../framework/types.js';
import { refOf, unlessGone } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';

export const accountSecretsName = 'serviceaccount-token-controller';
const tokenType = 'kubernetes.io/service-account-token';
const accountName = 'kubernetes.io/service-account.name';
const accountUid = 'kubernetes.io/service-account.uid';

/**
 * No ServiceAccount may read all Secrets, so this controller uses kube-controller-manager's own
 * identity, as it does upstream.
 */
const manager: UserInfo = {
  name: 'system:kube-controller-manager',
  uid: '',
  groups: [authenticatedGroup],
  extra: {},
};

export async function startAccountSecrets(context: ControllerContext): Promise<void> {
  const { rest } = context;
  const secrets = rest.catalog.find('', 'v1', 'secrets');
  const accounts = rest.catalog.find('', 'v1', 'serviceaccounts');
  if (secrets === undefined || accounts === undefined) return;
  const client = localClient(rest, manager, { manager: accountSecretsName });
  const isOurs = (entry: StoredEntry | undefined): entry is StoredEntry =>
    entry?.fields['type'] === tokenType;

  const look = async (path: string): Promise<void> => {
    const entry = await cacheOf(rest, secrets).get(path, { type: 'any' });
    if (!isOurs(entry)) return;
    const secret = entry.read();
    const { namespace = '', annotations = {}, uid = '' } = secret.metadata;
    const [owner = '', ownerUid] = [annotations[accountName], annotations[accountUid]];
    if (owner === '') return;
    const account = await cacheOf(rest, accounts).get(`${namespace}/${owner}`, { type: 'fresh' });
    const found = account?.metadata.uid ?? '';
    if (account === undefined || (ownerUid !== undefined && ownerUid !== found)) {
      const ref = refOf(secrets, namespace, secret.metadata.name ?? '');
      await unlessGone(client.delete(ref, { preconditions: { uid } }));
      return;
    }
    const filled = await filledFor(context, secret, { name: owner, uid: found });
    if (!equalJson(filled, secret)) await unlessGone(client.update(filled));
  };

  const queue = new WorkQueue(look, context);
  const ofSecrets = inform({
    ...context,
    cache: () => cacheOf(rest, secrets),
    tell: ({ path, after }) => {
      if (isOurs(after)) queue.add(path, path);
    },
  });
  const ofAccounts = inform({
    ...context,
    cache: () => cacheOf(rest, accounts),
    tell: ({ path, before, after }) => {
      // Deletes the tokens of a deleted ServiceAccount, so that a new one with the same name does
      // not inherit them.
      if (before === undefined || after !== undefined) return;
      const namespace = path.slice(0, path.indexOf('/'));
      for (const entry of cacheOf(rest, secrets).all(namespace))
        if (isOurs(entry)) queue.add(entry.path, entry.path);
    },
  });
  await Promise.all([ofSecrets.synced, ofAccounts.synced]);
}

async function filledFor(
  { rest, rootCa }: ControllerContext,
  secret: KubeObject,
  account: ClaimedObject,
): Promise<KubeObject> {
  const { namespace = '', name = '', annotations } = secret.metadata;
  const data = isJsonObject(secret['data']) ? secret['data'] : {};
  const base64 = (value: string): string => Buffer.from(value).toString('base64');
  const ofAccount = { [accountName]: account.name, [accountUid]: account.uid };
  const token =
    text(data, 'token') ||
    base64(await rest.accountTokens.issueForSecret(namespace, account, name));
  return {
    ...secret,
    metadata: { ...secret.metadata, annotations: { ...annotations, ...ofAccount } },
    data: {
      ...data,
      ...(rootCa !== undefined && { 'ca.crt': base64(rootCa.bundle) }),
      namespace: text(data, 'namespace') || base64(namespace),
      token,
    },
  };
}
