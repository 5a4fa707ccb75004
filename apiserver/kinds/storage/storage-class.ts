// Strategy for StorageClass. The fields that determine provisioning are immutable.
import { stringifyJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type KubeObject } from '../../apimachinery/kube-object.js';
import { isQualifiedName } from '../../apimachinery/validation/names.js';
import { ageColumn, column, nameColumn, objectAt, textAt, textOf } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import type { Column } from '../resource.js';
import { defaults, whenEmpty } from '../validation/defaults.js';
import {
  against,
  againstOld,
  type Fact,
  facts,
  list,
  required,
  type Rule,
  unchanged,
  unique,
} from '../validation/validators.js';
import {
  children,
  flag,
  isEmpty,
  sameMeaning,
  text,
  textMapOf,
} from '../validation/field-accessors.js';
import { whyRenamed } from '../validation/deprecation-warnings.js';
import { format, qualifiedName } from '../validation/value-validators.js';

const parametersBytesMax = 256 * 1024;
const parametersMax = 512;

/** Validates the parameters that are passed to a storage driver. */
export const parameters: Fact = (value, at) => {
  const entries = Object.entries(textMapOf(value));
  if (entries.length > parametersMax) {
    at.tooLong('', parametersMax);
    return;
  }
  let bytes = 0;
  for (const [key, text] of entries) {
    if (key === '') at.invalid('', key, 'field can not be empty.');
    bytes += Buffer.byteLength(key) + Buffer.byteLength(text);
  }
  if (bytes > parametersBytesMax) at.tooLong('', parametersBytesMax);
};

/** Rejects changes to these fields, with the error message that the storage.k8s.io group uses. */
export const updatesForbidden =
  (...fields: readonly string[]): Rule<KubeObject> =>
  (object, at) => {
    for (const field of fields)
      if (!sameMeaning(object[field], at.scope[field]))
        at.forbidden(field, `updates to ${field} are forbidden.`);
  };

const topology = facts({
  matchLabelExpressions: list({ values: required(list(unique)), key: [qualifiedName, unique] }),
});

/** Rejects empty and duplicate terms. Like kube-apiserver, it reports both as duplicates. */
const differentTerms: Fact = (value, at) => {
  if (!Array.isArray(value)) return;
  const seen = new Set(['']);
  at.items(value, (term, at) => {
    const expressions = isJsonObject(term) ? term['matchLabelExpressions'] : undefined;
    const own = isEmpty(expressions) ? '' : stringifyJson(expressions ?? '');
    if (seen.size === seen.add(own).size) at.duplicate('matchLabelExpressions', '');
  });
};

const storageClassFacts = facts({
  provisioner: required(format((name) => isQualifiedName(name.toLowerCase()))),
  parameters,
  allowedTopologies: [list(topology), differentTerms],
});

function topologyWarnings(storageClass: KubeObject): string[] {
  return children(storageClass, 'allowedTopologies').flatMap((term, at) =>
    children(term, 'matchLabelExpressions').flatMap((expression, index) => {
      const why = whyRenamed(text(expression, 'key'));
      const path = `allowedTopologies[${at}].matchLabelExpressions[${index}].key`;
      return why === undefined ? [] : [`${path}: ${why}`];
    }),
  );
}

/** Returns a Name column that appends `(default)` if one of the annotations is 'true'. */
export const classNameColumn = (...annotations: readonly string[]): Column => ({
  ...nameColumn,
  cell: (item) => {
    const marks = objectAt(item, 'metadata', 'annotations');
    const isDefault = annotations.some((key) => textAt(marks, key) === 'true');
    return `${textAt(item, 'metadata', 'name')}${isDefault ? ' (default)' : ''}`;
  },
});

export const storageClass: Kind = {
  shortNames: ['sc'],
  returnsDeletedObject: true,
  columns: [
    classNameColumn(
      'storageclass.kubernetes.io/is-default-class',
      'storageclass.beta.kubernetes.io/is-default-class',
    ),
    column('Provisioner', 'Provisioner that creates the volumes.', 'provisioner'),
    column(
      'ReclaimPolicy',
      'What happens to a volume when its claim is deleted.',
      textOf('reclaimPolicy', 'Delete'),
    ),
    column('VolumeBindingMode', 'When a claim is bound.', textOf('volumeBindingMode', 'Immediate')),
    column('AllowVolumeExpansion', 'Whether volumes can be expanded.', (item) =>
      flag(item, 'allowVolumeExpansion'),
    ),
    ageColumn,
  ],

  applyDefaults: defaults({
    reclaimPolicy: whenEmpty('Delete'),
    volumeBindingMode: 'Immediate',
  }),
  validate: against(storageClassFacts),
  validateUpdate: againstOld(
    updatesForbidden('parameters', 'provisioner', 'reclaimPolicy'),
    unchanged('volumeBindingMode'),
  ),
  warnings: topologyWarnings,
};
