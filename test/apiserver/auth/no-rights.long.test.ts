// Somebody without rights, and somebody whom nobody knows, ask for whatever they can think of: they get what the roles
// system:discovery, system:basic-user and system:public-info-viewer allow, and nothing changes. So does a deputy, who may act as an
// administrator to list Pods. REQUESTS=100000 asks more, SEED=7 other things.
import { writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { TestServer } from '../../support/running-server.js';
import { Random } from '../../simulation/random.js';
import { randomRequest, type RandomRequest } from './random-requests.js';

const count = Number(process.env['REQUESTS'] ?? 5_000);
const seed = Number(process.env['SEED'] ?? 1);
const atOnce = 32;
const mark = 'nobody-may-read-this';
type Asking = 'nobody' | 'anna' | 'deputy';
const headersOf: Readonly<Record<Asking, Readonly<Record<string, string>>>> = {
  nobody: {},
  anna: { Authorization: 'Bearer token-of-anna' },
  deputy: { Authorization: 'Bearer token-of-deputy', 'Impersonate-User': 'boss' },
};

const rbac = 'rbac.authorization.k8s.io';
const users = { apiGroups: ['authentication.k8s.io'], resources: ['users'] };

async function bind(name: string, role: string): Promise<void> {
  const made = await server.post(`/apis/${rbac}/v1/clusterrolebindings`, {
    metadata: { name },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: role },
    subjects: [{ kind: 'User', apiGroup: rbac, name }],
  });
  expect(made.code).toBe(201);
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
  const made = await server.post(`/apis/${rbac}/v1/clusterroles`, {
    metadata: { name: 'deputy' },
    rules,
  });
  expect(made.code).toBe(201);
  await bind('deputy', 'deputy');
  await bind('boss', 'cluster-admin');
});
afterAll(() => server.stop());

/** Of all kinds and subresources, with and without a name, and of the pages. */
async function servedPaths(): Promise<readonly string[]> {
  const { paths } = (await server.ask('/')).json as { paths: string[] }; // as: the index
  const found = new Set(paths);
  for (const place of paths.filter((path) => /^\/api(?:s\/[^/]+)?\/[^/]+$/.test(path))) {
    const { resources = [] } = (await server.ask(place)).json as {
      resources?: { name: string; namespaced: boolean }[];
    }; // as: an APIResourceList
    for (const { name, namespaced } of resources) {
      const [plural = '', subresource] = name.split('/');
      const tail = subresource === undefined ? '' : `/${subresource}`;
      const within = namespaced ? `${place}/namespaces/default/${plural}` : `${place}/${plural}`;
      for (const path of [`${place}/${plural}`, within, `${within}/marked${tail}`]) found.add(path);
    }
  }
  return [...found];
}

interface Got {
  readonly code: number;
  /** The first part of it. */
  readonly text: string;
}

const textMax = 64 * 1024;

const ask = ({ method, path, headers, body }: RandomRequest, who: Asking): Promise<Got> =>
  new Promise((resolve) => {
    const options = {
      ...server.options('/', { method, asAdmin: false }),
      ...{ path, headers: { ...headersOf[who], ...headers } },
    };
    const sent = request(options, (response) => {
      let text = JSON.stringify(response.headers);
      const end = (): void => {
        resolve({ code: response.statusCode ?? 0, text });
      };
      response.on('data', (chunk: Buffer) => {
        text += chunk.toString();
        if (text.length > textMax) response.destroy();
      });
      response.once('close', end).once('error', end);
    });
    // What is no request is refused without an answer to it.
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
/** With how far back that may be read. */
const discovery =
  /^\/(?:api(?:\/[^/]*)?|apis(?:\/[^/]*){0,2}|openapi(?:\/.*)?|inspect\/v1\/moment)\/?$/;
/** What would be watched is missing: pages of the group, which are not found. */
const nothingWatched = /^\/api(?:\/[^/]*|s\/[^/]*\/[^/]*)\/(?:watch|proxy)\/?$/;
const questions =
  /^\/apis\/auth(?:orization\.k8s\.io\/v1\/selfsubject(?:access|rules)|entication\.k8s\.io\/v1\/selfsubject)reviews(?:\/|$)/;

/** Without a name and a subresource nothing else is meant, whatever follows them. */
const listOfPods = /^\/api\/v1(?:\/namespaces\/[^/]+)?\/pods(?:\/*|\/{3}.*)$/;

/** The roles in other words than the server's. */
function isAllowed({ method, path: target }: RandomRequest, who: Asking): boolean {
  const [encoded = ''] = target.replace(/^https?:\/\/[^/]*/, '').split(/[?#]/);
  const plain = decodeURIComponent(encoded.replace(/^\/at\/\d+(?=\/|$)/, ''));
  // In no namespace: so it would be anyway.
  const path = plain.replace('/namespaces//', '/');
  if (who === 'deputy')
    return ['GET', 'HEAD'].includes(method) && listOfPods.test(path) && !target.includes('watch');
  if (method === 'GET' && health.test(path)) return true;
  if (who === 'nobody') return false;
  if (method !== 'GET') return method === 'POST' && questions.test(path);
  return discovery.test(path) || nothingWatched.test(path);
}

/** 408: what does not begin as a request should, after another one on its connection. */
const refusals = new Set([400, 401, 403, 408]);

/** All that is stored, but what servers write by themselves. */
async function stored(): Promise<readonly string[]> {
  const { json } = await server.ask('/inspect/v1/keys');
  const { keys } = json as { keys: { key: string; modRevision: number }[] }; // as: its form
  return keys
    .filter(({ key }) => !key.includes('/leases/'))
    .map(({ key, modRevision }) => `${key} ${modRevision}`);
}

it(
  `${count} requests of who has no right to them change and tell nothing`,
  async () => {
    const paths = await servedPaths();
    expect(paths.length).toBeGreaterThan(200);
    const before = await stored();
    const random = new Random(seed);
    const beyond: string[] = [];
    let answered = 0;
    const askOn = async (): Promise<void> => {
      while (answered < count && beyond.length < 20) {
        answered += 1;
        const who = random.pick<Asking>(['nobody', 'anna', 'deputy']) ?? 'nobody';
        const asked = randomRequest(random, paths);
        const { code, text } = await ask(asked, who);
        if (!text.includes(mark) && (refusals.has(code) || isAllowed(asked, who))) continue;
        beyond.push(`${who} ${JSON.stringify(asked)}: ${code} ${text}`);
      }
    };
    await Promise.all(Array.from({ length: atOnce }, askOn));
    expect(beyond.map((line) => line.slice(0, 400))).toEqual([]);
    expect(await stored()).toEqual(before);
  },
  60_000 + 60 * count,
);
