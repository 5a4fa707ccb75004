// Flags for an authenticating proxy that passes the user's identity in request headers.
import type { FlagTable } from '../../runtime/flag-parser.js';
import { headers, list, nonEmpty } from './parser/value-parsers.js';

export const frontProxyFlags = {
  'requestheader-client-ca-file': {
    value: 'FILE',
    default: undefined,
    help: 'CA bundle that verifies authenticating proxies. If unset, identity headers are not trusted.',
    parse: nonEmpty,
  },
  'requestheader-allowed-names': {
    value: 'LIST',
    isRepeated: true,
    default: undefined,
    help: "Common names allowed in an authenticating proxy's client certificate. If unset, any name is allowed.",
    parse: list,
  },
  'requestheader-username-headers': {
    value: 'LIST',
    isRepeated: true,
    default: 'x-remote-user',
    help: 'Headers in which an authenticating proxy sends the username. The first one present is used.',
    parse: headers,
  },
  'requestheader-uid-headers': {
    value: 'LIST',
    isRepeated: true,
    default: 'x-remote-uid',
    help: "Headers in which an authenticating proxy sends the user's UID.",
    parse: headers,
  },
  'requestheader-group-headers': {
    value: 'LIST',
    isRepeated: true,
    default: 'x-remote-group',
    help: "Headers in which an authenticating proxy sends the user's groups.",
    parse: headers,
  },
  'requestheader-extra-headers-prefix': {
    value: 'LIST',
    isRepeated: true,
    default: 'x-remote-extra-',
    help: 'Prefixes of the headers in which an authenticating proxy sends extra user attributes.',
    parse: headers,
  },
} as const satisfies FlagTable;
