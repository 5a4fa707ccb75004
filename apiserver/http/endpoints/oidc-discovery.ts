// Serves the OIDC discovery document (OpenID Connect Discovery 1.0) and the JWKS (RFC 7517), with
// which other services verify ServiceAccount tokens.
import type { AccountKey } from '../../auth/authentication/service-account/keys.js';
import type { Call, Reply } from '../request-context.js';
import { jsonReply } from '../response/json-body.js';

export interface OpenIdParts {
  readonly issuer: () => string;
  readonly jwksUrl: () => string;
  readonly keys: () => readonly AccountKey[];
}

export const jwksPath = '/openid/v1/jwks';

/** Clients may cache both documents for an hour. */
const headers = { 'Cache-Control': 'public, max-age=3600' };

const reply = (call: Call, document: object, contentType: string): Reply => ({
  ...jsonReply(call, document),
  ...{ contentType, headers },
});

export const configurationReply = (call: Call, { issuer, jwksUrl, keys }: OpenIdParts): Reply =>
  reply(
    call,
    {
      issuer: issuer(),
      jwks_uri: jwksUrl(),
      response_types_supported: ['id_token'],
      subject_types_supported: ['public'],
      id_token_signing_alg_values_supported: [
        ...new Set(keys().map(({ algorithm }) => algorithm)),
      ].sort(),
    },
    'application/json',
  );

export const jwksReply = (call: Call, { keys }: OpenIdParts): Reply =>
  reply(
    call,
    {
      keys: keys().map(({ id, algorithm, publicKey }) => {
        const { kty, crv, ...numbers } = publicKey.export({ format: 'jwk' });
        return { use: 'sig', kty, kid: id, crv, alg: algorithm, ...numbers };
      }),
    },
    'application/jwk-set+json',
  );
