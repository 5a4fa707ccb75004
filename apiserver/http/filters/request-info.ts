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
  const parts = path.slice(1, path.endsWith('/') ? -1 : undefined).split('/');
  const [root, group = ''] = parts[0] === 'api' ? ['api'] : parts;
  const version = root === 'api' ? 1 : 2;
  const prefix = prefixes.find((word) => word === parts[version + 1]);
  // The index of the first segment after the version and any legacy prefix.
  let at = version + (prefix === undefined ? 1 : 2);
  if ((root !== 'api' && root !== 'apis') || parts.length <= at)
    return { type: 'path', verb: method.toLowerCase(), path };
  const namespace = parts[at] === 'namespaces' ? (parts[at + 1] ?? '') : '';
  if (namespace !== '' && !isOfNamespace(parts[at + 2])) at += 2;
  const [plural = '', name = ''] = parts.slice(at, at + 2);
  // Under /proxy/, everything after the name belongs to the proxied request.
  const subresource = prefix === 'proxy' ? '' : (parts[at + 2] ?? '');
  const rest = parts.slice(prefix === 'proxy' ? at + 2 : at + 3);
  const verb = prefix ?? verbOf(method, name, search);
  const resource = { group, version: parts[version] ?? '', namespace, plural, subresource, name };
  return { type: 'resource', verb, path, ...resource, rest };
}

/** Legacy verb prefixes that precede the resource in the path. */
const prefixes = ['watch', 'proxy'] as const;

function verbOf(method: string, name: string, search: string): string {
  const [one, all] = verbs.get(method) ?? ['', ''];
  if (name !== '') return one;
  return all === 'list' && asksForWatch(search) ? 'watch' : all;
}

/**
 * Returns true if the segment after a Namespace's name is absent or a subresource of the Namespace
 * itself.
 */
const isOfNamespace = (part: string | undefined): boolean =>
  part === undefined || part === 'status' || part === 'finalize';

/**
 * Parses `watch` as Kubernetes parses boolean parameters: any value except `false` and `0` is true.
 */
function asksForWatch(search: string): boolean {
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

const readingVerbs: ReadonlySet<string> = new Set(['get', 'list', 'watch', 'head', 'options']);

export const isReading = ({ verb }: RequestInfo): boolean => readingVerbs.has(verb);

/** Long-running requests have no deadline and do not count as in flight. */
export function isLongRunning(info: RequestInfo): boolean {
  if (info.type === 'path') return info.path.startsWith('/inspect/') && info.verb === 'get';
  if (info.verb === 'watch' || info.verb === 'proxy') return true;
  return longRunningSubresources.has(info.subresource);
}

const longRunningSubresources = new Set(['attach', 'exec', 'proxy', 'log', 'portforward']);
