// Strategy for APIService. A local APIService has no `spec.service`; an aggregated one names the
// Service that backs it.
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import { column, findCondition, pairCell, scalarAt, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { defaults } from '../validation/defaults.ts';
import {
  createValidator,
  objectValidator,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
  evenIfUnset,
  createStatusValidator,
  ifNonEmpty,
} from '../validation/validators.ts';
import { getObject, getBool, isSet, getString } from '../../apimachinery/field-accessors.ts';
import { keepStatus } from '../validation/status.ts';
import {
  between,
  oneOf,
  subdomain,
  dns1035Label,
  validateFixedName,
} from '../validation/value-validators.ts';
import { localAvailability } from './local-api-services.ts';
import { decodedBytes } from '../core/config-map.ts';

const spec = objectValidator(
  {
    group: ifNonEmpty(subdomain),
    version: dns1035Label,
    groupPriorityMinimum: between(1, 20_000, 'must be positive and less than 20000'),
    versionPriority: between(1, 1000, 'must be positive and less than 1000'),
    service: {
      namespace: mustBeNonEmpty(),
      name: mustBeNonEmpty(),
      port: between(1, 65_535, 'port is not valid: must be between 1 and 65535, inclusive'),
    },
  },
  (spec, ctx) => {
    if (getString(spec, 'group') === '' && spec['version'] !== 'v1')
      ctx.required('group', 'only v1 may have an empty group and it better be legacy kube');
    const caBytes = decodedBytes(getString(spec, 'caBundle'));
    if (caBytes > 0 && !isSet(spec, 'service'))
      ctx.invalid('caBundle', `${caBytes} bytes`, 'local APIServices may not have a caBundle', {
        reads: ['service'],
      });
    else if (caBytes > 0 && getBool(spec, 'insecureSkipTLSVerify'))
      ctx.invalid('insecureSkipTLSVerify', true, 'may not be true if caBundle is present');
    if (!isSet(spec, 'service') && getBool(spec, 'insecureSkipTLSVerify'))
      ctx.invalid(
        'insecureSkipTLSVerify',
        true,
        'local APIServices may not have insecureSkipTLSVerify',
        { reads: ['service'] },
      );
  },
);

const checkName: ObjectValidator = (object, ctx) => {
  const spec = getObject(object, 'spec');
  const expected = `${getString(spec, 'version')}.${getString(spec, 'group')}`;
  ctx.errors.push(
    ...validateFixedName(
      object,
      expected,
      `must be \`spec.version+"."+spec.group\`: ${JSON.stringify(expected)}`,
      ['spec.version', 'spec.group'],
    ),
  );
};

function formatAvailability(apiService: JsonObject): string {
  const condition = findCondition(apiService, 'Available');
  if (condition === undefined) return 'Unknown';
  const status = scalarAt(condition, 'status');
  return status === 'True' ? status : `${status} (${scalarAt(condition, 'reason')})`;
}

export const apiService: Kind = {
  categories: ['api-extensions'],
  kubernetesPath: 'apiregistration.k8s.io/apiservices',
  columns: withNameAndAge(
    column(
      'Service',
      'Service that backs the API, or Local if this server serves it.',
      pairCell('spec.service', ['namespace', 'name'], 'Local'),
    ),
    column('Available', 'Whether the API is available.', formatAvailability),
  ),

  nameFormat: 'path-segment',
  applyDefaults: defaults({ spec: defaults({ service: defaults({ port: 443 }) }) }),
  prepareForCreate: (object, { now }) => {
    const isLocal = !isSet(object, 'spec', 'service');
    object['status'] = isLocal
      ? { conditions: [{ type: 'Available', ...localAvailability, lastTransitionTime: now }] }
      : {};
  },
  prepareForUpdate: keepStatus,
  validate: createValidator(checkName, { spec: evenIfUnset(spec) }),
  validateStatusUpdate: createStatusValidator({
    status: { conditions: eachItem({ status: oneOf('True', 'False', 'Unknown') }) },
  }),
  allowUnconditionalUpdate: false,
  checksFinalizerNamesOn: [],
};
