// Checks which Secrets a Pod references. A ServiceAccount with the annotation
// kubernetes.io/enforce-mountable-secrets limits its Pods to the Secrets that it lists. Mirror Pods
// may reference none.
import { children, isSet, text } from '../../kinds/validation/field-accessors.js';
import { isJsonObject, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.js';

const enforcement = 'kubernetes.io/enforce-mountable-secrets';

export const limitsSecrets = ({ metadata: { annotations } }: KubeObject): boolean =>
  /^(?:1|t|T|true|TRUE|True)$/.test(annotations?.[enforcement] ?? '');

const kinds: Readonly<Record<string, string>> = {
  initContainers: 'init container',
  containers: 'container',
  ephemeralContainers: 'ephemeral container',
};

/**
 * Returns an error message for the first Secret that the ServiceAccount does not allow, or
 * undefined. `lists` names the container lists to check.
 */
export function secretNotAllowed(
  account: KubeObject,
  spec: JsonObject,
  lists: readonly string[],
): string | undefined {
  const allowed = namesOf(account, 'secrets');
  const { name: owner = '' } = account.metadata;
  for (const { where, name } of usesOf(spec, lists))
    if (!allowed.has(name))
      return `${where} secret.secretName="${name}" is not allowed because service account ${owner} does not reference that secret`;
  if (!lists.includes('containers')) return undefined;
  const pulled = namesOf(account, 'imagePullSecrets');
  for (const [index, secret] of children(spec, 'imagePullSecrets').entries()) {
    const name = text(secret, 'name');
    if (!pulled.has(name))
      return `imagePullSecrets[${index}].name="${name}" is not allowed because service account ${owner} does not reference that imagePullSecret`;
  }
  return undefined;
}

const namesOf = (account: KubeObject, list: string): ReadonlySet<string> =>
  new Set(children(account, list).map((secret) => text(secret, 'name')));

interface Use {
  readonly where: string;
  readonly name: string;
}

function* usesOf(spec: JsonObject, lists: readonly string[]): Generator<Use> {
  if (lists.includes('containers'))
    for (const volume of children(spec, 'volumes'))
      if (isSet(volume, 'secret'))
        yield { where: 'volume with', name: text(volume, 'secret', 'secretName') };
  for (const list of lists) {
    for (const container of children(spec, list)) {
      const who = `${kinds[list] ?? list} ${text(container, 'name')} with`;
      for (const variable of children(container, 'env'))
        if (isSet(variable, 'valueFrom', 'secretKeyRef'))
          yield {
            where: `${who} envVar ${text(variable, 'name')} referencing`,
            name: text(variable, 'valueFrom', 'secretKeyRef', 'name'),
          };
      for (const source of children(container, 'envFrom'))
        if (isSet(source, 'secretRef'))
          yield { where: `${who} envFrom referencing`, name: text(source, 'secretRef', 'name') };
    }
  }
}

/** Returns true if the Pod spec references any Secret. */
export function namesSecrets(spec: JsonObject): boolean {
  if (children(spec, 'imagePullSecrets').length > 0) return true;
  for (const _use of usesOf(spec, Object.keys(kinds))) return true;
  return children(spec, 'volumes').some(
    (volume) =>
      children(volume, 'projected', 'sources').some((source) => isSet(source, 'secret')) ||
      Object.values(volume).some((source) => isJsonObject(source) && refersToSecret(source)),
  );
}

const refersToSecret = (source: JsonObject): boolean =>
  ['secretName', 'secretRef', 'nodePublishSecretRef'].some((field) => isSet(source, field));
