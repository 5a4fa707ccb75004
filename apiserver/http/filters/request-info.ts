// Parses the method and URL into a RequestInfo, once per request, for authorization, metrics and
// routing. It handles /api/VERSION and /apis/GROUP/VERSION paths with optional namespace, name and
// subresource, and the legacy /watch/ prefix. It does not check that the resource exists.
import { badRequest } from '../../apimachinery/api-error.js';

export interface ResourceInfo {
  readonly type: 'resource';
  /**
   * One of get, list, watch, create, update, patch, delete, deletecollection and proxy, or '' for
   * other methods.
   */
  readonly verb: string;
  readonly path: string;
  readonly group: string;
  readonly version: string;
  /** Empty if there is none. For a Namespace object, it is the object's own name. */
  readonly namespace: string;
  readonly plural: string;
  readonly subresource: string;
  readonly name: string;
  /** The path segments after the subresource, such as `x` and `y` in .../pods/p/proxy/x/y. */
  readonly rest: readonly string[];
}

export interface PathInfo {
  readonly type: 'path';
  /** The HTTP method in lower case. */
  readonly verb: string;
  readonly path: string;
}

export type RequestInfo = ResourceInfo | PathInfo;

/** Maps each HTTP method to its verb for a named object and for a collection. */
const verbs: ReadonlyMap<string, readonly [one: string, all: string]> = new Map([
  ['GET', ['get', 'list']],
  ['HEAD', ['get', 'list']],
  ['POST', ['create', 'create']],
  ['PUT', ['update', 'update']],
  ['PATCH', ['patch', 'patch']],
  ['DELETE', ['delete', 'deletecollection']],
]);

/** `search` is the query string without '?'. Throws a 400 error if the path cannot be decoded. */
export function parseRequestInfo(method: string, rawPath: string, search: string): RequestInfo {
  const path = decodePath(rawPath);
  const segments = path.slice(1, path.endsWith('/') ? -1 : undefined).split('/');
  const [root, group = ''] = segments[0] === 'api' ? ['api'] : segments;
  const version = root === 'api' ? 1 : 2;
  const prefix = prefixes.find((word) => word === segments[version + 1]);
  // The index of the first segment after the version and any legacy prefix.
  let index = version + (prefix === undefined ? 1 : 2);
  if ((root !== 'api' && root !== 'apis') || segments.length <= index)
    return { type: 'path', verb: method.toLowerCase(), path };
  const namespace = segments[index] === 'namespaces' ? (segments[index + 1] ?? '') : '';
  if (namespace !== '' && !isNamespaceSubresource(segments[index + 2])) index += 2;
  const [plural = '', name = ''] = segments.slice(index, index + 2);
  // Under /proxy/, everything after the name belongs to the proxied request.
  const subresource = prefix === 'proxy' ? '' : (segments[index + 2] ?? '');
  const rest = segments.slice(prefix === 'proxy' ? index + 2 : index + 3);
  const verb = prefix ?? verbOf(method, name, search);
  const resource = {
    group,
    version: segments[version] ?? '',
    namespace,
    plural,
    subresource,
    name,
  };
  return { type: 'resource', verb, path, ...resource, rest };
}

/** Legacy verb prefixes that precede the resource in the path. */
const prefixes = ['watch', 'proxy'] as const;

function verbOf(method: string, name: string, search: string): string {
  const [one, all] = verbs.get(method) ?? ['', ''];
  if (name !== '') return one;
  return all === 'list' && hasWatchParameter(search) ? 'watch' : all;
}

/**
 * Returns true if the segment after a Namespace's name is absent or a subresource of the Namespace
 * itself.
 */
const isNamespaceSubresource = (segment: string | undefined): boolean =>
  segment === undefined || segment === 'status' || segment === 'finalize';

/**
 * Parses `watch` as Kubernetes parses boolean parameters: any value except `false` and `0` is true.
 */
function hasWatchParameter(search: string): boolean {
  const match = /(?:^|&)watch(?:=([^&]*))?(?:&|$)/.exec(search);
  if (match === null) return false;
  const value = (match[1] ?? '').toLowerCase();
  return value !== 'false' && value !== '0';
}

function decodePath(rawPath: string): string {
  if (!rawPath.includes('%')) return rawPath;
  try {
    return decodeURIComponent(rawPath);
  } catch {
    throw badRequest(`invalid URL path ${JSON.stringify(rawPath)}: bad percent-encoding`);
  }
}

const readOnlyVerbs: ReadonlySet<string> = new Set(['get', 'list', 'watch', 'head', 'options']);

export const isReadOnlyRequest = ({ verb }: RequestInfo): boolean => readOnlyVerbs.has(verb);

/** Long-running requests have no deadline and do not count as in flight. */
export function isLongRunning(info: RequestInfo): boolean {
  if (info.type === 'path') return info.path.startsWith('/inspect/') && info.verb === 'get';
  if (info.verb === 'watch' || info.verb === 'proxy') return true;
  return longRunningSubresources.has(info.subresource);
}

const longRunningSubresources = new Set(['attach', 'exec', 'proxy', 'log', 'portforward']);
