// Parses the method and URL into a RequestInfo, once per request, for authorization, metrics and
// routing. It handles /api/VERSION and /apis/GROUP/VERSION paths with optional namespace, name and
// subresource, and the legacy /watch/ prefix. It does not check that the resource exists.
import { badRequest } from '../../apimachinery/api-error.ts';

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
  readonly trailingSegments: readonly string[];
}

export interface PathInfo {
  readonly type: 'path';
  /** The HTTP method in lower case. */
  readonly verb: string;
  readonly path: string;
}

export type RequestInfo = ResourceInfo | PathInfo;

/** Maps each HTTP method to its verb for a named object and for a collection. */
const verbsByMethod: ReadonlyMap<string, readonly [object: string, collection: string]> = new Map([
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
  const root = segments[0];
  const versionIndex = root === 'api' ? 1 : 2;
  const afterVersion = segments[versionIndex + 1];
  // Legacy verb prefixes precede the resource in the path.
  const prefix = afterVersion === 'watch' || afterVersion === 'proxy' ? afterVersion : undefined;
  // The index of the first segment after the version and any legacy prefix.
  let index = versionIndex + (prefix === undefined ? 1 : 2);
  if ((root !== 'api' && root !== 'apis') || segments.length <= index)
    return { type: 'path', verb: method.toLowerCase(), path };
  const namespace = segments[index] === 'namespaces' ? (segments[index + 1] ?? '') : '';
  if (namespace !== '' && !isNamespaceSubresource(segments[index + 2])) index += 2;
  const name = segments[index + 1] ?? '';
  return {
    type: 'resource',
    verb: prefix ?? verbOf(method, name, search),
    path,
    group: root === 'api' ? '' : (segments[1] ?? ''),
    version: segments[versionIndex] ?? '',
    namespace,
    plural: segments[index] ?? '',
    // Under /proxy/, everything after the name belongs to the proxied request.
    subresource: prefix === 'proxy' ? '' : (segments[index + 2] ?? ''),
    name,
    trailingSegments: segments.slice(prefix === 'proxy' ? index + 2 : index + 3),
  };
}

function verbOf(method: string, name: string, search: string): string {
  const [one, all] = verbsByMethod.get(method) ?? ['', ''];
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

export const snapshotPath = '/store/v1/snapshot';

/** These routes stream the progress of a `frontdesk keys` command. */
export const keyCommandsPrefix = '/store/v1/keys/';

export const testControlsPrefix = '/test-controls/';

/** Long-running requests have no deadline and do not count as in flight. */
export function isLongRunning(info: RequestInfo): boolean {
  if (info.type === 'path') {
    const { path, verb } = info;
    const readsStore = path.startsWith('/inspect/') || path === snapshotPath;
    if (readsStore) return verb === 'get';
    return path.startsWith(testControlsPrefix) || path.startsWith(keyCommandsPrefix);
  }
  if (info.verb === 'watch' || info.verb === 'proxy') return true;
  return longRunningSubresources.has(info.subresource);
}

const longRunningSubresources = new Set(['attach', 'exec', 'proxy', 'log', 'portforward']);
