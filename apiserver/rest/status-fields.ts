// The fields that /status of a built-in kind neither writes nor owns, so that applying a whole
// object there does not take ownership of its spec.
import { ownValue } from '../apimachinery/json/json.ts';
import { defaultRelease, type Release } from '../releases/release.ts';

const metadataFields = ['labels', 'annotations', 'finalizers', 'ownerReferences'] as const;
type MetadataField = (typeof metadataFields)[number];

/** The metadata fields that a status update cannot change, by resource. */
const preservedMetadata: Readonly<Record<string, readonly MetadataField[]>> = {
  deployments: ['labels'],
  pods: ['ownerReferences'],
  apiservices: metadataFields,
  csinodes: metadataFields,
  devicetaintrules: metadataFields,
  flowschemas: metadataFields,
  podcertificaterequests: metadataFields,
  prioritylevelconfigurations: metadataFields,
  resourceclaims: metadataFields,
  servicecidrs: metadataFields,
  storageversionmigrations: metadataFields,
  validatingadmissionpolicies: metadataFields,
  volumeattachments: metadataFields,
};

const specOnly: readonly string[] = ['spec'];
const specAndMetadata: readonly string[] = ['spec', 'metadata'];

const unowned = new Map<string, readonly string[]>([
  ...Object.entries(preservedMetadata).map(
    ([plural, fields]) =>
      [
        plural,
        fields === metadataFields
          ? specAndMetadata
          : [...specOnly, ...fields.map((field) => `metadata.${field}`)],
      ] as const,
  ),
  ['pods', ['spec', 'metadata.ownerReferences', 'metadata.deletionTimestamp']],
  ['certificatesigningrequests', ['spec', 'status.conditions']],
]);

/** Returns dotted paths. The same array instance is returned for each call with a resource. */
export function fieldsIgnoredByStatus(
  plural: string,
  release: Release = defaultRelease,
): readonly string[] {
  // Before 1.35, an apply owns a claim's metadata even though it cannot change it.
  if (plural === 'resourceclaims' && !release.hasRule(35)) return specOnly;
  // Before 1.36, a write to a CRD's status changes its metadata without owning it.
  if (plural === 'customresourcedefinitions' && !release.hasRule(36)) return specAndMetadata;
  return unowned.get(plural) ?? specOnly;
}

/** The metadata that no subresource of a built-in kind resets. Validation rejects most changes. */
export const identityFields = [
  'name',
  'generateName',
  'uid',
  'deletionGracePeriodSeconds',
] as const;

/** Returns the metadata fields that a status update takes from the request. */
export function metadataWrittenByStatus(plural: string): readonly string[] {
  const preserved = ownValue(preservedMetadata, plural) ?? [];
  if (plural === 'flowschemas' || plural === 'prioritylevelconfigurations') return [];
  const ignoresDeletion =
    plural === 'pods' || (preserved === metadataFields && plural !== 'apiservices');
  return [
    ...metadataFields.filter((field) => !preserved.includes(field)),
    ...identityFields,
    ...(ignoresDeletion ? [] : ['deletionTimestamp']),
  ];
}
