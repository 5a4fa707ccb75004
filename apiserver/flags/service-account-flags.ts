// Flags for ServiceAccount tokens and bootstrap tokens.
import type { FlagTable } from './parser/parse.js';
import { boolean, durationIn, httpsUrl, issuers, list, nonEmpty } from './parser/value-parsers.js';

const longestMs = 2 ** 32 * 1000;

export const accountFlags = {
  'service-account-issuer': {
    value: 'URL',
    fallback: 'https://kubernetes.default.svc.cluster.local',
    help: 'who tokens of service accounts say they are from; given several times: the first is written, all are accepted',
    parse: issuers,
    isRepeated: true,
  },
  'api-audiences': {
    value: 'LIST',
    isRepeated: true,
    fallback: undefined,
    help: 'for whom tokens must be to be accepted here, comma separated; unset: the issuers',
    parse: list,
  },
  'service-account-key-file': {
    value: 'FILE',
    fallback: undefined,
    help: "public keys, private keys or certificates whose tokens are accepted beside the server's own; may be given several times",
    parse: list,
    isRepeated: true,
  },
  'service-account-signing-key-file': {
    value: 'FILE',
    fallback: undefined,
    help: 'private key that tokens are signed with; unset: the server makes one',
    parse: nonEmpty,
  },
  'service-account-max-token-expiration': {
    value: 'DURATION',
    fallback: '0s',
    help: 'longest time that a token may hold; who asks for more gets this; 0: any time',
    parse: durationIn(0, longestMs),
  },
  'service-account-extend-token-expiration': {
    value: 'BOOL',
    fallback: 'true',
    help: 'tokens that Pods get by themselves hold for a year, for programs that read theirs only once',
    parse: boolean,
  },
  'service-account-jwks-uri': {
    value: 'URL',
    fallback: undefined,
    help: "where others find the keys of tokens; unset: /openid/v1/jwks at this server's address",
    parse: httpsUrl,
  },
  'enable-bootstrap-token-auth': {
    value: 'BOOL',
    fallback: 'false',
    help: 'let in who has the token of a Secret of type bootstrap.kubernetes.io/token in kube-system',
    parse: boolean,
  },
} as const satisfies FlagTable;
