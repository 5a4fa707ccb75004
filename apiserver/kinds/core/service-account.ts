// Strategy for ServiceAccount. It needs no validation beyond its schema.
import { column, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { children } from '../validation/field-accessors.js';
import { accountAnnotations, annotationWarnings } from '../validation/deprecation-warnings.js';

/** Strips every field except `name` from the references in `secrets`. */
function keepSecretNames(account: KubeObject): void {
  const secrets = children(account, 'secrets');
  if (secrets.length > 0)
    account['secrets'] = secrets.map(({ name }) => (name === undefined ? {} : { name }));
}

export const serviceAccount: Kind = {
  shortNames: ['sa'],
  returnsDeletedObject: true,
  prepareForCreate: keepSecretNames,
  prepareForUpdate: keepSecretNames,
  columns: withNameAndAge(
    column('Secrets', 'Number of secrets.', (item) => children(item, 'secrets').length),
  ),
  warnings: (account, old) => {
    const before = old === undefined ? [] : annotationWarnings(old, accountAnnotations);
    return before.length > 0 ? [] : annotationWarnings(account, accountAnnotations);
  },
};
