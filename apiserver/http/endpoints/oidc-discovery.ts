// Serves the OIDC discovery document (OpenID Connect Discovery 1.0) and the JWKS (RFC 7517), with
// which other services verify ServiceAccount tokens.
import type { ServiceAccountKey } from '../../auth/authentication/service-account/keys.ts';
import type { RequestContext, Reply } from '../request-context.ts';
import { jsonReply } from '../response/json-body.ts';

export interface OidcDiscoveryDeps {
  readonly issuer: () => string;
  readonly jwksUrl: () => string;
  readonly keys: () => readonly ServiceAccountKey[];
}

export const jwksPath = '/openid/v1/jwks';

/** Clients may cache both documents for an hour. */
const headers = { 'Cache-Control': 'public, max-age=3600' };

function cacheableReply(context: RequestContext, document: object, contentType: string): Reply {
  const overrides = { contentType, headers };
  return { ...jsonReply(context, document), ...overrides };
}

export const oidcConfigurationReply = (
  context: RequestContext,
  { issuer, jwksUrl, keys }: OidcDiscoveryDeps,
): Reply =>
  cacheableReply(
    context,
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

export const jwksReply = (context: RequestContext, { keys }: OidcDiscoveryDeps): Reply =>
  cacheableReply(
    context,
    {
      keys: keys().map(({ id, algorithm, publicKey }) => {
        const { kty, crv, ...keyParameters } = publicKey.export({ format: 'jwk' });
        return { use: 'sig', kty, kid: id, crv, alg: algorithm, ...keyParameters };
      }),
    },
    'application/jwk-set+json',
  );
