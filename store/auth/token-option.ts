// Parses --auth-token in etcd's format: `simple`, or
// `jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m`.
import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto';
import { maxSettingsBytes, readInputFile } from '../../runtime/files/read-input.ts';
import { isSameKey } from '../../runtime/collections/is-same-key.ts';

export interface JwtOption {
  readonly type: 'jwt';
  readonly algorithm: string;
  /** If absent, this member can verify tokens but cannot issue them. */
  readonly signKey?: KeyObject;
  readonly verifyKey: KeyObject;
  readonly ttlMs: number;
}

export type TokenOption = { readonly type: 'simple' } | JwtOption;

const defaultJwtTtlMs = 5 * 60_000;
const keyTypes: Readonly<Record<string, string>> = {
  RS256: 'rsa',
  RS384: 'rsa',
  RS512: 'rsa',
  PS256: 'rsa',
  PS384: 'rsa',
  PS512: 'rsa',
  ES256: 'ec',
  ES384: 'ec',
  ES512: 'ec',
  EdDSA: 'ed25519',
  HS256: 'secret',
  HS384: 'secret',
  HS512: 'secret',
};
const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };

/**
 * Parses the flag value and reads the key files synchronously.
 * @throws Error if the value or the keys are invalid.
 */
export function parseTokenOption(input: string): TokenOption {
  const [type, ...pairs] = input.split(',');
  if (type !== 'simple' && type !== 'jwt') throw flagError(`unknown kind of token: ${type ?? ''}`);
  const values = new Map<string, string>();
  for (const pair of pairs) {
    const [name = '', value, ...more] = pair.split('=');
    if (value === undefined || more.length > 0)
      throw flagError(`${pair} is not of the form name=value`);
    if (values.has(name)) throw flagError(`${name} is given twice`);
    values.set(name, value);
  }
  // etcd ignores any settings that follow `simple`.
  return type === 'simple' ? { type } : parseJwt(values);
}

function parseJwt(values: ReadonlyMap<string, string>): JwtOption {
  for (const name of values.keys()) {
    if (!['sign-method', 'pub-key', 'priv-key', 'ttl'].includes(name))
      throw flagError(`unknown setting ${name}`);
  }
  const algorithm = values.get('sign-method') ?? '';
  const keyType = keyTypes[algorithm];
  if (keyType === undefined) throw flagError(`unknown sign-method ${algorithm}`);
  const ttl = values.get('ttl');
  const keys = readKeys(keyType, values.get('pub-key'), values.get('priv-key'));
  return { type: 'jwt', algorithm, ...keys, ttlMs: ttl ? parseTtl(ttl) : defaultJwtTtlMs };
}

const readKeyFile = (path: string): Buffer => readInputFile(path, maxSettingsBytes);

function readKeys(
  keyType: string,
  publicFile: string | undefined,
  privateFile: string | undefined,
): { readonly signKey?: KeyObject; readonly verifyKey: KeyObject } {
  if (keyType === 'secret') {
    if (!privateFile) throw flagError('priv-key is missing');
    const secret = createSecretKey(readKeyFile(privateFile));
    return { signKey: secret, verifyKey: secret };
  }
  const signKey = privateFile ? createPrivateKey(readKeyFile(privateFile)) : undefined;
  const providedKey = publicFile ? createPublicKey(readKeyFile(publicFile)) : undefined;
  const derivedKey = signKey && createPublicKey(signKey);
  const verifyKey = providedKey ?? derivedKey;
  if (!verifyKey) throw flagError('pub-key and priv-key are missing');
  if (providedKey && derivedKey && !isSameKey(providedKey, derivedKey))
    throw flagError('pub-key and priv-key do not match');
  if (verifyKey.asymmetricKeyType !== keyType)
    throw flagError('the keys do not match the sign-method');
  return { ...(signKey && { signKey }), verifyKey };
}

/** Parses a Go duration, such as 5m, 1h30m or 500ms, into milliseconds. */
function parseTtl(input: string): number {
  if (!/^(\d+(ms|s|m|h))+$/.test(input)) throw flagError(`ttl ${input} is not a valid duration`);
  let ttlMs = 0;
  for (const [, number, unit] of input.matchAll(/(\d+)(ms|s|m|h)/g))
    ttlMs += Number(number) * (unitMs[unit ?? ''] ?? 0);
  if (ttlMs <= 0) throw flagError(`ttl ${input} is not a valid duration`);
  return ttlMs;
}

function flagError(message: string): Error {
  return new Error(`--auth-token: ${message}`);
}
