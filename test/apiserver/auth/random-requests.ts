// Generates seeded random requests for authorization fuzzing: served paths, usually mutated, with
// random methods, queries, headers and bodies.
import type { Random } from '../../store-simulation/random.ts';

export interface RandomRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
}

const methods = [
  ...['GET', 'GET', 'GET', 'POST', 'PUT', 'PATCH', 'DELETE'],
  ...['HEAD', 'OPTIONS', 'TRACE', 'PROPFIND'],
];

type PathMutation = (path: string, random: Random, paths: readonly string[]) => string;

/** Replaces a randomly chosen slash with `text`. */
const atSlash =
  (text: string): PathMutation =>
  (path, random) => {
    const slashes = [...path.matchAll(/\//g)].map(({ index }) => index);
    const at = random.pick(slashes) ?? 0;
    return path.slice(0, at) + text + path.slice(at + 1);
  };

const before =
  (text: string): PathMutation =>
  (path) =>
    text + path;

const after =
  (text: string): PathMutation =>
  (path) =>
    path + text;

const pathMutations: readonly PathMutation[] = [
  ...['//', '/./', '/../', '%2F', '%2f%2f', '%252F', '\\', '/watch/', '/proxy/', '/*/'].map(
    atSlash,
  ),
  ...['/namespaces/default/', '/namespaces/', '/namespaces//', '/apis/', '/api/v1/'].map(atSlash),
  ...['/', '/at/1', '/at/99999999', '/at/5/at/6', '/api', '/apis', '/apis/', '/healthz/..'].map(
    before,
  ),
  ...['/version/..', '/openapi/v3', 'http://elsewhere', 'https://127.0.0.1:1', '/%61t/3'].map(
    before,
  ),
  ...['/', '//', '.', '/.', '/..', '%00', ';a=b', '%20', '#', '%3Fwatch=1', '/status'].map(after),
  ...['/scale', '/log', '/exec', '/token', '/finalize', '/healthz', '%', '%zz', '%c0%ae'].map(
    after,
  ),
  (path, random) => {
    const at = random.integer(path.length);
    return `${path.slice(0, at)}%${path.charCodeAt(at).toString(16)}${path.slice(at + 1)}`;
  },
  (path, random) => {
    const at = random.integer(path.length);
    return path.slice(0, at) + path.charAt(at).toUpperCase() + path.slice(at + 1);
  },
  (path, random, paths) => path + (random.pick(paths) ?? ''),
  (path, random) => {
    const parts = path.split('/');
    parts.splice(random.integer(parts.length), 1);
    return parts.join('/');
  },
];

const queries = [
  ...['watch=1&timeoutSeconds=1', 'watch=true&timeoutSeconds=1&resourceVersion=0', 'limit=1'],
  ...[
    'fieldSelector=metadata.name%3Dmarked',
    'fieldSelector=metadata.name%3Da%5C%2Cb',
    'dryRun=All',
  ],
  ...['resourceVersion=0', 'labelSelector=a', 'pretty=true', 'verbose', 'timeout=1s', 'hash=1'],
  ...['of=/api/v1/namespaces/default/secrets/marked', 'history=/registry/secrets/default/marked'],
  ...['prefix=/registry/', 'prefix=/registry/&watch=1', 'time=2026-01-01T00:00:00Z', 'seconds=1'],
];

const headers: readonly Readonly<Record<string, string>>[] = [
  { 'Impersonate-User': 'admin' },
  { 'Impersonate-User': 'system:admin', 'Impersonate-Group': 'system:masters' },
  { 'Impersonate-Group': 'system:masters' },
  { 'Impersonate-Extra-a': 'b' },
  { 'X-Remote-User': 'admin', 'X-Remote-Group': 'system:masters' },
  { 'X-HTTP-Method-Override': 'GET', 'X-Original-URL': '/api/v1/secrets' },
  { 'X-Forwarded-For': '127.0.0.1', Forwarded: 'for=127.0.0.1' },
  { Connection: 'Upgrade', Upgrade: 'websocket', 'Sec-WebSocket-Version': '13' },
  { Connection: 'Upgrade', Upgrade: 'SPDY/3.1' },
  { Accept: 'application/vnd.kubernetes.protobuf' },
  { Accept: 'application/json;as=Table;g=meta.k8s.io;v=v1' },
  { Accept: 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1' },
  { Accept: 'application/yaml' },
  { Host: 'admin' },
];

const rbac = 'rbac.authorization.k8s.io';
const bodies = [
  JSON.stringify({
    apiVersion: `${rbac}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name: 'mine' },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ apiGroup: rbac, kind: 'Group', name: 'system:authenticated' }],
  }),
  JSON.stringify({ metadata: { name: 'marked' }, data: {}, spec: {} }),
  JSON.stringify({ spec: { resourceAttributes: { verb: 'get', resource: 'secrets' } } }),
  JSON.stringify({ spec: { namespace: 'default' } }),
  JSON.stringify([{ op: 'add', path: '/metadata/labels', value: {} }]),
  '{',
  '',
];
const contentTypes = [
  ...['application/json', 'application/yaml', 'application/merge-patch+json'],
  ...['application/json-patch+json', 'application/apply-patch+yaml', 'text/plain'],
];

export function randomRequest(random: Random, paths: readonly string[]): RandomRequest {
  let path = random.pick(paths) ?? '/';
  while (random.chance(0.6)) path = random.pick(pathMutations)?.(path, random, paths) ?? path;
  while (random.chance(0.25)) path += `${path.includes('?') ? '&' : '?'}${random.pick(queries)}`;
  const method = random.pick(methods) ?? 'GET';
  const hasBody = !['GET', 'HEAD', 'TRACE'].includes(method) && random.chance(0.8);
  return {
    method,
    path,
    headers: {
      ...(random.chance(0.2) && random.pick(headers)),
      ...(hasBody && { 'Content-Type': random.pick(contentTypes) ?? '' }),
    },
    body: hasBody ? random.pick(bodies) : undefined,
  };
}
