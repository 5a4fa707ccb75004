// Tests the listeners of a `frontdesk etcd` process.
import { writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { freePorts } from '../support/free-ports.js';
import {
  EtcdChildProcess,
  etcdWorkDir,
  allocateEndpoints,
  fastElectionFlags,
  useEtcdWrapper,
} from './etcd-program.js';

useEtcdWrapper();

const post = (url: string, path: string, body: unknown, signal?: AbortSignal): Promise<Response> =>
  fetch(`${url}${path}`, { method: 'POST', body: JSON.stringify(body), ...(signal && { signal }) });

function statusAt(socketPath: string, path: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    request({ socketPath, path }, (response) => {
      response.resume();
      resolve(response.statusCode);
    })
      .once('error', reject)
      .end();
  });
}

describe('frontdesk etcd', () => {
  it('logs once each readiness message that harnesses for any etcd release wait for', async () => {
    const { url, flags } = await allocateEndpoints();
    const etcd = new EtcdChildProcess([...flags, ...fastElectionFlags, '--data-dir=lines']);
    await etcd.waitForLog('ready to serve client requests');
    expect((await fetch(`${url}/health`)).status).toBe(200);
    const texts = etcd.lines.map((line) => JSON.stringify(line));
    for (const message of ['published', 'enabled capabilities for version'])
      expect(texts.filter((text) => text.includes(message))).toHaveLength(1);
  });

  it('serves clients and peers on Unix sockets', async () => {
    const own = 'unix://member.unix:1';
    const etcd = new EtcdChildProcess([
      ...fastElectionFlags,
      '--data-dir=sockets',
      '--listen-client-urls=unix://client.unix:1',
      '--advertise-client-urls=unix://client.unix:1',
      `--listen-peer-urls=${own}`,
      `--initial-advertise-peer-urls=${own}`,
      `--initial-cluster=default=${own}`,
    ]);
    await etcd.waitForLog('ready to serve client requests');
    expect(await statusAt(join(etcdWorkDir, 'client.unix:1'), '/health')).toBe(200);
  });

  it('serves gRPC and HTTP on separate ports with --listen-client-http-urls', async () => {
    const { url, flags } = await allocateEndpoints();
    const [port = 0] = await freePorts(1);
    const httpUrl = `http://127.0.0.1:${port}`;
    const http = `--listen-client-http-urls=${httpUrl}`;
    const etcd = new EtcdChildProcess([...flags, ...fastElectionFlags, '--data-dir=apart', http]);
    const traffic = [
      await etcd.waitForLog(/^serving client traffic/),
      await etcd.waitForLog(/^serving client/),
    ];
    expect(traffic.map((line) => line['traffic'])).toEqual(['grpc', 'http']);
    for (const path of ['/health', '/metrics', '/version']) {
      expect((await fetch(`${httpUrl}${path}`)).status).toBe(200);
      expect((await fetch(`${url}${path}`)).status).toBe(404);
    }
    expect((await post(httpUrl, '/v3/kv/range', { key: 'YQ==' })).status).toBe(200);
  });

  it('queues gateway calls above --max-concurrent-streams', async () => {
    const { url, flags } = await allocateEndpoints();
    const etcd = new EtcdChildProcess([
      ...flags,
      ...fastElectionFlags,
      '--data-dir=streams',
      '--max-concurrent-streams=2',
    ]);
    await etcd.waitForLog('ready to serve client requests');
    const watching = new AbortController();
    const watch = { create_request: { key: 'YQ==' } };
    const watches = [1, 2].map(() => post(url, '/v3/watch', watch, watching.signal));
    for (const { status } of await Promise.all(watches)) expect(status).toBe(200);
    let hasResponded = false;
    const range = post(url, '/v3/kv/range', { key: 'YQ==' }).then(({ status }) => {
      hasResponded = true;
      return status;
    });
    // Health checks do not count as streams. An unqueued range call would finish within a few of
    // them.
    for (let i = 0; i < 5; i++) expect((await fetch(`${url}/health`)).status).toBe(200);
    expect(hasResponded).toBe(false);
    watching.abort();
    expect(await range).toBe(200);
  });

  it('fails to start with an invalid CRL file', async () => {
    const { flags } = await allocateEndpoints('https');
    await writeFile(join(etcdWorkDir, 'no.crl'), 'nothing');
    const etcd = new EtcdChildProcess([
      ...flags,
      ...fastElectionFlags,
      '--auto-tls',
      '--client-crl-file=no.crl',
    ]);
    const { error } = await etcd.waitForLog('failed to start etcd');
    expect(error).toBe('--client-crl-file: the file contains no certificate revocation list');
    expect(await etcd.exited).toBe(1);
  });
});
