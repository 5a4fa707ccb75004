// Formats a request and its response as the server saw them. The command that the user typed is not
// known to the server.
import type { RequestRecord } from '../state/records.js';

/** The query parameters that change what a request means. The others would only be noise. */
const displayedParameters = /^(?:watch|resourceVersion|labelSelector|fieldSelector|dryRun)=/;

/** Returns a line such as `GET /api/v1/pods?watch=true`. */
export function formatRequestLine({ method, path }: RequestRecord): string {
  const [address = '', query = ''] = path.split('?');
  const parameters = query.split('&').filter((each) => displayedParameters.test(each));
  return `${method} ${address}${parameters.length > 0 ? '?' : ''}${parameters.join('&')}`;
}

const statusTexts: Readonly<Record<number, string>> = {
  200: 'OK',
  201: 'Created',
  202: 'Accepted',
  400: 'Bad Request',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'Not Found',
  405: 'Method Not Allowed',
  409: 'Conflict',
  410: 'Gone',
  413: 'Content Too Large',
  422: 'Unprocessable Entity',
  429: 'Too Many Requests',
  500: 'Internal Server Error',
  503: 'Service Unavailable',
  504: 'Gateway Timeout',
};

/** Returns a line such as `201 Created`, or an empty string if there is no response yet. */
export const formatStatusLine = ({ response }: RequestRecord): string =>
  response === undefined ? '' : `${response.code} ${statusTexts[response.code] ?? ''}`.trim();

/** Returns the key or key prefix that the URL names, which is right for built-in resources. */
export const keyOfRequest = ({ plural, namespace, name }: RequestRecord): string =>
  ['/registry', plural, namespace].filter((part) => part !== '').join('/') + `/${name}`;
