// Strategy for CSIDriver, which is named after the CSI driver that it describes.
import { equalJson } from '../../apimachinery/json/json.ts';
import { column, scalarAt, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import type { Column } from '../resource.ts';
import { defaultObject, defaults, whenEmpty } from '../validation/defaults.ts';
import {
  createValidator,
  reportWithoutIndex,
  objectValidator,
  ifSet,
  immutable,
  eachItem,
  unique,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  getBool,
  isEmpty,
  isSet,
  getStrings,
  decodedEqual,
} from '../../apimachinery/field-accessors.ts';
import { atLeast, atMost, oneOf } from '../validation/value-validators.ts';

const driver = objectValidator(
  {
    spec: {
      tokenRequests: eachItem({
        audience: unique,
        expirationSeconds: ifSet(
          atLeast(600, 'may not specify a duration less than 10 minutes'),
          atMost(2 ** 32, 'may not specify a duration larger than 2^32 seconds'),
        ),
      }),
      nodeAllocatableUpdatePeriodSeconds: ifSet(
        atLeast(10, 'must be greater than or equal to 10 seconds'),
      ),
      fsGroupPolicy: ifSet(oneOf('File', 'None', 'ReadWriteOnceWithFSType')),
      volumeLifecycleModes: eachItem(reportWithoutIndex(oneOf('Persistent', 'Ephemeral'))),
    },
  },
  (driver, ctx) => {
    const field = 'serviceAccountTokenInSecrets';
    const value = getObject(driver, 'spec')?.[field];
    if (typeof value === 'boolean' && getObjects(driver, 'spec', 'tokenRequests').length === 0)
      ctx.invalid(`spec.${field}`, value, `${field} is set but no tokenRequests are specified`);
  },
);

const booleanColumn = (
  name: string,
  description: string,
  field: string,
  defaultValue = false,
): Column =>
  column(
    name,
    description,
    (item) => (isSet(item, 'spec', field) ? getBool(item, 'spec', field) : defaultValue),
    { type: 'boolean' },
  );

const tokenLoggingWarning =
  'spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true to prevent possible logging of tokens in volume attributes';

export const csiDriver: Kind = {
  returnsDeletedObject: true,
  columns: withNameAndAge(
    booleanColumn('AttachRequired', 'Whether volumes are attached first.', 'attachRequired', true),
    booleanColumn(
      'PodInfoOnMount',
      'Whether pod information is passed on mount.',
      'podInfoOnMount',
    ),
    booleanColumn('StorageCapacity', 'Whether capacity is reported.', 'storageCapacity'),
    column('TokenRequests', 'Audiences of the requested ServiceAccount tokens.', (item) =>
      isSet(item, 'spec', 'tokenRequests')
        ? getObjects(item, 'spec', 'tokenRequests')
            .map((request) => scalarAt(request, 'audience'))
            .join(',')
        : '<unset>',
    ),
    booleanColumn(
      'RequiresRepublish',
      'Whether volumes are republished periodically.',
      'requiresRepublish',
    ),
    column('Modes', 'Supported volume lifecycle modes.', (item) => {
      const modes = getStrings(item, 'spec', 'volumeLifecycleModes');
      return modes.length === 0 ? '<none>' : modes.join(',');
    }),
  ),

  applyDefaults: defaults({
    spec: defaultObject({
      attachRequired: true,
      podInfoOnMount: false,
      storageCapacity: false,
      fsGroupPolicy: 'ReadWriteOnceWithFSType',
      requiresRepublish: false,
      seLinuxMount: false,
      volumeLifecycleModes: whenEmpty(['Persistent']),
    }),
  }),
  validate: createValidator(driver),
  validateUpdate: immutable(
    ['spec.attachRequired', 'spec.attachedRequired'],
    'spec.volumeLifecycleModes',
  ),
  /** Spec changes increment the generation, but a newly created CSIDriver has none. */
  prepareForUpdate: (next, old) => {
    const { generation = 0 } = old.metadata;
    if (!equalJson(next['spec'], old['spec'])) next.metadata.generation = generation + 1;
  },
  warnings: (next, old, release) => {
    if (!release.hasRule('CSIServiceAccountTokenSecrets')) return [];
    const requests = getObject(next, 'spec')?.['tokenRequests'];
    const before = getObject(old, 'spec')?.['tokenRequests'];
    const isNew = !isEmpty(requests) && !decodedEqual(requests, before);
    return isNew && !isSet(next, 'spec', 'serviceAccountTokenInSecrets')
      ? [tokenLoggingWarning]
      : [];
  },
  allowUnconditionalUpdate: false,
  checksNameOn: ['create'],
};
