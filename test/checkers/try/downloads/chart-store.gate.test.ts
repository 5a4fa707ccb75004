// Pulls charts with the real Helm from servers on loopback.
import { readdirSync, readFileSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ChartStore } from '../../../../checkers/repository/downloads/chart-store.ts';
import { parseTag, parseVersion } from '../../../../checkers/repository/helm/remote-chart.ts';
import { resolveOptions } from '../../../../checkers/try/input/options.ts';
import { writeFiles } from '../run-try.ts';
import {
  describeWithRegistry,
  helm,
  login,
  password,
  useHelmRepository,
  useRegistry,
} from './chart-servers.ts';

const versions = ['1.0.0', '1.1.0', '2.0.0+b1'];
const server = useHelmRepository(versions);
let chartCache = '';
beforeEach(() => {
  chartCache = writeFiles({});
});

/** Each store stands for one run. */
const newStore = (options = {}) =>
  new ChartStore(resolveOptions({ path: '.', chartCache, ...options }, String), writeFiles({}));
const allowed = (options = {}) => newStore({ downloadFrom: server.plainUrl, ...options });
const web = (version: string, repository = server.plainUrl) => ({
  repository,
  name: 'web',
  version: parseVersion(version),
});

describe('ChartStore with a Helm repository', () => {
  it('sends no request without a flag, or over plain HTTP without a prefix that says so', async () => {
    await expect(newStore().resolve(web('1.0.0', server.url))).rejects.toThrow(
      `is not in the cache; pass --download, or --download-from ${server.url}`,
    );
    await expect(newStore({ download: true }).resolve(web('1.0.0'))).rejects.toThrow(
      `to allow plain HTTP, pass --download-from ${server.plainUrl}`,
    );
    expect(server.requests).toEqual([]);
  });

  it('pulls an exact version once for parallel and later runs, and keys it by its URL', async () => {
    const [first] = await Promise.all([1, 2, 3].map(() => allowed().resolve(web('1.0.0'))));
    expect(readFileSync(first.archive)).toEqual(readFileSync(server.archiveOf('1.0.0')));
    expect((await allowed().resolve(web('v1.0.0'))).archive).toBe(first.archive);
    expect((await newStore().resolve(web('1.0.0'))).archive).toBe(first.archive);
    await expect(newStore().resolve(web('1.0.0', server.url))).rejects.toThrow('not in the cache');
    expect(server.requests).toEqual(['/index.yaml', '/web-1.0.0.tgz']);
  });

  it('resolves a range in each run, and from the cache if it may not or cannot', async () => {
    await allowed().resolve(web('1.0.0'));
    expect((await newStore().resolve(web('>=1, <2'))).description).toBe(
      `web 1.0.0 from ${server.plainUrl}, as the cache resolves >=1, <2`,
    );
    expect((await allowed().resolve(web('1.x'))).description).toBe(
      `web 1.1.0 from ${server.plainUrl}`,
    );
    server.intercept = (_, response) => response.writeHead(429).end();
    expect(await allowed().resolve(web('1.x'))).toMatchObject({
      description: expect.stringContaining('web 1.1.0'),
      refreshFailure: expect.stringContaining('429 Too Many Requests'),
    });
    await expect(allowed().resolve(web('2.x'))).rejects.toThrow('429 Too Many Requests');
  });

  it('uses the login of helm repo add, also for the index', async () => {
    const pull = () => newStore({ download: true }).resolve(web('1.0.0', `${server.url}/`));
    await expect(pull()).rejects.toThrow('401 Unauthorized');
    await helm('repo', 'add', 'private', server.url, ...login);
    try {
      expect((await pull()).description).toBe(`web 1.0.0 from ${server.url}`);
      server.intercept = (_, response) => response.writeHead(503).end();
      await expect(newStore({ download: true }).resolve(web('1.1.0', server.url))).rejects.toThrow(
        '503 Service Unavailable',
      );
    } finally {
      await helm('repo', 'remove', 'private');
    }
  });

  it("keeps a URL's password out of its messages and of the cache", async () => {
    const url = server.url.replace('//', `//ci:${password}@`);
    const lines = [];
    const store = newStore({ download: true, onProgress: (line) => lines.push(line) });
    const pulled = await store.resolve(web('1.0.0', url));
    const error = await store.resolve(web('1.0.0', `${url}/absent`)).catch(String);
    expect(error).toContain('404 Not Found');
    expect(JSON.stringify([pulled, error, lines])).not.toContain(password);
  });

  it('pulls a damaged entry again, and takes over the lock of a killed process', async () => {
    const { archive } = await allowed().resolve(web('1.0.0'));
    truncateSync(archive, 100);
    const record = readdirSync(dirname(archive)).find((name) => name.endsWith('.json'));
    const lock = join(dirname(archive), record.replace('.json', '.lock'));
    writeFileSync(lock, '');
    utimesSync(lock, 1, 1);
    await expect(newStore().resolve(web('1.0.0'))).rejects.toThrow('is not in the cache');
    await allowed().resolve(web('1.0.0'));
    expect(readFileSync(archive)).toEqual(readFileSync(server.archiveOf('1.0.0')));
  });

  it('stores nothing of a truncated or an interrupted download', async () => {
    const start = readFileSync(server.archiveOf('1.0.0')).subarray(0, 200);
    server.intercept = ({ url }, response) => url.endsWith('.tgz') && response.end(start);
    await expect(allowed().resolve(web('1.0.0'))).rejects.toThrow('not a complete chart archive');
    const interruption = new AbortController();
    server.intercept = ({ url }, response) => {
      if (!url.endsWith('.tgz')) return false;
      response.write(start, () => interruption.abort(new Error('interrupted')));
      return true;
    };
    await expect(allowed({ signal: interruption.signal }).resolve(web('1.0.0'))).rejects.toThrow(
      'interrupted',
    );
    expect(readdirSync(chartCache, { recursive: true })).toEqual([expect.stringMatching(/^web-/)]);
    server.intercept = undefined;
    expect((await allowed().resolve(web('1.0.0'))).description).toContain('web 1.0.0');
  });

  it('gives up on a server that hangs', async () => {
    server.intercept = () => true;
    await expect(allowed({ timeout: '1s' }).resolve(web('1.0.0'))).rejects.toThrow(
      /could not be pulled: 127\.0\.0\.1:\d+ did not answer within 1s/,
    );
  });

  it('names a version that does not exist, and a cache that cannot be written', async () => {
    await expect(allowed().resolve(web('3.0.0'))).rejects.toThrow(/matching 3\.0\.0 not found/);
    const file = server.archiveOf('1.0.0');
    await expect(allowed({ chartCache: file }).resolve(web('1.0.0'))).rejects.toThrow(
      /ENOTDIR.*--chart-cache/,
    );
  });
});

describeWithRegistry('ChartStore with an OCI registry', () => {
  const registry = useRegistry(server, versions);

  it('opens no connection without a flag, or for another prefix', async () => {
    for (const options of [{}, { downloadFrom: `oci://${registry.host}/chart` }])
      await expect(newStore(options).resolve(web('1.0.0', registry.url))).rejects.toThrow(
        `--download-from ${registry.url}`,
      );
    expect(registry.connectionCount).toBe(0);
  });

  it('pulls a version, a range, a tag and a digest, and then works offline', async () => {
    const digest = { type: 'digest', text: registry.digests['1.1.0'] };
    const wanted = [parseVersion('1.0.0'), parseVersion('1.x'), parseTag('2.0.0_b1'), digest];
    const resolveAll = async (store) => {
      const charts = wanted.map((version) => ({ ...web('', registry.url), version }));
      const pulled = await Promise.all(charts.map((chart) => store.resolve(chart)));
      return pulled.map(({ description }) => description.split(' ')[1]);
    };
    const expected = ['1.0.0', '1.1.0', '2.0.0+b1', '1.1.0'];
    expect(await resolveAll(newStore({ downloadFrom: registry.url }))).toEqual(expected);
    registry.connectionCount = 0;
    expect(await resolveAll(newStore())).toEqual(expected);
    expect(registry.connectionCount).toBe(0);
  });

  it.each(['9.0.0', '9.x'])('knows that the registry lacks the version %s', async (version) => {
    const result = newStore({ download: true }).resolve(web(version, registry.url));
    await expect(result).rejects.toMatchObject({ isUnpublished: true });
  });

  it('reports the refusal of a client that has not logged in', async () => {
    await helm('registry', 'logout', registry.host);
    await expect(newStore({ download: true }).resolve(web('1.0.0', registry.url))).rejects.toThrow(
      /could not be pulled: .*(credential|unauthorized)/i,
    );
  });
});
