// Flags for external authenticators: OIDC issuers and the TokenReview webhook.
import { dayMs } from '../../runtime/time/time-units.ts';
import type { FlagTable } from '../../runtime/options/flag-parser.ts';
import { claimValues, durationIn, oneOf, signingAlgorithms } from './parser/value-parsers.ts';
import { fileFlag, textFlag, listFlag } from './parser/flag-builders.ts';

export const authenticationFlags = {
  'authentication-config': fileFlag(
    'AuthenticationConfiguration file (apiserver.config.k8s.io) that defines JWT issuers and anonymous access. Reloaded when it changes.',
  ),
  'oidc-issuer-url': textFlag(
    'URL',
    'URL of the OpenID Connect (OIDC) issuer whose ID tokens are accepted. Requires --oidc-client-id.',
  ),
  'oidc-client-id': textFlag('ID', 'Client ID that OIDC tokens must have as their audience.'),
  'oidc-username-claim': textFlag('CLAIM', 'OIDC claim to use as the username. Default: sub.'),
  'oidc-username-prefix': {
    value: 'TEXT',
    default: undefined,
    help: 'Prefix for OIDC usernames. Use - for no prefix. Default: the issuer URL followed by #, or none if the username claim is email.',
    parse: String,
  },
  'oidc-groups-claim': {
    value: 'CLAIM',
    default: undefined,
    help: "OIDC claim that lists the user's groups. If unset, no groups are read from the token.",
    parse: String,
  },
  'oidc-groups-prefix': {
    value: 'TEXT',
    default: undefined,
    help: "Prefix for OIDC group names, to prevent clashes with the cluster's own groups.",
    parse: String,
  },
  'oidc-required-claim': {
    value: 'CLAIM=VALUE',
    default: undefined,
    help: 'Claim and value that an OIDC token must contain. Repeatable.',
    isRepeated: true,
    parse: claimValues,
  },
  'oidc-signing-algs': listFlag(
    signingAlgorithms,
    'Signing algorithms accepted for OIDC tokens: RS, ES or PS followed by 256, 384 or 512. Default: RS256.',
  ),
  'oidc-ca-file': fileFlag(
    "CA bundle that verifies the OIDC issuer's certificate. Default: the system's root CAs.",
  ),
  'authentication-token-webhook-config-file': fileFlag(
    'Kubeconfig of a TokenReview webhook. It is called for bearer tokens that no other authenticator accepts.',
  ),
  'authentication-token-webhook-version': {
    value: 'VERSION',
    default: 'v1beta1',
    help: 'API version of the TokenReviews sent to the authentication webhook: v1 or v1beta1.',
    parse: oneOf('v1', 'v1beta1'),
  },
  'authentication-token-webhook-cache-ttl': {
    value: 'DURATION',
    default: '2m0s',
    help: 'How long to cache responses from the authentication webhook.',
    parse: durationIn(0, dayMs),
  },
} as const satisfies FlagTable;
