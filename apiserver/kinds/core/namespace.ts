// Strategy for Namespace. Each namespace is labeled with its name, and the `kubernetes` finalizer
// blocks its removal until its contents are deleted.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { column, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { defaultObject, defaults, whenEmpty } from '../validation/defaults.ts';
import {
  createValidator,
  allOf,
  reportWithoutIndex,
  eachItem,
  type ObjectValidator,
  createStatusValidator,
} from '../validation/validators.ts';
import {
  getObject,
  copyField,
  getOrCreateObject,
  isSet,
  getString,
  getStrings,
} from '../../apimachinery/field-accessors.ts';
import { keepStatus } from '../validation/status.ts';
import { qualifiedName, stringWhere } from '../validation/value-validators.ts';

const nameLabel = 'kubernetes.io/metadata.name';
const finalizer = 'kubernetes';

/**
 * Also called from `prepareForCreate`, because a generated name is not yet known during defaulting.
 */
function labelWithName({ metadata }: KubeObject): void {
  const { name = '' } = metadata;
  if (name !== '') metadata.labels = { ...metadata.labels, [nameLabel]: name };
}

function prepareForCreate(namespace: KubeObject): void {
  namespace['status'] = { phase: 'Active' };
  const spec = getOrCreateObject(namespace, 'spec');
  const finalizers = getStrings(spec, 'finalizers');
  if (!finalizers.includes(finalizer)) spec['finalizers'] = [...finalizers, finalizer];
  labelWithName(namespace);
}

const statusDefaults = defaults({ status: defaultObject({ phase: whenEmpty('Active') }) });

/** `spec.finalizers` can be changed only through /finalize. */
function prepareForUpdate(namespace: KubeObject, old: KubeObject): void {
  keepStatus(namespace, old);
  const spec: JsonObject = getOrCreateObject(namespace, 'spec');
  copyField(spec, getObject(old, 'spec'), 'finalizers');
}

const standardFinalizers = ['kubernetes', 'orphan', 'foregroundDeletion'];

const finalizerName = allOf(
  qualifiedName,
  stringWhere(
    (name) => name.includes('/') || standardFinalizers.includes(name),
    'name is neither a standard finalizer name nor is it fully qualified',
  ),
);

/**
 * Validates an update to /finalize. A finalizer that no controller removes would block deletion
 * forever.
 */
export const validateNamespaceFinalizers = createValidator({
  spec: { finalizers: eachItem(finalizerName) },
});

const checkPhase: ObjectValidator = (namespace, ctx) => {
  const phase = getString(namespace, 'status', 'phase');
  const isDeleted = isSet(namespace, 'metadata', 'deletionTimestamp');
  const [expectedPhase, timestampState] = isDeleted
    ? ['Terminating', 'not empty']
    : ['Active', 'empty'];
  if (phase !== expectedPhase)
    ctx.invalid(
      'status.Phase',
      phase,
      `may only be '${expectedPhase}' if \`deletionTimestamp\` is ${timestampState}`,
    );
};

export const namespace: Kind = {
  shortNames: ['ns'],
  columns: withNameAndAge(column('Status', 'Active or Terminating.', 'status.phase')),
  selectableFields: { 'status.phase': { whenUnset: '' } },

  nameFormat: 'dns-label',
  applyDefaults: (namespace) => {
    labelWithName(namespace);
    statusDefaults(namespace);
  },
  prepareForCreate,
  prepareForUpdate,
  validate: createValidator({ spec: { finalizers: eachItem(reportWithoutIndex(finalizerName)) } }),
  validateStatusUpdate: createStatusValidator(checkPhase),
};
