// Strategies for ValidatingAdmissionPolicy, MutatingAdmissionPolicy and their bindings. Their CEL
// expressions are compiled in cel-validation.ts.
import type { JsonObject } from '../../apimachinery/kube-object.js';
import { isQualifiedName } from '../../apimachinery/validation/names.js';
import {
  column,
  countOf,
  integerColumn,
  objectAt,
  pairOf,
  selectorText,
  textAt,
  textOr,
  withNameAndAge,
} from '../columns/cells.js';
import { mutatingPolicyErrors, validatingPolicyErrors } from './cel-validation.js';
import type { Kind } from '../kind.js';
import { paramKind, paramRef, variables } from './policy-params.js';
import { always, defaults, each } from '../validation/defaults.js';
import {
  against,
  all,
  facts,
  given,
  list,
  optional,
  present,
  required,
  type Rule,
  struct,
  unique,
} from '../validation/validators.js';
import { asText, child, children, isEmpty, isSet, text } from '../validation/field-accessors.js';
import { metaConditions } from '../validation/meta-conditions.js';
import { withStatus } from '../validation/status.js';
import { format, labelSelector, listThat, oneOf, subdomain, textThat } from '../validation/value-validators.js';
import { expression, matchConditions } from './webhook-configuration/match-conditions.js';
import { matchRule } from './webhook-configuration/match-rules.js';

const resourceRules = each({ scope: '*' });
const matchDefaults = defaults({
  matchPolicy: 'Equivalent',
  namespaceSelector: {},
  objectSelector: {},
  resourceRules,
  excludeResourceRules: resourceRules,
});

const namedRule = all(matchRule, { resourceNames: list(unique) });

/** Validates MatchResources, which selects the requests that a policy or binding applies to. */
const match = {
  namespaceSelector: labelSelector,
  objectSelector: labelSelector,
  resourceRules: list(namedRule),
  excludeResourceRules: list(namedRule),
};

const notBlank = 'must be non-empty if specified';

const validation = facts({
  expression: expression('expression is not specified'),
  message: optional(
    format((message) => {
      if (message.trim() === '') return [notBlank];
      return message.trim().includes('\n') ? ['must not contain line breaks'] : [];
    }),
  ),
  messageExpression: optional(textThat((written) => written.trim() !== '', notBlank)),
  reason: given(oneOf('Forbidden', 'Invalid', 'RequestEntityTooLarge')),
});

/** The scope is the policy name, because the key in the audit log is `<policy name>/<key>`. */
const auditAnnotation = facts<string>({
  key: [
    (key, at) => {
      if (at.scope === '') at.invalid('', asText(key), 'requires metadata.name be non-empty');
      else
        for (const why of isQualifiedName(`${at.scope}/${asText(key)}`))
          at.invalid('', `${at.scope}/${asText(key)}`, why);
    },
    unique,
  ],
  valueExpression: expression('valueExpression is not specified'),
});

const policySpec = facts(
  {
    paramKind,
    matchConstraints: present(facts(match, { resourceRules: required() })),
    matchConditions,
    variables,
  },
  (spec, at) => {
    if (!isEmpty(spec['validations']) || !isEmpty(spec['auditAnnotations'])) return;
    for (const field of ['validations', 'auditAnnotations'])
      at.required(field, 'validations or auditAnnotations must contain at least one item');
  },
  { validations: list(validation) },
);

const bindingSpec = facts({
  policyName: required(subdomain),
  paramRef,
  matchResources: facts(match),
  validationActions: required(
    'at least one validation action is required',
    listThat(
      (actions) => !(actions.includes('Deny') && actions.includes('Warn')),
      'must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)',
    ),
  ),
});

function paramRefText(binding: JsonObject): string {
  const reference = objectAt(binding, 'spec', 'paramRef');
  const name = textAt(reference, 'name');
  if (name !== '') return `${textOr('*', reference, 'namespace')}/${name}`;
  return isSet(reference, 'selector') ? selectorText(objectAt(reference, 'selector')) : '<unset>';
}

const policyFacts = (rules: 'Validations' | 'Mutations'): Kind => ({
  categories: ['api-extensions'],
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  columns: withNameAndAge(
    integerColumn(rules, 'Number of rules.', countOf(`spec.${rules.toLowerCase()}`)),
    column(
      'ParamKind',
      'Kind of the parameter objects.',
      pairOf('spec.paramKind', ['apiVersion', 'kind'], '<unset>'),
    ),
  ),
});

const bindingFacts: Kind = {
  categories: ['api-extensions'],
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  columns: withNameAndAge(
    column('PolicyName', 'Policy that is bound.', 'spec.policyName'),
    column('ParamRef', 'Reference to the parameter objects.', paramRefText),
  ),
};

const patchTypes = { ApplyConfiguration: 'applyConfiguration', JSONPatch: 'jsonPatch' };

const checkMutations: Rule = (spec, at) => {
  const mutations = children(spec, 'mutations');
  if (mutations.length === 0) at.required('mutations', 'mutations must contain at least one item');
  at.each('mutations', mutations, (mutation, at) => {
    const type = textAt(mutation, 'patchType');
    const field = Object.entries(patchTypes).find(([name]) => name === type)?.[1];
    if (field === undefined) {
      if (type === '') at.required('patchType');
      else at.unsupported('patchType', type, Object.keys(patchTypes));
      return;
    }
    if (textAt(mutation, field, 'expression').trim() === '')
      at.required(`${field}.expression`, 'expression is not specified');
  });
};

const commonDefaults = { failurePolicy: 'Fail', matchConstraints: matchDefaults };

export const mutatingAdmissionPolicy: Kind = {
  ...policyFacts('Mutations'),
  rules: mutatingPolicyErrors,

  applyDefaults: defaults({ spec: always({ ...commonDefaults, reinvocationPolicy: 'Never' }) }),
  validate: against({
    spec: struct(
      facts(
        {
          paramKind,
          matchConstraints: present(facts(match, { resourceRules: required() })),
          matchConditions,
          variables,
        },
        checkMutations,
      ),
    ),
  }),
};

export const mutatingAdmissionPolicyBinding: Kind = {
  ...bindingFacts,

  applyDefaults: defaults({ spec: defaults({ matchResources: matchDefaults }) }),
  validate: against({
    spec: struct(
      facts({ policyName: required(subdomain), paramRef, matchResources: facts(match) }),
    ),
  }),
};

export const validatingAdmissionPolicy: Kind = {
  ...policyFacts('Validations'),
  rules: validatingPolicyErrors,

  applyDefaults: defaults({
    spec: always(commonDefaults),
  }),
  ...withStatus(),
  validate: against({ spec: struct(policySpec) }, (policy, at) => {
    at.with(text(policy, 'metadata', 'name')).check(
      'spec.auditAnnotations',
      child(policy, 'spec')?.['auditAnnotations'],
      list(auditAnnotation),
    );
  }),
  validateStatusUpdate: against({
    status: {
      typeChecking: {
        expressionWarnings: list(facts({ warning: required(), fieldRef: required() })),
      },
      conditions: metaConditions,
    },
  }),
};

export const validatingAdmissionPolicyBinding: Kind = {
  ...bindingFacts,

  applyDefaults: defaults({ spec: defaults({ matchResources: matchDefaults }) }),
  validate: against({ spec: struct(bindingSpec) }),
};
