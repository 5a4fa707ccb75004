// Strategy for ServiceAccount. It needs no validation beyond its schema.
import { withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { getObjects } from '../../apimachinery/field-accessors.ts';
import {
  deprecatedServiceAccountAnnotations,
  annotationWarnings,
} from '../validation/deprecation-warnings.ts';

/** Strips every field except `name` from the references in `secrets`. */
function cleanSecretReferences(account: KubeObject): void {
  const secrets = getObjects(account, 'secrets');
  if (secrets.length > 0)
    account['secrets'] = secrets.map(({ name }) => (name === undefined ? {} : { name }));
}

export const serviceAccount: Kind = {
  shortNames: ['sa'],
  returnsDeletedObject: true,
  prepareForCreate: cleanSecretReferences,
  prepareForUpdate: cleanSecretReferences,
  columns: withNameAndAge(),
  warnings: (account, old) => {
    const before =
      old === undefined ? [] : annotationWarnings(old, deprecatedServiceAccountAnnotations);
    return before.length > 0
      ? []
      : annotationWarnings(account, deprecatedServiceAccountAnnotations);
  },
};
