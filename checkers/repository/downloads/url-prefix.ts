// The value of --download-from, such as `oci://registry.example.com/charts`. `--help` loads this file.

export interface UrlPrefix {
  readonly scheme: 'https' | 'http' | 'oci';
  /** In lower case, with the port unless it is the default. */
  readonly host: string;
  readonly segments: readonly string[];
}

/** Also splits the URL of a chart. @throws Error if the text is not such a URL. */
export function parseUrlPrefix(text: string): UrlPrefix {
  const [, start = '', rest = ''] = /^(\w+):\/\/(.*)$/s.exec(text) ?? [];
  const scheme = (['https', 'http', 'oci'] as const).find((it) => it === start.toLowerCase());
  // URL normalizes the host and the path only for the schemes that it knows.
  const httpUrl = `${scheme === 'http' ? 'http' : 'https'}://${rest}`;
  if (scheme === undefined || !URL.canParse(httpUrl))
    throw new Error('expected a URL that starts with oci://, https:// or http://');
  const { host, pathname } = new URL(httpUrl);
  if (`${host}${pathname}`.includes('*')) throw new Error('expected a prefix, not a pattern');
  return { scheme, host, segments: pathname.split('/').filter(Boolean) };
}

/** `https://example.com/a` covers `https://example.com/a/b`, but not `https://example.com/ab`. */
export const covers = (prefix: UrlPrefix, url: UrlPrefix): boolean =>
  prefix.scheme === url.scheme &&
  prefix.host === url.host &&
  prefix.segments.every((segment, index) => segment === url.segments[index]);
