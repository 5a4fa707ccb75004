// Flags for external authenticators: OIDC issuers and the TokenReview webhook.
import type { FlagTable } from './parser/parse.js';
import {
  claimValues,
  durationIn,
  nonEmpty,
  oneOf,
  signingAlgorithms,
} from './parser/value-parsers.js';

const dayMs = 24 * 3600 * 1000;

export const signInFlags = {
  'authentication-config': {
    value: 'FILE',
    fallback: undefined,
    help: 'AuthenticationConfiguration of apiserver.config.k8s.io: whose tokens are taken, and who may come without; read again when it changes',
    parse: nonEmpty,
  },
  'oidc-issuer-url': {
    value: 'URL',
    fallback: undefined,
    help: 'OpenID Connect issuer whose ID tokens are taken; needs --oidc-client-id',
    parse: nonEmpty,
  },
  'oidc-client-id': {
    value: 'ID',
    fallback: undefined,
    help: 'for whom those tokens must be',
    parse: nonEmpty,
  },
  'oidc-username-claim': {
    value: 'CLAIM',
    fallback: undefined,
    help: "claim that is the user's name; unset: sub",
    parse: nonEmpty,
  },
  'oidc-username-prefix': {
    value: 'TEXT',
    fallback: undefined,
    help: 'stands before the name; -: nothing; unset: the issuer and #, unless the claim is email',
    parse: String,
  },
  'oidc-groups-claim': {
    value: 'CLAIM',
    fallback: undefined,
    help: "claim with the user's groups; unset: there are none",
    parse: String,
  },
  'oidc-groups-prefix': {
    value: 'TEXT',
    fallback: undefined,
    help: 'stands before each group, so that none can be taken for one of the cluster',
    parse: String,
  },
  'oidc-required-claim': {
    value: 'CLAIM=VALUE',
    fallback: undefined,
    help: 'claim that a token must have; may be given several times',
    isRepeated: true,
    parse: claimValues,
  },
  'oidc-signing-algs': {
    value: 'LIST',
    isRepeated: true,
    fallback: undefined,
    help: 'algorithms that tokens may be signed with: RS, ES or PS with 256, 384 or 512; unset: RS256',
    parse: signingAlgorithms,
  },
  'oidc-ca-file': {
    value: 'FILE',
    fallback: undefined,
    help: "certificates of the issuer's authority; unset: the system's",
    parse: nonEmpty,
  },
  'authentication-token-webhook-config-file': {
    value: 'FILE',
    fallback: undefined,
    help: 'kubeconfig of a server that is asked, by TokenReviews, whose a token is that nobody else knows',
    parse: nonEmpty,
  },
  'authentication-token-webhook-version': {
    value: 'VERSION',
    fallback: 'v1beta1',
    help: 'version of these TokenReviews: v1 or v1beta1',
    parse: oneOf('v1', 'v1beta1'),
  },
  'authentication-token-webhook-cache-ttl': {
    value: 'DURATION',
    fallback: '2m0s',
    help: 'how long its answers are remembered',
    parse: durationIn(0, dayMs),
  },
} as const satisfies FlagTable;
