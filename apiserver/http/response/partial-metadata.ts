// Builds PartialObjectMetadata by slicing the metadata out of an object's serialized bytes. It
// avoids parsing, because metadata informers list entire clusters this way.
import { metadataSpans } from '../../apimachinery/json/metadata-offsets.ts';
import type { ChunkBuilder } from './chunk-builder.ts';
import { closeBrace } from '../../apimachinery/json/char-codes.ts';

const prefixes = {
  v1: buildPrefix('v1'),
  v1beta1: buildPrefix('v1beta1'),
} as const;

function buildPrefix(version: string): Uint8Array {
  return Buffer.from(
    `{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/${version}","metadata":`,
  );
}

/** `metadata` holds the serialized metadata only. */
export function writePartialMetadata(
  builder: ChunkBuilder,
  metadata: Uint8Array,
  version: 'v1' | 'v1beta1',
): void {
  builder.bytes(prefixes[version]);
  builder.bytes(metadata);
  builder.text('}');
}

export function partialMetadata(object: Uint8Array, version: 'v1' | 'v1beta1'): Uint8Array {
  const prefix = prefixes[version];
  const [start, end] = metadataSpans(object).metadata;
  const bytes = Buffer.allocUnsafe(prefix.length + (end - start) + 1);
  bytes.set(prefix);
  bytes.set(object.subarray(start, end), prefix.length);
  bytes[bytes.length - 1] = closeBrace;
  return bytes;
}
