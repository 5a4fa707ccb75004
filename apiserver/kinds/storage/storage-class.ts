// Strategy for StorageClass. The fields that determine provisioning are immutable.
import { stringifyJson } from '../../apimachinery/json/json.ts';
import { isJsonObject, type KubeObject, stringOrEmpty } from '../../apimachinery/kube-object.ts';
import { ageColumn, classNameColumn, column, stringCell } from '../columns/cells.ts';
import { defaultStorageClassAnnotations } from '../default-class.ts';
import type { Kind } from '../kind.ts';
import { defaults } from '../validation/defaults.ts';
import {
  createValidator,
  createUpdateValidator,
  type FieldValidator,
  objectValidator,
  eachItem,
  fromRelease,
  mustBeNonEmpty,
  type ObjectValidator,
  unique,
  ifNonEmpty,
  ifSet,
  declaredImmutable,
} from '../validation/validators.ts';
import {
  getObjects,
  getBool,
  isEmpty,
  getString,
  asStringMap,
  decodedEqual,
} from '../../apimachinery/field-accessors.ts';
import { nodeLabelDeprecation } from '../validation/deprecation-warnings.ts';
import { qualifiedName, oneOf } from '../validation/value-validators.ts';
import { wasSentEmpty } from '../../schema/empty-collections.ts';

const maxParametersBytes = 256 * 1024;
const maxParameters = 512;

export const storageParameters: FieldValidator = (value, ctx) => {
  const entries = Object.entries(asStringMap(value));
  if (entries.length > maxParameters) {
    ctx.tooLong('', maxParameters);
    return;
  }
  let bytes = 0;
  for (const [key, parameterValue] of entries) {
    if (key === '') ctx.invalid('', key, 'field can not be empty.');
    bytes += Buffer.byteLength(key) + Buffer.byteLength(parameterValue);
  }
  if (bytes > maxParametersBytes) ctx.tooLong('', maxParametersBytes);
};

/** Rejects changes to these fields, with the error message that the storage.k8s.io group uses. */
export const updatesForbidden =
  (...fields: readonly string[]): ObjectValidator<KubeObject> =>
  (object, ctx) => {
    for (const field of fields)
      if (wasSentEmpty(object, field) || !decodedEqual(object[field], ctx.old[field]))
        ctx.forbidden(field, `updates to ${field} are forbidden.`);
  };

const provisioningFields = ['parameters', 'provisioner', 'reclaimPolicy'];

const topology = objectValidator({
  matchLabelExpressions: eachItem({
    values: mustBeNonEmpty(eachItem(unique)),
    key: [qualifiedName, unique],
  }),
});

/** Rejects empty and duplicate terms. Like kube-apiserver, it reports both as duplicates. */
const uniqueTerms: FieldValidator = (value, ctx) => {
  if (!Array.isArray(value)) return;
  // An empty term has the key '', so it counts as already seen.
  const seen = new Set(['']);
  ctx.items(value, (term, ctx) => {
    const expressions = isJsonObject(term) ? term['matchLabelExpressions'] : undefined;
    const termKey = isEmpty(expressions) ? '' : stringifyJson(expressions ?? '');
    if (seen.has(termKey)) ctx.duplicate('matchLabelExpressions', '');
    seen.add(termKey);
  });
};

export const provisionerName = mustBeNonEmpty((name, ctx) => {
  qualifiedName(stringOrEmpty(name).toLowerCase(), ctx);
});

const storageClassFields = objectValidator({
  provisioner: provisionerName,
  parameters: storageParameters,
  reclaimPolicy: ifNonEmpty(oneOf('Delete', 'Retain')),
  volumeBindingMode: ifSet(oneOf('Immediate', 'WaitForFirstConsumer')),
  allowedTopologies: [eachItem(topology), uniqueTerms],
});

function topologyWarnings(storageClass: KubeObject): string[] {
  return getObjects(storageClass, 'allowedTopologies').flatMap((term, termIndex) =>
    getObjects(term, 'matchLabelExpressions').flatMap((expression, index) => {
      const deprecation = nodeLabelDeprecation(getString(expression, 'key'));
      const path = `allowedTopologies[${termIndex}].matchLabelExpressions[${index}].key`;
      return deprecation === undefined ? [] : [`${path}: ${deprecation}`];
    }),
  );
}

export const storageClass: Kind = {
  shortNames: ['sc'],
  returnsDeletedObject: true,
  columns: [
    classNameColumn(...defaultStorageClassAnnotations),
    column('Provisioner', 'Provisioner that creates the volumes.', 'provisioner'),
    column(
      'ReclaimPolicy',
      'What happens to a volume when its claim is deleted.',
      stringCell('reclaimPolicy', 'Delete'),
    ),
    column(
      'VolumeBindingMode',
      'When a claim is bound.',
      stringCell('volumeBindingMode', 'Immediate'),
    ),
    column('AllowVolumeExpansion', 'Whether volumes can be expanded.', (item) =>
      getBool(item, 'allowVolumeExpansion'),
    ),
    ageColumn,
  ],

  applyDefaults: defaults({
    reclaimPolicy: 'Delete',
    volumeBindingMode: 'Immediate',
  }),
  validate: createValidator(storageClassFields),
  validateUpdate: createUpdateValidator(
    fromRelease(
      36,
      objectValidator(declaredImmutable(...provisioningFields)),
      objectValidator(updatesForbidden(...provisioningFields)),
    ),
    declaredImmutable('volumeBindingMode'),
  ),
  warnings: topologyWarnings,
};
