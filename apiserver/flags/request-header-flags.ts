// Flags for an authenticating proxy that passes the user's identity in request headers.
import type { FlagTable } from './parser/parse.js';
import { headers, list, nonEmpty } from './parser/value-parsers.js';

export const frontProxyFlags = {
  'requestheader-client-ca-file': {
    value: 'FILE',
    fallback: undefined,
    help: 'certificates of authorities whose clients are proxies: they say in headers who their callers are; unset: nobody is believed',
    parse: nonEmpty,
  },
  'requestheader-allowed-names': {
    value: 'LIST',
    isRepeated: true,
    fallback: undefined,
    help: "common names that a proxy's certificate may have; unset: any",
    parse: list,
  },
  'requestheader-username-headers': {
    value: 'LIST',
    isRepeated: true,
    fallback: 'x-remote-user',
    help: "headers with the caller's name; the first that is there counts",
    parse: headers,
  },
  'requestheader-uid-headers': {
    value: 'LIST',
    isRepeated: true,
    fallback: 'x-remote-uid',
    help: 'headers with its uid',
    parse: headers,
  },
  'requestheader-group-headers': {
    value: 'LIST',
    isRepeated: true,
    fallback: 'x-remote-group',
    help: 'headers with a group each',
    parse: headers,
  },
  'requestheader-extra-headers-prefix': {
    value: 'LIST',
    isRepeated: true,
    fallback: 'x-remote-extra-',
    help: 'what headers with other facts about the caller begin with',
    parse: headers,
  },
} as const satisfies FlagTable;
