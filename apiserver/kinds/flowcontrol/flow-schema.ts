// Strategy for FlowSchema, which assigns requests to an API Priority and Fairness (APF) priority
// level.
import { notSupported } from '../../apimachinery/validation/field-error.js';
import {
  ageColumn,
  column,
  conditionOf,
  nameColumn,
  numberOf,
  textOf,
  textOr,
} from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { always, defaults, whenEmpty } from '../validation/defaults.js';
import {
  against,
  type Fact,
  facts,
  list,
  present,
  required,
  unique,
  type Rule,
  struct,
} from '../validation/validators.js';
import {
  asText,
  flag,
  integer,
  isEmpty,
  isSet,
  text,
  texts,
} from '../validation/field-accessors.js';
import { withStatus } from '../validation/status.js';
import { fixedSpec } from './bootstrap-config.js';
import {
  atLeast,
  atMost,
  dnsLabel,
  oneOf,
  starAlone,
  subdomain,
} from '../validation/value-validators.js';

const verbs = [
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'proxy',
  'update',
  'watch',
];

const ruleVerbs = facts(
  { verbs: required('verbs must contain at least one value', starAlone('verbs')) },
  (rule, at) => {
    const given = texts(rule, 'verbs');
    if (!given.includes('*') && given.some((verb) => !verbs.includes(verb)))
      at.errors.push(notSupported(at.path('verbs'), [...given], verbs));
  },
);

const resourceRule = facts(
  ruleVerbs,
  {
    apiGroups: required(
      'resource rules must supply at least one api group',
      starAlone('api groups'),
    ),
    resources: required('resource rules must supply at least one resource', starAlone('resources')),
  },
  (rule, at) => {
    if (texts(rule, 'namespaces').length === 0 && !flag(rule, 'clusterScope'))
      at.required(
        'namespaces',
        'resource rules that are not cluster scoped must supply at least one namespace',
      );
  },
  {
    namespaces: [
      starAlone('namespaces'),
      list((namespace, at) => {
        if (namespace !== '*') dnsLabel(namespace, at);
      }),
    ],
  },
);

/**
 * Patterns of invalid non-resource URLs, with their error messages. Only the first match is
 * reported. A lone `*` is valid and matches every path.
 */
const pathFaults: readonly (readonly [found: RegExp, why: string])[] = [
  [/^$/, 'must not be empty'],
  [/^[^/]/, 'must start with slash'],
  [/ /, 'must not contain white-space'],
  [/\/\//, 'must not contain double slash'],
  [/\*.|[^/]\*/, 'wildcard can only do suffix matching'],
];

const urlPath: Fact = (value, at) => {
  const path = asText(value);
  const fault = path === '*' ? undefined : pathFaults.find(([found]) => found.test(path));
  if (fault !== undefined) at.invalid('', path, fault[1]);
};

const urlRule = facts(ruleVerbs, {
  nonResourceURLs: required(
    'nonResourceURLs must contain at least one value',
    starAlone('non-resource URLs'),
    list(urlPath),
  ),
});

/** Maps each subject kind to its field. A subject must set that field and no other. */
const subjectKinds: Readonly<Record<string, readonly [field: string, type: Fact]>> = {
  ServiceAccount: [
    'serviceAccount',
    facts({ name: required(), namespace: required('must specify namespace for service account') }),
  ],
  User: ['user', facts({ name: required() })],
  Group: ['group', facts({ name: required() })],
};

const checkSubject: Rule = (subject, at) => {
  const kind = text(subject, 'kind');
  if (!Object.hasOwn(subjectKinds, kind)) {
    at.unsupported('kind', kind, Object.keys(subjectKinds).sort());
    return;
  }
  for (const [name, [field, type]] of Object.entries(subjectKinds)) {
    if (name === kind)
      at.check(
        field,
        subject[field],
        present(`${field} is required when subject kind is '${name}'`, type),
      );
    else if (isSet(subject, field))
      at.forbidden(field, `${field} is forbidden when subject kind is not '${name}'`);
  }
};

const rule = facts(
  { subjects: required('subjects must contain at least one value', list(facts(checkSubject))) },
  (rule, at) => {
    if (isEmpty(rule['resourceRules']) && isEmpty(rule['nonResourceRules']))
      at.required('', 'at least one of resourceRules and nonResourceRules has to be non-empty');
  },
  { resourceRules: list(resourceRule), nonResourceRules: list(urlRule) },
);

const schema = facts(
  (schema, at) => {
    const precedence = integer(schema, 'spec', 'matchingPrecedence');
    if (precedence === 1 && text(schema, 'metadata', 'name') !== 'exempt')
      at.invalid(
        'spec.matchingPrecedence',
        precedence,
        "only the schema named 'exempt' may have matchingPrecedence 1",
      );
  },
  {
    spec: struct({
      matchingPrecedence: [
        atLeast(1, 'must be a positive value'),
        atMost(10_000, 'must not be greater than 10000'),
      ],
      priorityLevelConfiguration: struct({
        name: required('must reference a priority level', subdomain),
      }),
      distinguisherMethod: { type: oneOf('ByNamespace', 'ByUser') },
      rules: list(rule),
    }),
  },
  fixedSpec('FlowSchema'),
);

export const flowSchema: Kind = {
  hasGeneration: true,
  columns: [
    nameColumn,
    column(
      'PriorityLevel',
      'Priority level of its requests.',
      'spec.priorityLevelConfiguration.name',
    ),
    column('MatchingPrecedence', 'Lower is tried first.', numberOf('spec.matchingPrecedence')),
    column(
      'DistinguisherMethod',
      'How requests are divided into flows.',
      textOf('spec.distinguisherMethod.type', '<none>'),
    ),
    ageColumn,
    column('MissingPL', 'Whether its priority level is missing.', (item) =>
      textOr('?', conditionOf(item, 'Dangling') ?? {}, 'status'),
    ),
  ],
  rowOrder: numberOf('spec.matchingPrecedence'),

  applyDefaults: defaults({ spec: always({ matchingPrecedence: whenEmpty(1000) }) }),
  ...withStatus(),
  validate: against(schema),
  validateStatusUpdate: against({ status: { conditions: list({ type: [unique, required()] }) } }),
};
