// Validates the items of Secret, ConfigMap and downward API volumes.
import { annotated, objectValidator, ifSet, mustBeNonEmpty } from '../../validation/validators.ts';
import { isSet } from '../../../apimachinery/field-accessors.ts';
import { between } from '../../validation/value-validators.ts';
import { volumeDownwardRefs } from './downward-api.ts';
import { localPath } from './paths.ts';

export const fileMode = ifSet(
  annotated(
    between(0, 0o777, 'must be a number between 0 and 0777 (octal), both inclusive'),
    ({ value }) =>
      typeof value === 'number' && /^[0-7]{3}$/.test(String(value))
        ? {
            hint: 'an octal file mode needs a leading 0',
            // The decimal form of the octal number is also valid in JSON.
            corrections: [Number.parseInt(String(value), 8)],
          }
        : undefined,
  ),
);

export const keyToPath = objectValidator({
  key: mustBeNonEmpty(),
  path: [mustBeNonEmpty(), localPath],
  mode: fileMode,
});

export const downwardFile = objectValidator(
  { path: [mustBeNonEmpty(), localPath], fieldRef: volumeDownwardRefs.fieldRef },
  (file, ctx) => {
    const isField = isSet(file, 'fieldRef');
    const isResource = isSet(file, 'resourceFieldRef');
    if (isField && isResource)
      ctx.invalid(
        '',
        'resource',
        'fieldRef and resourceFieldRef can not be specified simultaneously',
      );
    else if (isResource)
      ctx.check('resourceFieldRef', file['resourceFieldRef'], volumeDownwardRefs.resourceFieldRef);
    else if (!isField) ctx.required('', 'one of fieldRef and resourceFieldRef is required');
  },
  { mode: fileMode },
);
