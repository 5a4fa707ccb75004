// Decides whether --download or --download-from allows a chart to be pulled.
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import type { RemoteChart } from '../model/chart.ts';
import type { DownloadSettings } from './download-options.ts';
import { covers, parseUrlPrefix, type UrlPrefix } from './url-prefix.ts';
import { ChartUnavailable, chartUrlOf, repositoryUrlOf } from '../helm/remote-chart.ts';

export type Permission =
  | { readonly type: 'allowed'; readonly usesPlainHttp: boolean }
  /** `advice` names the flag that would allow it. */
  | { readonly type: 'denied'; readonly advice: string };

/** Helm or the server would resolve these parts of a URL, which could then leave the prefix. */
const ambiguousPart = /[\s\\?#]|\/\.\.?(\/|$)|%2[ef]|%5c/i;

/**
 * Helm gets the repository's URL with its password, and the prefixes are compared without it. The two
 * differ in `https://a.example?@b.example`, whose host only looks like a user name.
 */
const leadsTo = ({ repository }: RemoteChart, url: UrlPrefix): boolean =>
  fallBackOnError(false, () => covers(parseUrlPrefix(repository), url));

/** @throws ChartUnavailable if the chart has no valid URL. */
export function findPermission(
  chart: RemoteChart,
  { download, downloadPrefixes }: Pick<DownloadSettings, 'download' | 'downloadPrefixes'>,
): Permission {
  const text = chartUrlOf(chart);
  const url = fallBackOnError(undefined, () => parseUrlPrefix(text));
  if (url === undefined || chart.name === '' || ambiguousPart.test(text) || !leadsTo(chart, url))
    throw new ChartUnavailable(`${text} is not the oci://, https:// or http:// URL of a chart`);
  const isListed = (scheme: UrlPrefix['scheme']): boolean =>
    downloadPrefixes.some((prefix) => covers(prefix, { ...url, scheme }));

  // An oci:// URL does not say whether its registry has TLS, so an http:// prefix covers it too.
  const allowsPlainHttp = url.scheme !== 'https' && isListed('http');
  const needsPlainHttp = url.scheme === 'http' || (url.scheme === 'oci' && chart.isInsecure);
  if (!needsPlainHttp && ((download === true && !allowsPlainHttp) || isListed(url.scheme)))
    return { type: 'allowed', usesPlainHttp: false };
  if (allowsPlainHttp) return { type: 'allowed', usesPlainHttp: true };

  const repository = repositoryUrlOf(chart);
  const advice = needsPlainHttp
    ? `to allow plain HTTP, pass --download-from ${quoteArgument(repository.replace(/^oci:/i, 'http:'))}`
    : `pass --download, or --download-from ${quoteArgument(repository)}`;
  return { type: 'denied', advice };
}

/** Whether kustomize may fetch a remote base or file, such as `github.com/acme/shop//base?ref=v1`. */
export function mayFetch(
  reference: string,
  { download, downloadPrefixes }: Pick<DownloadSettings, 'download' | 'downloadPrefixes'>,
): boolean {
  const [address = ''] = reference.replace(/^git::/i, '').split('?');
  if (download === true && !/^http:/i.test(address)) return true;
  const text = address.replace(/^(?=github\.com\/)/i, 'https://');
  const url = fallBackOnError(undefined, () => parseUrlPrefix(text));
  if (url === undefined || ambiguousPart.test(text)) return false;
  return downloadPrefixes.some((prefix) => covers(prefix, url));
}
