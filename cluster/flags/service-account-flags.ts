// Flags for ServiceAccount tokens and bootstrap tokens.
import type { FlagTable } from '../../runtime/options/flag-parser.ts';
import { boolean, durationIn, httpsUrl, issuers, list } from './parser/value-parsers.ts';
import { fileFlag, listFlag } from './parser/flag-builders.ts';

const maxExpirationMs = 2 ** 32 * 1000;

export const serviceAccountFlags = {
  'service-account-issuer': {
    value: 'URL',
    default: 'https://kubernetes.default.svc.cluster.local',
    help: 'Issuer (iss claim) of ServiceAccount tokens. Repeatable: new tokens use the first value, and all values are accepted.',
    parse: issuers,
    isRepeated: true,
  },
  'api-audiences': listFlag(
    list,
    'Comma-separated audiences that the server accepts in tokens. Default: the values of --service-account-issuer.',
  ),
  'service-account-key-file': {
    value: 'FILE',
    default: undefined,
    help: "PEM file with public keys, private keys or certificates that verify ServiceAccount tokens, in addition to the server's own key. Repeatable.",
    parse: list,
    isRepeated: true,
  },
  'service-account-signing-key-file': fileFlag(
    'Private key that signs ServiceAccount tokens. Default: a generated key.',
  ),
  'service-account-max-token-expiration': {
    value: 'DURATION',
    default: '0s',
    help: 'Maximum lifetime of a ServiceAccount token. Longer requested lifetimes are reduced to this value. 0 means no limit.',
    parse: durationIn(0, maxExpirationMs),
  },
  'service-account-extend-token-expiration': {
    value: 'BOOL',
    default: 'true',
    help: 'Extend the ServiceAccount tokens injected into Pods to one year, for clients that never reload their token.',
    parse: boolean,
  },
  'service-account-jwks-uri': {
    value: 'URL',
    default: undefined,
    help: 'JWKS URL to advertise for verifying ServiceAccount tokens. Default: /openid/v1/jwks on this server.',
    parse: httpsUrl,
  },
  'enable-bootstrap-token-auth': {
    value: 'BOOL',
    default: 'false',
    help: 'Authenticate bootstrap tokens, which are Secrets of type bootstrap.kubernetes.io/token in kube-system.',
    parse: boolean,
  },
} as const satisfies FlagTable;
