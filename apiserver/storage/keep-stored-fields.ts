// A write of a custom resource prunes it to the schemas of the requested version and of the storage
// version. A controller that changes only metadata must not lose data in that way.
import { encodeUnpooled } from '../../runtime/memory/unpooled.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import { goJson, printMembers } from '../apimachinery/json/go-json.ts';
import { stringifyJson } from '../apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../apimachinery/kube-object.ts';
import { parseStored } from './codec.ts';
import type { StorageVersion } from './storage-version.ts';

/**
 * Returns the value to store: `next`, or if that lacks a field of `previous`, the version and the
 * content of `previous` with the metadata of `next`.
 */
export async function keepStoredFields(
  previous: Uint8Array,
  next: Uint8Array,
  { usesWebhook }: StorageVersion,
): Promise<Uint8Array> {
  await yieldBeforeItem(previous.length);
  const before = parseStored(previous);
  await yieldBeforeItem(next.length);
  const after = parseStored(next);
  // A conversion webhook may drop fields, or move them to a label or an annotation, so its result is
  // not stored. The labels and annotations then stay with the content to which they belong.
  const isConverted = usesWebhook && before.apiVersion !== after.apiVersion;
  const { labels, annotations } = before.metadata;
  if (isConverted) Object.assign(after.metadata, { labels, annotations });
  before.metadata = after.metadata;
  await yieldBeforeItem(previous.length);
  if (!isConverted && hasFieldsOf(before, after)) return next;
  const head = { kind: before.kind, apiVersion: before.apiVersion, metadata: after.metadata };
  const members = [stringifyJson(head).slice(0, -1), ...printMembers(before, goJson, head)];
  return encodeUnpooled(`${members.join(',')}}`);
}

function hasFieldsOf(before: Json | undefined, after: Json | undefined): boolean {
  if (before === after) return true;
  if (Array.isArray(before))
    return Array.isArray(after) && before.every((item, index) => hasFieldsOf(item, after[index]));
  if (!isJsonObject(before)) return after !== undefined;
  return (
    isJsonObject(after) &&
    Object.keys(before).every(
      (key) => Object.hasOwn(after, key) && hasFieldsOf(before[key], after[key]),
    )
  );
}
