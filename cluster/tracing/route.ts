// Names a request's span after its route template, as kube-apiserver does, so that similar spans
// can be aggregated.
import { parseRequestInfo, type RequestInfo } from '../../apiserver/http/filters/request-info.ts';

/**
 * Returns a name such as `GET /api/v1/namespaces/{:namespace}/pods/{:name}`, or only the method for
 * a non-resource request.
 */
export function spanNameForRoute({ method, path }: { method: string; path: string }): string {
  const info = tryParseRequestInfo(method, path);
  if (info?.type !== 'resource') return method;
  const { group, version, namespace, plural, name, subresource } = info;
  return [
    `${method} /${group === '' ? 'api' : `apis/${group}`}/${version}`,
    ...(namespace === '' ? [] : ['namespaces/{:namespace}']),
    plural,
    ...(name === '' ? [] : ['{:name}']),
    ...(subresource === '' ? [] : [subresource]),
  ].join('/');
}

function tryParseRequestInfo(method: string, path: string): RequestInfo | undefined {
  const [pathname = '', search = ''] = path.split(/\?(.*)/s);
  try {
    return parseRequestInfo(method, pathname, search);
  } catch {
    // The path is malformed, and the request was rejected for that reason.
    return undefined;
  }
}
