// Builds the authentication configuration from flags. Conflicting flags cause a UsageError with
// kube-apiserver's message.
import { requireFlag, UsageError, type FlagValues } from '../../runtime/options/flag-parser.ts';
import type { authenticationFlags } from './authentication-flags.ts';

export interface AuthenticationConfig {
  /** The path from --authentication-config. */
  readonly file: string | undefined;
  readonly oidc: OidcConfig | undefined;
  readonly webhook: TokenWebhookConfig | undefined;
  /** True if --anonymous-auth was set. The configuration file must not set `anonymous` then. */
  readonly isAnonymousFlagSet: boolean;
}

/** Strings that were not provided are empty. */
export interface OidcConfig {
  readonly issuerUrl: string;
  readonly clientId: string;
  readonly usernameClaim: string;
  readonly usernamePrefix: string;
  readonly groupsClaim: string;
  readonly groupsPrefix: string;
  readonly requiredClaims: Readonly<Record<string, string>>;
  readonly algorithms: readonly string[];
  readonly caFile: string | undefined;
}

export interface TokenWebhookConfig {
  /** The path of the webhook's kubeconfig. */
  readonly file: string;
  readonly version: 'v1' | 'v1beta1';
  readonly cacheTtlMs: number;
}

type Values = FlagValues<typeof authenticationFlags> & {
  readonly 'anonymous-auth': boolean | undefined;
};

export function authenticationConfig(values: Values): AuthenticationConfig {
  const file = values['authentication-config'];
  const oidc = oidcConfig(values);
  if (file !== undefined && oidc !== undefined)
    throw new UsageError(
      '--authentication-config: the file and oidc-* flags are mutually exclusive',
    );
  const webhookFile = values['authentication-token-webhook-config-file'];
  return {
    file,
    oidc,
    isAnonymousFlagSet: values['anonymous-auth'] !== undefined,
    webhook:
      webhookFile === undefined
        ? undefined
        : {
            file: webhookFile,
            version: requireFlag(values, 'authentication-token-webhook-version'),
            cacheTtlMs: requireFlag(values, 'authentication-token-webhook-cache-ttl'),
          },
  };
}

function oidcConfig(values: Values): OidcConfig | undefined {
  const hasOidcFlags = Object.entries(values).some(
    ([name, value]) => name.startsWith('oidc-') && value !== undefined,
  );
  if (!hasOidcFlags) return undefined;
  const issuerUrl = values['oidc-issuer-url'];
  const clientId = values['oidc-client-id'];
  if (issuerUrl === undefined || clientId === undefined)
    throw new UsageError(
      '--oidc-issuer-url and --oidc-client-id must be specified together when any oidc-* flags are set',
    );
  const pairs = (values['oidc-required-claim'] ?? []).map((pair): [string, string] => {
    const equals = pair.indexOf('=');
    return [pair.slice(0, equals), pair.slice(equals + 1)];
  });
  return {
    issuerUrl,
    clientId,
    usernameClaim: values['oidc-username-claim'] ?? 'sub',
    usernamePrefix: values['oidc-username-prefix'] ?? '',
    groupsClaim: values['oidc-groups-claim'] ?? '',
    groupsPrefix: values['oidc-groups-prefix'] ?? '',
    requiredClaims: Object.fromEntries(pairs),
    algorithms: values['oidc-signing-algs'] ?? ['RS256'],
    caFile: values['oidc-ca-file'],
  };
}
