// Flags for an authenticating proxy that passes the user's identity in request headers.
import type { FlagTable, FlagValues } from '../../runtime/options/flag-parser.js';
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
    'Headers in which an authenticating proxy sends the username. The first one present is used. Default: x-remote-user, or none if another flag names identity headers.',
  ),
  'requestheader-uid-headers': listFlag(
    headers,
    "Headers in which an authenticating proxy sends the user's UID. Default: x-remote-uid, or none if another flag names identity headers.",
  ),
  'requestheader-group-headers': listFlag(
    headers,
    "Headers in which an authenticating proxy sends the user's groups. Default: x-remote-group, or none if another flag names identity headers.",
  ),
  'requestheader-extra-headers-prefix': listFlag(
    headers,
    'Prefixes of the headers in which an authenticating proxy sends extra user attributes. Default: x-remote-extra-, or none if another flag names identity headers.',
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
  /** True if no flag names a header, so that the X-Remote-* headers are trusted. */
  readonly hasDefaultHeaders: boolean;
}

/**
 * A proxy removes from its clients' requests only the headers that it knows. If the administrator
 * names any header, a default for another one would let those clients choose their own groups.
 * kube-apiserver has no defaults at all.
 */
export function frontProxyConfig(values: FlagValues<typeof frontProxyFlags>): FrontProxyConfig {
  const user = values['requestheader-username-headers'];
  const uid = values['requestheader-uid-headers'];
  const group = values['requestheader-group-headers'];
  const extra = values['requestheader-extra-headers-prefix'];
  const hasDefaultHeaders = [user, uid, group, extra].every((names) => names === undefined);
  const defaultTo = (name: string): readonly string[] => (hasDefaultHeaders ? [name] : []);
  return {
    caFile: values['requestheader-client-ca-file'],
    allowedNames: values['requestheader-allowed-names'] ?? [],
    userHeaders: user ?? defaultTo('x-remote-user'),
    uidHeaders: uid ?? defaultTo('x-remote-uid'),
    groupHeaders: group ?? defaultTo('x-remote-group'),
    extraPrefixes: extra ?? defaultTo('x-remote-extra-'),
    hasDefaultHeaders,
  };
}
