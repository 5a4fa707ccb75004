// Strategy for VolumeAttachment, which asks a driver to attach a named or inline volume to a node.
import { column, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { volumeSourceDefaults } from '../core/pod/volume-defaults.js';
import { defaults } from '../validation/defaults.js';
import {
  createValidator,
  objectValidator,
  ifSet,
  immutable,
  stopAtFirstError,
  ifNonEmpty,
  mustBeNonEmpty,
  evenIfUnset,
} from '../validation/validators.js';
import { getBool, isSet } from '../../apimachinery/field-accessors.js';
import { withStatus } from '../validation/status.js';
import { between, csiDriverName, subdomain } from '../validation/value-validators.js';

const source = stopAtFirstError(
  objectValidator((source, ctx) => {
    const isNamed = isSet(source, 'persistentVolumeName');
    const detail = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';
    if (isNamed && isSet(source, 'inlineVolumeSpec')) ctx.forbidden('', detail);
    if (!isNamed && !isSet(source, 'inlineVolumeSpec')) ctx.required('', detail);
  }),
  {
    persistentVolumeName: ifSet(
      mustBeNonEmpty('must specify non empty persistentVolumeName', subdomain),
    ),
  },
);

const spec = objectValidator({
  attacher: csiDriverName,
  source: evenIfUnset(source),
  nodeName: ifNonEmpty(subdomain),
});

const error = { errorCode: ifSet(between(0, 2 ** 31 - 1)) };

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
  validate: createValidator({ spec: evenIfUnset(spec) }),
  validateUpdate: immutable('spec'),
  validateStatusUpdate: createValidator({ status: { attachError: error, detachError: error } }),
  allowUnconditionalUpdate: false,
};
