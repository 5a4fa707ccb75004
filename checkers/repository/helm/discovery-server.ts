// Gives `helm template --validate` the `.Capabilities` of `helm install`. Without a server, Helm claims
// each version that its client library knows, even a removed one, and no flag takes one away.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { apiVersionOf, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { uniqueBy } from '../../../runtime/collections/collections.ts';
import type { Capabilities } from '../model/chart.ts';
import { NotRendered } from '../model/not-rendered.ts';
import { matchApi, type Api } from './api-versions.ts';

export const noLoopback = 'Helm cannot connect to 127.0.0.1, where it gets the served APIs';

/** Returns the response for a path of discovery. The server has no objects. */
function discover(url: string, { kubeVersion = '', apiVersions }: Capabilities): Json | undefined {
  const [path = '', timeout] = url.split('?timeout=');
  if (path === '/version') {
    const gitVersion = kubeVersion.replace(/^v?/, 'v');
    const [major, minor] = gitVersion.slice(1).split('.');
    return { gitVersion, major, minor };
  }
  // Helm 4's `lookup` lists an unknown kind at /api, but without the timeout that discovery sends.
  if (timeout === undefined) return undefined;
  if (path === '/api') return { versions: ['v1'] };
  const apis = apiVersions.flatMap((it) => matchApi(it) ?? []);
  const groupVersionOf = ({ group, version }: Api): string => apiVersionOf(group, version);
  if (path === '/apis') {
    const named = uniqueBy(apis, groupVersionOf).filter(({ group }) => group !== '');
    const groups = [...Map.groupBy(named, ({ group }) => group)].map(([name, members]) => ({
      name,
      versions: members.map((it) => ({ version: it.version, groupVersion: groupVersionOf(it) })),
    }));
    return { groups };
  }
  // An unknown group gets an empty list, because Helm 4 fails if `lookup` gets a 404 here.
  const groupVersion = /^\/api(?:\/(v1)|s\/([^/]+\/[^/]+))$/.exec(path)?.slice(1).join('');
  if (groupVersion === undefined) return undefined;
  const kinds = apis
    .filter((it) => groupVersionOf(it) === groupVersion)
    .flatMap((it) => it.kind ?? []);
  return { groupVersion, resources: kinds.map((kind) => ({ kind, name: kind.toLowerCase() })) };
}

/** Serves discovery on loopback, and writes a kubeconfig for it. Resolves to a function that stops it. */
export async function startDiscoveryServer(
  capabilities: Capabilities,
  kubeconfig: string,
): Promise<() => void> {
  const server = createServer(({ url = '' }, response) => {
    const body = discover(url, capabilities);
    response.writeHead(body === undefined ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening').catch(() => {
    throw new NotRendered(noLoopback);
  });
  // Safe because the server listens on TCP.
  const { port } = server.address() as AddressInfo;
  const name = 'discovery';
  const clusters = [{ name, cluster: { server: `http://127.0.0.1:${port}` } }];
  const contexts = [{ name, context: { cluster: name } }];
  const config = JSON.stringify({ clusters, contexts, 'current-context': name });
  writeFileSync(kubeconfig, config, { mode: 0o600 });
  return () => server.close();
}
