// kube-apiserver stores built-in kinds as `k8s\0` followed by protobuf. frontdesk reads such values
// and writes JSON, which kube-apiserver also reads.
import { WireReader } from '../../runtime/protobuf/wire-reader.ts';
import { stringifyJson } from '../apimachinery/json/json.ts';
import { isJsonObject, type JsonObject } from '../apimachinery/kube-object.ts';
import { decodeProtobuf } from '../schema/protobuf/decode.ts';
import { messageNameOf, protobufMagic } from '../schema/protobuf/descriptors.ts';

/**
 * Beta versions whose messages have the field numbers of the stable version, with the kinds for
 * which that holds. A release stores a kind in its beta version for one more release after it
 * becomes stable, and an object keeps that version until it is written again.
 */
const compatibleVersions: readonly (readonly [stored: RegExp, stable: string])[] = [
  [/^admissionregistration\.k8s\.io\/v1beta1 \w+AdmissionPolicy(?:Binding)?$/, 'v1'],
  [/^autoscaling\/v2beta2 /, 'v2'],
  [/^(?:batch|policy)\/v1beta1 /, 'v1'],
  [/^certificates\.k8s\.io\/v1beta1 (?:ClusterTrustBundle|PodCertificateRequest)$/, 'v1'],
  [/^(?:coordination|discovery|node|scheduling|storage)\.k8s\.io\/v1beta1 /, 'v1'],
  [/^flowcontrol\.apiserver\.k8s\.io\/v1beta[123] /, 'v1'],
  [/^networking\.k8s\.io\/v1beta1 (?:IPAddress|IngressClass|ServiceCIDR)$/, 'v1'],
  [/^resource\.k8s\.io\/v1beta2 /, 'v1'],
];

function storedMessageName(apiVersion: string, kind: string): string | undefined {
  const exact = messageNameOf(apiVersion, kind);
  if (exact !== undefined) return exact;
  const [, stable] = compatibleVersions.find(([it]) => it.test(`${apiVersion} ${kind}`)) ?? [];
  return stable && messageNameOf(apiVersion.replace(/[^/]+$/, stable), kind);
}

export const isProtobuf = (value: Uint8Array): boolean =>
  protobufMagic.every((byte, index) => value[index] === byte);

/** Returns the object in the version in which it was stored. Throws if it cannot be decoded. */
export function decodeStoredProtobuf(value: Uint8Array): JsonObject {
  const object = decodeProtobuf(value, { nameOf: storedMessageName });
  const { apiVersion, kind, spec, status, endpoints } = object;
  // Protobuf has no type fields in embedded objects, and kube-apiserver restores these ones.
  const claims = kind === 'StatefulSet' && isJsonObject(spec) && spec['volumeClaimTemplates'];
  if (Array.isArray(claims))
    for (const claim of claims.filter(isJsonObject))
      Object.assign(claim, { kind: 'PersistentVolumeClaim', apiVersion: 'v1' });
  // kube-apiserver stores a new claim without a phase, and applies the default when it reads.
  if (kind === 'PersistentVolumeClaim' && isJsonObject(status)) status['phase'] ??= 'Pending';
  if (apiVersion === 'discovery.k8s.io/v1beta1' && Array.isArray(endpoints))
    object['endpoints'] = endpoints.filter(isJsonObject).map(toBetaEndpoint);
  return object;
}

/** In v1beta1, the field numbers of `deprecatedTopology` and `zone` are `topology` and `hints`. */
function toBetaEndpoint({ deprecatedTopology, zone, ...endpoint }: JsonObject): JsonObject {
  if (deprecatedTopology !== undefined) endpoint['topology'] = deprecatedTopology;
  if (typeof zone !== 'string') return endpoint;
  // Zone names are short and ASCII, so the message has survived being decoded as a string.
  const forZones: JsonObject[] = [];
  for (const hints = new WireReader(Buffer.from(zone)); !hints.isAtEnd;) {
    const { field } = hints.tag();
    // Skip the tag and the length of ForZone's only field, `name`.
    const name = Buffer.from(hints.bytes()).toString('utf8', 2);
    if (field === 1) forZones.push({ name });
  }
  return { ...endpoint, hints: forZones.length === 0 ? {} : { forZones } };
}

/** Converts a protobuf value to JSON for display. Any other value is returned unchanged. */
export function protobufToJson(value: Uint8Array): Uint8Array {
  if (!isProtobuf(value)) return value;
  try {
    return Buffer.from(stringifyJson(decodeStoredProtobuf(value)));
  } catch {
    return value;
  }
}
