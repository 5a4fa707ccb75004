// Lists the keys of ConfigMaps and Secrets that a Pod's containers read, and how they read them.
// config-changes.ts uses this to find the Pods that keep an old value after an upgrade.
import { posix } from 'node:path';
import {
  getObjects,
  getOptionalString,
  getString,
  getStringMap,
} from '../../../../apiserver/apimachinery/field-accessors.ts';
import { isJsonObject, type JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import type { Container } from '../../../../simulation/behaviors/container-plan.ts';
import { allContainersOf } from '../../snapshot/pods.ts';
import type { AnyObject } from '../../snapshot/snapshot.ts';

export interface ConfigUse {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly keys: 'all' | readonly string[];
  /**
   * Whether the container gets the value only when it starts. A kubelet updates the files of a
   * volume, but neither a variable nor a `subPath` mount:
   * https://kubernetes.io/docs/concepts/configuration/configmap/#mounted-configmaps-are-updated-automatically
   */
  readonly isReadOnce: boolean;
}

/** The fields that can refer to a ConfigMap or Secret, each with the kind that it refers to. */
const kindByField = {
  configMap: 'ConfigMap',
  configMapRef: 'ConfigMap',
  configMapKeyRef: 'ConfigMap',
  secret: 'Secret',
  secretRef: 'Secret',
  secretKeyRef: 'Secret',
} as const;

interface ReferencedConfig extends Pick<ConfigUse, 'kind' | 'name'> {
  /** The value of the field, such as `{ name: 'db', key: 'password' }`. */
  readonly reference: JsonObject;
}

/** Returns the ConfigMap or Secret of a variable, an `envFrom` item, a volume or a projection. */
function findReferencedConfig(source: JsonObject | undefined): ReferencedConfig | undefined {
  for (const [field, kind] of Object.entries(kindByField)) {
    const reference = source?.[field];
    if (!isJsonObject(reference)) continue;
    const name = getString(reference, 'name') || getString(reference, 'secretName');
    return { kind, name, reference };
  }
  return undefined;
}

function* variableUsesOf({ env = [], envFrom = [] }: Container): Iterable<ConfigUse> {
  for (const source of [...env.map(({ valueFrom }) => valueFrom), ...envFrom]) {
    const config = findReferencedConfig(source);
    if (config === undefined) continue;
    const key = getOptionalString(config.reference, 'key');
    const keys = key === undefined ? 'all' : [key];
    yield { kind: config.kind, name: config.name, keys, isReadOnce: true };
  }
}

/**
 * Returns the keys that a mount makes visible. `items` maps keys to file paths. Without any, each
 * key is a file of its own name, so a `subPath` is itself a key.
 */
function mountedKeys(items: readonly JsonObject[], subPath: string): ConfigUse['keys'] {
  const isWholeVolume = subPath === '';
  if (items.length === 0) return isWholeVolume ? 'all' : [subPath];
  return items
    .filter((item) => isWholeVolume || isInSubPath(getString(item, 'path'), subPath))
    .map((item) => getString(item, 'key'));
}

/** A `subPath` may name a file, or a directory that contains it. */
export const isInSubPath = (file: string, subPath: string): boolean =>
  posix.join(file, '/').startsWith(posix.join(subPath, '/'));

function* volumeUsesOf(pod: Pod, { volumeMounts = [] }: Container): Iterable<ConfigUse> {
  for (const { name, subPath = '' } of volumeMounts) {
    const volume = pod.spec.volumes?.find((it) => it.name === name);
    const hasSubPath = subPath !== '';
    for (const source of volume?.projected?.sources ?? [volume]) {
      const config = findReferencedConfig(source);
      if (config === undefined) continue;
      const keys = mountedKeys(getObjects(config.reference, 'items'), subPath);
      yield { kind: config.kind, name: config.name, keys, isReadOnce: hasSubPath };
    }
  }
}

export const configUsesOf = (pod: Pod): ConfigUse[] =>
  allContainersOf(pod).flatMap((container) => [
    ...variableUsesOf(container),
    ...volumeUsesOf(pod, container),
  ]);

/** Returns the `data` and the `binaryData` of a ConfigMap or Secret as one map. */
export const dataOf = (config: AnyObject | undefined): Readonly<Record<string, string>> => ({
  ...getStringMap(config, 'data'),
  ...getStringMap(config, 'binaryData'),
});

export const dataKeysOf = (config: AnyObject | undefined): string[] => Object.keys(dataOf(config));
