// Parses and validates the claim mappings and validation rules of a JWT authenticator. Most fields
// take either a claim or a CEL expression, but not both. `validators` lists the check for each
// field and each combination.
import { types } from '../../../cel/checker/types.js';
import { child, children, optionalText, text } from '../../../kinds/validation/field-accessors.js';
import { invalid, required, type FieldError } from '../../../apimachinery/validation/field-error.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { isDomainPrefixedPath } from '../../../apimachinery/validation/names.js';
import type { Expressed } from '../../cel-expression.js';
import { compileExpression, usesClaim, type CompileOptions } from './expressions.js';
import { Repeats } from './duplicate-checker.js';

/** The source of a user attribute. `prefix` is prepended to the claim's value. */
export type Source =
  | { readonly type: 'claim'; readonly claim: string; readonly prefix: string }
  | ({ readonly type: 'expression' } & Expressed);

export interface Condition extends Expressed {
  /** The error message for when the expression is not true. */
  readonly message: string;
}

export interface ClaimRules {
  readonly username: Source;
  readonly groups: Source | undefined;
  readonly uid: Source | undefined;
  /** The expression for each extra key. */
  readonly extra: ReadonlyMap<string, Expressed>;
  /** Required claims and their values. */
  readonly demanded: ReadonlyMap<string, string>;
  readonly claimConditions: readonly Condition[];
  readonly userConditions: readonly Condition[];
}

type Parent = JsonObject | undefined;
type Given = 'neither' | 'claim' | 'expression' | 'both';
type Fault = (entry: Parent, field: string) => FieldError | undefined;

function givenIn(entry: Parent): Given {
  const hasExpression = text(entry, 'expression') !== '';
  if (text(entry, 'claim') === '') return hasExpression ? 'expression' : 'neither';
  return hasExpression ? 'both' : 'claim';
}

const missing: Fault = (_entry, field) => required(field, 'claim or expression is required');

const twofold =
  (shown: (entry: Parent) => string): Fault =>
  (entry, field) =>
    invalid(field, shown(entry), "claim and expression can't both be set");

const barred =
  (name: string, given: Given): Fault =>
  (entry, field) => {
    const value = optionalText(entry, name);
    // An empty prefix counts as set: it explicitly disables prefixing.
    return value === undefined || (value === '' && name !== 'prefix')
      ? undefined
      : invalid(`${field}.${name}`, value, `may not be specified when ${given} is set`);
  };

const unprefixed: Fault = (entry, field) =>
  optionalText(entry, 'prefix') === undefined
    ? required(
        `${field}.prefix`,
        'prefix is required when claim is set. It can be set to an empty string to disable prefixing',
      )
    : undefined;

const ofGroups = {
  both: twofold(() => ''),
  claim: unprefixed,
  expression: barred('prefix', 'expression'),
};

const faults = {
  username: { ...ofGroups, neither: missing },
  groups: ofGroups,
  uid: { both: ofGroups.both },
  condition: {
    neither: missing,
    both: twofold((entry) => text(entry, 'claim')),
    claim: barred('message', 'claim'),
    expression: barred('requiredValue', 'expression'),
  },
} satisfies Readonly<Record<string, Partial<Readonly<Record<Given, Fault>>>>>;

/** Validates a claim-or-expression entry and returns which of the two is set. */
function look(row: keyof typeof faults, entry: Parent, field: string, errors: FieldError[]): Given {
  const given = givenIn(entry);
  const ofRow: Partial<Readonly<Record<Given, Fault>>> = faults[row];
  const error = ofRow[given]?.(entry, field);
  if (error !== undefined) errors.push(error);
  return given;
}

/**
 * Returns undefined if the mapping is absent or invalid. Validation errors are appended to
 * `errors`.
 */
function sourceOf(
  name: 'username' | 'groups' | 'uid',
  mappings: Parent,
  field: string,
  errors: FieldError[],
): Source | undefined {
  const entry = child(mappings, name);
  const place = `${field}.${name}`;
  const given = look(name, entry, place, errors);
  if (given === 'claim')
    return { type: given, claim: text(entry, 'claim'), prefix: text(entry, 'prefix') };
  if (given !== 'expression') return undefined;
  const expression = text(entry, 'expression');
  const options = { about: 'claims', field: `${place}.expression` } as const;
  const program = compileExpression(expression, options, errors);
  return program && { type: given, expression, program };
}

const reserved = /^([^/]+\.)?(k8s|kubernetes)\.io\//;

const keyFaults = (key: string): readonly string[] => [
  ...isDomainPrefixedPath(key),
  ...(key === key.toLowerCase() ? [] : ['must be lowercase']),
  ...(reserved.test(key)
    ? ['k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use']
    : []),
];

function extraOf(
  mappings: Parent,
  field: string,
  errors: FieldError[],
): ReadonlyMap<string, Expressed> {
  const extra = new Map<string, Expressed>();
  const keys = new Repeats(errors);
  for (const [index, entry] of children(mappings, 'extra').entries()) {
    const place = `${field}.extra[${index}]`;
    const [key, expression] = [text(entry, 'key'), text(entry, 'valueExpression')];
    for (const why of keyFaults(key)) errors.push(invalid(`${place}.key`, key, why));
    if (!keys.isNew(key, `${place}.key`)) continue;
    const options = { about: 'claims', field: `${place}.valueExpression` } as const;
    const program = compileExpression(expression, options, errors);
    if (program !== undefined) extra.set(key, { expression, program });
  }
  return extra;
}

type ReadCondition = (rule: JsonObject, field: string) => readonly Condition[];

function conditionsAbout(about: CompileOptions['about'], errors: FieldError[]): ReadCondition {
  const repeats = new Repeats(errors);
  return (rule, field) => {
    const expression = text(rule, 'expression');
    const place = `${field}.expression`;
    if (expression !== '' && !repeats.isNew(expression, place)) return [];
    const options = { about, wanted: types.bool, field: place };
    const program = compileExpression(expression, options, errors);
    return program === undefined ? [] : [{ expression, program, message: text(rule, 'message') }];
  };
}

function ofClaims(
  entry: JsonObject,
  field: string,
  errors: FieldError[],
): Pick<ClaimRules, 'demanded' | 'claimConditions'> {
  const demanded = new Map<string, string>();
  const claims = new Repeats(errors);
  const read = conditionsAbout('claims', errors);
  const claimConditions = children(entry, 'claimValidationRules').flatMap((rule, index) => {
    const place = `${field}.claimValidationRules[${index}]`;
    const given = look('condition', rule, place, errors);
    const claim = text(rule, 'claim');
    if (given === 'claim' && claims.isNew(claim, `${place}.claim`))
      demanded.set(claim, text(rule, 'requiredValue'));
    return given === 'expression' ? read(rule, place) : [];
  });
  return { demanded, claimConditions };
}

const readsVerified = ({ expression }: Expressed): boolean =>
  usesClaim(expression, 'email_verified');

/**
 * Requires some expression to use `email_verified` if the user name comes from `email`, because a
 * user can claim any unverified address.
 */
function checkMail(
  username: Source | undefined,
  others: readonly Expressed[],
  field: string,
  errors: FieldError[],
): void {
  if (username?.type !== 'expression' || !usesClaim(username.expression, 'email')) return;
  if ([username, ...others].some(readsVerified)) return;
  errors.push(
    invalid(
      field,
      username.expression,
      'claims.email_verified must be used in claimMappings.username.expression or claimMappings.extra[*].valueExpression or claimValidationRules[*].expression when claims.email is used in claimMappings.username.expression',
    ),
  );
}

/** A placeholder for an invalid user name mapping. It is never evaluated. */
const nobody: Source = { type: 'claim', claim: '', prefix: '' };

/** Parses one entry of `jwt`. If it appends to `errors`, the result must not be used. */
export function claimRules(entry: JsonObject, field: string, errors: FieldError[]): ClaimRules {
  const { demanded, claimConditions } = ofClaims(entry, field, errors);
  const mappings = child(entry, 'claimMappings');
  const place = `${field}.claimMappings`;
  const errorsBefore = errors.length;
  const username = sourceOf('username', mappings, place, errors);
  const isNameSound = errors.length === errorsBefore;
  const groups = sourceOf('groups', mappings, place, errors);
  const uid = sourceOf('uid', mappings, place, errors);
  const extra = extraOf(mappings, place, errors);
  if (isNameSound) {
    const others = [...extra.values(), ...claimConditions];
    checkMail(username, others, `${place}.username.expression`, errors);
  }
  const read = conditionsAbout('user', errors);
  const userConditions = children(entry, 'userValidationRules').flatMap((rule, index) =>
    read(rule, `${field}.userValidationRules[${index}]`),
  );
  return {
    ...{ username: username ?? nobody, groups, uid, extra },
    ...{ demanded, claimConditions, userConditions },
  };
}
