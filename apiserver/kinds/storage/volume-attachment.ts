// Strategy for VolumeAttachment, which asks a driver to attach a named or inline volume to a node.
import { column, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { volumeSourceDefaults } from '../core/pod/volume-defaults.ts';
import { defaults } from '../validation/defaults.ts';
import {
  createValidator,
  objectValidator,
  ifSet,
  stopAtFirstError,
  mustBeNonEmpty,
  evenIfUnset,
  createStatusValidator,
  type FieldValidator,
  fromRelease,
  declaredImmutable,
  createUpdateValidator,
} from '../validation/validators.ts';
import { getBool, isSet } from '../../apimachinery/field-accessors.ts';
import { withStatus } from '../validation/status.ts';
import { between, subdomain, maxBytes } from '../validation/value-validators.ts';
import { stringOrEmpty } from '../../apimachinery/kube-object.ts';
import { inlineVolumeSpec } from '../core/persistent-volume.ts';
import { declaredDriverName } from '../validation/declared-formats.ts';

const source = stopAtFirstError(
  objectValidator((source, ctx) => {
    const isNamed = isSet(source, 'persistentVolumeName');
    const detail = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';
    if (isNamed && isSet(source, 'inlineVolumeSpec')) ctx.forbidden('', detail);
    if (!isNamed && !isSet(source, 'inlineVolumeSpec')) ctx.required('', detail);
  }),
  {
    persistentVolumeName: ifSet(mustBeNonEmpty('must specify non empty persistentVolumeName')),
    inlineVolumeSpec,
  },
);

const spec = objectValidator({
  attacher: mustBeNonEmpty(),
  source: evenIfUnset(source),
  nodeName: subdomain,
});

/** Before 1.36, only a create checks these. */
const names = { attacher: declaredDriverName, source: { persistentVolumeName: ifSet(subdomain) } };

// Before 1.37, kube-apiserver enforces 1 KiB, but its message has another limit.
const earlierMessage: FieldValidator = (text, ctx) => {
  if (Buffer.byteLength(stringOrEmpty(text)) > 1024) ctx.tooLong('', 256 * 1024);
};

const error = {
  message: fromRelease(37, maxBytes(1024), earlierMessage),
  errorCode: ifSet(between(0, 2 ** 31 - 1)),
};

export const volumeAttachment: Kind = {
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column('Attacher', 'Driver that attaches.', 'spec.attacher', { format: 'name' }),
    column('PV', 'Volume to attach.', 'spec.source.persistentVolumeName'),
    column('Node', 'Node to attach to.', 'spec.nodeName'),
    column('Attached', 'Whether it is attached.', (item) => getBool(item, 'status', 'attached'), {
      type: 'boolean',
    }),
  ),

  applyDefaults: defaults({
    spec: defaults({ source: defaults({ inlineVolumeSpec: volumeSourceDefaults }) }),
  }),
  ...withStatus({ attached: false }),
  validate: createValidator({ spec: evenIfUnset([spec, fromRelease(36, names)]) }),
  validateCreate: createValidator({ spec: evenIfUnset(fromRelease(36, [], names)) }),
  validateUpdate: createUpdateValidator(declaredImmutable('spec')),
  validateStatusUpdate: createStatusValidator({
    status: { attachError: error, detachError: error },
  }),
  allowUnconditionalUpdate: false,
  checksNameOn: ['create', 'update', 'status'],
};
