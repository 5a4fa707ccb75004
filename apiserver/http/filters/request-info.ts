// RequestInfo: what a URL and method ask for, found once per request for all who judge, count or answer it.
// Forms: /api/V/R, /api/V/namespaces/N/R, each with /NAME and /NAME/SUBRESOURCE, the same below /apis/G,
// and the old /watch/ prefix. Whether the resource exists is not decided here. Read next: resource-routes.ts.
import { badRequest } from '../../apimachinery/api-error.js';

export interface ResourceInfo {
  readonly type: 'resource';
  /** get, list, watch, create, update, patch, delete, deletecollection, proxy, or '' for another method. */
  readonly verb: string;
  readonly path: string;
  readonly group: string;
  readonly version: string;
  /** '' = none. For a Namespace itself: its own name. */
  readonly namespace: string;
  readonly plural: string;
  readonly subresource: string;
  readonly name: string;
  /** Path segments after the subresource: `x/y` of .../pods/p/proxy/x/y. */
  readonly rest: readonly string[];
}

export interface PathInfo {
  readonly type: 'path';
  /** The method, lower case. */
  readonly verb: string;
  readonly path: string;
}

export type RequestInfo = ResourceInfo | PathInfo;

/** What a method does to one object, and to all of a kind. */
const verbs: ReadonlyMap<string, readonly [one: string, all: string]> = new Map([
  ['GET', ['get', 'list']],
  ['HEAD', ['get', 'list']],
  ['POST', ['create', 'create']],
  ['PUT', ['update', 'update']],
  ['PATCH', ['patch', 'patch']],
  ['DELETE', ['delete', 'deletecollection']],
]);

/** `search` is the query without '?'. Throws 400 for a path that cannot be decoded. */
export function parseRequestInfo(method: string, rawPath: string, search: string): RequestInfo {
  const path = decodePath(rawPath);
  const parts = path.slice(1, path.endsWith('/') ? -1 : undefined).split('/');
  const [root, group = ''] = parts[0] === 'api' ? ['api'] : parts;
  const version = root === 'api' ? 1 : 2;
  const prefix = prefixes.find((word) => word === parts[version + 1]);
  // Where the path goes on when its beginning is read.
  let at = version + (prefix === undefined ? 1 : 2);
  if ((root !== 'api' && root !== 'apis') || parts.length <= at)
    return { type: 'path', verb: method.toLowerCase(), path };
  const namespace = parts[at] === 'namespaces' ? (parts[at + 1] ?? '') : '';
  if (namespace !== '' && !isOfNamespace(parts[at + 2])) at += 2;
  const [plural = '', name = ''] = parts.slice(at, at + 2);
  // Below /proxy/ all that follows the name is for whom the request is passed on to.
  const subresource = prefix === 'proxy' ? '' : (parts[at + 2] ?? '');
  const rest = parts.slice(prefix === 'proxy' ? at + 2 : at + 3);
  const verb = prefix ?? verbOf(method, name, search);
  const resource = { group, version: parts[version] ?? '', namespace, plural, subresource, name };
  return { type: 'resource', verb, path, ...resource, rest };
}

/** Old ways to say what is done, in front of what it is done to. */
const prefixes = ['watch', 'proxy'] as const;

function verbOf(method: string, name: string, search: string): string {
  const [one, all] = verbs.get(method) ?? ['', ''];
  if (name !== '') return one;
  return all === 'list' && asksForWatch(search) ? 'watch' : all;
}

/** What stands behind a Namespace's name belongs to the Namespace itself, and is no kind of objects in it. */
const isOfNamespace = (part: string | undefined): boolean =>
  part === undefined || part === 'status' || part === 'finalize';

/** As Kubernetes reads booleans of a query: any value but `false` and `0` is true. */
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

/** Requests that last as long as the client wants: no deadline, no place among the in-flight ones. */
export function isLongRunning(info: RequestInfo): boolean {
  if (info.type === 'path') return info.path.startsWith('/inspect/') && info.verb === 'get';
  if (info.verb === 'watch' || info.verb === 'proxy') return true;
  return longRunningSubresources.has(info.subresource);
}

const longRunningSubresources = new Set(['attach', 'exec', 'proxy', 'log', 'portforward']);
