// Parses the AuthenticationConfiguration file (apiserver.config.k8s.io), and converts the --oidc-*
// flags to an equivalent configuration with one issuer.
import {
  readConfigFile,
  struct,
  stringFields,
  configApiVersions,
  type ConfigKind,
} from '../../../apimachinery/config-file.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';

const mapping = struct('PrefixedClaimOrExpression', stringFields('claim', 'prefix', 'expression'));

const issuer = struct('Issuer', {
  ...stringFields('url', 'discoveryURL', 'certificateAuthority', 'audienceMatchPolicy'),
  ...stringFields('egressSelectorType'),
  audiences: { list: 'string' },
});

const jwt = struct('JWTAuthenticator', {
  issuer,
  claimValidationRules: {
    list: struct(
      'ClaimValidationRule',
      stringFields('claim', 'requiredValue', 'expression', 'message'),
    ),
  },
  claimMappings: struct('ClaimMappings', {
    username: mapping,
    groups: mapping,
    uid: struct('ClaimOrExpression', stringFields('claim', 'expression')),
    extra: { list: struct('ExtraMapping', stringFields('key', 'valueExpression')) },
  }),
  userValidationRules: {
    list: struct('UserValidationRule', stringFields('expression', 'message')),
  },
});

const configuration: ConfigKind = {
  kinds: { AuthenticationConfiguration: configApiVersions('v1alpha1', 'v1beta1', 'v1') },
  shape: struct('AuthenticationConfiguration', {
    jwt: { list: jwt },
    anonymous: struct('AnonymousAuthConfig', {
      enabled: 'bool',
      conditions: { list: struct('AnonymousAuthCondition', stringFields('path')) },
    }),
  }),
};

/** @throws Error if the file is malformed. */
export const parseAuthenticationConfiguration = (text: string): JsonObject =>
  readConfigFile(text, configuration);

/** The values of the --oidc-* flags. Unset string flags are empty. */
export interface OidcOptions {
  readonly issuerUrl: string;
  readonly clientId: string;
  readonly usernameClaim: string;
  readonly usernamePrefix: string;
  readonly groupsClaim: string;
  readonly groupsPrefix: string;
  readonly requiredClaims: Readonly<Record<string, string>>;
}

/** @param caBundle A PEM bundle, or an empty string to use the system's root CAs. */
export function configurationFromOidcFlags(options: OidcOptions, caBundle: string): JsonObject {
  const { issuerUrl: url, clientId, usernameClaim, groupsClaim, groupsPrefix } = options;
  return {
    jwt: [
      {
        issuer: { url, audiences: [clientId], certificateAuthority: caBundle },
        claimMappings: {
          username: { claim: usernameClaim, prefix: getUsernamePrefix(options) },
          ...(groupsClaim !== '' && { groups: { claim: groupsClaim, prefix: groupsPrefix } }),
        },
        claimValidationRules: Object.entries(options.requiredClaims).map(
          ([claim, requiredValue]) => ({ claim, requiredValue }),
        ),
      },
    ],
  };
}

/**
 * By default, user names are prefixed with the issuer URL, because only an email address is unique
 * across issuers.
 */
function getUsernamePrefix({ issuerUrl, usernameClaim, usernamePrefix }: OidcOptions): string {
  if (usernamePrefix === '-') return '';
  return usernamePrefix === '' && usernameClaim !== 'email' ? `${issuerUrl}#` : usernamePrefix;
}
