// Maps the claims of a verified OIDC token to a user. Only the first error is reported, with
// kube-apiserver's wording.
import { List, type Value } from '../../../cel/interpreter/values.js';
import { valueOf } from '../../../cel/schema/json-to-cel.js';
import { ownValue } from '../../../apimachinery/json/json.js';
import { isJsonObject, type Json, type JsonObject } from '../../../apimachinery/kube-object.js';
import type { UserInfo } from '../../../apimachinery/user-info.js';
import { resultOf, type Expressed } from '../../cel-expression.js';
import { authenticated } from '../implied-groups.js';
import type { ClaimRules, Condition, Source } from './claim-mappings.js';
import { claimValue } from './cel-claims.js';

/** @throws Error with a message that is returned to the client. */
export async function userOfClaims(claims: JsonObject, rules: ClaimRules): Promise<UserInfo> {
  checkDistributed(claims, rules.groups);
  const token: Token = { claims, variables: { claims: claimValue(claims) } };
  const username = await nameOf(token, rules.username);
  const groups = await groupsOf(token, rules.groups);
  const uid = rules.uid === undefined ? '' : await textOf(token, rules.uid, 'uid');
  const extra = await extraOf(token, rules.extra);
  for (const [claim, wanted] of rules.demanded) checkDemanded(claims, claim, wanted);
  await check(rules.claimConditions, token.variables, 'claim validation expression');
  const user = valueOf({ username, uid, groups: [...groups], extra });
  await check(rules.userConditions, { user }, 'user info validation rule');
  return { name: username, uid, groups: authenticated(username, groups), extra };
}

type Variables = Parameters<typeof resultOf>[1];

interface Token {
  readonly claims: JsonObject;
  /** The variables for CEL expressions. */
  readonly variables: Variables;
}

const refusal = (why: string, cause?: unknown): Error => new Error(`oidc: ${why}`, { cause });

/** Go's names for JSON types. */
const typeNames: Readonly<Record<string, string>> = { boolean: 'bool', bigint: 'number' };
const typeName = (value: Json): string =>
  Array.isArray(value) ? 'array' : (typeNames[typeof value] ?? typeof value);
const misread = (value: Json, wanted: string): string =>
  `json: cannot unmarshal ${typeName(value)} into Go value of type ${wanted}`;

/**
 * Rejects distributed group claims (OpenID Connect Core 1.0 §5.6.2). They are not supported, and
 * ignoring them would change the user's identity.
 */
function checkDistributed(claims: JsonObject, groups: Source | undefined): void {
  if (groups?.type !== 'claim' || ownValue(claims, groups.claim) !== undefined) return;
  const elsewhere = ownValue(claims, '_claim_names');
  if (isJsonObject(elsewhere) && ownValue(elsewhere, groups.claim) !== undefined)
    throw refusal('could not expand distributed claims: they are not supported here');
}

async function nameOf(token: Token, source: Source): Promise<string> {
  const name = await textOf(token, source, 'username');
  if (source.type === 'expression') {
    if (name === '') throw refusal('empty username via CEL expression is not allowed');
    return name;
  }
  const { claim, prefix } = source;
  // The claim is empty, so the name would consist of the configured prefix alone.
  if (name === prefix) throw refusal(`username claim ${JSON.stringify(claim)} is empty`);
  if (claim === 'email') checkVerified(ownValue(token.claims, 'email_verified'));
  return name;
}

function checkVerified(isVerified: Json | undefined): void {
  if (isVerified === undefined || isVerified === true) return;
  if (isVerified === false || isVerified === null) throw refusal('email not verified');
  throw refusal(`parse 'email_verified' claim: ${misread(isVerified, 'bool')}`);
}

const claimWords = { username: 'username claims', uid: 'uid claim' };

/** Returns the user name or UID, including its prefix. */
async function textOf(
  { claims, variables }: Token,
  source: Source,
  what: keyof typeof claimWords,
): Promise<string> {
  if (source.type === 'claim') {
    const { claim, prefix } = source;
    const value = ownValue(claims, claim);
    const where = `parse ${claimWords[what]} ${JSON.stringify(claim)}`;
    if (value === undefined) throw refusal(`${where}: claim not present`);
    if (value !== null && typeof value !== 'string')
      throw refusal(`${where}: ${misread(value, 'string')}`);
    return `${prefix}${value ?? ''}`;
  }
  const where = `error evaluating ${what} claim expression`;
  const value = await evaluated(source, variables, where);
  if (typeof value === 'string') return value;
  throw refusal(`${where}: ${what} claim expression must return a string`);
}

const evaluated = (expressed: Expressed, variables: Variables, where: string): Promise<Value> =>
  resultOf(expressed, variables).catch((error: unknown) => {
    throw refusal(`${where}: ${error instanceof Error ? error.message : String(error)}`, error);
  });

async function groupsOf(
  { claims, variables }: Token,
  source: Source | undefined,
): Promise<readonly string[]> {
  if (source === undefined) return [];
  if (source.type === 'expression') {
    const where = 'error evaluating group claim expression';
    const groups = textsIn(await evaluated(source, variables, where));
    if (groups === undefined) throw refusal(`${where}: ${neitherText}`);
    return groups;
  }
  const { claim, prefix } = source;
  const value = ownValue(claims, claim) ?? [];
  const groups = Array.isArray(value) ? value : [value];
  return groups.map((group) => {
    if (typeof group === 'string') return prefix + group;
    throw refusal(`parse groups claim ${JSON.stringify(claim)}: ${misread(value, 'string')}`);
  });
}

const neitherText = 'expression must return a string or a list of strings';

/**
 * Returns the non-empty strings in a value, or undefined if it is not null, a string or a list of
 * strings.
 */
function textsIn(value: Value): readonly string[] | undefined {
  const items = value instanceof List ? [...value] : value === null ? [] : [value];
  return items.every((item) => typeof item === 'string')
    ? items.filter((item) => item !== '')
    : undefined;
}

const credentialKey = 'authentication.kubernetes.io/credential-id';

async function extraOf(
  { claims, variables }: Token,
  rules: ClaimRules['extra'],
): Promise<Record<string, string[]>> {
  const extra = new Map<string, string[]>();
  for (const [key, expressed] of rules) {
    const values = textsIn(await resultOf(expressed, variables));
    if (values === undefined)
      throw refusal(
        `error evaluating extra claim expression: ${expressed.expression}: ${neitherText}`,
      );
    if (values.length > 0) extra.set(key, [...values]);
  }
  const id = ownValue(claims, 'jti');
  if (typeof id === 'string' && id !== '') extra.set(credentialKey, [`JTI=${id}`]);
  return Object.fromEntries([...extra.keys()].sort().map((key) => [key, extra.get(key) ?? []]));
}

function checkDemanded(claims: JsonObject, claim: string, wanted: string): void {
  const value = ownValue(claims, claim);
  if (value === undefined) throw refusal(`required claim ${claim} not present in ID token`);
  if (value !== null && typeof value !== 'string')
    throw refusal(`parse claim ${claim}: ${misread(value, 'string')}`);
  const found = value ?? '';
  if (found !== wanted)
    throw refusal(`required claim ${claim} value does not match. Got = ${found}, want = ${wanted}`);
}

async function check(
  conditions: readonly Condition[],
  variables: Variables,
  what: string,
): Promise<void> {
  for (const condition of conditions) {
    const where = `error evaluating ${what}`;
    if ((await evaluated(condition, variables, where)) !== true)
      throw refusal(
        `${where}: validation expression '${condition.expression}' failed: ${condition.message}`,
      );
  }
}
