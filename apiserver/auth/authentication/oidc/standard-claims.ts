// Validates the standard claims of an ID token: issuer, audience and validity period (OpenID
// Connect Core 1.0 §3.1.3.7).
import { ownValue, stringifyJson } from '../../../apimachinery/json/json.ts';
import {
  isJsonObject,
  jsonKind,
  stringOrEmpty,
  type Json,
  type JsonObject,
} from '../../../apimachinery/kube-object.ts';
import { goList } from '../../authorization/rbac/escalation-check.ts';
import type { IssuerConfig } from './issuer-config.ts';

/** The clock skew allowed for `nbf`. No skew is allowed for `exp`. */
const leewayMs = 60_000;

/**
 * Returns the `iss` claim, or an empty string. Google uses its issuer both with and without the
 * scheme.
 */
export function getIssuerClaim(claims: Json): string {
  const issuer = isJsonObject(claims) ? ownValue(claims, 'iss') : undefined;
  if (issuer === 'accounts.google.com') return `https://${issuer}`;
  return stringOrEmpty(issuer);
}

const goZeroTimeMs = Date.parse('0001-01-01T00:00:00Z');

/**
 * Returns the token's expiration in Unix milliseconds.
 * @throws Error if a claim is invalid.
 */
export function checkClaims(
  claims: JsonObject,
  { url, audiences }: Pick<IssuerConfig, 'url' | 'audiences'>,
  nowMs: number,
): number {
  const tokenAudiences = parseAudienceClaim(ownValue(claims, 'aud'));
  const subject = ownValue(claims, 'sub') ?? '';
  if (typeof subject !== 'string') throw unmarshalError(subject, 'sub', 'string');
  const issuer = getIssuerClaim(claims);
  if (issuer !== url)
    throw new Error(
      `oidc: id token issued by a different provider, expected ${JSON.stringify(url)} got ${JSON.stringify(issuer)}`,
    );
  if (!tokenAudiences.some((audience) => audiences.includes(audience))) {
    const [only = ''] = audiences;
    const expected =
      audiences.length > 1 ? `in ${goList([...audiences].sort())}` : JSON.stringify(only);
    throw new Error(`oidc: expected audience ${expected} got ${goList(tokenAudiences)}`);
  }
  // A token without `exp` counts as expired.
  const expiresAtMs = parseTimeClaim(claims, 'exp') ?? goZeroTimeMs;
  if (expiresAtMs < nowMs)
    throw new Error(`oidc: token is expired (Token Expiry: ${goTime(expiresAtMs)})`);
  const notBeforeMs = parseTimeClaim(claims, 'nbf');
  if (notBeforeMs !== undefined && nowMs + leewayMs < notBeforeMs)
    throw new Error(
      `oidc: current time ${goTime(nowMs)} before the nbf (not before) time: ${goTime(notBeforeMs)}`,
    );
  return expiresAtMs;
}

function parseAudienceClaim(value: Json | undefined): readonly string[] {
  const tokenAudiences = Array.isArray(value) ? value : value === undefined ? [] : [value];
  return tokenAudiences.map((audience) => {
    if (typeof audience === 'string') return audience;
    throw unmarshalError(value ?? null, 'aud', '[]string');
  });
}

const jsonNumber = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

/** Reads a time claim, which is in seconds, as Unix milliseconds. */
function parseTimeClaim(claims: JsonObject, name: string): number | undefined {
  const value = ownValue(claims, name);
  if (value === undefined || value === null) return undefined;
  // Some issuers send the number as a string, which Go also accepts.
  const seconds = typeof value === 'string' && jsonNumber.test(value) ? Number(value) : value;
  if (typeof seconds === 'number' && Number.isFinite(seconds)) return seconds * 1000;
  throw new Error(
    `oidc: failed to unmarshal claims: json: invalid number literal, trying to unmarshal ${JSON.stringify(stringifyJson(value))} into Number`,
  );
}

function unmarshalError(value: Json, name: string, expected: string): Error {
  return new Error(
    `oidc: failed to unmarshal claims: json: cannot unmarshal ${jsonKind(value)} into Go struct field idToken.${name} of type ${expected}`,
  );
}

/**
 * Formats a time as Go does. Times beyond the range of a Date (the year 275760) are printed as
 * seconds.
 */
const goTime = (ms: number): string =>
  Math.abs(ms) > 8.64e15
    ? `${ms / 1000} s`
    : `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} +0000 UTC`;
