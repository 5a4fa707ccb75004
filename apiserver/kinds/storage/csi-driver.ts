// Strategy for CSIDriver, which is named after the CSI driver that it describes.
import { equalJson } from '../../apimachinery/json/json.js';
import { column, textAt, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import type { Column } from '../resource.js';
import { always, defaults, whenEmpty } from '../validation/defaults.js';
import {
  against,
  atList,
  facts,
  given,
  immutable,
  list,
  unique,
} from '../validation/validators.js';
import {
  child,
  children,
  flag,
  isEmpty,
  isSet,
  sameMeaning,
  texts,
} from '../validation/field-accessors.js';
import { atLeast, atMost, csiDriverName, oneOf } from '../validation/value-validators.js';

const driver = facts(
  {
    metadata: { name: csiDriverName },
    spec: {
      tokenRequests: list({
        audience: unique,
        expirationSeconds: given(
          atLeast(600, 'may not specify a duration less than 10 minutes'),
          atMost(2 ** 32, 'may not specify a duration larger than 2^32 seconds'),
        ),
      }),
      nodeAllocatableUpdatePeriodSeconds: given(
        atLeast(10, 'must be greater than or equal to 10 seconds'),
      ),
      fsGroupPolicy: given(oneOf('File', 'None', 'ReadWriteOnceWithFSType')),
      volumeLifecycleModes: list(atList(oneOf('Persistent', 'Ephemeral'))),
    },
  },
  (driver, at) => {
    const field = 'serviceAccountTokenInSecrets';
    const value = child(driver, 'spec')?.[field];
    if (typeof value === 'boolean' && children(driver, 'spec', 'tokenRequests').length === 0)
      at.invalid(`spec.${field}`, value, `${field} is set but no tokenRequests are specified`);
  },
);

const yesNo = (name: string, description: string, field: string, absent = false): Column =>
  column(
    name,
    description,
    (item) => (isSet(item, 'spec', field) ? flag(item, 'spec', field) : absent),
    { type: 'boolean' },
  );

const unsafeTokens =
  'spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true to prevent possible logging of tokens in volume attributes';

export const csiDriver: Kind = {
  returnsDeletedObject: true,
  columns: withNameAndAge(
    yesNo('AttachRequired', 'Whether volumes are attached first.', 'attachRequired', true),
    yesNo('PodInfoOnMount', 'Whether pod information is passed on mount.', 'podInfoOnMount'),
    yesNo('StorageCapacity', 'Whether capacity is reported.', 'storageCapacity'),
    column('TokenRequests', 'Audiences of the requested ServiceAccount tokens.', (item) =>
      isSet(item, 'spec', 'tokenRequests')
        ? children(item, 'spec', 'tokenRequests')
            .map((request) => textAt(request, 'audience'))
            .join(',')
        : '<unset>',
    ),
    yesNo(
      'RequiresRepublish',
      'Whether volumes are republished periodically.',
      'requiresRepublish',
    ),
    column('Modes', 'Supported volume lifecycle modes.', (item) => {
      const modes = texts(item, 'spec', 'volumeLifecycleModes');
      return modes.length === 0 ? '<none>' : modes.join(',');
    }),
  ),

  applyDefaults: defaults({
    spec: always({
      attachRequired: true,
      podInfoOnMount: false,
      storageCapacity: false,
      fsGroupPolicy: 'ReadWriteOnceWithFSType',
      requiresRepublish: false,
      seLinuxMount: false,
      volumeLifecycleModes: whenEmpty(['Persistent']),
    }),
  }),
  validate: against(driver),
  validateUpdate: immutable(
    ['spec.attachRequired', 'spec.attachedRequired'],
    'spec.volumeLifecycleModes',
  ),
  /** Spec changes increment the generation, but a newly created CSIDriver has none. */
  prepareForUpdate: (next, old) => {
    const { generation = 0 } = old.metadata;
    if (!equalJson(next['spec'], old['spec'])) next.metadata.generation = generation + 1;
  },
  warnings: (next, old) => {
    const [asked, before] = [next, old].map((each) => child(each, 'spec')?.['tokenRequests']);
    const isNew = !isEmpty(asked) && !sameMeaning(asked, before);
    return isNew && !isSet(next, 'spec', 'serviceAccountTokenInSecrets') ? [unsafeTokens] : [];
  },
  allowUnconditionalUpdate: false,
};
