// Strategies for ValidatingAdmissionPolicy, MutatingAdmissionPolicy and their bindings. Their CEL
// expressions are compiled in cel-validation.ts.
import { stringOrEmpty, type JsonObject } from '../../apimachinery/kube-object.ts';
import { validateQualifiedName } from '../../apimachinery/validation/names.ts';
import {
  column,
  countCell,
  integerColumn,
  objectAt,
  pairCell,
  formatLabelSelector,
  scalarAt,
  scalarOr,
  withNameAndAge,
} from '../columns/cells.ts';
import { mutatingPolicyErrors, validatingPolicyErrors } from './cel-validation.ts';
import type { Kind } from '../kind.ts';
import { paramKind, paramRef, variables } from './policy-params.ts';
import { defaultObject, defaults, itemDefaults } from '../validation/defaults.ts';
import {
  createValidator,
  allOf,
  objectValidator,
  ifSet,
  eachItem,
  ifNonEmpty,
  mustBeSet,
  mustBeNonEmpty,
  type ObjectValidator,
  evenIfUnset,
  unique,
  createStatusValidator,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  isEmpty,
  isSet,
  getString,
  getStrings,
} from '../../apimachinery/field-accessors.ts';
import { metaConditions } from '../validation/meta-conditions.ts';
import { withStatus } from '../validation/status.ts';
import {
  stringFormat,
  labelSelector,
  listWhere,
  oneOf,
  pathSegment,
  subdomain,
  stringWhere,
} from '../validation/value-validators.ts';
import { nonBlankExpression, matchConditions } from './webhook-configuration/match-conditions.ts';
import { matchRule } from './webhook-configuration/match-rules.ts';
import { untouched } from '../validation/ratcheting.ts';
import { declaredRequired } from '../validation/declared-formats.ts';

const resourceRules = itemDefaults({ scope: '*' });
const matchDefaults = defaults({
  matchPolicy: 'Equivalent',
  namespaceSelector: {},
  objectSelector: {},
  resourceRules,
  excludeResourceRules: resourceRules,
});

const namedRule = allOf(matchRule, { resourceNames: eachItem([pathSegment, unique]) });

/** Validates MatchResources, which selects the requests that a policy or binding applies to. */
const matchResourcesFields = {
  namespaceSelector: labelSelector,
  objectSelector: labelSelector,
  resourceRules: eachItem(namedRule),
  excludeResourceRules: eachItem(namedRule),
};

const notBlank = 'must be non-empty if specified';

const validation = objectValidator({
  expression: nonBlankExpression('expression is not specified'),
  message: ifNonEmpty(
    stringFormat((message) => {
      if (message.trim() === '') return [notBlank];
      return message.trim().includes('\n') ? ['must not contain line breaks'] : [];
    }),
  ),
  messageExpression: ifNonEmpty(stringWhere((source) => source.trim() !== '', notBlank)),
  reason: ifSet(oneOf('Forbidden', 'Invalid', 'RequestEntityTooLarge')),
});

/** The scope is the policy name, because the key in the audit log is `<policy name>/<key>`. */
const auditAnnotation = objectValidator<string>({
  key: [
    (key, ctx) => {
      if (ctx.scope === '')
        ctx.invalid('', stringOrEmpty(key), 'requires metadata.name be non-empty', {
          reads: ['metadata.name'],
        });
      else
        for (const detail of validateQualifiedName(`${ctx.scope}/${stringOrEmpty(key)}`))
          ctx.invalid('', `${ctx.scope}/${stringOrEmpty(key)}`, detail);
    },
    unique,
  ],
  valueExpression: nonBlankExpression('valueExpression is not specified'),
});

const policyFields = {
  paramKind,
  matchConstraints: mustBeSet(
    objectValidator(matchResourcesFields, { resourceRules: mustBeNonEmpty() }),
  ),
  matchConditions,
  variables,
};

const bindingFields = {
  policyName: mustBeNonEmpty(subdomain),
  paramRef,
  matchResources: objectValidator(matchResourcesFields),
};

const policySpec = objectValidator(
  policyFields,
  (spec, ctx) => {
    if (!isEmpty(spec['validations']) || !isEmpty(spec['auditAnnotations'])) return;
    for (const field of ['validations', 'auditAnnotations'])
      ctx.required(field, 'validations or auditAnnotations must contain at least one item');
  },
  { validations: eachItem(validation) },
);

const bindingSpec = objectValidator({
  ...bindingFields,
  validationActions: declaredRequired(
    'at least one validation action is required',
    listWhere(
      (actions) => !(actions.includes('Deny') && actions.includes('Warn')),
      'must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)',
    ),
  ),
});

function formatParamRef(binding: JsonObject): string {
  const reference = objectAt(binding, 'spec', 'paramRef');
  const name = scalarAt(reference, 'name');
  if (name !== '') return `${scalarOr('*', reference, 'namespace')}/${name}`;
  return isSet(reference, 'selector')
    ? formatLabelSelector(objectAt(reference, 'selector'))
    : '<unset>';
}

const policyKindBase = (rules: 'Validations' | 'Mutations'): Kind => ({
  categories: ['api-extensions'],
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  columns: withNameAndAge(
    integerColumn(rules, 'Number of rules.', countCell(`spec.${rules.toLowerCase()}`)),
    column(
      'ParamKind',
      'Kind of the parameter objects.',
      pairCell('spec.paramKind', ['apiVersion', 'kind'], '<unset>'),
    ),
  ),
  checksFinalizerNamesOn: [],
  ratchets: [untouched(/^(spec\.matchConditions)\b/)],
});

const bindingKindBase: Kind = {
  applyDefaults: defaults({ spec: defaults({ matchResources: matchDefaults }) }),
  categories: ['api-extensions'],
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  columns: withNameAndAge(
    column('PolicyName', 'Policy that is bound.', 'spec.policyName'),
    column('ParamRef', 'Reference to the parameter objects.', formatParamRef),
  ),
  checksFinalizerNamesOn: [],
};

const patchTypes = { ApplyConfiguration: 'applyConfiguration', JSONPatch: 'jsonPatch' };

const checkMutations: ObjectValidator = (spec, ctx) => {
  const mutations = getObjects(spec, 'mutations');
  if (mutations.length === 0) ctx.required('mutations', 'mutations must contain at least one item');
  ctx.each('mutations', mutations, (mutation, ctx) => {
    const type = scalarAt(mutation, 'patchType');
    const field = Object.entries(patchTypes).find(([name]) => name === type)?.[1];
    if (field === undefined) {
      if (type === '') ctx.required('patchType');
      else ctx.unsupported('patchType', type, Object.keys(patchTypes));
      return;
    }
    if (!isSet(mutation, field)) ctx.required(field, `must be specified when patchType is ${type}`);
    else if (scalarAt(mutation, field, 'expression').trim() === '')
      ctx.required(`${field}.expression`);
    for (const other of Object.values(patchTypes))
      if (other !== field && isSet(mutation, other))
        ctx.invalid(other, `{${other}}`, `must not be specified when patchType is ${type}`);
  });
};

/** A deletion cannot be mutated. kube-apiserver leaves both indexes out of the error's path. */
const mutableOperations = objectValidator((match, ctx) => {
  for (const rule of getObjects(match, 'resourceRules'))
    for (const operation of getStrings(rule, 'operations'))
      ctx.check('resourceRules.operations', operation, oneOf('*', 'CONNECT', 'CREATE', 'UPDATE'));
});

const mutatingPolicySpec = objectValidator(
  policyFields,
  { matchConstraints: mutableOperations, reinvocationPolicy: mustBeNonEmpty() },
  checkMutations,
);

const commonDefaults = { failurePolicy: 'Fail', matchConstraints: matchDefaults };

export const mutatingAdmissionPolicy: Kind = {
  ...policyKindBase('Mutations'),
  validateCel: mutatingPolicyErrors,

  applyDefaults: defaults({ spec: defaultObject(commonDefaults) }),
  validate: createValidator({ spec: evenIfUnset(mutatingPolicySpec) }),
};

export const mutatingAdmissionPolicyBinding: Kind = {
  ...bindingKindBase,

  validate: createValidator({
    spec: evenIfUnset([bindingFields, { matchResources: mutableOperations }]),
  }),
};

/** Rejects a JSONPath whose first character cannot start an expression. */
const fieldRef = stringFormat((path) => {
  const [character] = /^[!#%&()*,/:;<=>?\\^`|~]/.exec(path.trim()) ?? [];
  if (character === undefined) return [];
  const code = character.charCodeAt(0).toString(16).toUpperCase();
  return [`invalid JSONPath: unrecognized character in action: U+00${code} '${character}'`];
});

export const validatingAdmissionPolicy: Kind = {
  ...policyKindBase('Validations'),
  validateCel: validatingPolicyErrors,

  applyDefaults: defaults({
    spec: defaultObject(commonDefaults),
  }),
  ...withStatus(),
  validate: createValidator({ spec: evenIfUnset(policySpec) }, (policy, ctx) => {
    ctx
      .withScope(getString(policy, 'metadata', 'name'))
      .check(
        'spec.auditAnnotations',
        getObject(policy, 'spec')?.['auditAnnotations'],
        eachItem(auditAnnotation),
      );
  }),
  validateStatusUpdate: createStatusValidator({
    status: {
      typeChecking: {
        expressionWarnings: eachItem(
          objectValidator({ warning: mustBeNonEmpty(), fieldRef: mustBeNonEmpty(fieldRef) }),
        ),
      },
      conditions: metaConditions,
    },
  }),
};

export const validatingAdmissionPolicyBinding: Kind = {
  ...bindingKindBase,

  validate: createValidator({ spec: evenIfUnset(bindingSpec) }),
};
