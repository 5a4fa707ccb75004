// Flags for an authenticating proxy that passes the user's identity in request headers.
import type { FlagTable } from '../../runtime/flag-parser.js';
import { headers, list } from './parser/value-parsers.js';
import { fileFlag, listFlag } from './parser/flag-builders.js';

export const frontProxyFlags = {
  'requestheader-client-ca-file': fileFlag(
    'CA bundle that verifies authenticating proxies. If unset, identity headers are not trusted.',
  ),
  'requestheader-allowed-names': listFlag(
    list,
    "Common names allowed in an authenticating proxy's client certificate. If unset, any name is allowed.",
  ),
  'requestheader-username-headers': listFlag(
    headers,
    'Headers in which an authenticating proxy sends the username. The first one present is used.',
    'x-remote-user',
  ),
  'requestheader-uid-headers': listFlag(
    headers,
    "Headers in which an authenticating proxy sends the user's UID.",
    'x-remote-uid',
  ),
  'requestheader-group-headers': listFlag(
    headers,
    "Headers in which an authenticating proxy sends the user's groups.",
    'x-remote-group',
  ),
  'requestheader-extra-headers-prefix': listFlag(
    headers,
    'Prefixes of the headers in which an authenticating proxy sends extra user attributes.',
    'x-remote-extra-',
  ),
} as const satisfies FlagTable;
