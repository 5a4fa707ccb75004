// What /status of a built-in kind neither writes nor owns: whoever applies a whole object there takes its spec from nobody.
import { ownValue } from '../apimachinery/json/json.js';

export const metadataFields = ['labels', 'annotations', 'finalizers', 'ownerReferences'] as const;
type MetadataField = (typeof metadataFields)[number];

/** Metadata that a status does not bring along, by the plural of a built-in kind. */
const leftAlone: Readonly<Record<string, readonly MetadataField[]>> = {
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

export const metadataLeftAlone = (plural: string): readonly MetadataField[] =>
  ownValue(leftAlone, plural) ?? [];

const specAlone: readonly string[] = ['spec'];
const unowned = new Map(
  Object.entries(leftAlone).map(([plural, fields]) => [
    plural,
    [...specAlone, ...fields.map((field) => `metadata.${field}`)],
  ]),
);

/** Dotted paths; always the same list for a kind. */
export const fieldsNoStatusOwns = (plural: string): readonly string[] =>
  unowned.get(plural) ?? specAlone;
