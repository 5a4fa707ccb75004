// Flags for an authenticating proxy that passes the user's identity in request headers.
import type { FlagTable, FlagValues } from '../../runtime/options/flag-parser.ts';
import { headers, list } from './parser/value-parsers.ts';
import { fileFlag, listFlag } from './parser/flag-builders.ts';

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
    'Headers in which an authenticating proxy sends the username, such as X-Remote-User. The first one present is used. If unset, no proxy can authenticate.',
  ),
  'requestheader-uid-headers': listFlag(
    headers,
    "Headers in which an authenticating proxy sends the user's UID.",
  ),
  'requestheader-group-headers': listFlag(
    headers,
    "Headers in which an authenticating proxy sends the user's groups.",
  ),
  'requestheader-extra-headers-prefix': listFlag(
    headers,
    'Prefixes of the headers in which an authenticating proxy sends extra user attributes.',
  ),
} as const satisfies FlagTable;

/** The configuration of request header authentication. Header names are in lower case. */
export interface FrontProxyConfig {
  /** If undefined, identity headers are not trusted. */
  readonly caFile: string | undefined;
  readonly allowedNames: readonly string[];
  readonly userHeaders: readonly string[];
  readonly uidHeaders: readonly string[];
  readonly groupHeaders: readonly string[];
  readonly extraPrefixes: readonly string[];
}

/**
 * As in kube-apiserver, no header has a default. A proxy removes from its clients' requests only the
 * headers that it knows, so a default would let those clients choose their own groups.
 */
export const frontProxyConfig = (values: FlagValues<typeof frontProxyFlags>): FrontProxyConfig => ({
  caFile: values['requestheader-client-ca-file'],
  allowedNames: values['requestheader-allowed-names'] ?? [],
  userHeaders: values['requestheader-username-headers'] ?? [],
  uidHeaders: values['requestheader-uid-headers'] ?? [],
  groupHeaders: values['requestheader-group-headers'] ?? [],
  extraPrefixes: values['requestheader-extra-headers-prefix'] ?? [],
});
