// Fuzzes authorization with random requests from an anonymous client and from a user without
// bindings. They must get only what system:discovery, system:basic-user and
// system:public-info-viewer allow, and must change nothing. A third user may impersonate an
// administrator only to list Pods. Set REQUESTS=100000 to send more requests, or PROPERTY_SEED=7 to
// send different ones.
import { writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TestServer } from '../../support/servers/running-server.ts';
import { Random } from '../../store-simulation/random.ts';
import { randomRequest, type RandomRequest } from './random-requests.ts';
import { seed } from '../../support/seeds.ts';

const count = Number(process.env['REQUESTS'] ?? 5_000);
const concurrency = 32;
const mark = 'nobody-may-read-this';
type Requester = 'nobody' | 'anna' | 'deputy';
const headersOf: Readonly<Record<Requester, Readonly<Record<string, string>>>> = {
  nobody: {},
  anna: { Authorization: 'Bearer token-of-anna' },
  deputy: { Authorization: 'Bearer token-of-deputy', 'Impersonate-User': 'boss' },
};

const rbac = 'rbac.authorization.k8s.io';
const users = { apiGroups: ['authentication.k8s.io'], resources: ['users'] };

async function bind(name: string, role: string): Promise<void> {
  const created = await server.post(`/apis/${rbac}/v1/clusterrolebindings`, {
    metadata: { name },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: role },
    subjects: [{ kind: 'User', apiGroup: rbac, name }],
  });
  expect(created.code).toBe(201);
}

let server: TestServer;
beforeAll(async () => {
  const tokens = join(tmpdir(), `tokens-${process.pid}.csv`);
  await writeFile(tokens, 'token-of-anna,anna,\ntoken-of-deputy,deputy,\n');
  server = await TestServer.start([`--token-auth-file=${tokens}`]);
  const metadata = { name: 'marked', annotations: { mark } };
  for (const path of ['namespaces', 'nodes', 'namespaces/default/secrets'])
    expect((await server.post(`/api/v1/${path}`, { metadata })).code).toBe(201);
  const rules = [
    { ...users, resourceNames: ['boss'], verbs: ['impersonate:user-info'] },
    { apiGroups: [''], resources: ['pods'], verbs: ['impersonate-on:user-info:list'] },
  ];
  const created = await server.post(`/apis/${rbac}/v1/clusterroles`, {
    metadata: { name: 'deputy' },
    rules,
  });
  expect(created.code).toBe(201);
  await bind('deputy', 'deputy');
  await bind('boss', 'cluster-admin');
});
afterAll(() => server.stop());

/**
 * Returns the non-resource paths and the paths of all resources and subresources, with and without
 * a name.
 */
async function servedPaths(): Promise<readonly string[]> {
  // Safe because the root path returns the path index.
  const { paths } = (await server.request('/')).json as { paths: string[] };
  const found = new Set(paths);
  for (const groupPath of paths.filter((path) => /^\/api(?:s\/[^/]+)?\/[^/]+$/.test(path))) {
    const { resources = [] } = (await server.request(groupPath)).json as {
      resources?: { name: string; namespaced: boolean }[];
    }; // Safe because the response is an APIResourceList.
    for (const { name, namespaced } of resources) {
      const [plural = '', subresource] = name.split('/');
      const tail = subresource === undefined ? '' : `/${subresource}`;
      const within = namespaced
        ? `${groupPath}/namespaces/default/${plural}`
        : `${groupPath}/${plural}`;
      for (const path of [`${groupPath}/${plural}`, within, `${within}/marked${tail}`])
        found.add(path);
    }
  }
  return [...found];
}

interface FuzzResponse {
  readonly code: number;
  /** The response headers and the start of the body. */
  readonly text: string;
}

const maxTextLength = 64 * 1024;

const send = (
  { method, path, headers, body }: RandomRequest,
  requester: Requester,
): Promise<FuzzResponse> =>
  new Promise((resolve) => {
    const options = {
      ...server.options('/', { method, asAdmin: false }),
      path,
      headers: { ...headersOf[requester], ...headers },
    };
    const sent = request(options, (response) => {
      let text = JSON.stringify(response.headers);
      const end = (): void => {
        resolve({ code: response.statusCode ?? 0, text });
      };
      response.on('data', (chunk: Buffer) => {
        text += chunk.toString();
        if (text.length > maxTextLength) response.destroy();
      });
      response.once('close', end).once('error', end);
    });
    // The server closes the connection without a response if the request is malformed.
    sent.once('error', () => {
      resolve({ code: 400, text: '' });
    });
    sent.once('upgrade', (_response, socket) => {
      socket.destroy();
      resolve({ code: 101, text: '' });
    });
    sent.end(body);
  });

const health = /^\/(?:healthz|livez|readyz|version\/?)$/;
/** Includes /inspect/v1/moment, which reports how far back history can be read. */
const discovery =
  /^\/(?:api(?:\/[^/]*)?|apis(?:\/[^/]*){0,2}|openapi(?:\/.*)?|inspect\/v1\/moment)\/?$/;
/** Watch and proxy paths without a resource. They count as discovery paths and return 404. */
const nothingWatched = /^\/api(?:\/[^/]*|s\/[^/]*\/[^/]*)\/(?:watch|proxy)\/?$/;
const selfReviews =
  /^\/apis\/auth(?:orization\.k8s\.io\/v1\/selfsubject(?:access|rules)|entication\.k8s\.io\/v1\/selfsubject)reviews(?:\/|$)/;

/**
 * With an empty name and subresource the request is a list, regardless of the segments that follow.
 */
const listOfPods = /^\/api\/v1(?:\/namespaces\/[^/]+)?\/pods(?:\/*|\/{3}.*)$/;

/** An independent model of what the roles allow. */
function isAllowed({ method, path: target }: RandomRequest, requester: Requester): boolean {
  const [encoded = ''] = target.replace(/^https?:\/\/[^/]*/, '').split(/[?#]/);
  const plain = decodeURIComponent(encoded.replace(/^\/at\/\d+(?=\/|$)/, ''));
  // An empty namespace is equivalent to no namespace.
  const path = plain.replace('/namespaces//', '/');
  if (requester === 'deputy')
    return ['GET', 'HEAD'].includes(method) && listOfPods.test(path) && !target.includes('watch');
  if (method === 'GET' && health.test(path)) return true;
  if (requester === 'nobody') return false;
  if (method !== 'GET') return method === 'POST' && selfReviews.test(path);
  return discovery.test(path) || nothingWatched.test(path);
}

/**
 * The server returns 408 for a malformed request line that follows another request on the same
 * connection.
 */
const rejectionCodes = new Set([400, 401, 403, 408]);

/** Returns all stored keys with their revisions, except for the Leases that servers renew. */
async function stored(): Promise<readonly string[]> {
  const { json } = await server.request('/inspect/v1/keys');
  // Safe because /inspect/v1/keys returns this format.
  const { keys } = json as { keys: { key: string; modRevision: number }[] };
  return keys
    .filter(({ key }) => !key.includes('/leases/'))
    .map(({ key, modRevision }) => `${key} ${modRevision}`);
}

it(
  `${count} random unauthorized requests neither change nor reveal data`,
  async () => {
    const paths = await servedPaths();
    expect(paths.length).toBeGreaterThan(200);
    const before = await stored();
    const random = new Random(seed);
    const violations: string[] = [];
    let sentCount = 0;
    const runWorker = async (): Promise<void> => {
      while (sentCount < count && violations.length < 20) {
        sentCount += 1;
        const requester = random.pick<Requester>(['nobody', 'anna', 'deputy']) ?? 'nobody';
        const fuzzRequest = randomRequest(random, paths);
        const { code, text } = await send(fuzzRequest, requester);
        if (!text.includes(mark) && (rejectionCodes.has(code) || isAllowed(fuzzRequest, requester)))
          continue;
        violations.push(`${requester} ${JSON.stringify(fuzzRequest)}: ${code} ${text}`);
      }
    };
    await Promise.all(Array.from({ length: concurrency }, runWorker));
    expect(violations.map((line) => line.slice(0, 400))).toEqual([]);
    expect(await stored()).toEqual(before);
  },
  60_000 + 60 * count,
);
