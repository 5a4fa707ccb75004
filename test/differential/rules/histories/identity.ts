// Asks a server who a client is, on a new connection with the client's certificate.
import { createHash, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:https';
import { json } from 'node:stream/consumers';
import { describeChanges } from './describe.ts';

export async function describeIdentity({ api }, { cert, key }, headers) {
  const outgoing = request(new URL('/apis/authentication.k8s.io/v1/selfsubjectreviews', api.url), {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', ...headers },
    agent: false,
    ca: api.credentials().ca,
    // The client must be able to present a weak certificate.
    ciphers: 'DEFAULT@SECLEVEL=0',
    cert,
    key,
  });
  const [response] = await once(outgoing.end('{}'), 'response').catch(() => []);
  if (response === undefined) return ['disconnected'];
  const { userInfo = {} } = (await json(response)).status;
  const digest = cert && createHash('sha256').update(new X509Certificate(cert).raw).digest('hex');
  const lines = describeChanges('user', {}, userInfo);
  return [`code ${response.statusCode}`, ...lines.map((line) => line.replace(digest, '<digest>'))];
}
