// Strategy for APIService. A local APIService has no `spec.service`; an aggregated one names the
// Service that backs it.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { column, conditionOf, pairOf, textAt, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { defaults } from '../validation/defaults.js';
import { against, facts, list, required, type Rule, struct } from '../validation/validators.js';
import { child, flag, isSet, text } from '../validation/field-accessors.js';
import { withStatus } from '../validation/status.js';
import { between, oneOf } from '../validation/value-validators.js';

const spec = facts(
  {
    groupPriorityMinimum: between(1, 20_000, 'must be positive and less than 20000'),
    versionPriority: between(1, 1000, 'must be positive and less than 1000'),
    service: {
      namespace: required(),
      name: required(),
      port: between(1, 65_535, 'port is not valid: must be between 1 and 65535, inclusive'),
    },
  },
  (spec, at) => {
    if (!isSet(spec, 'service') && flag(spec, 'insecureSkipTLSVerify'))
      at.invalid(
        'insecureSkipTLSVerify',
        true,
        'local APIServices may not have insecureSkipTLSVerify',
      );
  },
);

const checkName: Rule = (object, at) => {
  const spec = child(object, 'spec');
  const expected = `${text(spec, 'version')}.${text(spec, 'group')}`;
  const name = text(object, 'metadata', 'name');
  if (name !== expected)
    at.invalid(
      'metadata.name',
      name,
      `must be \`spec.version+"."+spec.group\`: ${JSON.stringify(expected)}`,
    );
};

function availability(apiService: JsonObject): string {
  const condition = conditionOf(apiService, 'Available');
  if (condition === undefined) return 'Unknown';
  const status = textAt(condition, 'status');
  return status === 'True' ? status : `${status} (${textAt(condition, 'reason')})`;
}

export const apiService: Kind = {
  categories: ['api-extensions'],
  kubernetesPath: 'apiregistration.k8s.io/apiservices',
  columns: withNameAndAge(
    column(
      'Service',
      'Service that backs the API, or Local if this server serves it.',
      pairOf('spec.service', ['namespace', 'name'], 'Local'),
    ),
    column('Available', 'Whether the API is available.', availability),
  ),

  name: 'path-segment',
  applyDefaults: defaults({ spec: defaults({ service: defaults({ port: 443 }) }) }),
  ...withStatus(),
  validate: against(checkName, { spec: struct(spec) }),
  validateStatusUpdate: against({
    status: { conditions: list({ status: oneOf('True', 'False', 'Unknown') }) },
  }),
  allowUnconditionalUpdate: false,
};
