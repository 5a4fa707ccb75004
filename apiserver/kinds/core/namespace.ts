// Strategy for Namespace. Each namespace is labeled with its name, and the `kubernetes` finalizer
// blocks its removal until its contents are deleted.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { column, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { always, defaults, whenEmpty } from '../validation/defaults.js';
import { against, all, atList, list, type Rule } from '../validation/validators.js';
import { child, copyField, ensure, isSet, text, texts } from '../validation/field-accessors.js';
import { keepStatus } from '../validation/status.js';
import { qualifiedName, textThat } from '../validation/value-validators.js';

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
  const spec = ensure(namespace, 'spec');
  const finalizers = texts(spec, 'finalizers');
  if (!finalizers.includes(finalizer)) spec['finalizers'] = [...finalizers, finalizer];
  labelWithName(namespace);
}

const statusDefaults = defaults({ status: always({ phase: whenEmpty('Active') }) });

/** `spec.finalizers` can be changed only through /finalize. */
function prepareForUpdate(namespace: KubeObject, old: KubeObject): void {
  keepStatus(namespace, old);
  const spec: JsonObject = ensure(namespace, 'spec');
  copyField(spec, child(old, 'spec'), 'finalizers');
}

const standardFinalizers = ['kubernetes', 'orphan', 'foregroundDeletion'];

const finalizerName = all(
  qualifiedName,
  textThat(
    (name) => name.includes('/') || standardFinalizers.includes(name),
    'name is neither a standard finalizer name nor is it fully qualified',
  ),
);

/**
 * Validates an update to /finalize. A finalizer that no controller removes would block deletion
 * forever.
 */
export const finalizerErrors = against({ spec: { finalizers: list(finalizerName) } });

const checkPhase: Rule = (namespace, at) => {
  const phase = text(namespace, 'status', 'phase');
  const isDeleted = isSet(namespace, 'metadata', 'deletionTimestamp');
  const [only, when] = isDeleted ? ['Terminating', 'not empty'] : ['Active', 'empty'];
  if (phase !== only)
    at.invalid('status.Phase', phase, `may only be '${only}' if \`deletionTimestamp\` is ${when}`);
};

export const namespace: Kind = {
  shortNames: ['ns'],
  columns: withNameAndAge(column('Status', 'Active or Terminating.', 'status.phase')),
  selectableFields: { 'status.phase': '' },

  name: 'dns-label',
  applyDefaults: (namespace) => {
    labelWithName(namespace);
    statusDefaults(namespace);
  },
  prepareForCreate,
  prepareForUpdate,
  validate: against({ spec: { finalizers: list(atList(finalizerName)) } }),
  validateStatusUpdate: against(checkPhase),
};
