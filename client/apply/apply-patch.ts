// The parts of applying a manifest that need the built-in type data.
import { cloneJson, stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  parseApiVersion,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { anything, type Type } from '../../apiserver/apimachinery/compiled-type.ts';
import { runToCompletion } from '../../apiserver/apimachinery/incremental.ts';
import { applyStrategicMergePatch } from '../../apiserver/patch/strategic-merge.ts';
import { createThreeWayPatch } from './three-way-patch.ts';
import { typeOf } from '../../apiserver/schema/compile-type.ts';
import { kubernetesTypes } from '../../apiserver/schema/type-registry.ts';

export interface ApplyPatch {
  readonly type: 'strategic' | 'merge';
  readonly patch: JsonObject;
}

export function builtInTypeOf({ apiVersion, kind }: KubeObject): Type | undefined {
  const name = kubernetesTypes.nameOf({ ...parseApiVersion(apiVersion), kind });
  return name === undefined ? undefined : typeOf(name, kubernetesTypes);
}

/** Returns the patch of a client-side apply, or undefined if there is nothing to change. */
export function createApplyPatch(
  previous: JsonObject,
  desired: KubeObject,
  live: KubeObject,
): ApplyPatch | undefined {
  const type = builtInTypeOf(desired);
  const patch = createThreeWayPatch({ previous, desired, live }, type);
  if (Object.keys(patch).length === 0) return undefined;
  return { type: type === undefined ? 'merge' : 'strategic', patch };
}

/**
 * Converts a strategic merge patch that replaces a list, because kube-apiserver would move the items
 * with the same merge key together. The list contains copies of other clients' items, so a
 * precondition keeps the patch from undoing a change to them that was made after the read.
 */
export function toGuardedMergePatch(strategic: JsonObject, live: KubeObject): ApplyPatch {
  const type = builtInTypeOf(live) ?? anything;
  const desired = runToCompletion(applyStrategicMergePatch(cloneJson(live), strategic, type));
  const patch = createThreeWayPatch({ previous: live, desired, live }, undefined);
  const metadata = isJsonObject(patch['metadata']) ? patch['metadata'] : {};
  patch['metadata'] = { resourceVersion: live.metadata.resourceVersion, ...metadata };
  return { type: 'merge', patch };
}

/**
 * Returns a copy that server-side apply accepts. Of list items with the same key, such as two
 * environment variables with one name, only the last is kept.
 */
export function withoutRepeatedItems(object: KubeObject): KubeObject {
  const copy = cloneJson(object);
  dropRepeatedItems(copy, builtInTypeOf(object));
  return copy;
}

function dropRepeatedItems(value: Json | undefined, type: Type | undefined): void {
  if (isJsonObject(value)) {
    for (const [name, member] of Object.entries(value))
      dropRepeatedItems(member, type?.map?.fields.get(name)?.type);
  }
  const list = type?.list;
  if (!Array.isArray(value) || list === undefined || list.kind === 'atomic') return;
  const keyOf = (item: Json): string =>
    stringifyJson(
      isJsonObject(item) && list.kind === 'map'
        ? list.keys.map((key) => item[key.name] ?? key.default ?? null)
        : item,
    );
  value.splice(0, value.length, ...new Map(value.map((item) => [keyOf(item), item])).values());
  for (const item of value) dropRepeatedItems(item, list.item);
}
