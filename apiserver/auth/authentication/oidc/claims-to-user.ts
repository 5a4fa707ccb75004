// Maps the claims of a verified OIDC token to a user. Only the first error is reported, with
// kube-apiserver's wording.
import { errorMessage } from '../../../../runtime/text/error-message.ts';
import { CelList, type CelValue } from '../../../cel/interpreter/values.ts';
import { jsonToCel } from '../../../cel/schema/json-to-cel.ts';
import { ownValue } from '../../../apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  jsonKind,
} from '../../../apimachinery/kube-object.ts';
import type { UserInfo } from '../../../apimachinery/user-info.ts';
import { evaluateAuthExpression, type AuthExpression } from '../../cel-expression.ts';
import { withAuthenticatedGroup } from '../implied-groups.ts';
import type { ClaimRules, JwtValidationRule, ClaimSource } from './claim-mappings.ts';
import { claimToCelValue } from './cel-claims.ts';

/** @throws Error with a message that is returned to the client. */
export async function claimsToUser(claims: JsonObject, rules: ClaimRules): Promise<UserInfo> {
  checkDistributed(claims, rules.groups);
  const token: Token = { claims, variables: { claims: claimToCelValue(claims) } };
  const username = await mapUsername(token, rules.username);
  const groups = await mapGroups(token, rules.groups);
  const uid = rules.uid === undefined ? '' : await mapString(token, rules.uid, 'uid');
  const extra = await mapExtra(token, rules.extra);
  for (const [claim, expected] of rules.requiredClaims) checkRequiredClaim(claims, claim, expected);
  await checkValidationRules(rules.claimConditions, token.variables, 'claim validation expression');
  const user = jsonToCel({ username, uid, groups: [...groups], extra });
  await checkValidationRules(rules.userConditions, { user }, 'user info validation rule');
  return { name: username, uid, groups: withAuthenticatedGroup(username, groups), extra };
}

type Variables = Parameters<typeof evaluateAuthExpression>[1];

interface Token {
  readonly claims: JsonObject;
  readonly variables: Variables;
}

const oidcError = (message: string, cause?: unknown): Error =>
  new Error(`oidc: ${message}`, { cause });

const unmarshalMessage = (value: Json, expected: string): string =>
  `json: cannot unmarshal ${jsonKind(value)} into Go value of type ${expected}`;

/**
 * Rejects distributed group claims (OpenID Connect Core 1.0 §5.6.2). They are not supported, and
 * ignoring them would change the user's identity.
 */
function checkDistributed(claims: JsonObject, groups: ClaimSource | undefined): void {
  if (groups?.type !== 'claim' || ownValue(claims, groups.claim) !== undefined) return;
  const claimNames = ownValue(claims, '_claim_names');
  if (isJsonObject(claimNames) && ownValue(claimNames, groups.claim) !== undefined)
    throw oidcError('could not expand distributed claims: they are not supported here');
}

async function mapUsername(token: Token, source: ClaimSource): Promise<string> {
  const name = await mapString(token, source, 'username');
  if (source.type === 'expression') {
    if (name === '') throw oidcError('empty username via CEL expression is not allowed');
    return name;
  }
  const { claim, prefix } = source;
  // The claim is empty, so the name would consist of the configured prefix alone.
  if (name === prefix) throw oidcError(`username claim ${JSON.stringify(claim)} is empty`);
  if (claim === 'email') checkVerified(ownValue(token.claims, 'email_verified'));
  return name;
}

function checkVerified(isVerified: Json | undefined): void {
  if (isVerified === undefined || isVerified === true) return;
  if (isVerified === false || isVerified === null) throw oidcError('email not verified');
  throw oidcError(`parse 'email_verified' claim: ${unmarshalMessage(isVerified, 'bool')}`);
}

const claimLabels = { username: 'username claims', uid: 'uid claim' };

/** Returns the user name or UID, including its prefix. */
async function mapString(
  { claims, variables }: Token,
  source: ClaimSource,
  label: keyof typeof claimLabels,
): Promise<string> {
  if (source.type === 'claim') {
    const { claim, prefix } = source;
    const value = ownValue(claims, claim);
    const errorPrefix = `parse ${claimLabels[label]} ${JSON.stringify(claim)}`;
    if (value === undefined) throw oidcError(`${errorPrefix}: claim not present`);
    if (value !== null && typeof value !== 'string')
      throw oidcError(`${errorPrefix}: ${unmarshalMessage(value, 'string')}`);
    return `${prefix}${value ?? ''}`;
  }
  const errorPrefix = `error evaluating ${label} claim expression`;
  const value = await evaluateOrThrow(source, variables, errorPrefix);
  if (typeof value === 'string') return value;
  throw oidcError(`${errorPrefix}: ${label} claim expression must return a string`);
}

const evaluateOrThrow = (
  compiled: AuthExpression,
  variables: Variables,
  errorPrefix: string,
): Promise<CelValue> =>
  evaluateAuthExpression(compiled, variables).catch((error: unknown) => {
    throw oidcError(`${errorPrefix}: ${errorMessage(error)}`, error);
  });

async function mapGroups(
  { claims, variables }: Token,
  source: ClaimSource | undefined,
): Promise<readonly string[]> {
  if (source === undefined) return [];
  if (source.type === 'expression') {
    const errorPrefix = 'error evaluating group claim expression';
    const groups = toStringList(await evaluateOrThrow(source, variables, errorPrefix));
    if (groups === undefined) throw oidcError(`${errorPrefix}: ${notStringsMessage}`);
    return groups;
  }
  const { claim, prefix } = source;
  const value = ownValue(claims, claim) ?? [];
  const groups = Array.isArray(value) ? value : [value];
  return groups.map((group) => {
    if (typeof group === 'string') return prefix + group;
    throw oidcError(
      `parse groups claim ${JSON.stringify(claim)}: ${unmarshalMessage(value, 'string')}`,
    );
  });
}

const notStringsMessage = 'expression must return a string or a list of strings';

/**
 * Returns the non-empty strings in a value, or undefined if it is not null, a string or a list of
 * strings.
 */
function toStringList(value: CelValue): readonly string[] | undefined {
  const items = value instanceof CelList ? [...value] : value === null ? [] : [value];
  return items.every((item) => typeof item === 'string')
    ? items.filter((item) => item !== '')
    : undefined;
}

const credentialKey = 'authentication.kubernetes.io/credential-id';

async function mapExtra(
  { claims, variables }: Token,
  rules: ClaimRules['extra'],
): Promise<Record<string, string[]>> {
  const extra = new Map<string, string[]>();
  for (const [key, compiled] of rules) {
    const values = toStringList(await evaluateAuthExpression(compiled, variables));
    if (values === undefined)
      throw oidcError(
        `error evaluating extra claim expression: ${compiled.expression}: ${notStringsMessage}`,
      );
    if (values.length > 0) extra.set(key, [...values]);
  }
  const id = ownValue(claims, 'jti');
  if (typeof id === 'string' && id !== '') extra.set(credentialKey, [`JTI=${id}`]);
  return Object.fromEntries([...extra.keys()].sort().map((key) => [key, extra.get(key) ?? []]));
}

function checkRequiredClaim(claims: JsonObject, claim: string, expected: string): void {
  const value = ownValue(claims, claim);
  if (value === undefined) throw oidcError(`required claim ${claim} not present in ID token`);
  if (value !== null && typeof value !== 'string')
    throw oidcError(`parse claim ${claim}: ${unmarshalMessage(value, 'string')}`);
  const actual = value ?? '';
  if (actual !== expected)
    throw oidcError(
      `required claim ${claim} value does not match. Got = ${actual}, want = ${expected}`,
    );
}

async function checkValidationRules(
  conditions: readonly JwtValidationRule[],
  variables: Variables,
  label: string,
): Promise<void> {
  for (const condition of conditions) {
    const errorPrefix = `error evaluating ${label}`;
    if ((await evaluateOrThrow(condition, variables, errorPrefix)) !== true)
      throw oidcError(
        `${errorPrefix}: validation expression '${condition.expression}' failed: ${condition.message}`,
      );
  }
}
