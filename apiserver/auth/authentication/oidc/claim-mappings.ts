// Parses and validates the claim mappings and validation rules of a JWT authenticator. Most fields
// take either a claim or a CEL expression, but not both. `validators` lists the check for each
// field and each combination.
import { types } from '../../../cel/checker/types.ts';
import {
  getObject,
  getObjects,
  getOptionalString,
  getString,
} from '../../../apimachinery/field-accessors.ts';
import {
  invalid,
  required,
  type FieldError,
} from '../../../apimachinery/validation/field-error.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { validateDomainPrefixedPath } from '../../../apimachinery/validation/names.ts';
import type { AuthExpression } from '../../cel-expression.ts';
import { compileExpression, usesClaim, type CompileOptions } from './expressions.ts';
import { DuplicateChecker } from './duplicate-checker.ts';

/** The source of a user attribute. `prefix` is prepended to the claim's value. */
export type ClaimSource =
  | { readonly type: 'claim'; readonly claim: string; readonly prefix: string }
  | ({ readonly type: 'expression' } & AuthExpression);

export interface JwtValidationRule extends AuthExpression {
  /** The error message for when the expression is not true. */
  readonly message: string;
}

export interface ClaimRules {
  readonly username: ClaimSource;
  readonly groups: ClaimSource | undefined;
  readonly uid: ClaimSource | undefined;
  /** The expression for each extra key. */
  readonly extra: ReadonlyMap<string, AuthExpression>;
  /** Required claims and their values. */
  readonly requiredClaims: ReadonlyMap<string, string>;
  readonly claimConditions: readonly JwtValidationRule[];
  readonly userConditions: readonly JwtValidationRule[];
}

type Parent = JsonObject | undefined;
type SourceKind = 'neither' | 'claim' | 'expression' | 'both';
type EntryValidator = (entry: Parent, field: string) => FieldError | undefined;

function getSourceKind(entry: Parent): SourceKind {
  const hasExpression = getString(entry, 'expression') !== '';
  if (getString(entry, 'claim') === '') return hasExpression ? 'expression' : 'neither';
  return hasExpression ? 'both' : 'claim';
}

const requireClaimOrExpression: EntryValidator = (_entry, field) =>
  required(field, 'claim or expression is required');

const forbidBoth =
  (formatValue: (entry: Parent) => string): EntryValidator =>
  (entry, field) =>
    invalid(field, formatValue(entry), "claim and expression can't both be set");

const forbidField =
  (name: string, sourceKind: SourceKind): EntryValidator =>
  (entry, field) => {
    const value = getOptionalString(entry, name);
    // An empty prefix counts as set: it explicitly disables prefixing.
    return value === undefined || (value === '' && name !== 'prefix')
      ? undefined
      : invalid(`${field}.${name}`, value, `may not be specified when ${sourceKind} is set`);
  };

const requirePrefix: EntryValidator = (entry, field) =>
  getOptionalString(entry, 'prefix') === undefined
    ? required(
        `${field}.prefix`,
        'prefix is required when claim is set. It can be set to an empty string to disable prefixing',
      )
    : undefined;

const prefixedValidators = {
  both: forbidBoth(() => ''),
  claim: requirePrefix,
  expression: forbidField('prefix', 'expression'),
};

const validators = {
  username: { ...prefixedValidators, neither: requireClaimOrExpression },
  groups: prefixedValidators,
  uid: { both: prefixedValidators.both },
  condition: {
    neither: requireClaimOrExpression,
    both: forbidBoth((entry) => getString(entry, 'claim')),
    claim: forbidField('message', 'claim'),
    expression: forbidField('requiredValue', 'expression'),
  },
} satisfies Readonly<Record<string, Partial<Readonly<Record<SourceKind, EntryValidator>>>>>;

/** Validates a claim-or-expression entry and returns which of the two is set. */
function validateEntry(
  entryType: keyof typeof validators,
  entry: Parent,
  field: string,
  errors: FieldError[],
): SourceKind {
  const sourceKind = getSourceKind(entry);
  const byKind: Partial<Readonly<Record<SourceKind, EntryValidator>>> = validators[entryType];
  const error = byKind[sourceKind]?.(entry, field);
  if (error !== undefined) errors.push(error);
  return sourceKind;
}

/**
 * Returns undefined if the mapping is absent or invalid. Validation errors are appended to
 * `errors`.
 */
function parseSource(
  name: 'username' | 'groups' | 'uid',
  mappings: Parent,
  field: string,
  errors: FieldError[],
): ClaimSource | undefined {
  const entry = getObject(mappings, name);
  const fieldPath = `${field}.${name}`;
  const sourceKind = validateEntry(name, entry, fieldPath, errors);
  if (sourceKind === 'claim')
    return {
      type: sourceKind,
      claim: getString(entry, 'claim'),
      prefix: getString(entry, 'prefix'),
    };
  if (sourceKind !== 'expression') return undefined;
  const expression = getString(entry, 'expression');
  const options = { variable: 'claims', field: `${fieldPath}.expression` } as const;
  const program = compileExpression(expression, options, errors);
  return program && { type: sourceKind, expression, program };
}

const reservedDomainPattern = /^([^/]+\.)?(k8s|kubernetes)\.io\//;

const validateExtraKey = (key: string): readonly string[] => [
  ...validateDomainPrefixedPath(key),
  ...(key === key.toLowerCase() ? [] : ['must be lowercase']),
  ...(reservedDomainPattern.test(key)
    ? ['k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use']
    : []),
];

function parseExtraMappings(
  mappings: Parent,
  field: string,
  errors: FieldError[],
): ReadonlyMap<string, AuthExpression> {
  const extra = new Map<string, AuthExpression>();
  const keys = new DuplicateChecker(errors);
  for (const [index, entry] of getObjects(mappings, 'extra').entries()) {
    const fieldPath = `${field}.extra[${index}]`;
    const [key, expression] = [getString(entry, 'key'), getString(entry, 'valueExpression')];
    for (const message of validateExtraKey(key))
      errors.push(invalid(`${fieldPath}.key`, key, message));
    if (!keys.isNew(key, `${fieldPath}.key`)) continue;
    const options = { variable: 'claims', field: `${fieldPath}.valueExpression` } as const;
    const program = compileExpression(expression, options, errors);
    if (program !== undefined) extra.set(key, { expression, program });
  }
  return extra;
}

type RuleParser = (rule: JsonObject, field: string) => readonly JwtValidationRule[];

function createRuleParser(variable: CompileOptions['variable'], errors: FieldError[]): RuleParser {
  const duplicates = new DuplicateChecker(errors);
  return (rule, field) => {
    const expression = getString(rule, 'expression');
    const fieldPath = `${field}.expression`;
    if (expression !== '' && !duplicates.isNew(expression, fieldPath)) return [];
    const options = { variable, resultType: types.bool, field: fieldPath };
    const program = compileExpression(expression, options, errors);
    return program === undefined
      ? []
      : [{ expression, program, message: getString(rule, 'message') }];
  };
}

function parseClaimValidationRules(
  entry: JsonObject,
  field: string,
  errors: FieldError[],
): Pick<ClaimRules, 'requiredClaims' | 'claimConditions'> {
  const requiredClaims = new Map<string, string>();
  const claims = new DuplicateChecker(errors);
  const parseRule = createRuleParser('claims', errors);
  const claimConditions = getObjects(entry, 'claimValidationRules').flatMap((rule, index) => {
    const fieldPath = `${field}.claimValidationRules[${index}]`;
    const sourceKind = validateEntry('condition', rule, fieldPath, errors);
    const claim = getString(rule, 'claim');
    if (sourceKind === 'claim' && claims.isNew(claim, `${fieldPath}.claim`))
      requiredClaims.set(claim, getString(rule, 'requiredValue'));
    return sourceKind === 'expression' ? parseRule(rule, fieldPath) : [];
  });
  return { requiredClaims, claimConditions };
}

const usesEmailVerified = ({ expression }: AuthExpression): boolean =>
  usesClaim(expression, 'email_verified');

/**
 * Requires some expression to use `email_verified` if the user name comes from `email`, because a
 * user can claim any unverified address.
 */
function validateEmailVerified(
  username: ClaimSource | undefined,
  others: readonly AuthExpression[],
  field: string,
  errors: FieldError[],
): void {
  if (username?.type !== 'expression' || !usesClaim(username.expression, 'email')) return;
  if ([username, ...others].some(usesEmailVerified)) return;
  errors.push(
    invalid(
      field,
      username.expression,
      'claims.email_verified must be used in claimMappings.username.expression or claimMappings.extra[*].valueExpression or claimValidationRules[*].expression when claims.email is used in claimMappings.username.expression',
    ),
  );
}

/** A placeholder for an invalid user name mapping. It is never evaluated. */
const placeholderSource: ClaimSource = { type: 'claim', claim: '', prefix: '' };

/** Parses one entry of `jwt`. If it appends to `errors`, the result must not be used. */
export function parseClaimRules(
  entry: JsonObject,
  field: string,
  errors: FieldError[],
): ClaimRules {
  const { requiredClaims, claimConditions } = parseClaimValidationRules(entry, field, errors);
  const mappings = getObject(entry, 'claimMappings');
  const fieldPath = `${field}.claimMappings`;
  const errorsBefore = errors.length;
  const username = parseSource('username', mappings, fieldPath, errors);
  const isUsernameValid = errors.length === errorsBefore;
  const groups = parseSource('groups', mappings, fieldPath, errors);
  const uid = parseSource('uid', mappings, fieldPath, errors);
  const extra = parseExtraMappings(mappings, fieldPath, errors);
  if (isUsernameValid) {
    const others = [...extra.values(), ...claimConditions];
    validateEmailVerified(username, others, `${fieldPath}.username.expression`, errors);
  }
  const parseRule = createRuleParser('user', errors);
  const userConditions = getObjects(entry, 'userValidationRules').flatMap((rule, index) =>
    parseRule(rule, `${field}.userValidationRules[${index}]`),
  );
  return {
    username: username ?? placeholderSource,
    groups,
    uid,
    extra,
    requiredClaims,
    claimConditions,
    userConditions,
  };
}
