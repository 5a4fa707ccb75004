// Checks which Secrets a Pod references. A ServiceAccount with the annotation
// kubernetes.io/enforce-mountable-secrets limits its Pods to the Secrets that it lists. Mirror Pods
// may reference none.
import { getObjects, isSet, getString } from '../../apimachinery/field-accessors.ts';
import { isJsonObject, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.ts';

const enforceAnnotation = 'kubernetes.io/enforce-mountable-secrets';

export const enforcesMountableSecrets = ({ metadata: { annotations } }: KubeObject): boolean =>
  /^(?:1|t|T|true|TRUE|True)$/.test(annotations?.[enforceAnnotation] ?? '');

const containerTypes: Readonly<Record<string, string>> = {
  initContainers: 'init container',
  containers: 'container',
  ephemeralContainers: 'ephemeral container',
};

/**
 * Returns an error message for the first Secret that the ServiceAccount does not allow, or
 * undefined. `lists` names the container lists to check.
 */
export function checkMountableSecrets(
  serviceAccount: KubeObject,
  spec: JsonObject,
  lists: readonly string[],
): string | undefined {
  const allowed = namesOf(serviceAccount, 'secrets');
  const { name: accountName = '' } = serviceAccount.metadata;
  for (const { messagePrefix, name } of secretReferences(spec, lists))
    if (!allowed.has(name))
      return `${messagePrefix} secret.secretName="${name}" is not allowed because service account ${accountName} does not reference that secret`;
  // An update of ephemeral containers cannot change the volumes or the pull secrets.
  if (!lists.includes('containers')) return undefined;
  const pullSecrets = namesOf(serviceAccount, 'imagePullSecrets');
  for (const [index, secret] of getObjects(spec, 'imagePullSecrets').entries()) {
    const name = getString(secret, 'name');
    if (!pullSecrets.has(name))
      return `imagePullSecrets[${index}].name="${name}" is not allowed because service account ${accountName} does not reference that imagePullSecret`;
  }
  return undefined;
}

const namesOf = (serviceAccount: KubeObject, list: string): ReadonlySet<string> =>
  new Set(getObjects(serviceAccount, list).map((secret) => getString(secret, 'name')));

interface SecretReference {
  readonly messagePrefix: string;
  readonly name: string;
}

function* secretReferences(spec: JsonObject, lists: readonly string[]): Generator<SecretReference> {
  if (lists.includes('containers'))
    for (const volume of getObjects(spec, 'volumes'))
      if (isSet(volume, 'secret'))
        yield { messagePrefix: 'volume with', name: getString(volume, 'secret', 'secretName') };
  for (const list of lists) {
    for (const container of getObjects(spec, list)) {
      const prefix = `${containerTypes[list] ?? list} ${getString(container, 'name')} with`;
      for (const variable of getObjects(container, 'env'))
        if (isSet(variable, 'valueFrom', 'secretKeyRef'))
          yield {
            messagePrefix: `${prefix} envVar ${getString(variable, 'name')} referencing`,
            name: getString(variable, 'valueFrom', 'secretKeyRef', 'name'),
          };
      for (const source of getObjects(container, 'envFrom'))
        if (isSet(source, 'secretRef'))
          yield {
            messagePrefix: `${prefix} envFrom referencing`,
            name: getString(source, 'secretRef', 'name'),
          };
    }
  }
}

export function referencesSecrets(spec: JsonObject): boolean {
  if (getObjects(spec, 'imagePullSecrets').length > 0) return true;
  for (const _reference of secretReferences(spec, Object.keys(containerTypes))) return true;
  return getObjects(spec, 'volumes').some(
    (volume) =>
      getObjects(volume, 'projected', 'sources').some((source) => isSet(source, 'secret')) ||
      Object.values(volume).some((source) => isJsonObject(source) && refersToSecret(source)),
  );
}

const refersToSecret = (source: JsonObject): boolean =>
  ['secretName', 'secretRef', 'nodePublishSecretRef'].some((field) => isSet(source, field));
