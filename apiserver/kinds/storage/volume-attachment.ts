// Strategy for VolumeAttachment, which asks a driver to attach a named or inline volume to a node.
import { column, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { volumeSourceDefaults } from '../core/pod/volume-defaults.js';
import { defaults } from '../validation/defaults.js';
import {
  against,
  facts,
  given,
  immutable,
  inTurn,
  optional,
  required,
  struct,
} from '../validation/validators.js';
import { flag, isSet } from '../validation/field-accessors.js';
import { withStatus } from '../validation/status.js';
import { between, csiDriverName, subdomain } from '../validation/value-validators.js';

const source = inTurn(
  facts((source, at) => {
    const isNamed = isSet(source, 'persistentVolumeName');
    const why = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName';
    if (isNamed && isSet(source, 'inlineVolumeSpec')) at.forbidden('', why);
    if (!isNamed && !isSet(source, 'inlineVolumeSpec')) at.required('', why);
  }),
  {
    persistentVolumeName: given(required('must specify non empty persistentVolumeName', subdomain)),
  },
);

const spec = facts({
  attacher: csiDriverName,
  source: struct(source),
  nodeName: optional(subdomain),
});

const error = { errorCode: given(between(0, 2 ** 31 - 1)) };

export const volumeAttachment: Kind = {
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column('Attacher', 'Driver that attaches.', 'spec.attacher', { format: 'name' }),
    column('PV', 'Volume to attach.', 'spec.source.persistentVolumeName'),
    column('Node', 'Node to attach to.', 'spec.nodeName'),
    column('Attached', 'Whether it is attached.', (item) => flag(item, 'status', 'attached'), {
      type: 'boolean',
    }),
  ),

  applyDefaults: defaults({
    spec: defaults({ source: defaults({ inlineVolumeSpec: volumeSourceDefaults }) }),
  }),
  ...withStatus({ attached: false }),
  validate: against({ spec: struct(spec) }),
  validateUpdate: immutable('spec'),
  validateStatusUpdate: against({ status: { attachError: error, detachError: error } }),
  allowUnconditionalUpdate: false,
};
