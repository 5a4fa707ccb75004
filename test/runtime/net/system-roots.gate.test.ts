// Checks that each kind of outgoing connection has the same roots and the same rule for proxies.
import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import { resolve } from 'node:path';
import { connectivityState } from '@grpc/grpc-js';
import { fetchJson } from '../../../apiserver/auth/authentication/oidc/fetch-json.ts';
import { resolveWebhookEndpoint } from '../../../apiserver/webhook-client/service-resolver.ts';
import { WebhookClient } from '../../../apiserver/webhook-client/webhook-client.ts';
import { download } from '../../../runtime/net/download.ts';
import { clientTlsOptions } from '../../../runtime/net/tls-options.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { Endpoint } from '../../../store/etcd-client/endpoint.ts';
import { root, serverOf } from '../../support/certificates/ca-hierarchy.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { startForwardProxy } from '../../support/network/forward-proxy.ts';
import { useFiles } from '../../support/use-files.ts';

const { signal } = new AbortController();

async function startTarget() {
  const tls = { ...serverOf(root, ['127.0.0.1', 'outside.test']), allowHTTP1: true };
  const server = createSecureServer(tls, (_request, response) => response.end('{}'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close());
  return server.address().port;
}

async function callWebhook(clientConfig, overrides = {}, timeoutMs = 5000) {
  const client = new WebhookClient(async () => undefined);
  onTestFinished(() => client.close());
  const endpoint = await resolveWebhookEndpoint(clientConfig, timeoutMs, { overrides });
  await client.call(endpoint, '{}', timeoutMs, signal);
}

const toOutside = {
  'an OIDC issuer': (url) => fetchJson(url, clientTlsOptions(), signal),
  'a webhook': (url) => callWebhook({ url }),
  'a download': (url) => download(url),
};
const all = {
  ...toOutside,
  etcd: async (url) => {
    const endpoint = new Endpoint(url, undefined, systemClock);
    onTestFinished(() => endpoint.close());
    await endpoint.settled();
    if (endpoint.client.getChannel().getConnectivityState(false) !== connectivityState.READY)
      throw new Error('the certificate was rejected');
  },
};

function setEnvironment(variables) {
  const before = { ...process.env };
  const cleared = { NO_PROXY: '', no_proxy: '', HTTPS_PROXY: '', https_proxy: '' };
  Object.assign(process.env, cleared, { SSL_CERT_FILE: 'none', SSL_CERT_DIR: 'none' }, variables);
  onTestFinished(() => {
    for (const name of Object.keys(process.env))
      if (!(name in before)) Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, before);
  });
}

describe('the system roots', () => {
  it.each([
    ['SSL_CERT_FILE', 'certs/ca.crt'],
    ['SSL_CERT_DIR', 'certs'],
  ])('include %s for each kind of connection', async (variable, path) => {
    useFiles({ 'certs/ca.crt': root.certificate });
    const url = `https://127.0.0.1:${await startTarget()}`;
    setEnvironment({});
    for (const connect of Object.values(all))
      await expect(connect(url)).rejects.toThrow(/certificate/);
    setEnvironment({ [variable]: resolve(path) });
    for (const connect of Object.values(all)) await connect(url);
  });
});

describe('HTTPS_PROXY', () => {
  async function setUp() {
    useFiles({ 'ca.crt': root.certificate });
    const [proxy, port] = [await startForwardProxy(), await startTarget()];
    setEnvironment({ HTTPS_PROXY: proxy.url, SSL_CERT_FILE: resolve('ca.crt') });
    return { proxy, port };
  }

  it('applies to each connection to the outside, except on loopback', async () => {
    const { proxy, port } = await setUp();
    for (const connect of Object.values(toOutside)) {
      await connect(`https://127.0.0.1:${port}`);
      expect(proxy.requests).toEqual([]);
      await connect(`https://outside.test:${port}`);
      expect(proxy.requests.splice(0)).toMatchObject([{ target: `outside.test:${port}` }]);
      await expect(connect(`https://other.test:${port}`)).rejects.toThrow(/other\.test/);
      proxy.requests.length = 0;
    }
    proxy.refusal = 403;
    await expect(callWebhook({ url: `https://outside.test:${port}` })).rejects.toThrow(
      'through the proxy',
    );
  });

  it('does not apply to the webhook of a Service', async () => {
    const { proxy, port } = await setUp();
    const service = { namespace: 'shop', name: 'hook' };
    await callWebhook({ service }, { 'shop/hook': `https://127.0.0.1:${port}` });
    expect(proxy.requests).toEqual([]);
  });
});
