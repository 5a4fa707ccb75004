// Strategy for FlowSchema, which assigns requests to an API Priority and Fairness (APF) priority
// level.
import { stringOrEmpty } from '../../apimachinery/kube-object.ts';
import { notSupported } from '../../apimachinery/validation/field-error.ts';
import {
  ageColumn,
  column,
  findCondition,
  nameColumn,
  numberCell,
  stringCell,
  scalarOr,
} from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { defaultObject, defaults, whenEmpty } from '../validation/defaults.ts';
import {
  createValidator,
  type FieldValidator,
  objectValidator,
  eachItem,
  mustBeSet,
  mustBeNonEmpty,
  unique,
  type ObjectValidator,
  evenIfUnset,
  createStatusValidator,
} from '../validation/validators.ts';
import {
  getBool,
  getInt,
  isEmpty,
  isSet,
  getString,
  getStrings,
} from '../../apimachinery/field-accessors.ts';
import { withStatus } from '../validation/status.ts';
import { checkMandatorySpec } from './bootstrap-config.ts';
import {
  atLeast,
  atMost,
  dnsLabel,
  oneOf,
  wildcardAlone,
  subdomain,
  stringFormat,
} from '../validation/value-validators.ts';
import { validateDns1123Label } from '../../apimachinery/validation/names.ts';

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

const ruleVerbs = objectValidator(
  { verbs: mustBeNonEmpty('verbs must contain at least one value', wildcardAlone('verbs')) },
  (rule, ctx) => {
    const listedVerbs = getStrings(rule, 'verbs');
    if (!listedVerbs.includes('*') && listedVerbs.some((verb) => !verbs.includes(verb)))
      ctx.errors.push(notSupported(ctx.path('verbs'), [...listedVerbs], verbs));
  },
);

const resourceRule = objectValidator(
  ruleVerbs,
  {
    apiGroups: mustBeNonEmpty(
      'resource rules must supply at least one api group',
      wildcardAlone('api groups'),
    ),
    resources: mustBeNonEmpty(
      'resource rules must supply at least one resource',
      wildcardAlone('resources'),
    ),
  },
  (rule, ctx) => {
    if (getStrings(rule, 'namespaces').length === 0 && !getBool(rule, 'clusterScope'))
      ctx.required(
        'namespaces',
        'resource rules that are not cluster scoped must supply at least one namespace',
        { reads: ['clusterScope'] },
      );
  },
  {
    namespaces: [
      wildcardAlone('namespaces'),
      eachItem(
        stringFormat(
          (name) =>
            name === '*'
              ? []
              : validateDns1123Label(name).map(
                  (detail) => `each member of this list must be '*' or a DNS-1123 label; ${detail}`,
                ),
          validateDns1123Label.advise,
        ),
      ),
    ],
  },
);

/**
 * Patterns of invalid non-resource URLs, with their error messages. Only the first match is
 * reported. A lone `*` is valid and matches every path.
 */
const invalidPathPatterns: readonly (readonly [pattern: RegExp, detail: string])[] = [
  [/^$/, 'must not be empty'],
  [/^[^/]/, 'must start with slash'],
  [/ /, 'must not contain white-space'],
  [/\/\//, 'must not contain double slash'],
  [/\*.|[^/]\*/, 'wildcard can only do suffix matching'],
];

const urlPath: FieldValidator = (value, ctx) => {
  const path = stringOrEmpty(value);
  const match =
    path === '*' ? undefined : invalidPathPatterns.find(([pattern]) => pattern.test(path));
  if (match !== undefined) ctx.invalid('', path, match[1]);
};

const urlRule = objectValidator(ruleVerbs, {
  nonResourceURLs: mustBeNonEmpty(
    'nonResourceURLs must contain at least one value',
    wildcardAlone('non-resource URLs'),
    eachItem(urlPath),
  ),
});

/** Maps each subject kind to its field. A subject must set that field and no other. */
const subjectKinds: Readonly<Record<string, readonly [field: string, type: FieldValidator]>> = {
  ServiceAccount: [
    'serviceAccount',
    objectValidator({
      name: mustBeNonEmpty((name, ctx) => {
        if (name !== '*') subdomain(name, ctx);
      }),
      namespace: mustBeNonEmpty('must specify namespace for service account', dnsLabel),
    }),
  ],
  User: ['user', objectValidator({ name: mustBeNonEmpty() })],
  Group: ['group', objectValidator({ name: mustBeNonEmpty() })],
};

const checkSubject: ObjectValidator = (subject, ctx) => {
  const kind = getString(subject, 'kind');
  if (!Object.hasOwn(subjectKinds, kind)) {
    ctx.unsupported('kind', kind, Object.keys(subjectKinds).sort());
    return;
  }
  for (const [name, [field, validator]] of Object.entries(subjectKinds)) {
    if (name === kind)
      ctx.check(
        field,
        subject[field],
        mustBeSet(`${field} is required when subject kind is '${name}'`, validator),
      );
    else if (isSet(subject, field))
      ctx.forbidden(field, `${field} is forbidden when subject kind is not '${name}'`);
  }
};

const rule = objectValidator(
  {
    subjects: mustBeNonEmpty(
      'subjects must contain at least one value',
      eachItem(objectValidator(checkSubject)),
    ),
  },
  (rule, ctx) => {
    if (isEmpty(rule['resourceRules']) && isEmpty(rule['nonResourceRules']))
      ctx.required('', 'at least one of resourceRules and nonResourceRules has to be non-empty');
  },
  { resourceRules: eachItem(resourceRule), nonResourceRules: eachItem(urlRule) },
);

const schema = objectValidator(
  (schema, ctx) => {
    const precedence = getInt(schema, 'spec', 'matchingPrecedence');
    if (precedence === 1 && getString(schema, 'metadata', 'name') !== 'exempt')
      ctx.invalid(
        'spec.matchingPrecedence',
        precedence,
        "only the schema named 'exempt' may have matchingPrecedence 1",
      );
  },
  {
    spec: evenIfUnset({
      matchingPrecedence: [
        atLeast(1, 'must be a positive value'),
        atMost(10_000, 'must not be greater than 10000'),
      ],
      priorityLevelConfiguration: evenIfUnset({
        name: mustBeNonEmpty('must reference a priority level', subdomain),
      }),
      distinguisherMethod: { type: oneOf('ByNamespace', 'ByUser') },
      rules: eachItem(rule),
    }),
  },
  checkMandatorySpec('FlowSchema'),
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
    column('MatchingPrecedence', 'Lower is tried first.', numberCell('spec.matchingPrecedence')),
    column(
      'DistinguisherMethod',
      'How requests are divided into flows.',
      stringCell('spec.distinguisherMethod.type', '<none>'),
    ),
    ageColumn,
    column('MissingPL', 'Whether its priority level is missing.', (item) =>
      scalarOr('?', findCondition(item, 'Dangling') ?? {}, 'status'),
    ),
  ],
  rowOrder: numberCell('spec.matchingPrecedence'),

  applyDefaults: defaults({ spec: defaultObject({ matchingPrecedence: whenEmpty(1000) }) }),
  ...withStatus(),
  validate: createValidator(schema),
  validateStatusUpdate: createStatusValidator({
    status: { conditions: eachItem({ type: [unique, mustBeNonEmpty()] }) },
  }),
};
