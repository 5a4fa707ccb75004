// A Helm repository and a real OCI registry on loopback. Both have TLS and require a login. Helm gets
// a home directory of its own, and trusts their CA through SSL_CERT_FILE, which needs Linux.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { hashSync } from 'bcryptjs';
import { findProgram } from '../../../../runtime/process/programs.ts';
import { root, serverOf } from '../../../support/certificates/ca-hierarchy.ts';
import { freePorts } from '../../../support/network/free-ports.ts';
import { until } from '../../../support/until.ts';
import { putProgramsOnPath } from '../programs-on-path.ts';
import { describeNeeding } from '../../../support/needing.ts';

export const password = 'correct-horse-battery';
export const login = ['--username=ci', `--password=${password}`];
const tls = serverOf(root);

/** It is asynchronous, because the servers that Helm contacts run in this process. */
export const helm = (...args: string[]) => promisify(execFile)('helm', args, { env: process.env });

/** The Deployment's selector has the major version, so an upgrade from 1.x to 2.x fails. */
const template = `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: 'web-{{ (semver .Chart.Version).Major }}' } }
  template:
    metadata: { labels: { app: 'web-{{ (semver .Chart.Version).Major }}' } }
    spec:
      containers: [{ name: web, image: web, resources: { limits: { memory: {{ .Values.memory }} } } }]
`;

async function listen(server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server.address().port;
}

/** Registers hooks that package the chart `web` in these versions, and serve it as a repository. */
export function useHelmRepository(versions: string[]) {
  putProgramsOnPath();
  const repository = {
    directory: '',
    /** The first requires the login, and the second is plain HTTP without one. */
    url: '',
    plainUrl: '',
    requests: [] as string[],
    /** Answers in the place of the repository if it returns true. */
    intercept: undefined,
    archiveOf: (version: string) => join(repository.directory, `web-${version}.tgz`),
  };
  const serve = (request, response) => {
    repository.requests.push(request.url);
    if (repository.intercept?.(request, response)) return;
    const file = join(repository.directory, decodeURIComponent(request.url));
    const isAllowed =
      !request.socket.encrypted ||
      request.headers.authorization === `Basic ${btoa(`ci:${password}`)}`;
    if (isAllowed && existsSync(file)) response.end(readFileSync(file));
    else response.writeHead(isAllowed ? 404 : 401).end();
  };
  const servers = [createHttpsServer(tls, serve), createHttpServer(serve)];

  beforeAll(async () => {
    const directory = mkdtempSync(join(tmpdir(), 'frontdesk-charts-'));
    repository.directory = directory;
    mkdirSync(join(directory, 'web/templates'), { recursive: true });
    const files = {
      'ca.pem': root.certificate,
      'web/Chart.yaml': '{ apiVersion: v2, name: web, version: 1.0.0 }',
      'web/values.yaml': 'memory: 64Mi',
      'web/values-wrong.yaml': 'memory: 1GB',
      'web/templates/web.yaml': template,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
    process.env['SSL_CERT_FILE'] = join(directory, 'ca.pem');
    for (const name of ['HELM_CONFIG_HOME', 'HELM_CACHE_HOME', 'DOCKER_CONFIG'])
      process.env[name] = join(directory, 'home');
    for (const version of versions)
      await helm('package', join(directory, 'web'), `--version=${version}`, '-d', directory);
    await helm('repo', 'index', directory);
    repository.url = `https://127.0.0.1:${await listen(servers[0])}`;
    repository.plainUrl = `http://127.0.0.1:${await listen(servers[1])}`;
  }, 60_000);
  beforeEach(() => {
    repository.requests = [];
    repository.intercept = undefined;
  });
  afterAll(() => {
    for (const server of servers) server.close().closeAllConnections();
    rmSync(repository.directory, { recursive: true });
  });
  return repository;
}

export const describeWithRegistry = (name: string, register: () => void): void =>
  describeNeeding('docker-registry', findProgram('docker-registry') !== undefined)(name, register);

/** Registers hooks that run a registry with these versions of `web`, and log Helm in to it. */
export function useRegistry(repository: ReturnType<typeof useHelmRepository>, versions: string[]) {
  const registry = { host: '', url: '', connectionCount: 0, digests: {} };
  let child, proxy;
  beforeAll(async () => {
    const write = (name: string, text: string): string => {
      writeFileSync(join(repository.directory, name), text);
      return join(repository.directory, name);
    };
    const [port] = await freePorts(1);
    // The registry's default configuration would listen on all addresses.
    const config = {
      version: 0.1,
      storage: { inmemory: {} },
      auth: { htpasswd: { realm: 'test', path: write('users', `ci:${hashSync(password, 4)}`) } },
      http: {
        addr: `127.0.0.1:${port}`,
        tls: { certificate: write('cert.pem', tls.cert), key: write('key.pem', tls.key) },
      },
    };
    child = spawn('docker-registry', ['serve', write('registry.yaml', JSON.stringify(config))], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    let log = '';
    child.stderr.on('data', (text) => (log += text));
    await until(() => log.includes('listening on'));
    // Clients connect through this proxy, which counts them.
    proxy = createServer((client) => {
      registry.connectionCount += 1;
      const server = connect(port, '127.0.0.1').on('error', () => client.destroy());
      client.on('error', () => server.destroy());
      client.pipe(server).pipe(client);
    });
    registry.host = `127.0.0.1:${await listen(proxy)}`;
    registry.url = `oci://${registry.host}/charts`;
    await helm('registry', 'login', registry.host, ...login);
    for (const version of versions) {
      const { stdout, stderr } = await helm('push', repository.archiveOf(version), registry.url);
      registry.digests[version] = /sha256:\w+/.exec(stdout + stderr)[0];
    }
  }, 60_000);
  beforeEach(() => {
    registry.connectionCount = 0;
  });
  afterAll(async () => {
    proxy?.close();
    child.kill('SIGKILL');
    await once(child, 'exit');
  });
  return registry;
}
