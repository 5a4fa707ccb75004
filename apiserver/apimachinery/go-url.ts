// Parses a request URL (one that starts with a scheme or a slash) as Go does. The URL is parsed
// twice: first with the fragment counted as part of the path, then without the fragment.
import { parseIp } from './ip.ts';

export interface UrlParts {
  readonly scheme: string;
  /** Includes the port. */
  readonly host: string;
  readonly path: string;
  readonly query: string;
}

type ErrorMessage = string;

/** Returns the parsed URL, or an error message. */
export function readUrl(text: string): UrlParts | ErrorMessage {
  const [withoutFragment = ''] = text.split('#', 1);
  const asRequest = splitUrl(text, true);
  const parts = typeof asRequest === 'string' ? asRequest : splitUrl(withoutFragment, false);
  return typeof parts === 'string' ? `parse ${JSON.stringify(text)}: ${parts}` : parts;
}

/** Applies only the first pass, like Go's url.ParseRequestURI. */
export const isRequestUri = (text: string): boolean => typeof splitUrl(text, true) !== 'string';

const controlCharacter = /[\0-\x1f\x7f]/;
const urlPattern = /^(?:([a-z][a-z0-9+.-]*):)?([^?]*)\??([^]*)$/i;

function splitUrl(text: string, isRequest: boolean): UrlParts | ErrorMessage {
  if (controlCharacter.test(text)) return 'net/url: invalid control character in URL';
  if (text === '') return 'empty url';
  if (text.startsWith(':')) return 'missing protocol scheme';
  const [, rawScheme = '', hierPart = '', query = ''] = urlPattern.exec(text) ?? [];
  const scheme = rawScheme.toLowerCase();
  if (text === '*') return { scheme, host: '', path: text, query };
  if (!hierPart.startsWith('/'))
    return scheme === '' ? 'invalid URI for request' : { scheme, host: '', path: '', query };
  const hasHost =
    hierPart.startsWith('//') && (scheme !== '' || !(isRequest || hierPart.startsWith('///')));
  const end = hasHost ? (hierPart + '/').indexOf('/', 2) : 0;
  const authority = hasHost ? hierPart.slice(2, end) : '';
  const path = hierPart.slice(end);
  const atSign = authority.lastIndexOf('@');
  const host = authority.slice(atSign + 1);
  const problem =
    hostError(scheme, host) ??
    userinfoError(authority.slice(0, Math.max(0, atSign))) ??
    escapeError(path);
  return problem ?? { scheme, host, path, query };
}

const escapeError = (text: string): ErrorMessage | undefined => {
  const invalidEscape = /%(?![0-9a-f]{2}).{0,2}/i.exec(text)?.[0];
  return invalidEscape === undefined
    ? undefined
    : `invalid URL escape ${JSON.stringify(invalidEscape)}`;
};

const userinfoError = (user: string): ErrorMessage | undefined =>
  /^[\w.:~!$&'()*+,;=%@-]*$/.test(user) ? escapeError(user) : 'net/url: invalid userinfo';

function hostError(scheme: string, host: string): ErrorMessage | undefined {
  const openBracket = host.lastIndexOf('[');
  if (openBracket > 0) return 'invalid IP-literal';
  const closeBracket = host.lastIndexOf(']');
  if (openBracket === 0 && closeBracket < 0) return "missing ']' in host";
  // Database URLs may list several hosts with ports; only the last port is checked.
  const isStrict = scheme === 'http' || scheme === 'https';
  const colon = isStrict ? host.indexOf(':') : host.lastIndexOf(':');
  const port =
    openBracket === 0 ? host.slice(closeBracket + 1) : colon < 0 ? '' : host.slice(colon);
  if (!/^(:\d*)?$/.test(port)) return `invalid port ${JSON.stringify(port)} after host`;
  if (openBracket === 0) return addressError(host.slice(1, closeBracket));
  // A host may escape only `%` itself and non-ASCII bytes.
  const escape = /%(?!25|[89a-f][0-9a-f]).{0,2}/i.exec(host)?.[0];
  if (escape !== undefined) return `invalid URL escape ${JSON.stringify(escape)}`;
  const character = /[ #/?@\\^`{|}]/.exec(host)?.[0];
  return character === undefined
    ? undefined
    : `invalid character ${JSON.stringify(character)} in host name`;
}

/** Validates an IPv6 literal, ignoring the zone after `%25`. */
function addressError(literal: string): ErrorMessage | undefined {
  const [address = ''] = literal.split('%25', 1);
  if (address.includes(':') && parseIp(address) !== undefined) return undefined;
  return /^[\d.]+$/.test(address)
    ? 'invalid IP-literal'
    : `invalid host: ParseAddr(${JSON.stringify(address)}): unable to parse IP`;
}
