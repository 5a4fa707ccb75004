// Lists what a build offers to its users, as observed from outside. Each entry is one string, so
// compatibility means that the recorded entries are a subset of the current ones.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startServer } from './server.js';

const apiPaths = `/ /api /apis /version /version/ /healthz /livez /readyz /livez/ping /readyz/etcd
  /metrics /openapi/v2 /openapi/v3 /openapi/v3/api/v1 /.well-known/openid-configuration
  /openid/v1/jwks /debug/trace /debug/api_priority_and_fairness/dump_priority_levels
  /debug/api_priority_and_fairness/dump_queues /debug/api_priority_and_fairness/dump_requests
  /inspect/v1/keys /inspect/v1/changes /inspect/v1/moment /at/2/api`;

const etcdPaths = `/version /health /livez /readyz /metrics /debug/vars /v3/watch /v3beta/kv/range
  /v3/kv/{range,put,deleterange,txn,compaction} /v3/kv/lease/{leases,revoke,timetolive}
  /v3/lease/{grant,keepalive,leases,revoke,timetolive} /v3/lock/{lock,unlock}
  /v3/election/{campaign,leader,observe,proclaim,resign}
  /v3/auth/{authenticate,disable,enable,status} /v3/auth/role/{add,delete,get,grant,list,revoke}
  /v3/auth/user/{add,changepw,delete,get,grant,list,revoke}
  /v3/cluster/member/{add,list,promote,remove,update}
  /v3/maintenance/{alarm,defragment,downgrade,hash,hashkv,snapshot,status,transfer-leadership}`;

const expandPaths = (paths) =>
  paths.split(/\s+/).flatMap((path) => {
    const [prefix, names = ''] = path.split(/[{}]/);
    return names.split(',').map((name) => prefix + name);
  });

const node = (args, cwd) => execFileSync(process.execPath, args, { cwd, encoding: 'utf8' });

/** @param root The directory of a built package. */
export async function readSurface(root) {
  const main = join(root, 'dist/bundle/frontdesk/main.js');
  const directory = mkdtempSync(join(tmpdir(), 'frontdesk-surface-'));
  const server = await startServer(main, directory);
  try {
    const surface = {
      exports: readExports(root),
      commands: readCommands(main),
      routes: await readRoutes(server),
      resources: await readResources(server),
      metrics: await readMetrics(server),
    };
    return Object.fromEntries(
      Object.entries(surface).map(([name, entries]) => [name, [...new Set(entries)].sort()]),
    );
  } finally {
    await server.stop();
    rmSync(directory, { recursive: true });
  }
}

function readExports(root) {
  const script = `(async () => {
    const paths = Object.keys(require('./package.json').exports).filter((it) => !/json$/.test(it));
    for (const name of paths.map((path) => path.replace('.', 'frontdesk')))
      for (const [how, module] of [['import', await import(name)], ['require', require(name)]])
        for (const key of Object.keys(module)) console.log(how, name, key, typeof module[key]);
  })()`;
  return node(['-e', script], root).trim().split('\n');
}

/** Completion lists every subcommand and flag, with `=` if it takes a value. Help adds the letters. */
function readCommands(main) {
  const script = node([main, 'completion', 'bash']);
  return [...script.matchAll(/^ +([a-z-]+)\) (?:words='(.*?)' )?flags='(.*?)'/gm)].flatMap(
    ([, command, verbs = '', flags]) => {
      const letters = node([main, 'help', command]).match(/(?<=^ +)-\w, --[\w-]+/gm) ?? [];
      const words = [...`${verbs} ${flags}`.split(' '), ...letters];
      return [command, ...words.map((word) => `${command} ${word}`.trim())];
    },
  );
}

/** The gateway accepts only POST, so a GET shows that a route exists without invoking it. */
async function readRoutes({ api, etcdUrl }) {
  const routes = (await api.get('/')).json.paths.map((path) => `listed ${path}`);
  for (const path of expandPaths(apiPaths)) {
    const response = await api.open('GET', path);
    response.destroy();
    if (response.statusCode !== 404) routes.push(`api ${path} ${response.statusCode}`);
  }
  for (const path of expandPaths(etcdPaths)) {
    const response = await fetch(etcdUrl + path);
    await response.arrayBuffer();
    if (response.status !== 404) routes.push(`etcd ${path} ${response.status}`);
  }
  return routes;
}

async function readResources({ api }) {
  const { groups } = (await api.get('/apis')).json;
  const paths = groups.flatMap(({ versions }) => versions.map((v) => `/apis/${v.groupVersion}`));
  const entries = [];
  for (const path of ['/api/v1', ...paths]) {
    for (const { name, verbs, shortNames = [] } of (await api.get(path)).json.resources)
      entries.push(...[...verbs, ...shortNames].map((word) => `${path}/${name} ${word}`));
  }
  return entries;
}

/** Each metric gives one entry with its type and one for each of its label names. */
async function readMetrics({ api, etcd, etcdUrl }) {
  // Many series appear only after the first request of their kind.
  await api.post('/api/v1/namespaces/default/configmaps', { metadata: { name: 'a' } });
  await api.get('/api/v1/namespaces/default/configmaps');
  await api.delete('/api/v1/namespaces/default/configmaps/a');
  await api.post('/apis/authorization.k8s.io/v1/subjectaccessreviews', {
    spec: {
      groups: ['system:authenticated'],
      nonResourceAttributes: { verb: 'get', path: '/api' },
    },
  });
  await etcd('kv/put', { key: 'YQ==' });
  const pages = {
    api: (await api.get('/metrics')).text,
    etcd: await (await fetch(`${etcdUrl}/metrics`)).text(),
  };
  return Object.entries(pages).flatMap(([port, page]) => [
    ...[...page.matchAll(/^# TYPE (.*)/gm)].map(([, nameAndType]) => `${port} ${nameAndType}`),
    ...[...page.matchAll(/^(\w+)\{(.*)\}/gm)].flatMap(([, name, labels]) =>
      [...labels.matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g)].map(([, key]) => `${port} ${name}{${key}}`),
    ),
  ]);
}
