// Replaces $(NAME) with the value of a container's environment variable, as a kubelet does in
// commands, arguments, later variables and `subPathExpr`.
import type { ClusterView } from '../../controllers/framework/reconcile/object-cache.ts';
import type { Pod } from '../../apiserver/kinds/objects.ts';
import type { Container } from './container-plan.ts';

/** Stands for a value that cannot be determined, such as a key of a missing Secret. */
export const unknownValue = '\0';

/** Returns undefined for a variable that is certainly not set. */
export type Environment = (name: string) => string | undefined;

/** Linux cannot pass a longer string to a process. The limit also bounds nested expansions. */
const maxValueLength = 2 ** 17;

/** A reference to a variable that is not set stays as it is, and `$$` becomes `$`. */
export function expand(text: string, environment: Environment): string {
  let length = 0;
  return text.replaceAll(/\$(?:\$|\(([^)$]*)\))/g, (reference, name: string | undefined) => {
    const value = name === undefined ? '$' : (environment(name) ?? reference);
    length += value.length;
    return length > maxValueLength ? unknownValue : value;
  });
}

/** The variables that a kubelet adds for Services. */
export const serviceVariable = /_(SERVICE_HOST|PORT)(_|$)/;

/** The variables are resolved at the first lookup, because most containers need none. */
export function environmentOf(pod: Pod, container: Container, cluster?: ClusterView): Environment {
  let resolved: Environment | undefined;
  return (name) => (resolved ??= resolve(pod, container, cluster))(name);
}

function resolve(pod: Pod, { envFrom = [], env = [] }: Container, cluster?: ClusterView) {
  const values = new Map<string, string>();
  let hasUnknownNames = false;
  const lookUp: Environment = (name) =>
    values.get(name) ?? (hasUnknownNames || serviceVariable.test(name) ? unknownValue : undefined);
  const read = (configMap?: { name?: string | undefined }, secret?: typeof configMap) => {
    const { name = '' } = configMap ?? secret ?? {};
    const object = cluster?.get(configMap ? 'ConfigMap' : 'Secret', pod.metadata.namespace, name);
    // The cache replaces long values with empty ones.
    const decode = (text = ''): string =>
      (secret ? Buffer.from(text, 'base64').toString() : text) || unknownValue;
    const entries = Object.entries(object?.data ?? {});
    return object && new Map(entries.map(([key, text]) => [key, decode(text)]));
  };
  for (const { prefix = '', configMapRef, secretRef } of envFrom) {
    const data = read(configMapRef, secretRef);
    hasUnknownNames ||= data === undefined;
    for (const [key, value] of data ?? []) values.set(prefix + key, value);
  }
  for (const { name, value = '', valueFrom } of env) {
    const { configMapKeyRef, secretKeyRef, fieldRef } = valueFrom ?? {};
    const key = (configMapKeyRef ?? secretKeyRef)?.key;
    const referenced =
      key === undefined
        ? readField(pod, fieldRef?.fieldPath ?? '')
        : read(configMapKeyRef, secretKeyRef)?.get(key);
    values.set(name, valueFrom ? (referenced ?? unknownValue) : expand(value, lookUp));
  }
  return lookUp;
}

export function readField({ metadata, spec }: Pod, path: string): string | undefined {
  const [, map, key = ''] = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(path) ?? [];
  // Until a Pod is bound, controllers and webhooks can still add the key.
  const absent = spec.nodeName === undefined ? undefined : '';
  if (map === 'labels' || map === 'annotations')
    return new Map(Object.entries(metadata[map] ?? {})).get(key) ?? absent;
  return {
    'metadata.name': metadata.name,
    'metadata.namespace': metadata.namespace,
    'metadata.uid': metadata.uid,
    'spec.nodeName': spec.nodeName,
    'spec.host': spec.nodeName,
    'spec.serviceAccountName': spec.serviceAccountName,
  }[path];
}
