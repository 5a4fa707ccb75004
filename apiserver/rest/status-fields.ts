// The fields that /status of a built-in kind neither writes nor owns, so that applying a whole
// object there does not take ownership of its spec.
import { ownValue } from '../apimachinery/json/json.js';

export const metadataFields = ['labels', 'annotations', 'finalizers', 'ownerReferences'] as const;
type MetadataField = (typeof metadataFields)[number];

/** The metadata fields that a status update cannot change, by resource. */
const preservedMetadata: Readonly<Record<string, readonly MetadataField[]>> = {
  deployments: ['labels'],
  pods: ['ownerReferences'],
  apiservices: metadataFields,
  flowschemas: metadataFields,
  prioritylevelconfigurations: metadataFields,
  resourceclaims: metadataFields,
  servicecidrs: metadataFields,
  validatingadmissionpolicies: metadataFields,
  volumeattachments: metadataFields,
};

export const metadataPreservedByStatus = (plural: string): readonly MetadataField[] =>
  ownValue(preservedMetadata, plural) ?? [];

const specOnly: readonly string[] = ['spec'];
const unowned = new Map(
  Object.entries(preservedMetadata).map(([plural, fields]) => [
    plural,
    [...specOnly, ...fields.map((field) => `metadata.${field}`)],
  ]),
);

/** Returns dotted paths. The same array instance is returned for each call with a resource. */
export const fieldsIgnoredByStatus = (plural: string): readonly string[] =>
  unowned.get(plural) ?? specOnly;
