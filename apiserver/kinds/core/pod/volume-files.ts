// Validates the items of Secret, ConfigMap and downward API volumes.
import { facts, given, required } from '../../validation/validators.js';
import { isSet } from '../../validation/field-accessors.js';
import { between } from '../../validation/value-validators.js';
import { fileRefs } from './downward-api.js';
import { localPath } from './paths.js';

export const fileMode = given(
  between(0, 0o777, 'must be a number between 0 and 0777 (octal), both inclusive'),
);

export const keyToPath = facts({
  key: required(),
  path: [required(), localPath],
  mode: fileMode,
});

export const downwardFile = facts(
  { path: [required(), localPath], fieldRef: fileRefs.fieldRef },
  (file, at) => {
    const isField = isSet(file, 'fieldRef');
    const isResource = isSet(file, 'resourceFieldRef');
    if (isField && isResource)
      at.invalid(
        '',
        'resource',
        'fieldRef and resourceFieldRef can not be specified simultaneously',
      );
    else if (isResource)
      at.check('resourceFieldRef', file['resourceFieldRef'], fileRefs.resourceFieldRef);
    else if (!isField) at.required('', 'one of fieldRef and resourceFieldRef is required');
  },
  { mode: fileMode },
);
