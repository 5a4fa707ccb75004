// Strategy for VolumeAttributesClass, a set of parameters that can be applied to a volume in use.
import { ageColumn, classNameColumn, column } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import {
  createValidator,
  createUpdateValidator,
  objectValidator,
} from '../validation/validators.ts';
import { isEmpty } from '../../apimachinery/field-accessors.ts';
import { provisionerName, storageParameters, updatesForbidden } from './storage-class.ts';

const attributesClass = objectValidator({
  driverName: provisionerName,
  parameters: (value, ctx) => {
    if (isEmpty(value)) ctx.required('', 'must contain at least one key/value pair');
    storageParameters(value, ctx);
  },
});

export const volumeAttributesClass: Kind = {
  shortNames: ['vac'],
  returnsDeletedObject: true,
  columns: [
    classNameColumn('volumeattributesclass.alpha.kubernetes.io/is-default-class'),
    column('DriverName', 'Driver the attributes are for.', 'driverName'),
    ageColumn,
  ],

  validate: createValidator(attributesClass),
  validateUpdate: createUpdateValidator(updatesForbidden('driverName', 'parameters')),
};
